"""Keep the frames of a long film from exhausting the memory."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from k8sedu.host.memory_guard import is_out_of_memory, limit_memory

_releases: ContextVar[list[Callable[[], None]] | None] = ContextVar("releases", default=None)


def word_drawing_error(problem: str) -> str:
    """Return the sentence about a drawing that does not fit into the memory."""
    return (
        f"drawing this run {problem}; choose a part of it with start= and end=, as in"
        " run.play(start='10s', end='15s')"
    )


def register_release(release: Callable[[], None]) -> None:
    """Tell the enclosing `guard_memory`, if there is one, how to free frames that were drawn."""
    releases = _releases.get()
    if releases is not None and release not in releases:
        releases.append(release)


@contextmanager
def guard_memory(*, keeps_frames: bool = True) -> Iterator[None]:
    """Report a lack of memory in one sentence, and free the block's frames for the next attempt.
    Without `keeps_frames`, free them in any case. This also works as a decorator.
    """
    releases: list[Callable[[], None]] = []
    token = _releases.set(releases)
    with limit_memory(word_drawing_error):
        try:
            yield
        except Exception as error:
            if is_out_of_memory(error):
                _release_all(releases)
            raise
        finally:
            _releases.reset(token)
    if not keeps_frames:
        _release_all(releases)


def _release_all(releases: Iterable[Callable[[], None]]) -> None:
    for release in releases:
        release()
