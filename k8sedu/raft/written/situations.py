"""The situations in which a student's functions are compared with Figure 2.

Random runs notice only an answer that ends in a violation, and only with luck. So the verdict comes
from a fixed list, which is the same for everybody: all situations with short logs, the simplest
first; then those of some runs; then some with long logs and high terms.

The logs in a situation respect Log Matching and Leader Completeness, because a correct function may
rely on both.

>>> state, request = situations(VoteRequest)[0]
>>> request
VoteRequest(term=1, candidate_id='n1', last_log_index=0, last_log_term=0)

Left out: a request with a higher term, because the server enters that term before the call.
"""

from collections.abc import Iterator, Sequence
from functools import cache, partial
from itertools import combinations_with_replacement, product
from random import Random

from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.counterexamples.search import Search
from k8sedu.raft.written.calling import Functions
from k8sedu.raft.written.figure_2 import answer, decide, refusal
from k8sedu.raft.written.node import WrittenHost
from k8sedu.raft.written.server import (
    AppendRequest,
    Decision,
    Request,
    Situation,
    State,
    VoteRequest,
)

type Terms = tuple[int, ...]
"""A log, as the terms of its entries."""

SEED = 1
SCHEDULES = 60
"""The runs whose situations are in the list. Feedback repeats them with a student's answers."""
FLAVOURS = {
    VoteRequest: ("elections", "coups", "late entries"),
    AppendRequest: ("elections", "coups", "clients", "late votes", "late entries"),
}
"""Request → the kinds of runs in which its situations occur."""
LONG_LOGS = 120
"""The number of pairs of long logs."""


class Table(Functions):
    """Functions that return the given answers in known situations, and those of Figure 2 in all
    others.
    """

    def __init__(self, answers: dict[Situation, Decision] | None = None) -> None:
        super().__init__(answer, answer)
        self.answers.update(answers or {})

    def call(self, state: State, request: Request) -> Decision:
        """Return the right answer."""
        return decide(state, request)


@cache
def situations(kind: type) -> tuple[Situation, ...]:
    """Return all situations for this type of request, the simplest first."""
    is_vote = kind is VoteRequest
    short = sorted(
        _generate_short_votes() if is_vote else _generate_short_appends(), key=_measure_complexity
    )
    long = _generate_long_votes() if is_vote else _generate_long_appends()
    return tuple(dict.fromkeys((*short, *_collect_from_runs(kind), *long)))


def _measure_complexity(situation: Situation) -> tuple[int, int]:
    state, request = situation
    if isinstance(request, VoteRequest):
        return len(state.log) + request.last_log_index, state.current_term
    return len(state.log) + request.prev_log_index + len(request.entries), state.current_term


def _collect_from_runs(kind: type) -> list[Situation]:
    table = Table()
    host = partial(WrittenHost, functions=table)
    search = Search(seed=SEED, invariants=(), flavours=FLAVOURS[kind], make_host=host)
    search.first_in(range(SCHEDULES))  # without invariants, this plays all runs and fills the table
    return [(state, request) for state, request in table.answers if type(request) is kind]


# -- logs ------------------------------------------------------------------------------------------


def _build_log(terms: Terms) -> tuple[Entry, ...]:
    """Return a log. Entries with the same index have the same command, so only terms differ."""
    return tuple(Entry(term, index, "normal", f"x={index}") for index, term in enumerate(terms, 1))


def _generate_logs(max_length: int, max_term: int) -> Iterator[Terms]:
    """Yield all logs up to this length and this term."""
    for count in range(max_length + 1):
        yield from combinations_with_replacement(range(1, max_term + 1), count)


def _can_coexist(log: Terms, other_log: Terms) -> bool:
    """Return whether each term in both logs follows the same entries, as one leader wrote it."""
    return all(
        log[: log.index(term)] == other_log[: other_log.index(term)]
        for term in log
        if term in other_log
    )


def _count_common_terms(log: Terms, other_log: Terms) -> int:
    """Return the length of the common prefix. Logs that can coexist never agree again after it."""
    return sum(term == other_term for term, other_term in zip(log, other_log, strict=False))


def _draw_long_logs(random: Random) -> tuple[Terms, Terms]:
    """Return two logs with a common prefix. After it, one has only even terms and the other only
    odd ones, so they can coexist.
    """
    # Python 3.15 shares the integers up to 1024, so only larger terms expose a comparison by `is`.
    first_term = random.choice((1, 5, 95, 9_995))
    prefix = sorted(first_term + random.randrange(3) for _ in range(random.randrange(9)))
    offset, other_offset = random.choice(((0, 1), (1, 0)))
    tail = _draw_tail(random, first_term + 3 + offset)
    other_tail = _draw_tail(random, first_term + 3 + other_offset)
    return (*prefix, *tail), (*prefix, *other_tail)


