"""The judge for a protocol that a student has written with `k8sedu.protocol`.

The student's code never runs here. The sandbox searches it and returns a report
(`k8sedu.protocol.sim.report`). The judge does not believe a report that found nothing: it repeats
the search on the report's transcript, with its own rules (`k8sedu.protocol.transcript`).

The seed is fixed and the budget is in steps, so the same code gets the same verdict.

>>> from k8sedu.protocol.examples import paxos
>>> from k8sedu.protocol.sim.report import report
>>> task = Task(lambda cls: [paxos.system(server=cls)], lambda node, _: vars(node), steps=500)
>>> passes(task).fault(report(task, paxos.Server))
''
>>> passes(task).fault(True)
'gave True, expected what report returns'
"""

from typing import Any

from k8sedu.homework.assignment.check_data import Data, Table
from k8sedu.homework.assignment.judging import Judge, choose_translation, describe_mismatch
from k8sedu.homework.judges.pictures import open_at_end
from k8sedu.host.endless_loops import limit_cpu_time
from k8sedu.language import Words, say
from k8sedu.protocol.counterexample import Result
from k8sedu.protocol.errors import CodeError
from k8sedu.protocol.node import Node
from k8sedu.protocol.sim.report import EVENTS_MAX, trace_in
from k8sedu.protocol.transcript import Task, verify
from k8sedu.protocol.views.film import film as protocol_film

VERIFYING_S = 300.0
"""This replaces the usual time limit of a judge, which a slow machine could reach. The task's steps
limit the work.
"""


def passes(task: Task) -> Judge:
    """Return a judge that accepts `report(task, …)` if the task's search finds no violation."""
    return Passes(task)


def search(task: Task, *classes: type[Node]) -> Result:
    """Run the search of a check, and return a result that shows its animation. Call this in a
    student's notebook; in the sandbox, it does nothing.
    """
    return task.search(*classes)


class Passes(Judge):
    """Accepts the transcript of a search that finds no violation."""

    draws_right_answers = False

    def __init__(self, task: Task) -> None:
        self.task = task

    def fault(self, value: Any) -> str:
        """Name the violated rule, and say why it matters."""
        if isinstance(transcript := _read_field(value, "transcript"), str):
            return self._verify_transcript(transcript)
        sentence = _select_strings(_read_field(value, "sentence"))
        if len(sentence) != len(Words._fields):
            return describe_mismatch(value, Words("what report returns", "report 返回的内容"))
        rule = _read_field(value, "rule")
        if not isinstance(rule, str):
            return _format_fault("cannot be checked: {what}", "无法检查：{what}", Words(*sentence))
        return self._describe_violation(Words(*sentence), rule)

    def data(self, value: Any) -> tuple[Data, ...]:
        """Return the events of the counterexample."""
        rows = tuple((line,) for line in _select_strings(_read_field(value, "events"))[:EVENTS_MAX])
        return (Table((choose_translation("the run", "这次运行"),), rows),) if rows else ()

    def picture(self, value: Any) -> str:
        """Return the animation of the counterexample, opened at the violation."""
        text = _read_field(value, "trace")
        return open_at_end(protocol_film(trace_in(text))) if text else ""

    def _verify_transcript(self, transcript: str) -> str:
        try:
            with limit_cpu_time(VERIFYING_S):
                counterexample = verify(self.task, transcript)
        except CodeError as error:
            return _format_fault("cannot be checked: {what}", "无法检查：{what}", error.words)
        return (
            ""
            if counterexample is None
            else self._describe_violation(counterexample.sentence, counterexample.violation.name)
        )

    def _describe_violation(self, sentence: Words, rule: str) -> str:
        reason = self.task.reasons.get(rule, Words("", ""))
        explanation = say(
            "{sentence} {reason}", "{sentence}{reason}", sentence=sentence, reason=reason
        )
        return _format_fault("fails in one run. {what}", "在一次运行中出错。{what}", explanation)


def _read_field(report: Any, name: str) -> Any:
    return report.get(name) if isinstance(report, dict) else None


def _select_strings(part: Any) -> list[str]:
    return [text for text in part if isinstance(text, str)] if isinstance(part, list) else []


def _format_fault(english: str, chinese: str, detail: Words) -> str:
    """Return a fault without its period, because a hint may follow."""
    return say(english, chinese, what=detail).in_().rstrip(".。")
