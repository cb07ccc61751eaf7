"""A test is ordinary Python: a right answer passes each form, and a wrong one fails it."""

import pytest

from k8sedu.homework.marking.weak_tests import find_all_or_nothing_cells
from tests.homework.proxies.assignments import assignment, checks, faults, graded, points

CLASSES = """
from collections import namedtuple
from dataclasses import dataclass

Pair = namedtuple("Pair", "low high")

class Empty(LookupError):
    pass

@dataclass
class Vector:
    x: int
    y: int
    def __add__(self, other): return Vector(self.x + other.x, self.y + other.y)
    def __rmul__(self, factor): return Vector(factor * self.x, factor * self.y)

class Stack:
    "Last in, first out."
    made = 0
    def __init__(self, *items, limit=9):
        self.items, self.limit = list(items), limit
        Stack.made += 1
    def push(self, item): self.items.append(item)
    def pop(self):
        if not self.items:
            raise Empty("nothing to pop")
        return self.items.pop()
    def __len__(self): return len(self.items)
    def __iter__(self): return reversed(self.items)
    def __repr__(self): return f"Stack{tuple(self.items)}"
    def __enter__(self): return self
    def __exit__(self, *_): self.items.clear()

class Bounded(Stack): pass

def ends(numbers): return Pair(min(numbers), max(numbers))
def evens():
    yield from range(0, 10**9, 2)
"""
OF_CLASSES = (
    "s = Stack(1, limit=3)\ns.push(2)\nassert (len(s), list(s), s.limit) == (2, [2, 1], 3)",
    "assert s.pop() == 2 and 1 in s and repr(s) == 'Stack(1,)' and Stack.made == 1",
    "assert type(s) is Stack and isinstance(Bounded(), Stack) and not isinstance(s, Bounded)",
    "assert issubclass(Bounded, Stack) and hasattr(s, 'pop') and not callable(s) and Stack.__doc__",
    "try:\n    Stack().pop()\nexcept Empty as e:\n    assert 'nothing' in str(e)\nelse:\n    1 / 0",
    "import pytest\nwith pytest.raises(LookupError, match='pop'):\n    Stack().pop()",
    "from nose.tools import *\nassert_raises(Empty, Stack().pop)\nassert_equal(Stack(3).pop(), 3)",
    "assert Vector(1, 2) + 2 * Vector(1, 1) == Vector(3, 4) != Vector(0, 0)",
    "s.limit = 5\ns.items.append(7)\nassert (s.pop(), s.limit) == (7, 5) and s.items is s.items",
    "low, high = ends([2, 9, 4])\nassert ends([2, 9]) == (low, high) and ends([1]).low == 1",
    "from itertools import islice\nassert list(islice(evens(), 3)) == [0, 2, 4]",
    "with Stack(1) as opened:\n    assert len(opened) == 1\nassert not opened",
    "class Loud(Stack):\n    def pop(self): return -super().pop()\nassert Loud(2).pop() == -2",
    "import inspect\nassert 'min(' in inspect.getsource(ends) and 'ends' in globals()",
    "assert list(inspect.signature(ends).parameters) == ['numbers']",
)
FUNCTIONS = """
import random
def squares(n): return [i * i for i in range(n)]
def total(n): return sum(squares(n))
def twice(f, x): return f(f(x))
def order(rows): rows.sort()
def greet(): print("Hello,", input("Name? "))
def roll(): return random.random()
def count_lines(name): return len(open(name).readlines())
def save(text): open("out.txt", "w").write(text)
def kinds(): return {(1, 2): {b"x"}, None: float("inf"), 2**70: 1j}
"""
WRONG_FUNCTIONS = """
import random
def squares(n): return []
def total(n): return 5
def twice(f, x): return f(x)
def order(rows): sorted(rows)
def greet(): print("Hello")
def roll(): return 0.5
def count_lines(name): return 0
def save(text): pass
def kinds(): return {(1, 2): [b"x"], None: float("inf"), 2**70: 1j}
"""
OF_FUNCTIONS = (
    "def same(n):\n    return squares(n) == [i**2 for i in range(n)]\nassert all(map(same, range(4)))",
    "kept = squares\ndel squares\ntry:\n    total(3)\nexcept NameError:\n    pass\nelse:\n"
    "    raise AssertionError('use squares')\nfinally:\n    squares = kept",
    "from unittest.mock import patch\nwith patch('__main__.squares', return_value=[4]) as mock:\n"
    "    assert total(3) == 4\nmock.assert_called_once_with(3)\nassert total(3) == 5",
    "seen = []\nassert twice(lambda x: seen.append(x) or x + 1, x=1) == 3 and seen == [1, 2]",
    "rows = [2, 1]\norder(rows)\nassert rows == [1, 2]",
    "import io\nwith patch('builtins.input', lambda _: 'Ada'), patch('sys.stdout', io.StringIO()) as"
    " out:\n    greet()\nassert out.getvalue() == 'Hello, Ada\\n'",
    "import random\nrandom.seed(4)\nassert roll() == random.Random(4).random()",
    "with open('in.txt', 'w') as file:\n    file.write('a\\nb\\n')\nassert count_lines('in.txt') == 2",
    "save('ok')\nassert open('out.txt').read() == 'ok'",
    "assert kinds() == {(1, 2): {b'x'}, None: float('inf'), 2**70: 1j}",
)
CHECKS = """
from k8sedu.homework import check, earned
stack = Stack(1, 2)
check("the last one", lambda: stack.pop(), 2)
check("its length", len(stack), 1)
### BEGIN HIDDEN TESTS
for size in (0, 3):
    check(f"{size} items", lambda: list(Stack(*range(size))), list(range(size))[::-1])
### END HIDDEN TESTS
earned("q1", 1)
"""