def _draw_tail(random: Random, lowest_term: int) -> list[int]:
    """Return up to four terms with the parity of the lowest one."""
    return sorted(lowest_term + 2 * random.randrange(3) for _ in range(random.randrange(5)))


# -- RequestVote -----------------------------------------------------------------------------------


def _generate_short_votes() -> Iterator[Situation]:
    for voter_log, candidate_log in product(_generate_logs(3, 2), _generate_logs(4, 3)):
        if _can_coexist(voter_log, candidate_log):
            yield from _generate_votes(voter_log, candidate_log, (None, "n1", "n3", "n2"))


def _generate_long_votes() -> Iterator[Situation]:
    random = Random(0)
    for _ in range(LONG_LOGS):
        yield from _generate_votes(
            *_draw_long_logs(random), (random.choice((None, None, "n1", "n3")),)
        )


def _generate_votes(
    voter_log: Terms, candidate_log: Terms, earlier_votes: Sequence[str | None]
) -> Iterator[Situation]:
    """Yield the situations in which the candidate n1 asks n2 for its vote."""
    last_term = max(candidate_log, default=0)
    lowest_term = max((*voter_log, last_term + 1))
    for term, voted_for in product((lowest_term, lowest_term + 1), earlier_votes):
        state = State(
            name="n2",
            current_term=term,
            voted_for=voted_for,
            log=_build_log(voter_log),
            commit_index=min(_count_common_terms(voter_log, candidate_log), len(voter_log) // 2),
        )
        request = VoteRequest(term, "n1", len(candidate_log), last_term)
        # After a vote for n1, only the leader of that term can have made the voter's log newer.
        if voted_for != "n1" or term in voter_log or not refusal(state, request):
            yield state, request
        if term == lowest_term:
            yield state._replace(current_term=term + 1), request


# -- AppendEntries ---------------------------------------------------------------------------------


def _generate_short_appends() -> Iterator[Situation]:
    for follower_log, leader_log in product(_generate_logs(3, 2), _generate_logs(3, 3)):
        term = max((1, *follower_log, *leader_log))
        if term in follower_log and leader_log[: len(follower_log)] != follower_log:
            term += 1  # a leader has all entries of its own term
        if _can_coexist(follower_log, leader_log):
            for prev_index in range(len(leader_log) + 1):
                for end in range(prev_index, len(leader_log) + 1):
                    yield from _vary_commit_indexes(
                        follower_log,
                        leader_log,
                        _build_append_request(term, leader_log, prev_index, end),
                    )


def _vary_commit_indexes(
    follower_log: Terms, leader_log: Terms, request: AppendRequest
) -> Iterator[Situation]:
    """Yield a request with different commit indexes, and as a message of an old term."""
    state = State(
        name="n2",
        current_term=request.term,
        voted_for=None,
        log=_build_log(follower_log),
        commit_index=0,
    )
    request = request._replace(leader_commit=len(leader_log))
    yield state, request
    if not refusal(state, request):
        yield state._replace(current_term=request.term + 1), request
        for follower_commit, leader_commit in product(
            (0, _count_common_terms(follower_log, leader_log)),
            (0, len(leader_log) // 2, len(leader_log)),
        ):
            voter = state._replace(voted_for="n1", commit_index=follower_commit)
            yield voter, request._replace(leader_commit=leader_commit)


def _generate_long_appends() -> Iterator[Situation]:
    random = Random(0)
    for _ in range(LONG_LOGS):
        follower_log, leader_log = _draw_long_logs(random)
        term = max((0, *follower_log, *leader_log)) + 1
        common_length = _count_common_terms(follower_log, leader_log)
        leader_log += (term,) * random.randrange(3)
        for prev_index in (
            random.randint(0, common_length),
            common_length,
            random.randint(0, len(leader_log)),
        ):
            request = _build_append_request(
                term, leader_log, prev_index, random.randint(prev_index, len(leader_log))
            )
            terms_ahead = random.choice((0, 0, 0, 0, 0, 0, 1, 2))
            state = State(
                name="n2",
                current_term=term + terms_ahead,
                voted_for=random.choice((None, "n1", "n2", "n3")),
                log=_build_log(follower_log),
                commit_index=random.randint(0, common_length),
            )
            yield state, request._replace(leader_commit=random.randint(0, len(leader_log)))


def _build_append_request(term: int, log: Terms, prev_index: int, end: int) -> AppendRequest:
    """Return the message with which n1 sends the entries after `prev_index`, up to `end`."""
    return AppendRequest(
        term,
        leader_id="n1",
        prev_log_index=prev_index,
        prev_log_term=log[prev_index - 1] if prev_index else 0,
        entries=_build_log(log)[prev_index:end],
        leader_commit=0,
    )
