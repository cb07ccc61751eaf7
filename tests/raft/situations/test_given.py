"""Given logs are refused with the reason if they cannot exist, and never if they can."""

import pickle
from itertools import combinations_with_replacement

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from support import raft_states

from k8sedu import raft
from k8sedu.language import using_language
from k8sedu.raft.papers.figures import FIGURE_8
from k8sedu.raft.situations.given import GivenServer, ImpossibleLogsError, check_and_fill_terms
from k8sedu.raft.situations.sheet import format_server
from k8sedu.sim.scenario import parse


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("a: 1 2 1; b: 1; c: 1", "a has term 1 at index 3 after term 2"),
        ("a: 0 1; b: 0", "a has an entry of term 0"),
        ("a: 1 3; b: 2 3; c: -", "of term 3 at index 2 but differ at index 1"),
        ("a: 1 2 2; b: 1 1 2; c: 1", "of term 2 at index 3 but differ at index 2"),
        (
            "a: 1 2; b: 1 1 2; c: 1",
            "index 2 on a and at index 3 on b, which would take two leaders",
        ),
        ("a: 1:x=1; b: 1; c: 1:x=2", "is x=1 on a and x=2 on c"),
        ("a: 1 3, term 2; b: 1; c: 1", "a is in term 2 but has an entry of term 3"),
        ("a: 1, commit 2; b: 1", "its log ends at index 1"),
        ("a: 1 2; b: 1, term 1; c: 1, term 1", "b and c never reached that term"),
        ("a: 1 2; b: 1 1; c: 1 1; term 2", "b and c already had a more up-to-date log"),
        ("a: 1 2; b: 1 3; c: 1 4", "no quorum could have elected the leader of term 4"),
        ("a: 1, leader; b: 1 1; c: 1 1", "no quorum could have elected a:"),
        ("a: 1, leader; b: 1, leader; term 2", "a and b both lead term 2"),
        ("a: 1 2, leader, term 2; b: 1 2 2; c: 1", "b has an entry of term 2 that a lacks"),
        ("a: -, leader, term 0", "a leads term 0"),
        ("a: 1 1, commit 2; b: 1; c: 1", "is only on a, not on a majority"),
        (
            "a: 1 2 4; b: 1 2; c: 1 2; d: 1; e: 1 3; commit 2",
            "leader of term 3 was elected without",
        ),
    ],
)
def test_the_reason_is_named(text, reason):
    """Each kind of impossible state gets its own sentence, in both languages."""
    with pytest.raises(ImpossibleLogsError, match=reason) as english:
        raft.Situation(text)
    with using_language("zh"), pytest.raises(ImpossibleLogsError, match="这些日志不可能出现"):
        raft.Situation(text)
    assert pickle.loads(pickle.dumps(english.value)).reason == english.value.reason


@pytest.mark.parametrize(
    "start",
    [
        lambda logs: raft.simulate(logs=logs),
        lambda logs: raft.lab(logs=logs),
        lambda logs: raft.Group(5, logs=logs),
        raft.Situation,
        lambda logs: raft.simulate(logs=logs, rules=raft.Rules.without("election_restriction")),
        lambda logs: raft.sim.rerun(raft.simulate(duration_ms=1), logs=tuple(logs.items())),
        lambda _: raft.run_scenario(parse("system raft\nlogs.n1 1, 3\nlogs.n2 2, 3")),
        lambda _: raft.run_scenario(parse("system raft\nsituation.a 1, 3\nsituation.b 2 3")),
    ],
)
def test_every_way_to_give_logs_checks_them(start):
    """No function starts from logs that violate Log Matching."""
    with pytest.raises(ImpossibleLogsError, match="Log Matching"):
        start({"n1": (1, 3), "n2": (2, 3)})


def test_a_missing_rule_makes_more_logs_possible():
    """Without a rule, the logs that its absence causes are accepted."""
    servers = [GivenServer("a", (1, 2)), GivenServer("b", (1, 3)), GivenServer("c", (1, 4))]
    assert check_and_fill_terms(servers, rules=raft.Rules.without("election_restriction"))


@pytest.mark.parametrize("panel", FIGURE_8)
def test_the_panels_of_figure_8_can_exist(panel):
    """The paper's own states pass, in the term of their newest entry."""
    logs = FIGURE_8[panel].logs
    assert raft.Situation(logs).servers[0].term == max(map(max, logs.values()))


def test_no_state_of_the_model_is_refused():
    """Every state of random runs passes: whole, without terms, and as logs alone."""
    states = {state for seed in range(40) for state in raft_states.reached(seed)}
    for state in states:
        check_and_fill_terms(state)
        check_and_fill_terms(
            [GivenServer(server.name, server.log, None, server.commit_index) for server in state]
        )
    assert sum(len({server.log[-1:] for server in state}) > 2 for state in states) > 100


def test_small_logs_pass_exactly_if_a_search_reaches_them():
    """For three servers with up to three entries in three terms, the checks are also sufficient."""
    reachable = {((), (), ())}
    for term in (1, 2, 3):
        reachable = {after for logs in reachable for after in raft_states.successors(logs, term, 3)}
    logs = sorted(
        log for size in range(4) for log in combinations_with_replacement((1, 2, 3), size)
    )
    for state in combinations_with_replacement(logs, 3):
        try:
            check_and_fill_terms([GivenServer(str(name), log, 3) for name, log in enumerate(state)])
        except ImpossibleLogsError:
            assert state not in reachable
        else:
            assert state in reachable


@settings(max_examples=60, deadline=None)
@given(raft_states.accepted(), st.integers(0, 999), st.booleans())
def test_raft_is_never_blamed(servers, seed, has_terms):
    """From a state that passes, no run violates an invariant, with or without given terms."""
    if has_terms:
        start = {"situation": raft.Situation({each.name: format_server(each) for each in servers})}
        names = [server.name for server in servers]
    else:
        names = [f"n{number}" for number in range(1, len(servers) + 1)]
        start = {"logs": {name: each.log for name, each in zip(names, servers, strict=True)}}
    first, second = names[seed % len(names)], names[seed // 7 % len(names)]
    faults = [f"at 1 restart {name}" for name in names]
    faults += [
        f"at 2 timeout {first}",
        f"at {5 + seed % 20} crash {first}",
        f"at 30 timeout {second}",
    ]
    faults += [f"at 60 restart {first}", "at 350 request x=1"]
    run = raft.simulate(size=len(names), seed=seed, duration_ms=450, faults=faults, **start)
    assert run[-1].kind == "end"


def test_a_term_with_entries_gets_no_second_leader():
    """Servers that lag behind must not elect another leader for a term that has had one."""
    logs = {"n1": [1, 1, 2], "n2": [1, 1], "n3": [1]}
    for name in ("n2", "n3"):
        run = raft.simulate(size=3, logs=logs, duration_ms=500, faults=[f"at 1 timeout {name}"])
        assert run.where("become_leader")[0].detail.term > 2
    group = raft.Group(3, logs={"n1": [1, 2], "n2": [1], "n3": [1]})
    group.do("timeout n3")
    group.deliver_all(except_=["n1"])
    assert group.leader is None


def test_an_old_leader_without_entries_leads_term_1() -> None:
    """The message gives the term as a number."""
    with pytest.raises(ImpossibleLogsError, match="an entry of term 1 that b lacks"):
        raft.Situation("a: 1 2, leader\nb: empty, leader\nc: 1 2")
