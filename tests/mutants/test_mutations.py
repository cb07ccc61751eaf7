"""Tests for the list of mutants."""

from types import FunctionType

from mutants.mutations import mutants_of

SOURCE = '''
class Lease:
    @property
    def is_over(self) -> bool:
        """Return whether 1 > 2."""
        if self.expiry is None:
            raise ValueError("no expiry" * 2)
        return self.expiry <= self.now  # the very instant counts

    def check(self) -> None:
        """Assert that it is sound."""
        self.expiry += 1
'''


def test_decorated_methods_are_mutated_but_no_texts_or_self_checks() -> None:
    """Each mutant is named by its function and its line, before and after."""
    assert [mutant.name.partition(": ")[2] for mutant in mutants_of("lease.py", SOURCE)] == [
        "if self.expiry is None: => if self.expiry is not None:",
        'raise ValueError("no expiry" * 2) => pass',
        "return self.expiry <= self.now => return self.expiry < self.now",
    ]


def test_a_mutant_runs_with_its_change() -> None:
    """Its code replaces that of the function which begins at the decorator."""
    *_, mutant = mutants_of("lease.py", SOURCE)
    lease = type("Lease", (), {"expiry": 5, "now": 5})()
    assert FunctionType(mutant.compiled(), {})(lease) is False
    assert (mutant.first_line, mutant.lines) == (3, range(8, 9))
