r"""Split command lines into words, and write commands in which every path stays one word.

>>> print(
...     quote_for_shell("/home/ann/my cluster", "linux"), quote_for_shell(r"C:\my cluster", "win32")
... )
'/home/ann/my cluster' "C:\my cluster"

Source: POSIX, "Shell Command Language", "Quoting"; PowerShell, "about_Quoting_Rules".
Left out: in cmd, a path with a variable's name between two percent signs.
"""

import re
import shlex

_PLAIN_ON_WINDOWS = re.compile(r"[A-Za-z0-9_./:\\~-]+")
_SPECIAL_IN_POWERSHELL = re.compile('[`$"\u201c-\u201e]')
"""The characters that have a meaning between double quotes, which include typographic quotes."""


def quote_for_shell(word: str, system: str) -> str:
    """Return an argument for a POSIX shell, or on Windows for cmd."""
    if system != "win32":
        return shlex.quote(word)
    return word if _PLAIN_ON_WINDOWS.fullmatch(word) else f'"{word}"'


def command_lines(words: list[str], system: str) -> list[str]:
    """Return a command for the common shells of a system: one line if they all read it alike.

    >>> command_lines(["cat", "a b"], "win32")
    ['cat "a b"']
    >>> command_lines(["cat", "$a"], "win32")
    ['cat "`$a"    # PowerShell', 'cat "$a"    & rem cmd']
    """
    line = " ".join(quote_for_shell(word, system) for word in words)
    if system != "win32" or not any(map(_SPECIAL_IN_POWERSHELL.search, words)):
        return [line]
    return _label_by_shell(
        " ".join(quote_for_shell(_escape_for_powershell(word), system) for word in words), line
    )


def variable_lines(name: str, value: str, system: str) -> list[str]:
    """Return the command that sets an environment variable, for each common shell of a system.

    >>> variable_lines("A", "b c", "linux")
    ["export A='b c'"]
    >>> variable_lines("A", "b & $c", "win32")
    ['$Env:A = "b & `$c"    # PowerShell', 'set "A=b & $c"    & rem cmd']
    """
    if system != "win32":
        return [f"export {name}={shlex.quote(value)}"]
    return _label_by_shell(
        f'$Env:{name} = "{_escape_for_powershell(value)}"', f'set "{name}={value}"'
    )


def _escape_for_powershell(text: str) -> str:
    return _SPECIAL_IN_POWERSHELL.sub(r"`\g<0>", text)


def _label_by_shell(powershell: str, cmd: str) -> list[str]:
    """Name each line's shell in a comment, so that the whole line can be pasted."""
    return [f"{powershell}    # PowerShell", f"{cmd}    & rem cmd"]


def split_leniently(text: str) -> list[str]:
    """Split a command line as a shell does, or at its spaces if a quote is not closed.

    >>> split_leniently("say 'a b'"), split_leniently("it's open")
    (['say', 'a b'], ["it's", 'open'])
    """
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()
