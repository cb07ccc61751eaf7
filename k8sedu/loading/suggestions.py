"""Suggest the right name after a misspelled attribute or keyword argument.

The errors remain Python's own `AttributeError` and `TypeError`. A suggestion is computed only when
a message is shown, because `hasattr` and every import of a submodule also look up missing names.

Left out: `from k8sedu.raft import simulat`. Python writes that `ImportError` itself.
"""

from collections.abc import Callable, Collection, Iterable, Iterator
from functools import wraps
from typing import Any, cast

from k8sedu.errors import render_traceback

UNEXPECTED = "() got an unexpected keyword argument "
"""The middle of Python's message about an unknown keyword."""


def did_you_mean(word: object, known: Iterable[str]) -> str:
    """Return the end of an error message with the most similar known name, or an empty string.

    >>> did_you_mean("duration", ["size", "duration_ms"]), did_you_mean("colour", ["size"])
    ("; did you mean 'duration_ms'?", '')
    """
    from k8sedu.text.spelling import guess_intended_name  # difflib would slow down `import k8sedu`

    name = guess_intended_name(str(word), known)
    return f"; did you mean {name!r}?" if name else ""


def expected(word: object, known: Collection[str], *, also: Iterable[str] = ()) -> str:
    """Return the end of an error message: the most similar known name, or else all known names.
    The names in `also` are suggested, but not listed.

    >>> expected("colour", ["size", "seed"])
    ', expected one of size, seed'
    """
    return did_you_mean(word, [*known, *also]) or f", expected one of {', '.join(known)}"


class _Message(str):
    """An error message that gets its suggestion when it is shown."""

    __slots__ = ("suggest",)
    suggest: Callable[[], str]

    def __str__(self) -> str:
        return "".join([self, self.suggest()])

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (str(self),)


def no_attribute(owner: str, name: str, suggest: Callable[[], str]) -> AttributeError:
    """Return Python's error about a missing attribute, with a suggestion at its end.

    Args:
        owner: the start of the message, such as "module 'k8sedu.raft'".
        name: the missing attribute.
        suggest: returns the end of the message.

    >>> print(no_attribute("'Step' object", "knd", lambda: did_you_mean("knd", ["kind"])))
    'Step' object has no attribute 'knd'; did you mean 'kind'?
    """
    return suggesting(f"{owner} has no attribute {name!r}", name, suggest)


def suggesting(text: str, name: str, suggest: Callable[[], str]) -> AttributeError:
    """Return an error with this text about a missing attribute; `suggest` returns its end."""
    if name.startswith("_"):
        return AttributeError(text)
    message = _Message(text)
    message.suggest = suggest
    # With a name but no object, Python's traceback does not add a second suggestion.
    error = AttributeError(message, name=name)
    _shorten_report(error)
    return error


def _shorten_report(error: Exception) -> None:
    """Make a notebook report one of Python's own errors like a `K8sEduError`."""
    vars(error)["_render_traceback_"] = render_traceback


def suggests_keywords[CallableT: Callable[..., Any]](function: CallableT) -> CallableT:
    """Make a function suggest the right keyword after a misspelled one; a decorator.

    >>> suggests_keywords(lambda *, duration_ms=0: None)(duration=5)
    Traceback (most recent call last):
    TypeError: <lambda>() got an unexpected keyword argument 'duration'; did you mean 'duration_ms'?
    """

    @wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            return function(*args, **kwargs)
        except TypeError as error:
            _add_keyword_hint(error, function, kwargs)
            # Python's own message for wrong arguments begins with the name of the function.
            if str(error).startswith(f"{function.__qualname__}() "):  # the call itself is wrong
                _shorten_report(error)
            raise

    is_wrapped = getattr(function, "__code__", None) is cast(Any, call).__code__
    return function if is_wrapped else cast(CallableT, call)


def suggests_call[CallableT: Callable[..., Any]](
    suggest: Callable[..., str],
) -> Callable[[CallableT], CallableT]:
    """Make a function suggest another call if its arguments do not fit; a decorator. `suggest` gets
    these arguments, and returns the end of the message.

    >>> suggests_call(lambda *_: "; pass a list")(lambda runs: None)(1, 2)
    Traceback (most recent call last):
    TypeError: <lambda>() takes 1 positional argument but 2 were given; pass a list
    """

    def decorate(function: CallableT) -> CallableT:
        @wraps(function)
        def call_or_suggest(*args: Any, **kwargs: Any) -> Any:
            try:
                return function(*args, **kwargs)
            except TypeError as error:
                if str(error).startswith(f"{function.__qualname__}() "):
                    error.args = (f"{error}{suggest(*args, **kwargs)}",)
                    _shorten_report(error)
                raise

        return cast(CallableT, call_or_suggest)

    return decorate


def _add_keyword_hint(
    error: TypeError, function: Callable[..., Any], passed_keywords: Iterable[str]
) -> None:
    """Add a suggestion or the valid keywords to an error, if it is about a keyword of this call."""
    callee, _, quoted_keyword = str(error).partition(UNEXPECTED)
    quoted_keyword = quoted_keyword.partition(". Did you mean")[0]  # Python finds some typos itself
    keyword = next((name for name in passed_keywords if repr(name) == quoted_keyword), None)
    if keyword is None:
        return
    _shorten_report(error)
    valid_keywords = dict.fromkeys(keywords(function))
    if callee != function.__qualname__:
        valid_keywords |= dict.fromkeys(keywords(_find_callee(error, callee)))
    valid_keywords.pop(keyword, None)
    if valid_keywords:
        error.args = (f"{callee}{UNEXPECTED}{quoted_keyword}{expected(keyword, valid_keywords)}",)


def _find_callee(error: TypeError, name: str) -> object:
    """Return the function or class to which `**settings` were passed on, or None if the module
    that made the call has no such name.
    """
    innermost = error.__traceback__
    while innermost is not None and innermost.tb_next is not None:
        innermost = innermost.tb_next
    return innermost.tb_frame.f_globals.get(name.partition(".")[0]) if innermost else None


def keywords(function: object) -> Iterator[str]:
    """Yield the keywords that a function or class takes."""
    from inspect import signature  # slow to import, and needed only after a failed call

    if callable(function):
        for name, parameter in signature(function).parameters.items():
            is_keyword = parameter.kind in {parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY}
            if is_keyword and name not in {"self", "_cls"}:
                yield name
