import re
import textwrap
from typing import Any

import pytest

from k8sedu import K8sEduError
from k8sedu.protocol import CodeError, Node, System, explore, search

START = """import random, time, itertools
from random import randint
from time import monotonic
from datetime import datetime
COUNTER, count = itertools.count(), 0
def jitter(): return random.random()
class Server(Node):
    def __init__(self): self.x = 0
    def start(self): self.set_timer("tick", 1)
"""


def system_of(lines: str) -> System:
    """Return a system whose node has these lines, from line 10 on."""
    names: dict[str, Any] = {"Node": Node}
    exec(START + textwrap.indent(lines, "    "), names)
    return System({"a": names["Server"]()})


REFUSED = {
    "log = []": "Server.log is defined on the class",
    "durable = ('term',)": "durable names 'term', but Server.__init__ does not set",
    "durable = ('x')": "expected a tuple with a comma: ('x',)",
    "def __init__(self): self.send = 1": "self.send hides Node.send",
    "def __init__(self): self.send('a', 'hello')": "move that line from __init__ to start",
    "def __init__(self): self.x = random.random()": "__init__ uses random in line 10",
    "def on_tick(self): self.x = randint(1, 2)": "on_tick uses randint in line 10, but the search",
    "def on_tick(self): self.x = [jitter() for _ in 'a']": "jitter uses random in line 6",
    "def on_tick(self): import random": "on_tick uses random in line 10",
    "def on_tick(self): time.sleep(1)": "uses time in line 10, but a node has no clock",
    "def on_tick(self): self.x = monotonic()": "uses monotonic in line 10, but a node has no clock",
    "def on_tick(self): self.x = datetime.now()": "uses datetime in line 10",
    "def on_tick(self): input()": "on_tick uses input in line 10",
    "def on_tick(self):\n    global count\n    count += 1": "must not share a global variable",
    "async def on_tick(self): pass": "on_tick uses async or yield",
    "def on_tick(self): self.x = lambda: self.x": "not plain data (the function <lambda>",
    "def on_tick(self): self.x = self.start": "not plain data (it refers to a Server object)",
    "def on_tick(self): self.x = (n for n in 'a')": "not plain data",
    "def on_tick(self): self.x = 'a' * 2**21": "more than 1 MiB",
    "def on_tick(self): self.x = []; self.x.append(self.x)": "contains itself",
    "def on_tick(self): self.x = next(COUNTER)": "a different result the second time",
    "def on_tick(self): self.returned(1)": "a calls returned without an open request",
}


@pytest.mark.parametrize("lines", REFUSED)
@pytest.mark.parametrize("find", [explore, lambda system: search(system, steps=100)])
def test_code_that_cannot_be_searched_gets_one_sentence(lines: str, find: Any) -> None:
    """Both searches refuse it, in both languages."""
    with pytest.raises(CodeError, match=re.escape(REFUSED[lines])) as caught:
        find(system_of(lines))
    assert "\n" not in str(caught.value)
    assert re.search("[一-鿿]", caught.value.words.zh)


@pytest.mark.parametrize(
    "lines",
    [
        "ROLES = ['leader']",
        "durable = ['x']",
        "def helper(self, time, random): return time + random + count",
        "def __init__(self): self.name = 'other'",
    ],
)
def test_harmless_code_is_accepted(lines: str) -> None:
    """Constants are fine, and so are local names that only look like modules."""
    assert explore(system_of(f"{lines}\ndef on_tick(self): self.x = 1")).states == 2


FAILING = {
    "def on_tick(self): self.help()\ndef help(self): [][0]": (
        "a raises IndexError in help, line 11: list index out of range."
    ),
    "def on_tick(self): raise SystemExit": "a raises SystemExit in on_tick, line 10.",
    "def on_tick(self): self.on_tick()": "a raises RecursionError in on_tick, line 10",
    "def on_tick(self, sender): pass": "missing 1 required positional argument: 'sender'.",
    "def on_tick(self): self.send('b', 'hi')": "a sends hi to 'b', but no node has that name.",
    "def on_tick(self): self.send(None, 'hi')": "the receiver of hi is None, expected a node's name",
    "def on_tick(self): self.send('a', 'hi')": "a receives hi, but Server has no method on_hi.",
    "def on_tick(self): self.send('a', {})": "the kind of a message is {}, expected a string.",
    "def on_tick(self): self.send(['a'] * 2000, 'hi')": "a sends 2,000 messages in one call",
    "def on_tick(self): self.set_timer('tick', 5, 1)": "the timer tick runs 5 to 1 ms",
    "def on_tock(self): pass": "the timer tick has no handler, expected a method on_tick.",
}


@pytest.mark.parametrize("lines", FAILING)
@pytest.mark.parametrize("find", [explore, lambda system: search(system, steps=100)])
def test_a_failing_handler_gets_a_counterexample(lines: str, find: Any) -> None:
    """Its text ends with the sentence."""
    assert FAILING[lines] in str(find(system_of(lines))).splitlines()[-1]


def test_a_misspelled_variable_is_not_a_violation() -> None:
    """The rule could not be checked, so there is no verdict."""
    system = System({"a": Node()}, always=[lambda world: world.nodes["a"].votedFor])
    with pytest.raises(CodeError, match="reads the variable votedFor, which this Node does not"):
        search(system)


ONE = {"a": Node()}


@pytest.mark.parametrize(
    ("call", "sentence"),
    [
        (lambda: System([Node()]), "expected a dict"),
        (lambda: System({}), "expected a dict"),
        (lambda: System({1: Node()}), "a node is named 1"),
        (lambda: System({"a": Node}), "expected an instance"),
        (lambda: System({f"n{n}": Node() for n in range(100)}), "the limit is 99 nodes"),
        (lambda: System(ONE, always=[True]), "expected a list of functions"),
        (lambda: System(ONE, may_crash=["b"]), "may_crash contains 'b', expected one of a"),
        (lambda: System(ONE, may_crash=True), "may_crash contains True"),
        (lambda: System(ONE, may_stay_down=1), "expected at most 0"),
        (lambda: search(), "expected a System"),  # noqa: PLW0108 (like its neighbors)
        (lambda: explore(ONE), "expected a System"),
        (lambda: search(System(ONE), steps=0), "steps is 0"),
        (lambda: search(System(ONE), steps=10**12), "the limit is"),
        (lambda: search(System(ONE), seed="a"), "seed is 'a'"),
        (lambda: explore(System(ONE), crashes=1), "no node may crash"),
        (lambda: explore(System(ONE), states_max=10**12), "the limit is"),
    ],
)
def test_a_wrong_setting_is_named(call: Any, sentence: str) -> None:
    """The error is one of k8sedu's own."""
    with pytest.raises(K8sEduError, match=sentence):
        call()
