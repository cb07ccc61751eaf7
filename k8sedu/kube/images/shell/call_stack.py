"""The nested shells of a script, which `sh -c`, a function, a group or `eval` starts."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from k8sedu.kube.images.shell.expansion import arguments_of
from k8sedu.kube.images.shell.script import Instruction, read_script
from k8sedu.kube.images.shell.script_dialects import Dialect
from k8sedu.kube.images.shell.script_tokens import ScriptError
from k8sedu.kube.images.shell.skippable_loops import skippable_loops

MAX_CALL_DEPTH = 200
"""The maximum number of nested shells and calls of functions."""


@dataclass
class Input:
    r"""The standard input that commands share. `read` removes one line at a time.

    >>> lines = Input("a\nb")
    >>> lines.line(), lines.line(), lines.line()
    ('a\n', 'b', '')
    """

    text: str = ""

    def line(self) -> str:
        """Remove the first line, and return it."""
        line, end, self.text = self.text.partition("\n")
        return line + end


@dataclass(eq=False)
class Frame:
    """One shell with its current position in its script."""

    code: tuple[Instruction, ...]
    variables: dict[str, str]
    exported: set[str]
    stops_at_failure: bool = False
    """Whether a failed command ends the shell, as after `set -e`."""
    is_part: bool = False
    """Whether this shell is part of the enclosing one, as with `eval`, so that `exit` ends that
    shell, too.
    """
    place: int = 0
    """The index in `code` of the next instruction."""
    lists: dict[int, list[str]] = field(default_factory=dict)
    """The place of a `for` loop → its remaining words."""
    chosen: str = ""
    """The word of the latest `case`."""
    skippable: tuple[range, ...] = ()
    """Loops that the simulation may skip."""
    functions: dict[str, tuple[Instruction, ...]] = field(default_factory=dict)
    input: Input = field(default_factory=Input)
    files: tuple[tuple[str, str], ...] = ()
    """The redirections for the output of all commands in this shell."""
    hidden: dict[str, str | None] | None = None
    """In a function: the caller's values of the local variables."""
    outer_arguments: Sequence[str] = ()
    """In a function: the arguments of the caller."""
    is_negated: bool = False
    is_tested: bool = False
    """Whether the enclosing shell tests the exit code of this one."""
    dialect: Dialect = field(default_factory=Dialect)
    options: set[str] = field(default_factory=set)
    """The other options of `set -o` that are on, such as "pipefail"."""
    at_exit: str = ""
    """The script of `trap … EXIT`."""
    ends_ms: int | None = None
    """The time at which `timeout` ends this shell."""
    round_codes: dict[int, str] = field(default_factory=dict)
    """The place after a loop → the exit code of its latest round."""
    pipe_code: int = 0
    """With `pipefail`: the exit code of a failed command before this shell in a pipe."""

    def inner(self, code: tuple[Instruction, ...], *, is_apart: bool = False) -> Frame:
        """Return a frame that shares the variables and functions of this one, or has copies of them
        if it `is_apart`.
        """
        frame = Frame(
            code,
            self.variables,
            self.exported,
            self.stops_at_failure,
            is_part=not is_apart,
            functions=self.functions,
            input=self.input,
            dialect=self.dialect,
            options=self.options,
        )
        if is_apart:
            frame.variables = dict(self.variables)
            frame.exported = set(self.exported)
            frame.functions = dict(self.functions)
            frame.options = set(self.options)
        return frame

    def hide(self, names: Iterable[str]) -> None:
        """Remember the values of variables, which they get back at the end of this function."""
        self.hidden = {name: self.variables.get(name) for name in names} | (self.hidden or {})

    def set_arguments(self, words: Sequence[str]) -> None:
        """Set `$1`, `$2` …, `$#` and `$@`."""
        for number in range(len(arguments_of(self.variables))):
            del self.variables[str(number + 1)]
        self.variables |= {str(number): word for number, word in enumerate(words, 1)}
        self.variables |= {"@": " ".join(words), "*": " ".join(words), "#": str(len(words))}

    def call(self, words: Sequence[str], given: Mapping[str, str]) -> None:
        """Begin a function with its arguments, and with variables that hold only for this call."""
        self.hide(given)
        self.variables |= given
        self.outer_arguments = arguments_of(self.variables)
        self.set_arguments(words)


class CallStack:
    """The running shells, the innermost one last."""

    def __init__(self) -> None:
        self.frames: list[Frame] = []

    @property
    def frame(self) -> Frame:
        """The innermost shell."""
        return self.frames[-1]

    @property
    def shell(self) -> Frame:
        """The innermost frame that is a process of its own."""
        return next(frame for frame in reversed(self.frames) if not frame.is_part)

    @property
    def ends_ms(self) -> int | None:
        """The earliest time at which `timeout` ends a shell."""
        return min(
            (frame.ends_ms for frame in self.frames if frame.ends_ms is not None), default=None
        )

    @property
    def is_in_skippable_loop(self) -> bool:
        """Return whether the script is in a loop that changes nothing until its output is read."""
        if not self.frames or self.frame.ends_ms is not None:
            return False
        return any(self.frame.place in loop for loop in self.frame.skippable)

    def enter(self, frame: Frame) -> None:
        """Run a nested shell before this one continues.

        Raises:
            ScriptError: too many shells or functions are nested.
        """
        if len(self.frames) >= MAX_CALL_DEPTH:
            raise ScriptError(f"maximum function recursion depth ({MAX_CALL_DEPTH}) reached")
        frame.skippable = skippable_loops(frame.code)
        self.frames.append(frame)

    def insert(self, text: str) -> None:
        """Run a string as if it were part of the script at this point."""
        self.enter(self.frame.inner(read_script(text, self.frame.dialect.name)))

    def pop(self) -> Frame:
        """End the innermost shell. After a function, restore the variables of its caller."""
        frame = self.frames.pop()
        if frame.hidden is not None:
            frame.set_arguments(frame.outer_arguments)
            for name, value in frame.hidden.items():
                frame.variables.pop(name, None)
                if value is not None:
                    frame.variables[name] = value
        return frame

    @property
    def function(self) -> Frame | None:
        """The innermost function of the current shell, or None if no function is running."""
        for frame in reversed(self.frames):
            if frame.hidden is not None:
                return frame
            if not frame.is_part:
                break
        return None
