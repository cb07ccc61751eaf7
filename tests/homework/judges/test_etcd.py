"""Each judge of etcd commands accepts a right answer, and names the fault of a nearly right one."""

import pytest

from k8sedu.homework.judges import etcd as judge

BEFORE = ("put a 1",)


def test_the_answer_runs_between_the_commands_of_other_clients():
    """The revision must be exactly the expected one."""
    holds = judge.holds({"a": "2", "b": None}, before=BEFORE, after=["delete b"], revision=5)
    assert holds.fault("put a 2\nput b 1") == ""
    assert holds.fault("put b 1") == 'leaves a = "1", expected a = "2"'
    assert holds.fault("put a 2") == "ends at revision 3, expected 5"
    assert holds.fault("put a 2\nput b 1\nput b 1") == "ends at revision 6, expected 5"


def test_a_single_command_must_have_the_kind_and_be_accepted():
    """Empty lines and the commands of other clients are not counted."""
    is_one = judge.is_one("get", before=BEFORE)
    assert is_one.fault("\n get a at 2\n") == ""
    assert is_one.fault("get a\nget a").startswith("contains 2 commands")
    assert is_one.fault("put a 2").endswith("expected a single get")
    assert is_one.fault("get a at 3").startswith("is rejected")


def test_only_the_last_response_tells_a_value():
    """It may come from a transaction's branch, if that branch runs."""
    learns = judge.learns("a", "1", before=BEFORE)
    assert learns.fault("txn if mod a = 1 then put a 2 else get a") == ""
    assert learns.fault("txn if mod a = 2 then put a 2 else get a")
    assert learns.fault("get a\nput a 2\nget a") == 'does not return a = "1" in its response'


def test_an_equivalent_command_has_the_same_writes():
    """Additional keys and revisions are faults. Reads are compared only on request."""
    command = "txn if mod a = 2 then put b 1 and get a"
    writes = judge.acts_like(command, before=BEFORE)
    reads = judge.acts_like(command, before=BEFORE, compares_reads=True)
    assert writes.fault("put b 1") == ""
    assert writes.fault("get a") == 'leaves no key b, expected b = "1"'
    assert writes.fault(f"{command} and put c 1") == 'leaves c = "1", expected no key c'
    assert reads.fault(command) == ""
    assert reads.fault("put b 1").startswith("does not return a")
    assert judge.acts_like("get a", before=BEFORE).fault("put a 1").startswith("ends at revision 3")


def test_waits_add_up_until_a_lease_expires():
    """A renewal counts from the time at which it is sent."""
    leased = ["grant 7 5", "put a 1 lease 7", "wait 3000"]
    assert judge.keys_after([*leased, "wait 1999"]) == ["a"]
    assert judge.keys_after([*leased, "wait 3000"]) == []
    assert judge.keys_after([*leased, "keep_alive 7", "wait 3000"]) == ["a"]


@pytest.mark.parametrize(
    ("wanted", "result"), [(2, "compacted"), (3, "ok"), (5, "ok"), (6, "future")]
)
def test_reads_work_from_the_compacted_to_the_current_revision(wanted, result):
    """Both ends are included."""
    assert judge.read_result(judge.read_commands(5, 3, wanted)) == result


def test_compaction_keeps_the_value_that_was_current():
    """Later values stay too, and other keys are not listed."""
    commands = judge.compaction_commands([[2, "x"], [3, "y"], [6, "z"]], 4)
    assert judge.revisions_after(commands, "a") == [3, 6]
    assert judge.numbers_after(commands) == {"a": [2, 6, 3], "b": [4, 5, 2]}


def test_a_revision_is_a_positive_integer():
    """A value that only equals one is rejected."""
    assert judge.revision().fault(1) == ""
    assert all(judge.revision().fault(value) for value in (0, True, 1.0, "1"))
