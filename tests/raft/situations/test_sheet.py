"""A sheet is read as people type it, or refused with its line; it is never misread."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support import raft_states

from k8sedu import K8sEduError, raft
from k8sedu.raft.papers.figures import FIGURE_7
from k8sedu.raft.situations.given import GivenServer
from k8sedu.raft.situations.sheet import SheetError, format_server, read


@pytest.mark.parametrize(
    ("line", "server"),
    [
        ("S1: 1 1 2", GivenServer("S1", (1, 1, 2))),
        ("S1 = [1,1,2]  # a comment", GivenServer("S1", (1, 1, 2))),
        ("S1\t1\t1\t2", GivenServer("S1", (1, 1, 2))),
        ("- S₁: (1, 1, 2).", GivenServer("S1", (1, 1, 2))),
        ("| S1 | 1 | 2 | - | - |", GivenServer("S1", (1, 2))),
        ("(a) [1][1][2]", GivenServer("a", (1, 1, 2))),
        ("Server 2: t1 T2", GivenServer("Server 2", (1, 2))),
        ("Node B: 1; 2", GivenServer("Node B", (1, 2))),
        ("Server 1 | 2 | 3", GivenServer("Server 1", (2, 3))),
        ("Node: 1 2", GivenServer("Node", (1, 2))),
        ("| S1 | | 1 | 2 | | |", GivenServer("S1", (1, 2))),
        ("3: 1 1", GivenServer("3", (1, 1))),
        ("甲：【１，１、２】（任期３，已宕机）", GivenServer("甲", (1, 1, 2), 3, is_down=True)),
        ("节点1：1 2；领导者，提交索引为 1", GivenServer("节点1", (1, 2), None, 1, is_leader=True)),
        ("S1 (leader, term 3): 1 2", GivenServer("S1", (1, 2), 3, is_leader=True)),
        ("S1: currentTerm=3 commitIndex=1 log=[1, 2]", GivenServer("S1", (1, 2), 3, 1)),
        ("Leader: 1 2", GivenServer("Leader", (1, 2), is_leader=True)),
        ("follower1: 1 2", GivenServer("follower1", (1, 2))),
        ("S1:", GivenServer("S1")),
        ("S1: (empty) crashed", GivenServer("S1", is_down=True)),
        ("a 1:x=3 2 2:y <- 1", GivenServer("a", (1, 2, 2), commands=("x=3", "", "y←1"))),
        ("a: 1(add) 2 (x+=1)", GivenServer("a", (1, 2), commands=("add", "x+=1"))),
        ("a: [(1, x=3), (2, jmp)]", GivenServer("a", (1, 2), commands=("x=3", "jmp"))),
        ("a: 1:leader=b 1:down", GivenServer("a", (1, 1), commands=("leader=b", "down"))),
    ],
)
def test_a_line_is_read_as_typed(line, server):
    """Punctuation, order and language do not matter, and the standard form means the same."""
    assert read(line).servers == (server,)
    assert read(f"{server.name}: {format_server(server)}").servers == (server,)


@pytest.mark.parametrize(
    "facts",
    [
        "term 3\nleader: a\ncrashed: b, c\ncommit index: 1",
        "current term = 3, commit 1; a is the leader; b and c are down",
        "leader a, term 3, commitIndex 1, crashed b c",
        "任期：3\n领导者：a\n宕机：b、c\n提交索引：1",
    ],
)
def test_facts_about_the_group(facts):
    """A term is for all, a commit index for the leader, wherever these lines stand."""
    expected = ["1, term 3, commit 1, leader", "1, term 3, crashed", "1, term 3, crashed"]
    assert list(map(format_server, read(f"{facts}\na: 1\nb: 1\nc: 1").servers)) == expected


@pytest.mark.parametrize(
    "header",
    [
        "| Server | 1 | 2 |\n|---|---|---|",
        "| Node \\ Index | 1 | 2 |",
        "| Server | Log entries |",
        "server    1 2",
        "节点\t1\t2",
    ],
)
def test_the_header_of_a_table_is_not_a_server(header):
    """One more server would change every majority."""
    servers = read(f"{header}\n| a | 1 | 2 |\n| b | 1 | |").servers
    assert servers == (GivenServer("a", (1, 2)), GivenServer("b", (1,)))


def test_figure_7_with_its_labels():
    """The row of indexes is skipped, and the server called "leader" leads term 8."""
    servers = read(raft_states.FIGURE_7).servers
    assert {server.name: server.log for server in servers} == FIGURE_7
    assert (servers[0].term, servers[0].is_leader) == (8, True)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "got no server"),
        ("a: 1\nb: 1 x", "line 2 .*got 'x'"),
        ("a: 1.1 1.2", "got '1.1'"),
        ("a: (1, 1) (2, 1)", "pairs of numbers"),
        ("a: 1 - 2", "got '-'"),
        ("| a | 1 | | 2 |", "an empty cell between entries"),
        ("| Server | Log | Term |\n| a | 1 1 | 2 |", "got 'Term'"),
        ("a: -1", "got '-1'"),
        ("a: 1; a: 2", "a appears twice"),
        ("a: 1, term 2, term 3", "the term 2 and 3"),
        ("a: 1\nleader: b", "no server is called 'b'"),
        ("a: 1\ncrashed", "expected a fact such as"),
        ("[1, 1, 2]", "before the log"),
        ("1 1 2\n1 1", "before the log"),
    ],
)
def test_what_cannot_be_read_is_named(text, message):
    """The error names the line and the word."""
    with pytest.raises(SheetError, match=message):
        read(text)


@settings(max_examples=200, deadline=None)
@given(st.lists(st.sampled_from([*"a甲 12:;,()|=-\n", "term", "leader", "commit", "S1: 1 "])))
def test_any_text_gives_a_situation_or_one_sentence(pieces):
    """No text raises anything but an error of k8sedu, and what is read can be read again."""
    try:
        exam = raft.Situation("".join(pieces))
    except K8sEduError:
        return
    assert raft.Situation(str(exam)) == exam
    assert raft.simulate(situation=exam, duration_ms=1)[-1].kind == "end"
