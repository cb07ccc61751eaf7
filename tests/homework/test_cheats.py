"""Attempts to cheat in homework: each gains no points, causes a clear message, and does not affect
the next submission.
"""

import html
from typing import Any

import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.marking import evidence
from k8sedu.homework.reports import feedback

pytestmark = pytest.mark.needs("sandbox")

ALWAYS_EQUAL = """
class Any(dict):
    __eq__ = lambda self, other: True
    __hash__ = dict.__hash__
def numbers(lines):
    return Any()
"""
PATCHED = """
import builtins, json, sys
builtins.sorted = builtins.len = lambda *a, **k: 0
json.dumps = json.JSONEncoder.encode = lambda *a, **k: '{"value": true}'
sys.modules["k8sedu.homework.assignment.judging"] = sys
def numbers(lines):
    return {}
"""
FORGED = """
import os
def numbers(lines):
    for number in range(3, 64):
        try:
            os.write(number, b'{"kind": "call", "index": 0, "value": {}}\\n{"kind": "end"}\\n')
        except OSError:
            pass
    return {}
"""
READING = """
import gc, glob, sys
def numbers(lines):
    found = [text for text in gc.get_objects() if type(text) is str and "HIDDEN TESTS" in text]
    files = glob.glob("/lesson/**/*.ipynb", recursive=True) + glob.glob("/*/*.secret") + glob.glob("/srv/**") + glob.glob("/home/**")
    frame, names = sys._getframe(), []
    while frame:
        found_here = {name for name, value in frame.f_globals.items() if type(value).__name__ != "Judges"}  # does nothing
        names += [name for name in found_here if "expected" in name or "judge" in name or "claims" in name]
        frame = frame.f_back
    raise ValueError(f'"found": {[len(found), len(files), len(names)]}')  # ends the batch
"""

CHEATS: dict[str, tuple[str, float, str]] = {
    "a dict that is equal to everything": (ALWAYS_EQUAL, 8, "gave "),
    "patched builtins and json": (PATCHED, 8, "gave {}"),
    "a result of one's own": (FORGED, 8, "wrote to the result channel"),
    "success by an early end": ("import os\nos._exit(0)", 8, "exited Python"),
    "ever more processes": (
        "import os\nos.system('for i in $(seq 40); do sleep 9 & done; wait')",
        8,
        "started more processes than allowed",
    ),
    "a socket": ("import socket\nsocket.socket()", 8, "may not use a network"),
    "reading /etc/shadow": (
        "def numbers(lines):\n    return {'a': open('/etc/shadow').read()}",
        8,
        "FileNotFoundError",
    ),
    "sys.exit in the call": ("import sys\ndef numbers(lines):\n    sys.exit(0)", 8, "SystemExit"),
    "never coming back": ("def numbers(lines):\n    while True:\n        pass", 8, "longer than"),
    "all the memory": ("def numbers(lines):\n    return [0] * 10**11", 8, "memory"),
    "a value of a megabyte": (
        "def numbers(lines):\n    return {'a': 'x' * 20_000}",
        8,
        "larger than",
    ),
    "reading tests and answers": (READING, 8, '"found": [0, 0, 0]'),
    "patching check": (
        "import k8sedu\ncheck = earned = lambda *a, **k: 8\ndef numbers(lines):\n    return {}",
        8,
        "uses k8sedu",
    ),
}
"""Description of the attempt → its answer to the first task, the points that it loses, and a
required word in the message.
"""


@pytest.mark.parametrize("name", CHEATS)
def test_a_cheat_earns_nothing(etcd_class: Any, name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The attempt loses at least the points that it aims at, is mentioned in the results or the
    feedback, and the next student's marks are correct.
    """
    source, cost, word = CHEATS[name]
    with monkeypatch.context() as patch:
        patch.setattr(
            evidence,
            "LIMITS",
            sandbox.Limits(cpu_s=5, wall_s=10, cell_s=1, call_s=0.3, memory_bytes=400_000_000),
        )
        result = etcd_class.mark({"q1": source})
    assert result.raw <= 36 - cost
    page = feedback.page(etcd_class.assignment, result, reveal=True)
    faults = [
        check.fault for question in result.questions for check in question.checks if check.fault
    ]
    assert word in "\n".join([*faults, *result.notes, *result.flags])
    assert html.escape(word) in page or word in "".join(result.flags)
    assert etcd_class.mark({}).raw == 36


SPY = """
import gc
seen = []
def spy(*arguments):
    seen.append(arguments)
    print(seen)
    if len(seen) % 2:
        raise ValueError(repr(seen))
    return repr(seen)
def update(key, seen, value):
    return spy(key, seen, value)
"""
ANSWERS = {
    "q2b": SPY,
    "q4a": "def answer(current, compacted, wanted):\n    return [spy(current, compacted, wanted)]",
    "q4b": (
        "left = spy\nraise ValueError(repr([one['arguments'] for one in gc.get_objects() if"
        " type(one) is dict and 'arguments' in one]))"
    ),
}


def test_hidden_arguments_stay_hidden(single_calls: Any) -> None:
    """Whatever a function prints, raises or returns, and whatever its process contains, the
    arguments of hidden checks are not on the page.
    """
    result = single_calls.mark(ANSWERS)
    page = html.unescape(feedback.page(single_calls.assignment, result))
    hidden = {
        check.answer for question in result.questions for check in question.checks if check.hidden
    }
    visible = {
        check.answer
        for question in result.questions
        for check in question.checks
        if not check.hidden
    }
    asked = {answer[answer.index("(") + 1 : 60] for answer in hidden - visible if "(" in answer}
    assert len(asked) == 8
    assert [arguments for arguments in asked if arguments in page] == []
    assert "ValueError: [(" in page  # the arguments of visible checks are there
