"""The served cluster answers as a cluster with a real node did, or says that it does not know."""

import pytest
from recorded.real_node import FOLDER, differences, read_sessions

SESSIONS = {
    f"{path.stem}: {session.title}": session
    for path in sorted(FOLDER.glob("*.txt"))
    for session in read_sessions(path.read_text(encoding="utf-8"))
}
START = "## A test\n$ run app --image=busybox -- sleep 600\n> pod/app created\n$ sleep 20\n"


@pytest.mark.parametrize("name", SESSIONS)
def test_the_answer_is_real_or_has_a_notice(name):
    """No recorded command has another result here without a notice."""
    found = list(differences(SESSIONS[name]))
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("steps", "fault"),
    [
        ("$ in app: echo a\n> b", "the answers differ"),
        ("$ in app: echo a >&2\n> a", "the answers differ"),
        ("$ in app: exit 3\n? 4\n= another wording", "the answers differ"),
        ("$ in app: free\n> 1", "the answers differ"),
        ("$ in app: free\n> 1\n~ another notice", "the notice is missing"),
        ("$ in app: free >/dev/null\n$ in app: true\n> 1\n~ makes up", "the notice is missing"),
        ("$ in app: echo a\n> a\n= another wording", "the answers agree"),
    ],
)
def test_the_comparison_finds_a_planted_difference(steps, fault):
    """Neither an unrelated notice nor an excuse about wording hides a wrong result."""
    (session,) = read_sessions(START + steps)
    (report,) = differences(session)
    assert report.startswith(f"--- {fault}")


def test_the_manual_counts_the_recordings():
    """`docs/reference/accuracy.md` has the numbers of equal answers, other wordings and notices."""
    steps = [step for session in SESSIONS.values() for step in session.steps]
    commands = [step for step in steps if not step.command.startswith("sleep ")]
    notices = sum(bool(step.notices) for step in commands)
    wordings = sum(bool(step.wording) and not step.notices for step in commands)
    same = len(commands) - notices - wordings
    manual = (FOLDER.parents[3] / "docs" / "reference" / "accuracy.md").read_text(encoding="utf-8")
    assert f"{same:,} print the same, {wordings} differ in wording, and {notices} have" in manual
