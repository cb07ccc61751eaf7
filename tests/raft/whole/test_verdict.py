import re
import runpy
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from IPython import display

from k8sedu import protocol, raft
from k8sedu.course.reference_raft import Server
from k8sedu.language import using_language
from k8sedu.protocol import CodeError, Node
from k8sedu.protocol.rules import wording
from k8sedu.raft.whole.reasons import REASONS
from k8sedu.raft.whole.stages import STAGES

CHINESE = re.compile("[\u4e00-\u9fff]")
TABLE = runpy.run_path(str(Path(__file__).with_name("mistakes.py")))


def server_with(**changes: Any) -> type[Node]:
    """Return an idle server whose variables differ in this way; `...` removes one."""

    class Idle(Node):
        def __init__(self, peers: list[str]) -> None:
            usual = {"term": 0, "role": "follower", "voted_for": None, "log": [], "commit_index": 0}
            vars(self).update({k: v for k, v in (usual | changes).items() if v is not ...})

    return Idle


class CommandFirst(Server):
    """Has its entries the wrong way around."""

    def on_request(self, client: str, *request: Any) -> None:
        """Append `(command, term)`."""
        entry: Any = (request, self.current_term)
        self.log.append(entry)


class Forgetful(Server):
    """Keeps its vote only in memory."""

    durable = ("current_term", "log")


@pytest.mark.parametrize(
    ("server", "says"),
    [
        (server_with(voted_for=..., votedFor=None), "your server calls it `votedFor`"),
        (server_with(term=..., currentTerm=0), "`self.current_term`, but .* `currentTerm`"),
        (server_with(commit_index=..., comit_index=0), "calls it `comit_index`"),
        (server_with(role=..., state="follower"), "`self.role`, but your server calls it `state`"),
        (server_with(log=...), r"`self.log` \(a list of entries\), which your server does not"),
        (server_with(log={}), "`self.log` is {}, but the check expects a list"),
        (server_with(role=0), '`self.role` is 0, but the check expects "follower"'),
        (server_with(role="folower"), "must start as a"),
        (server_with(commit_index=None), "is None, but the check expects an integer"),
        (CommandFirst, "an entry must be a tuple that begins with its term"),
        (Server(["n2"]), "expected the class itself"),
        (dict, r"class Server\(Node\)"),
        (Node, r"needs the method `__init__\(self, peers\)`"),
    ],
)
def test_what_cannot_be_checked_is_explained(server: Any, says: str) -> None:
    """A misspelled name is an error with one sentence in each language, not a broken invariant."""
    with pytest.raises(CodeError, match=says) as raised:
        raft.check_server(server)
    assert ". " not in raised.value.words.en
    assert CHINESE.search(raised.value.words.zh)


def test_the_first_stage_needs_no_log() -> None:
    """A server without a log is searched, and fails because it does nothing."""
    verdict = raft.check_server(server_with(log=..., commit_index=...), "election")
    assert not verdict
    assert "n1 is a follower in term 0" in verdict.sentence.en


def test_an_unknown_stage_is_refused() -> None:
    """The error lists the stages."""
    with pytest.raises(CodeError, match="'2A', expected one of election, replication"):
        raft.check_server(Server, "2A")


def test_a_verdict_speaks_both_languages_and_can_be_played() -> None:
    """The text has the events, what broke and why it matters."""
    verdict = raft.check_server(Forgetful, "persistence", steps=5_000)
    assert "crashes" in str(verdict)
    assert "The vote must be durable" in str(verdict)
    with using_language("zh"):
        assert "投票必须持久化" in str(verdict)
    last = verdict.play().film.frames[-1].scene.caption
    assert "voted for" in last.en
    assert "The vote must be durable" in last.en
    assert "投票必须持久化" in last.zh


def test_a_verdict_is_played_like_any_result() -> None:
    """`protocol.play` ends with the advice, and `protocol.lab` opens at the violation."""
    verdict = raft.check_server(Forgetful, "persistence", steps=5_000)
    assert "The vote must be durable" in protocol.play(verdict).film.frames[-1].scene.caption.en
    assert protocol.lab(verdict).violation == verdict.counterexample.violation


