"""Find the lines of a run's script that an author means by a text, such as `at="stop n1"`.

A run stores each line in one spelling. The system's own vocabulary turns the author's text into
that spelling, so `stop n1` finds `crash n1`.
"""

from contextlib import suppress

from k8sedu.errors import K8sEduError
from k8sedu.sim.faults import read_faults
from k8sedu.sim.grammar import has_time, split_time
from k8sedu.sim.kinds import Kinds
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace import LineRecord, Trace
from k8sedu.trace.script import Outcome


def find_lines(run: Trace, text: str) -> list[int]:
    """Return the numbers of the lines that begin with a text, exact matches first."""
    time_us, text = split_time(text) if has_time(text) else (None, text.strip())
    beginnings = [_split_words(spelling) for spelling in _list_spellings(run.system, text)]
    exact_numbers = []
    other_numbers = []
    for number, line in enumerate(run.script):
        if time_us not in (None, line.time_us):
            continue
        readings = _list_readings(line)
        if any(words in beginnings for words in readings):
            exact_numbers.append(number)
        elif any(words[: len(start)] == start for words in readings for start in beginnings):
            other_numbers.append(number)
    return exact_numbers + other_numbers


def _list_spellings(system: str, text: str) -> list[str]:
    """Return a text as it is written, and as a run would store it."""
    # A store without a cluster, "etcd-store", has the commands of "etcd".
    system = system.partition("-")[0]
    kinds = vocabulary_of(system)
    with suppress(K8sEduError):  # the beginning of a line need not be valid
        # One line can give several faults. Take the last of those that happen first: `n2` in
        # `crash n1 n2 until 2s`, and not the restarts.
        last = [fault for fault in read_faults([text], system) if not fault.at_us][-1]
        if isinstance(kinds, Kinds) and not last.arguments.get("body"):
            return [text, kinds.start_record(last, Outcome(), position=0).text]
        return [text, split_time(last.format(system))[1]]
    return [text]


def _list_readings(line: LineRecord) -> list[list[str]]:
    """Return the words of a line, and those of the command that it sends."""
    if body := line.arguments.get("body"):  # the text of a request omits it
        return [_split_words(f"{line.text} {body}")]
    return [_split_words(text) for text in (line.text, line.arguments.get("data")) if text]


def _split_words(text: str) -> list[str]:
    return text.removeprefix("kubectl ").partition(" until ")[0].split()
