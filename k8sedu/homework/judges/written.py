"""Judges for two functions of Raft that a student has written. They compare the answers with
Figure 2 as `raft.examine` does, and each check asks about some of its rules.

The student's code never runs here. The sandbox calls the function in every situation, and returns a
table of answers (`k8sedu.raft.written.answer_table`). To draw a run, the judge uses these answers,
and the right answer where a run leaves the table.

>>> from k8sedu.raft.written.answer_table import vote_answers
>>> follows("on_request_vote", "one vote").fault(vote_answers(lambda server, request: True))
'differs from Figure 2: n2 votes for n1 and does not remember it: server.voted_for is None'

Source: `k8sedu.raft.written`; the names are those of raft.pdf Figure 2.
"""

from typing import Any

from k8sedu import raft
from k8sedu.homework.assignment import check_data
from k8sedu.homework.assignment.judging import Judge, JudgeError, choose_translation
from k8sedu.homework.judges.pictures import EXPECTED, YOURS, Picture, side_by_side
from k8sedu.homework.judges.raft import film
from k8sedu.homework.judges.raft_pictures import draw_call
from k8sedu.language import Words
from k8sedu.raft.written.answer_table import read
from k8sedu.raft.written.calling import CodeError
from k8sedu.raft.written.examination import Examination, first_mistake, play
from k8sedu.raft.written.figure_2 import RULES, decide
from k8sedu.raft.written.server import NAMES
from k8sedu.raft.written.situations import FLAVOURS, SCHEDULES, SEED, Table

REQUESTS = {name: kind for kind, name in NAMES.items()}
"""The name of a student's function → the type of request to which it responds."""
PROMISES = ("election_safety", "log_matching", "leader_completeness", "state_machine_safety")
ARGUMENT = Words("argument", "参数")
BEFORE = Words("Before the call", "调用之前")
LEGEND = Words(
    "The log shows each entry's term. Entries in a request are written as index:term.",
    "日志的方框内是条目的任期。请求中的条目写作“索引:任期”。",
)


def follows(function: str, *rules: str) -> Judge:
    """Return a judge that checks whether a table of answers follows these rules of Figure 2, by
    default all of them. `k8sedu.raft.written.figure_2.RULES` has their names.

    Raises:
        JudgeError: there is no such function or rule.
    """
    if function not in REQUESTS:
        raise JudgeError(f"there is no function {function!r}, expected {' or '.join(REQUESTS)}")
    valid_rules = RULES[REQUESTS[function]]
    for rule in rules:
        if rule not in valid_rules:
            raise JudgeError(
                f"{function} has no rule {rule!r}, expected one of {', '.join(valid_rules)}"
            )
    return Follows(REQUESTS[function], rules)


def search(on_request_vote: Any = None, on_append_entries: Any = None) -> Any:
    """Show the verdict of `raft.examine` in a student's notebook. Grading skips this call."""
    return raft.views.verdict(raft.examine(on_request_vote, on_append_entries))


class Follows(Judge):
    """Compares a student's answers with those of Figure 2."""

    draws_right_answers = False

    def __init__(self, kind: type, rules: tuple[str, ...]) -> None:
        self.kind = kind
        self.rules = rules

    def fault(self, value: Any) -> str:
        """Name the mistake in the simplest situation."""
        mistake = self._find_mistake(value)
        if mistake is None:
            return ""
        reason = mistake.sentence.replace("`", "").rstrip(".。")
        if mistake.call is None or mistake.call.yours is None:
            return choose_translation(f"has an error: {reason}", f"有错误：{reason}")
        return choose_translation(f"differs from Figure 2: {reason}", f"与图 2 不符：{reason}")

    def data(self, value: Any) -> tuple[check_data.Data, ...]:
        """Return the arguments of the call, and the student's answer beside that of Figure 2."""
        mistake = self._find_mistake(value)
        if mistake is None or mistake.call is None:
            return ()
        call = mistake.call
        legend = [("", call.legend)] if call.legend else []
        return (
            check_data.Table((ARGUMENT.in_(), call.head), (*call.arguments, *legend)),
            check_data.Table(call.columns, call.rows),
        )

    def picture(self, value: Any) -> str:
        """Draw the wrong call, and a run that violates an invariant, if the search finds one."""
        mistake = self._find_mistake(value)
        if mistake is None or mistake.call is None or mistake.call.yours is None:
            return ""
        state, request, yours = mistake.call
        before = Picture(draw_call(state, request), BEFORE, LEGEND).html()
        after = side_by_side(
            Picture(draw_call(state, request, yours), YOURS),
            Picture(draw_call(state, request, decide(state, request)), EXPECTED),
        )
        table = Table(dict(read(value, self.kind)))
        flavors = FLAVOURS[self.kind]
        search_result = play(
            table, PROMISES, schedules=SCHEDULES, seed=SEED, flavours=flavors, further=0
        )
        return before + after + ("" if search_result.trace is None else film(search_result.trace))

    def _find_mistake(self, value: Any) -> Examination | None:
        try:
            answers = read(value, self.kind)
        except CodeError as error:
            return Examination(error.words, None, 0, error.call)
        # A function that always refuses breaks only one rule, but it follows none on purpose.
        is_constant = len({decision.accepts for _, decision in answers}) == 1
        if mistake := first_mistake(answers, self.rules):
            return mistake
        return first_mistake(answers) if is_constant else None
