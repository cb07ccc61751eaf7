"""The commands `s`, `d` and `p` of `sed`. Any other program fails with a notice.

    sed -i 's/listen 80;/listen 8080;/' default.conf          sed -n '/error/,$p' app.log

Source: POSIX, "sed".
"""

import re
from dataclasses import dataclass

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.script_output import check_growth
from k8sedu.kube.images.shell.text_input import (
    each_option,
    fail_as_unsupported,
    read_files,
    values_in,
)
from k8sedu.kube.images.shell.text_tools import knows_pattern, pattern

ADDRESS = r"[1-9]\d{0,8}|\$|/(?:[^/\\]|\\.)+/"
"""Selects lines: a line number, `$` for the last line, or `/pattern/`."""
PART = r"(?:(?!(?P=sign))[^\\]|\\.)"
"""One character of `old` or `new` in `s/old/new/`: anything but an unescaped delimiter."""
COMMAND = re.compile(
    rf"(?:(?P<first>{ADDRESS})(?:,(?P<last>{ADDRESS}))?)? *(?:(?P<letter>[dp])|"
    rf"s(?P<sign>[^\\\w])(?P<old>{PART}+)(?P=sign)(?P<new>{PART}*)(?P=sign)(?P<flags>[gpiI]*))"
    r" *(?:[;\n][;\s]*|\Z)"
)
"""One command with up to two addresses, such as `2,$d` or `/port/s|80|8080|g`, and the semicolon or
newline after it. The group `sign` is the delimiter of `s`, usually a slash.
"""


@dataclass
class _Step:
    """One command, and whether its range of lines has begun."""

    parts: re.Match[str]
    is_extended: bool
    is_in_range: bool = False

    @property
    def is_known(self) -> bool:
        """Whether the patterns and the escape sequences are supported."""
        parts = self.parts.groupdict("")
        # The pattern of an address is between its slashes.
        texts = (parts["old"], parts["first"][1:-1], parts["last"][1:-1])
        groups = pattern(parts["old"], is_extended=self.is_extended).groups
        # The letters and digits after a backslash. Escaped punctuation yields an empty string.
        escapes = set(re.findall(r"\\(?:([^\W_])|.)", parts["new"]))
        supported_escapes = {"", "n", "t", *map(str, range(groups + 1))}
        return escapes <= supported_escapes and all(
            knows_pattern(text, is_extended=self.is_extended) for text in texts
        )

    def selects(self, line: str, number: int, *, is_last: bool) -> bool:
        """Return whether the command applies to a line. Call this once for each line, in order,
        because it updates `is_in_range`.
        """

        def is_at(address: str) -> bool:
            if address[0] == "/":
                return bool(pattern(address[1:-1], is_extended=self.is_extended).search(line))
            return is_last if address == "$" else int(address) == number

        first, last = self.parts.group("first", "last")
        if not last:
            return not first or is_at(first)
        if last.isdecimal() and number > int(last):
            # Past its last line, a range selects only the lines that match its first address.
            return is_at(first)
        was_in_range = self.is_in_range
        self.is_in_range = not is_at(last) if was_in_range else is_at(first)
        # The line that ends a range still belongs to it.
        return was_in_range or self.is_in_range

    def substitute(self, line: str) -> tuple[str, int]:
        """Return the line after `s`, and the number of replacements."""
        old, new, flags = self.parts.group("old", "new", "flags")
        regex = pattern(old, is_extended=self.is_extended, ignores_case="i" in flags.lower())
        replacement = re.sub(r"\\(.)|&", _translate_escape, new)
        count = 0 if "g" in flags else 1  # 0 replaces all matches
        # One substitution can square the length of a line, so its result is estimated first.
        unmatched, matches = regex.subn("", line, count=count)
        matched_length = len(line) - len(unmatched)
        references = replacement.count("\\g")
        check_growth(matches * len(new) + (references - 1) * matched_length)
        # Unlike sed, Python also finds an empty match right after `.*` has taken the whole line.
        return regex.subn(replacement, line, count=1 if regex.fullmatch(line) else count)


def _translate_escape(special: re.Match[str]) -> str:
    """Translate `&` or an escape sequence in a replacement to the syntax of `re.sub`."""
    letter = special[1] or "0"  # `&` is the whole match, group 0
    if letter.isdecimal():
        return rf"\g<{letter}>"
    return special[0] if letter in "nt\\" else letter


def _parse_program(program: str, *, is_extended: bool) -> list[_Step]:
    """Parse a program. Return no steps unless all of it is supported."""
    steps = []
    position = 0
    while match := COMMAND.match(program, position):
        steps.append(_Step(match, is_extended))
        position = match.end()
    return steps if position == len(program) and all(step.is_known for step in steps) else []


def _apply_steps(text: str, steps: list[_Step], *, is_quiet: bool) -> str:
    lines = text.splitlines()
    output = list[str]()
    growth = -len(text)  # the length of the output so far, minus that of the input
    line_output: list[str] = []
    for number, original in enumerate(lines, 1):
        line = original
        line_output = []
        for step in steps:
            if not step.selects(line, number, is_last=number == len(lines)):
                continue
            if step.parts["letter"] == "d":
                break
            if step.parts["letter"] == "p":
                line_output.append(line)
                continue
            line, count = step.substitute(line)
            if count and "p" in step.parts["flags"]:
                line_output.append(line)
        else:  # the line was not deleted
            if not is_quiet:
                line_output.append(line)
        growth += sum(map(len, line_output)) + len(line_output)
        check_growth(growth)
        output += line_output
    result = "".join(f"{line}\n" for line in output)
    # If the last line had no newline, it is printed without one.
    return result[:-1] if line_output and not text.endswith("\n") else result


def sed(inside: Inside, words: list[str]) -> Output:
    """Print the edited input, or with `-i` edit each file in place."""
    # `-i.bak` keeps a backup with that suffix, whose letters must not be read as options.
    suffix = next((word[2:] for word in words if word.startswith("-i")), "")
    words = ["-i" if word.startswith("-i") else word for word in words]
    options = dict(each_option(words, "e"))
    paths = values_in(words, "e")
    expressions = values_in(words, "e", option="e")
    if not expressions and paths:  # without -e, the first operand is the program
        expressions = [paths.pop(0)]
    program = "\n".join(expressions).strip()
    is_extended = "E" in options or "r" in options
    if not _parse_program(program, is_extended=is_extended):
        return fail_as_unsupported("sed", program)

    def edit(text: str) -> str:
        # Steps remember their ranges, so each text needs new ones.
        return _apply_steps(
            text, _parse_program(program, is_extended=is_extended), is_quiet="n" in options
        )

    files, errors = read_files(inside, "sed", paths)
    failure = 2 if inside.is_gnu else 1
    code = failure if errors else 0
    if "i" not in options or not paths:
        return Output(edit("".join(text for _, text in files)), errors, code)
    for path, text in files:
        inside.files.write(inside.site, inside.path(path), edit(text))
        if suffix:
            inside.files.write(inside.site, inside.path(path + suffix), text)
    return Output(error=errors, code=code)
