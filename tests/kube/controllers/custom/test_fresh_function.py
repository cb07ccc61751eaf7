from collections.abc import Callable
from functools import partial
from types import ModuleType

from k8sedu.kube.controllers.custom.fresh_function import copy_with_variables

FILE = """
import threading
saved, lock = {}, threading.Lock()

def visit(name):
    with lock:
        return remember(name)

def remember(name):
    saved[name] = saved.get(name, 0) + 1
    return saved[name]
"""


def test_variables_of_a_module_are_copied_for_a_function_and_its_helpers() -> None:
    """Each copy counts from the beginning, also through a helper function. A lock, which cannot be
    copied, is shared.
    """
    module = ModuleType("shop")
    exec(FILE, vars(module))
    first, second = copy_with_variables(module.visit), copy_with_variables(module.visit)
    assert [first("web"), first("web"), second("web")] == [1, 2, 1]
    assert module.saved == {}


def test_variables_of_an_enclosing_function_are_copied() -> None:
    """A function that another function has made keeps its recursion and its own variables."""

    def made() -> Callable[[int], list[int]]:
        seen: list[int] = []

        def count(number: int) -> list[int]:
            seen.append(number)
            return count(number - 1) if number else seen

        return count

    original = made()
    assert copy_with_variables(original)(2) == [2, 1, 0] == copy_with_variables(original)(2)
    assert original(0) == [0]


def test_objects_that_can_be_called_are_copied() -> None:
    """A method's object and a partial function have variables, too."""

    class Memory:
        def __init__(self) -> None:
            self.seen: list[str] = []

        def see(self, name: str) -> list[str]:
            self.seen.append(name)
            return self.seen

    memory = Memory()
    for function in (memory.see, partial(memory.see)):
        assert (
            copy_with_variables(function)("web") == ["web"] == copy_with_variables(function)("web")
        )
    assert memory.seen == []
