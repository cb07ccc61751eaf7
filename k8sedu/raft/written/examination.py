"""Examine a student's functions: compare their answers with Figure 2, and find a run that shows
what a wrong answer leads to.

The comparison decides the verdict. It uses fixed `situations`, so no luck is involved. The search
then plays random schedules against a group whose servers use the functions. If one of Raft's
guarantees is violated, the search leaves out every unnecessary step. Several answers in the
remaining run may be wrong. To find the one that matters, the run is repeated, each time with a
different wrong answer corrected. The first answer whose correction prevents the violation is the
one that matters.

Left out: a run for a mistake that only stops progress, such as refusing too much. Such a mistake
violates no guarantee, so the result has only the call that went wrong.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from k8sedu.language import Words, plural
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.raft.counterexamples.schedule_trace import record_schedule
from k8sedu.raft.counterexamples.search import MIN_FURTHER_SCHEDULES, Search, SearchError, explain
from k8sedu.raft.drivers.group import Group
from k8sedu.raft.drivers.schedule import Action, parse_schedule
from k8sedu.raft.safety.invariants import PROMISES, known_names
from k8sedu.raft.written.calling import CodeError, Functions
from k8sedu.raft.written.failed_call import FailedCall
from k8sedu.raft.written.figure_2 import answer, broken_rule, mistake
from k8sedu.raft.written.node import Review, WrittenHost
from k8sedu.raft.written.server import Decision, Situation, VoteRequest
from k8sedu.raft.written.situations import situations
from k8sedu.trace import Trace

SCHEDULES = 300
FLAVOURS = ("elections", "coups", "clients", "late votes", "late entries")

NORMAL_SCHEDULE = """
timeout n1
deliver request_vote n1->n2
deliver request_vote_reply n2->n1
deliver request_vote n1->n3
deliver append_entries n1->n2
deliver append_entries_reply n2->n1
propose n1 x=1
deliver append_entries n1->n2
deliver append_entries_reply n2->n1
deliver append_entries n1->n2
deliver append_entries_reply n2->n1
deliver append_entries n1->n2
deliver append_entries_reply n2->n1
"""
"""A normal run: n1 is elected, and n2 stores and commits a command."""


class Examination(NamedTuple):
    """The result: the mistake in one sentence, the call that went wrong, and the run that shows
    it, if there is one.
    """

    mistake: Words | None
    trace: Trace | None
    schedules: int
    """The number of schedules that were played, up to the first violation."""
    call: FailedCall | None = None

    @property
    def words(self) -> Words:
        """The result in one sentence."""
        return self.mistake or Words(
            f"**No invariant was violated** in {plural(self.schedules, 'random run')}.",
            f"**{self.schedules} 次随机运行，**没有违反任何不变式。",
        )

    @property
    def sentence(self) -> str:
        """The result in one sentence, as plain text in the current language."""
        return self.words.in_().replace("**", "")

    def __str__(self) -> str:
        return self.sentence if self.call is None else f"{self.sentence}\n\n{self.call}"


@suggests_keywords
def examine(
    on_request_vote: Any = None,
    on_append_entries: Any = None,
    *,
    promises: Sequence[str] = PROMISES,
    schedules: int = SCHEDULES,
    seed: int = 0,
) -> Examination:
    """Find out whether your functions answer as Figure 2 of the Raft paper does. `print` in your
    functions shows its text only for the call that went wrong.

    >>> def generous(server, request):
    ...     return True
    >>> found = examine(generous)
    >>> found.sentence
    'n2 votes for n1 and does not remember it: server.voted_for is None.'
    >>> found.call.rows[1]
    ('voted_for', 'None', "'n1'")

    Args:
        on_request_vote: answers a vote request; None for the right function.
        on_append_entries: answers a message with entries; None for the right function.
        promises: the names of the invariants to check. Without `leader_completeness`, a server may
            give its one vote to any candidate.
        schedules: the number of random runs.
        seed: chooses the run that shows a mistake; the verdict does not depend on it.

    Raises:
        SearchError: there is no run to play.
        UnknownInvariantError: no invariant has this name.
    """
    if type(schedules) is not int or schedules < 1:
        raise SearchError(f"schedules is {schedules!r}, expected a whole number of at least 1.")
    names = known_names(promises)
    try:
        functions = Functions(
            answer if on_request_vote is None else on_request_vote,
            answer if on_append_entries is None else on_append_entries,
        )
    except CodeError as error:
        return Examination(error.words, None, 0)
    try:
        with functions.guard_against_loops():
            examination = _compare_and_search(functions, names, schedules=schedules, seed=seed)
    except CodeError as error:
        examination = Examination(error.words, None, 0, error.call)
    if examination.call is not None:
        functions.show_printed(examination.call)
    return examination


def first_mistake(
    answers: Iterable[tuple[Situation, Decision]], rules: Sequence[str] = ()
) -> Examination | None:
    """Return the first answer that breaks one of these rules of Figure 2, by default any rule."""
    for (state, request), decision in answers:
        rule = broken_rule(state, request, decision)
        if rule and (not rules or rule in rules):
            call = FailedCall(state, request, decision)
            return Examination(mistake(state, request, decision), None, 0, call)
    return None


def _compare_and_search(
    functions: Functions, promises: Sequence[str], *, schedules: int, seed: int
) -> Examination:
    for kind, function in functions.by_request.items():
        if function is not answer:
            for situation in situations(kind):
                functions.decide(*situation)
    wrong_answer = _find_wrong_answer(functions, promises)
    if wrong_answer is None:
        # These runs can still change the verdict, so they must not depend on the seed.
        examination = play(functions, promises, schedules=schedules, seed=0)
        if examination.mistake:
            return examination
        return _find_wrong_answer(functions, promises) or examination
    # On a damaged log, the function or the model may fail; that is not the mistake to report.
    with suppress(CodeError, LookupError, AssertionError):
        examination = _play_normal_run(functions) or play(
            functions, promises, schedules=schedules, seed=seed
        )
        if examination.mistake:
            return examination
    return wrong_answer._replace(schedules=schedules)


def _find_wrong_answer(functions: Functions, promises: Sequence[str]) -> Examination | None:
    """Return the first wrong answer so far that these promises do not excuse."""
    answers = list(functions.answers.items())
    if "leader_completeness" not in promises:
        answers = [pair for pair in answers if not _is_only_vote(*pair)]
    return first_mistake(answers)


def _is_only_vote(situation: Situation, decision: Decision) -> bool:
    """Return whether a server gives its only vote of the term, and remembers that."""
    state, request = situation
    return (
        isinstance(request, VoteRequest)
        and state.voted_for in (None, request.candidate_id)
        and decision == (True, request.candidate_id, state.log, state.commit_index)
    )


def play(
    functions: Functions,
    promises: Sequence[str],
    *,
    schedules: int,
    seed: int,
    flavours: tuple[str, ...] = FLAVOURS,
    further: int = MIN_FURTHER_SCHEDULES,
) -> Examination:
    """Play random runs with these functions until one violates a guarantee; then look at `further`
    runs for a shorter one.
    """
    search = Search(
        seed=seed,
        invariants=known_names(promises),
        flavours=flavours,
        make_host=partial(WrittenHost, functions=functions),
    )
    number = search.first_in(range(schedules))
    if number is None:
        return Examination(None, None, schedules)
    return _find_decisive_mistake(functions, explain(search, number, further=further), number)


def _play_normal_run(functions: Functions) -> Examination | None:
    """Play the normal run; return an examination only if something goes wrong in it."""
    review = Review()
    trace = record_schedule(NORMAL_SCHEDULE, partial(_build_group, functions, review))
    mistakes = trace.where("mistake")
    if not mistakes:
        return None
    return Examination(
        Words(mistakes[0].detail.en, mistakes[0].detail.zh), trace, 0, review.calls[0]
    )


def _build_group(functions: Functions, review: Review) -> Group:
    return Group(3, make_host=partial(WrittenHost, functions=functions, review=review))


def _find_decisive_mistake(functions: Functions, counterexample: Trace, number: int) -> Examination:
    """Find the wrong answer that matters in a run, and record it in that run."""
    actions = parse_schedule("\n".join(counterexample.parameters.schedule))
    make_group = partial(_rebuild_group, functions, counterexample)
    review = Review()
    mistakes = record_schedule(actions, partial(make_group, review)).where("mistake")
    decisive = next(
        (
            index
            for index in range(len(mistakes))
            if _is_fixed_by_correction(make_group, actions, index + 1)
        ),
        None,
    )
    explanation = SEVERAL_MISTAKES
    if decisive is not None:
        explanation = Words(mistakes[decisive].detail.en, mistakes[decisive].detail.zh)
    verdict = {
        name: counterexample[-1].detail[name] for name in ("says", "seed", "schedule", "actions")
    }
    trace = record_schedule(
        actions,
        partial(make_group, Review()),
        seed=counterexample.seed,
        verdict={**verdict, "mistake": tuple(explanation)},
    )
    return Examination(
        explanation, trace, number + 1, review.calls[decisive or 0] if mistakes else None
    )


def _rebuild_group(functions: Functions, counterexample: Trace, review: Review) -> Group:
    return Group(
        counterexample.parameters.size,
        config=Group(1).config._replace(**counterexample.parameters.config),
        invariants=(counterexample[-1].detail.invariant,),
        make_host=partial(WrittenHost, functions=functions, review=review),
    )


def _is_fixed_by_correction(
    make_group: Any, actions: tuple[Action, ...], mistake_number: int
) -> bool:
    """Return whether nothing goes wrong if only this wrong answer is corrected."""
    group = make_group(Review(mistake_number))
    for action in actions:
        group.do(action)
    return group.violation is None


SEVERAL_MISTAKES = Words(
    "**Several wrong decisions combine to break this run:** fixing one of them is not enough.",
    "**这次运行里有几处判断一起出了错，**只改其中一处还不够。",
)
