"""The base class of all errors in this package.

Every error that this package raises on purpose is a `K8sEduError`. Its message is one clear
sentence: what the code got, what it expected, and where. A notebook shows this sentence to a
learner, and the command line prints it without a traceback and exits with 1.

Each module defines its own errors. They also inherit the matching built-in class (`ValueError`,
`LookupError`, …), so code that does not know k8sedu can catch them.
"""

import sys
import warnings
from collections.abc import Iterable, Iterator
from types import FrameType


class K8sEduError(Exception):
    """The base class of every error that k8sedu raises on purpose.

    >>> class TickError(K8sEduError, ValueError):
    ...     '''A tick count that makes no sense.'''
    >>> str(TickError("ticks is -1, expected 0 or more"))
    'ticks is -1, expected 0 or more'
    """

    def _render_traceback_(self) -> list[str]:
        """Return what IPython prints instead of a traceback."""
        return render_traceback(self)


class RefusalError(K8sEduError):
    """A lab understands an action, but does not allow it now. The reader sees the message as it is,
    so it is in the current language.
    """


class ViolationWarning(UserWarning):
    """A run has stopped early, because it violates an invariant."""


def render_traceback(error: BaseException | None = None) -> list[str]:
    """Return the short report of a mistake, or IPython's own traceback after `%xmode Verbose`."""
    from k8sedu.host.running_notebook import find_shell  # `import k8sedu` has to be quick

    error = error or sys.exception() or sys.last_value
    shell = find_shell()
    if error and shell and shell.InteractiveTB.mode == "Verbose":
        return [*shell.InteractiveTB.structured_traceback(type(error), error, error.__traceback__)]
    return report_mistake(error)


def report_mistake(error: BaseException | None) -> list[str]:
    """Return the user's own lines that led to an error, and its sentence.

    >>> report_mistake(K8sEduError("size is 0, expected 1 or more"))
    ['K8sEduError: size is 0, expected 1 or more']
    """
    # The cause can be a mistake in a function that the user has given to a simulation.
    user_lines = dict.fromkeys(
        [*_format_user_lines(error), *_format_user_lines(error and error.__cause__)]
    )
    return [*user_lines, f"{type(error).__name__}: {error}", *getattr(error, "__notes__", ())]


def _format_user_lines(error: BaseException | None) -> Iterator[str]:
    """Yield the lines of a traceback that belong neither to k8sedu nor to another library."""
    import linecache  # `import k8sedu` needs neither
    import traceback

    for frame, line_number in traceback.walk_tb(error.__traceback__ if error else None):
        if is_library_code(frame):
            continue
        code = frame.f_code
        file = "" if frame.f_globals.get("__name__") == "__main__" else f"{code.co_filename}, "
        function = "" if code.co_name.startswith("<") else f", in {code.co_name}"
        text = linecache.getline(code.co_filename, line_number).strip()
        yield f"{file}line {line_number}{function}: {text}"


def is_library_code(frame: FrameType) -> bool:
    """Return whether a frame runs the code of k8sedu, of Python or of an installed package."""
    package = str(frame.f_globals.get("__name__")).partition(".")[0]
    file = frame.f_code.co_filename
    is_installed = "site-packages" in file or "dist-packages" in file
    return is_installed or package == "k8sedu" or package in sys.stdlib_module_names


def warn_user(
    sentence: str, category: type[Warning] = UserWarning, *, through: tuple[str, ...] = ("k8sedu.",)
) -> None:
    """Issue a warning that points to the user's own line. `through` are the modules that may pass
    the user's call on. If the call comes from another part of k8sedu, the user cannot change it,
    and gets no warning.
    """
    frame = sys._getframe(1)
    level = 2
    while frame.f_back and str(frame.f_globals.get("__name__")).startswith(through):
        frame = frame.f_back
        level += 1
    if not str(frame.f_globals.get("__name__")).startswith("k8sedu."):
        warnings.warn(sentence, category, stacklevel=level)


def choices(known: Iterable[object], *, nothing: str) -> str:
    """Return the end of an error message about an unknown name: the known names, or `nothing` if no
    names are known.

    >>> "there is no pod 'web-9'" + choices(["web-1", "web-2"], nothing="no pod exists")
    "there is no pod 'web-9', expected one of web-1, web-2"
    >>> "there is no pod 'web-9'" + choices([], nothing="no pod exists")
    "there is no pod 'web-9': no pod exists"
    """
    names = ", ".join(map(str, known))
    return f", expected one of {names}" if names else f": {nothing}"
