"""Tests for the search: it finds a counterexample if a rule is disabled, and none if all are
enabled.
"""

from concurrent.futures import ThreadPoolExecutor
from functools import cache
from types import SimpleNamespace

import pytest

from k8sedu.raft.algorithm.rules import ALL_RULES, RULES, Rules
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.counterexamples.search import Search, SearchError, explain, find_violation
from k8sedu.raft.drivers.group import CONFIG, Group
from k8sedu.raft.drivers.schedule import Action
from k8sedu.raft.safety.invariants import INVARIANTS, PROMISES, UnknownInvariantError
from k8sedu.raft.views.election.events import events
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.moment import Past
from k8sedu.raft.views.narration.missing_rules import BEHAVIOR_WITHOUT_RULE, explain_missing_rule

SAFETY = [name for name, rule in RULES.items() if rule.guards == "safety"]
PROGRESS = [name for name, rule in RULES.items() if rule.guards == "progress"]
FOLLOWABLE = 25
"""Maximum number of actions that an audience can follow."""


@cache
def found(rule):
    """Return the run that shows why a rule is necessary."""
    return find_violation(Rules.without(rule))


@pytest.fixture(scope="module", params=SAFETY)
def counterexample(request):
    """Return a rule and the run that shows why it is necessary. The tests of a rule run one after
    the other, so only one process searches for its run.
    """
    return request.param, found(request.param)


def test_every_safety_rule_is_needed(counterexample):
    """For each safety rule, the search finds a run without it that violates one of its
    invariants.
    """
    rule, trace = counterexample
    assert trace is not None
    last = trace[-1]
    assert last.kind == "violation"
    assert last.detail.invariant in RULES[rule].breaks
    assert last.detail.rules_off == (rule,)


def test_counterexamples_can_be_followed(counterexample):
    """A counterexample is short enough for a student to follow."""
    assert counterexample[1][-1].detail.actions <= FOLLOWABLE


def test_the_rule_is_to_blame(counterexample):
    """With the rule, the same schedule violates nothing."""
    _, trace = counterexample
    _, group = Search(Rules(trace.parameters.rules_off), seed=trace.seed).play(
        trace[-1].detail.schedule
    )
    healthy = Group(3, spares=group.names[3:], config=group.config)
    for line in trace.parameters.schedule:
        healthy.do(line)
    assert healthy.violation is None


def test_nothing_can_be_left_out(counterexample):
    """If any single action is removed from a counterexample, no invariant is violated."""
    _, trace = counterexample
    plan, group = Search(Rules(trace.parameters.rules_off), seed=trace.seed).play(
        trace[-1].detail.schedule
    )
    lines = trace.parameters.schedule
    for position in range(len(lines)):
        group = plan._replace(invariants=(trace[-1].detail.invariant,)).group()
        for line in (*lines[:position], *lines[position + 1 :]):
            group.do(line)
        assert group.violation is None, f"{lines[position]} is not needed"


def test_both_films_show_what_the_missing_rule_changes(counterexample):
    """The film and its short form for slides begin with the rule that is off, and at least one step
    has a caption that only a run without this rule can have.
    """
    rule, trace = counterexample
    shown, past = events(trace), Past.of(trace)
    decisive = [
        found
        for event in shown
        if (found := explain_missing_rule(event.steps, event.before, event.last.frame, past))
        is not None
    ]
    assert decisive
    whole = film(trace)
    for language in ("en", "zh"):
        long, short = (
            [getattr(frame.scene.caption, language) for frame in document.frames]
            for document in (whole, whole.lecture)
        )
        assert getattr(BEHAVIOR_WITHOUT_RULE[rule], language) in long[0]
        assert getattr(BEHAVIOR_WITHOUT_RULE[rule], language) in short[0]
        assert {getattr(found.caption, language) for found in decisive} <= set(long)
        assert any(getattr(found.short, language) in short for found in decisive)
        assert getattr(RULES[rule].says, language) in long[-1]


PROMISED = {
    "vote_persistence": "vote and log are safe",
    "term_persistence": "vote and log are safe",
    "log_persistence": "vote and log are safe",
    "majority_size": "votes are a majority",
    "reads_confirm_leadership": "must not answer",
}


def test_no_caption_states_a_rule_that_is_off(counterexample):
    """Captions do not promise what only the missing rule would guarantee."""
    rule, trace = counterexample
    captions = " ".join(frame.scene.caption.en for frame in film(trace).frames)
    assert rule not in PROMISED or PROMISED[rule] not in captions
    if "leader_completeness" in RULES[rule].breaks:
        assert "never committed" not in captions


def test_seed_and_schedule_find_it_again(counterexample):
    """The last step contains the rules, the seed and the schedule number, with which the run can be
    found again.
    """
    rule, trace = counterexample
    detail = trace[-1].detail
    _, group = Search(Rules.without(rule), seed=detail.seed).play(detail.schedule)
    assert group.violation.name == detail.invariant


@pytest.mark.parametrize("rule", PROGRESS)
def test_progress_rules_break_no_promise(rule):
    """Without a progress rule, the group may make no progress, but no invariant is violated."""
    assert find_violation(Rules.without(rule), schedules=150, invariants=tuple(INVARIANTS)) is None


