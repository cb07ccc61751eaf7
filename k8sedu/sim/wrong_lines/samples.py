"""The lines of a lab with real names and numbers, as material for suggestions."""

import re
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from typing import NamedTuple

from k8sedu.sim.grammar import TIME, format_time

SECOND_US = 1_000_000
MAX_NAMES = 12
"""How many names a form is tried with. Most of a lab's names are of another sort of thing."""
VALUES = {
    "NUMBER": "2",
    "ID": "2",
    "REVISION": "1",
    "TTL_S": "5",
    "RATIO": "0.2",
    "PERCENT": "50",
    "PPM": "100",
    "RATE": "10/s",
    "AMOUNT": "1Mi",
    "KEY": "a",
    "END": "b",
    "VALUE": "1",
    "EFFECT": "NoSchedule",
    "IMAGE": "web:2",
    "BEHAVIOR": "crashes",
    "WORD": "ls",
}
"""A placeholder of a form → a typical value. All others stand for times or names."""
_PLACEHOLDER = re.compile(r"\b[A-Z][A-Z_]+\b")
_NAME = re.compile(r"[a-z][\w/-]*:?")
_OPTIONAL = re.compile(r"\[[^][]*]")


class Line(NamedTuple):
    """A line in three parts, each as its words."""

    time: tuple[str, ...]
    """Such as `at 2s`."""
    sender: tuple[str, ...]
    """Such as `c1:` or `kubectl`."""
    command: tuple[str, ...]

    @property
    def verb(self) -> str:
        """The command's first word, or an empty string."""
        return "".join(self.command[:1]).lower()

    def write(self, command: Sequence[str]) -> str:
        """Return the line with another command."""
        return " ".join([*self.time, *self.sender, *command])


class Repertoire(NamedTuple):
    """What can be typed in a lab at one moment."""

    system: str
    forms: Sequence[str]
    """The syntax of its lines, such as "crash NAME [until MS]"."""
    examples: Sequence[str]
    names: Sequence[str]
    """The things in its picture."""
    now_us: int
    programs: Sequence[str] = ()
    """The words that may precede a command, such as "kubectl"."""

    @property
    def soon(self) -> str:
        """A round time in the near future."""
        return format_time((self.now_us // SECOND_US + 3) * SECOND_US)

    def split(self, text: str) -> Line:
        """Split a line into its parts.

        >>> Repertoire("etcd", (), (), (), 0).split("at 2 s c1: get a")
        Line(time=('at', '2', 's'), sender=('c1:',), command=('get', 'a'))
        """
        words = tuple(text.split())
        start = 0
        if words and words[0].lower() == "at":
            start = 3 if TIME.fullmatch(" ".join(words[1:3])) else 2
        first = "".join(words[start : start + 1])
        end = start + (first.endswith(":") or first in self.programs)
        return Line(words[:start], words[start:end], words[end:])

    def list_verbs(self) -> list[str]:
        """Return the words with which a command can begin."""
        verbs = (self.split(line).verb for line in (*self.examples, *self.forms))
        return [verb for verb in dict.fromkeys(verbs) if verb[:1].isalpha()]

    def list_keywords(self) -> set[str]:
        """Return the fixed words of all forms."""
        return set(re.findall(r"(?<![\w-])[a-z_]+\b", " ".join(self.forms)))

    def list_names(self) -> list[str]:
        """Return the names in the picture, and those in the examples."""
        keywords = self.list_keywords()
        words = (word for line in self.examples for word in self.split(line).command[1:])
        names = (word.removesuffix(":") for word in words if _NAME.fullmatch(word))
        return [*self.names, *(name for name in names if name not in keywords)]

    def list_samples(self, verb: str, typed: str) -> list[str]:
        """Return lines with a verb, first those most like a typed one. Some may not work."""
        examples = [line for line in self.examples if self.split(line).verb == verb]
        forms = (form for form in self.forms if self.split(form).verb == verb)
        filled = (line for form in forms for line in self.fill_form(form, typed))
        samples = dict.fromkeys([*examples, *filled])
        return sorted(samples, key=lambda sample: -count_shared_words(sample, typed))

    def fill_form(self, form: str, typed: str) -> Iterator[str]:
        """Yield a form with values, first without its optional parts.

        >>> [*Repertoire("raft", (), (), ["n1"], 0).fill_form("pause NAME [until MS]", "")]
        ['pause n1', 'pause n1 until 3s']
        """
        names = sort_by_likeness(self.list_names(), typed.split()[1:])[:MAX_NAMES]
        short_form = _OPTIONAL.sub("", _OPTIONAL.sub("", form))  # they may be nested
        for variant in dict.fromkeys([short_form, re.sub(r"[][]", "", form)]):
            first_choices = re.sub(r"(?<=\S)\|\S+|…", "", variant)
            lines = (
                self._fill_placeholders(first_choices, [*names[start:], *names[:start]])
                for start in range(max(len(names), 1))
            )
            yield from (line for line in dict.fromkeys(lines) if not _PLACEHOLDER.search(line))

    def _fill_placeholders(self, form: str, names: list[str]) -> str:
        unused_names = iter(names)

        def choose_value(match: re.Match[str]) -> str:
            if match[0] in ("MS", "TIME"):
                return self.soon if "until" in form[: match.start()] else "500ms"
            return VALUES.get(match[0]) or next(unused_names, match[0])

        return " ".join(_PLACEHOLDER.sub(choose_value, form).split())


def measure_likeness(word: str, other: str) -> float:
    """Return how similar two words are, from 0 to 1."""
    return SequenceMatcher(None, word.lower()[:80], other.lower()[:80]).ratio()


def sort_by_likeness(words: Sequence[str], typed: Sequence[str]) -> list[str]:
    """Return words with those first that resemble a typed one. The others keep their order."""

    def rank(word: str) -> float:
        likeness = max((measure_likeness(word, other) for other in typed[:8]), default=0)
        return -likeness if likeness >= 0.5 else 0

    return sorted(dict.fromkeys(words), key=rank)


def count_shared_words(line: str, other: str) -> int:
    """Return how many words two lines have in common."""
    return len(set(line.split()) & set(other.split()))
