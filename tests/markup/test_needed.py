import ast

import pytest

from k8sedu.markup.needed import free_names, lines_for

LESSON = (
    "from k8sedu import raft\nsize = 5",
    "run = raft.simulate(size=size)",
    "run.play()",
    "def leader(run):\n    return run.where('become_leader')[0]",
    "run = raft.simulate(seed=2)",
    "faults = ['a']\nfaults.append('b')\nfaults[0] = 'c'\nfaults += ['d']",
    "for fault in faults:\n    last = fault",
)


@pytest.mark.parametrize(
    ("code", "lines"),
    [
        ("1", []),
        ("size", ["size = 5"]),
        ("run", ["from k8sedu import raft", "run = raft.simulate(seed=2)"]),
        ("run = 1\nrun", []),
        ("faults", ["faults = ['a']", "faults.append('b')", "faults[0] = 'c'", "faults += ['d']"]),
        (
            "last",
            [
                "faults = ['a']",
                "faults.append('b')",
                "faults[0] = 'c'",
                "faults += ['d']",
                "for fault in faults:\n    last = fault",
            ],
        ),
    ],
)
def test_only_the_lines_that_lead_to_a_name_run(code: str, lines: list[str]) -> None:
    """A later value replaces an earlier one, statements that change a value are included, and films
    of the lesson are not.
    """
    assert [
        ast.unparse(line) for line in lines_for(free_names(ast.parse(code).body), LESSON)[0]
    ] == lines


def test_a_function_needs_only_its_global_names() -> None:
    """Parameters and local variables need no line, but a name that is defined below does."""
    check = "def check(lab):\n    run = [node for node in lab]\n    return lessons.say(run, goal)"
    lesson = ["lab = run = node = 1", "lessons.task(TEXT, bool, on=lab)", check, "goal = 2"]
    lines, _ = lines_for({"check"}, lesson)
    assert list(map(ast.unparse, lines)) == [check, "goal = 2"]
