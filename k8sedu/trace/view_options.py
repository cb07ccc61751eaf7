"""The options that a view takes besides those of its verb. A view declares them with `takes`."""

from collections.abc import Callable, Collection
from typing import NamedTuple


class Options(NamedTuple):
    """The names of a view's own options."""

    listed: Collection[str] = ()
    required: Collection[str] = ()
    unlisted: Collection[str] = ()
    """Those that our labs use. They are accepted, but no error message lists them."""


def takes[ViewT: Callable[..., object]](
    *names: str, required: Collection[str] = (), unlisted: Collection[str] = ()
) -> Callable[[ViewT], ViewT]:
    """Declare the options of a view; a decorator.

    >>> options_of(takes("only")(lambda run, only=None: run)).listed
    ('only',)
    """

    def declare(view: ViewT) -> ViewT:
        setattr(view, "_view_options", Options((*required, *names), required, unlisted))  # noqa: B010 - a callable has no such attribute for mypy
        return view

    return declare


def options_of(view: object) -> Options:
    """Return what a view has declared."""
    return getattr(view, "_view_options", Options())