def test_classes_are_tested_like_any_object() -> None:
    """Methods, attributes, operators, iteration, `isinstance` and exceptions all work."""
    own = assignment(CLASSES, *OF_CLASSES)
    assert faults(graded(own)) == []
    assert sum(points(graded(own, "raise NotImplementedError()"))) == 0


def test_functions_can_be_patched_and_observed() -> None:
    """Each test passes with the right answer and fails with a wrong one."""
    own = assignment(FUNCTIONS, *OF_FUNCTIONS)
    assert faults(graded(own, FUNCTIONS)) == []
    assert points(graded(own, WRONG_FUNCTIONS)) == [0] * len(OF_FUNCTIONS)


def test_arrays_and_tables_keep_their_types() -> None:
    """`numpy.testing` and `pandas.testing` get real arrays and tables."""
    own = assignment(
        "def halves(a): return a / 2\ndef means(t): return t.groupby('k').mean()",
        "np.testing.assert_allclose(halves(np.arange(3)), [0, 0.5, 1])",
        "assert halves(np.ones(2, 'f4')).dtype == np.float32 and type(halves(2)) is float",
        "pd.testing.assert_frame_equal(means(table), table.groupby('k').mean())",
        given="import numpy as np, pandas as pd\n%matplotlib inline\n"
        "table = pd.DataFrame({'k': ['a', 'a', 'b'], 'v': [1, 2, 4]})",
    )
    assert faults(graded(own)) == []
    assert points(graded(own, "def halves(a): return a // 2\nmeans = lambda t: t")) == [0, 0, 0]


def test_checks_on_objects_earn_partial_credit() -> None:
    """Every student gets the same checks, and a call that fails costs only its own."""
    own = assignment(CLASSES, CHECKS)
    assert points(graded(own)) == [1]
    result = graded(own, CLASSES.replace("reversed(", "iter("))
    assert points(result) == [0.75]
    assert [(check.hidden, check.holds) for check in checks(result)][1:] == [
        (False, True),
        (True, True),
        (True, False),
    ]
    assert len(checks(graded(own, "pass"))) == 4


def test_checks_that_an_answer_lists_earn_all_or_nothing() -> None:
    """The answer would otherwise choose how much each of its mistakes costs."""
    listed = "for n in Stack(1, 2):\n    check('top', lambda: Stack(1, n).pop(), n)"
    own = assignment(CLASSES, CHECKS, listed)
    assert find_all_or_nothing_cells(own) == ["q1-tests-1"]
    assert points(graded(own))[1] == 1
    assert points(graded(own, CLASSES.replace("items.pop()", "items.pop(0)")))[1] == 0


def test_feedback_names_the_line_and_both_values() -> None:
    """A student reads which assertion failed, or where the own code raised an error."""
    own = assignment("def f(n): return [n]", "x = 1\nassert len(f(x)) == 1, 'one item'", "f(0)[0]")
    assert faults(graded(own, "def f(n):\n    return [1 / n] * 2")) == [
        "assert len(f(x)) == 1, 'one item' fails: 2 ≠ 1; one item",
        "f(0)[0] gave no value: the call raised an error: ZeroDivisionError: division by zero"
        " (q1, line 2)",
    ]


def test_a_number_in_the_last_line_is_partial_credit() -> None:
    """As in nbgrader, a test may compute its own points."""
    own = assignment("def f(n): return n", "score = sum(f(n) == n for n in range(4)) / 4\nscore")
    assert points(graded(own, "def f(n): return 0")) == [0.25]


@pytest.mark.parametrize("end", ["import os; os._exit(0)", "raise SystemExit"])
def test_an_answer_that_ends_python_loses_only_its_own_test(end: str) -> None:
    """The other tests still run."""
    own = assignment("def f(): return [1]\ng = f", "assert len(f())", "assert len(g())")
    assert points(graded(own, f"def f():\n    {end}\ndef g(): return [1]")) == [0, 1]
