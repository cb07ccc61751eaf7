"""The output of a script."""

from k8sedu.kube.images.inside import Inside, Output, Written
from k8sedu.kube.images.shell.script_tokens import ScriptError

MAX_LOG_WRITES = 100_000
"""The number of writes at which a container's log is rotated."""
MAX_LOG_CHARACTERS = 10 * 1024 * 1024
"""The size at which a container's log is rotated (the kubelet's `containerLogMaxSize`)."""
MAX_FILTER_GROWTH = 2_000_000
"""The number of characters that a filter may add to its input."""


def check_growth(added: int) -> None:
    """Check how much longer a filter's output is than its input. A real pipe holds a few kilobytes
    at a time. Here each output is in memory as a whole, and filters that double it would fill it.

    Raises:
        ScriptError: the output has grown too much, which ends the shell.
    """
    if added > MAX_FILTER_GROWTH:
        raise ScriptError(
            f"a command adds more than {MAX_FILTER_GROWTH:,} characters to its input, which is the limit"
            " in this simulation; give it less input"
        )


def follow_notices(output: Output, files: list[tuple[str, str]], *, is_behind: bool) -> Output:
    """Add a notice to the output of `tail -f` if later lines do not go where they should."""
    is_redirected = any(
        sign[0] in ">1&" and not path.startswith("/dev/std") for sign, path in files
    )
    if output.follows == "/dev/null" or not (is_behind or is_redirected):
        return output
    notice = 'this simulation follows a file with "tail" only in the foreground, without ">"'
    return output._replace(follows="", notices=(*output.notices, notice))


def readable(text: str) -> str:
    r"""Replace bytes that are not text.

    >>> readable("a\udcff")
    'a\ufffd'
    """
    if text.isascii():
        return text
    return text.encode(errors="surrogateescape").decode(errors="replace")


class ScriptOutput:
    """The output of one script, and the file that it follows if it runs `tail -f`.

    >>> output = ScriptOutput()
    >>> output.write("a")
    >>> output.write("oops", is_error=True)
    >>> output.text, len(output.written)
    ('a', 2)
    """

    def __init__(self) -> None:
        self.written: list[Written] = []
        self.now_ms = 0
        """The current time."""
        self.follows = ""
        """The file whose new lines the script prints."""
        self._counted = self._characters = 0
        """The number of pieces that `rotate` has counted, and their total length."""
        self._printed = 0
        """The number of characters of that file that were printed."""

    @property
    def text(self) -> str:
        """The complete output, without errors."""
        return readable("".join(piece.text for piece in self.written if not piece.is_error))

    @property
    def errors(self) -> str:
        """The complete error output."""
        return readable("".join(piece.text for piece in self.written if piece.is_error))

    def write(self, text: str, *, is_error: bool = False) -> None:
        """Print a string."""
        if text:
            self.written.append(Written(text, is_error, self.now_ms))

    def rotate(self) -> None:
        """Drop the older half of an output that has become too large for a log."""
        self._characters += sum(len(piece.text) for piece in self.written[self._counted :])
        if len(self.written) > MAX_LOG_WRITES or self._characters > MAX_LOG_CHARACTERS:
            del self.written[: len(self.written) // 2]
            self._characters = sum(len(piece.text) for piece in self.written)
        self._counted = len(self.written)

    def follow(self, file: str, inside: Inside) -> None:
        """Print everything that is added to the file from now on."""
        self._printed = len(inside.read(file) or "")
        self.follows = file

    def catch_up(self, inside: Inside) -> None:
        """Print everything that was added to the file. If the file has become shorter, print it
        from the start.
        """
        text = inside.read(self.follows) or ""
        start = self._printed if len(text) >= self._printed else 0
        self.write(text[start:])
        self._printed = len(text)