def test_two_rules_may_be_off():
    """Figure 8 as in the paper needs two disabled rules: without the leader's empty entry, old
    entries are counted one by one.
    """
    trace = find_violation(Rules.without("commit_only_own_term", "no_op_on_election"))
    assert trace[-1].detail.invariant in ("leader_completeness", "state_machine_safety")


def test_all_rules_on_small():
    """With all rules, hundreds of schedules of every type, size and extension violate no invariant
    and no lemma.
    """
    assert find_violation(schedules=400) is None


@pytest.mark.parametrize(
    "config",
    [
        CONFIG._replace(pre_vote=True),
        CONFIG._replace(check_quorum=True),
        CONFIG._replace(pre_vote=True, check_quorum=True),
        CONFIG._replace(entries_per_append_max=1, appends_inflight_max=1),
        CONFIG._replace(restart_timer_on_new_term=True),
    ],
)
def test_safeguards_break_nothing(config):
    """With PreVote, CheckQuorum or small windows alone, no invariant is violated either."""
    assert find_violation(schedules=60, config=config) is None


@pytest.mark.nightly
@pytest.mark.timeout(1_800)
def test_all_rules_on():
    """Ten thousand random schedules with crashes, restarts, partitions, loss, duplication and
    reordering violate no invariant.
    """
    assert find_violation(schedules=10_000) is None


@pytest.mark.nightly
@pytest.mark.timeout(3_600)
@pytest.mark.parametrize("flags", [(False, False), (True, False), (False, True), (True, True)])
def test_all_rules_on_with_safeguards(flags):
    """The same holds for each combination of PreVote and CheckQuorum, for long schedules and for
    groups of five.
    """
    pre_vote, check_quorum = flags
    config = CONFIG._replace(pre_vote=pre_vote, check_quorum=check_quorum)
    assert find_violation(schedules=1_000, seed=1, config=config, size=5, steps=250) is None


class LaterCalls:
    """The smallest interface that Dask's client and a pool share: `submit`, and futures with
    `result` and `cancel`.
    """

    def __init__(self):
        self.cancelled = 0

    def submit(self, call, *arguments):
        """Return a future that calls the function when its result is requested."""
        return SimpleNamespace(result=lambda: call(*arguments), cancel=self.cancel)

    def cancel(self):
        """Count the cancelled calls."""
        self.cancelled += 1


def test_any_executor_with_submit_will_do():
    """An executor only needs `submit`, `result` and `cancel`, and unnecessary calls are
    cancelled.
    """
    executor, rule = LaterCalls(), "one_vote_per_term"
    assert find_violation(Rules.without(rule), executor=executor) == found(rule)
    assert executor.cancelled > 0


def test_finding_does_not_depend_on_the_executor():
    """With several workers, the search finds the same schedule first."""
    rule = "commit_only_own_term"
    with ThreadPoolExecutor(2) as executor:
        assert find_violation(Rules.without(rule), executor=executor) == found(rule)


def test_other_seed_other_story():
    """A different seed gives different schedules."""
    rules = Rules.without("election_restriction")
    assert find_violation(rules, seed=1).seed == 1
    assert Search(rules, seed=1).play(0)[1].actions != Search(rules, seed=2).play(0)[1].actions


def test_lemmas_fall_first():
    """With all invariants, a lost vote is already a violation; the guarantees for users are only
    violated when there are two leaders.
    """
    rules = Rules.without("vote_persistence")
    assert (
        find_violation(rules, invariants=tuple(INVARIANTS))[-1].detail.invariant
        == "votes_consistent"
    )
    assert found("vote_persistence")[-1].detail.invariant in PROMISES


def test_progress_is_told(capsys):
    """The progress of the search is reported as numbers to a function, or as a line on standard
    error.
    """
    told = []
    find_violation(schedules=60, progress=lambda tried, schedules: told.append((tried, schedules)))
    assert told == [(25, 60), (50, 60), (60, 60)]
    find_violation(schedules=30, progress=True)
    assert "30 of 30 schedules" in capsys.readouterr().err


def test_wrong_searches_are_refused():
    """Without schedules or servers, with unknown rules or invariants, or if nothing is found, an
    error of one sentence is raised.
    """
    with pytest.raises(SearchError, match="schedules = 0"):
        find_violation(schedules=0)
    with pytest.raises(SearchError, match="size = 0"):
        find_violation(size=0)
    with pytest.raises(SearchError, match="rules is 'majority_size'"):
        find_violation("majority_size")
    with pytest.raises(UnknownInvariantError, match="'safety'"):
        find_violation(invariants=("safety",))
    with pytest.raises(SearchError, match="schedule 0 of seed 0 does not violate any invariant"):
        explain(Search(ALL_RULES), 0)


def test_size_of_the_group_can_be_chosen():
    """In a group of five, the disabled rule makes two servers a majority, so two leaders need four
    votes.
    """
    trace = find_violation(Rules.without("majority_size"), size=5)
    assert trace.parameters.size == 5
    assert trace[-1].detail.invariant in RULES["majority_size"].breaks


def test_story_is_told_from_the_schedule_alone():
    """The trace contains only the replayed schedule."""
    rules = Rules.without("majority_size")
    trace = found("majority_size")
    again = record_schedule(
        map(Action.parse, trace.parameters.schedule),
        lambda: Group(3, rules=rules, invariants=PROMISES),
    )
    assert [step[1:4] for step in again][:-1] == [step[1:4] for step in trace][:-1]