@pytest.mark.parametrize(
    ("mistake", "stage", "says", "omits"),
    [
        ("no-second-election", "election", "has no timer running", "several possible"),
        ("timer-reset-by-any-message", "replication", "not on every message", "has no timer"),
        ("duplicate-applied-twice", "store", "take effect only once", "ReadIndex"),
        ("stale-read", "store", "ReadIndex", "No read was answered"),
    ],
)
def test_the_advice_fits_the_run(mistake: str, stage: str, says: str, omits: str) -> None:
    """Two mistakes that break the same rule get different advice, if their runs differ."""
    verdict = raft.check_server(TABLE["edited"](TABLE["MISTAKES"][mistake]), stage)
    assert says in verdict.why.en
    assert omits not in verdict.why.en
    assert CHINESE.search(verdict.why.zh)


def test_a_pass_says_how_much_was_searched() -> None:
    """Nothing is left to animate."""
    verdict = raft.check_server(Server, "election", steps=300)
    assert verdict.play() is verdict
    assert str(verdict).startswith(
        'Your server passes the stage "election": a random search of 300'
    )


def test_every_rule_has_a_reason_in_both_languages() -> None:
    """Only the rules that read the servers need none. A storm of messages has one, too."""
    rules = {rule for stage in STAGES.values() for rule in (*stage.always[1:], *stage.eventually)}
    assert {rule.__name__ for rule in rules} | {"storm"} == set(REASONS)
    assert all(CHINESE.search(wording(rule).zh) for rule in rules)
    assert all(CHINESE.search(reason.zh) for reason in REASONS.values())


def test_a_notebook_shows_the_reason_above_the_animation(monkeypatch: pytest.MonkeyPatch) -> None:
    """A verdict without a counterexample has only its sentence."""
    shown: list[Any] = []
    monkeypatch.setattr(display, "display", lambda value, **_: shown.append(value))
    raft.check_server(Forgetful, "persistence", steps=5_000)._ipython_display_()
    raft.check_server(Server, "election", steps=100)._ipython_display_()
    failure, *animation, success = shown
    assert "The vote must be durable" in failure["text/html"]
    assert "k8sedu-film" in str(animation)
    assert "passes" in success["text/html"]


def test_the_first_stage_that_fails_is_reported() -> None:
    """Each stage also keeps all rules of the stage before it."""
    verdict = raft.check_server(TABLE["edited"](TABLE["MISTAKES"]["answer-before-commit"]))
    assert str(verdict).startswith('Your server fails the stage "replication".')
    assert "Answer when you apply the entry" in verdict.why.en
    for earlier, later in pairwise(STAGES.values()):
        assert {*earlier.always[1:], *earlier.eventually} <= {*later.always, *later.eventually}


def test_a_pass_names_the_rule_that_it_skipped(monkeypatch: pytest.MonkeyPatch) -> None:
    """The text and the notebook both say how to enable the rule."""
    shown: list[Any] = []
    monkeypatch.setattr(display, "display", lambda value, **_: shown.append(value))
    verdict = raft.check_server(TABLE["edited"]({}, match_index="acked"), steps=100)
    verdict._ipython_display_()
    assert verdict.ok
    assert "add `match_index`" in str(verdict)
    assert "match_index" in shown[0]["text/html"]


@pytest.mark.parametrize(
    "reply", ['"not_leader"', '"redirect", number, None', '"answer", number, "ErrWrongLeader"']
)
def test_a_follower_may_turn_a_client_away(reply: str) -> None:
    """The client keeps waiting for the leader's answer."""
    end = "            self.on_heartbeat()\n"
    server = TABLE["edited"]({end: f"{end}        else:\n            self.send(client, {reply})\n"})
    verdict = raft.check_server(server, steps=1_000)
    assert verdict.ok, str(verdict)
