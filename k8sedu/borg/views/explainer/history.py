"""The past of a Borg run: its decisions in words, and the outages of machines and of the master."""

from __future__ import annotations

from collections.abc import Sequence

from k8sedu.borg.frames import frame_of, sides_of
from k8sedu.borg.views.causes import find_causes
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.decisions import Decision
from k8sedu.borg.views.schedule import decision_at, describe_step, make_idle_moment
from k8sedu.borg.views.sides import find_majority
from k8sedu.language import join_with_commas, say, sentences
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step
from k8sedu.workload.placements import group_jobs
from k8sedu.workload.reasons import DOWN, UNREACHABLE
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.film import decision_film
from k8sedu.workload.views.decision.runs import describe_task_counts
from k8sedu.workload.views.line_steps import COMMAND
from k8sedu.workload.views.past import SEMICOLON, Past, quote_title, quote_verdicts
from k8sedu.workload.views.points import TASK


class BorgPast(Past):
    """A run of Borg up to the moment of a question."""

    def __init__(self, question: Question) -> None:
        super().__init__(question, describe_step)
        self.boards = CellBoards(self.run.parameters)
        self.frame = frame_of(question.step)

    def replay_decision(self, outcome: Step, first: Sequence[str] = ()) -> Decision:
        """Return the decision that ends with a "place" or a "refuse"."""
        start = outcome.index
        while self.run[start - 1].kind == "preempt":
            start -= 1
        return decision_at(self.run, self.run.steps[start : outcome.index + 1], self.boards, first)

    def explain_decision(self, outcome: Step) -> list[Entry]:
        """Return the verdicts of a decision, followed by the failures that ruled machines out."""
        if not frame_of(outcome).verdicts:
            return self.cite(outcome)
        decision = self.replay_decision(outcome)
        moments = {moment.kind: moment for moment in decision.moments()}
        last = list(moments.values())[-1]
        texts = [quote_title(last), moments["scan"].caption]
        if decision.victims:
            texts.append(last.caption)
        if decision.chosen:
            texts += quote_title(moments["scoring"]), moments["scoring"].caption
            if causes := find_causes(self.run.parameters, outcome):
                clauses = join_with_commas(causes.values(), SEMICOLON)
                texts.append(say("Deciding factors: {x}.", "决定因素：{x}。", x=clauses))
        rejected = [row for row in last.board.rows if row.name not in decision.feasible]
        texts += quote_verdicts(rejected, len(decision.verdicts) - len(decision.feasible))
        entries = [Entry.of(outcome, sentences(*texts))]
        for name, (reason, _) in decision.verdicts.items():
            if reason in {DOWN, UNREACHABLE}:
                entries += self.cite(*self.list_failures(name, outcome))
        return entries

    def review_refusal(self, refusal: Step, task: str) -> list[Entry]:
        """Return why a task still fits nowhere, if the reasons have changed since a refusal."""
        # Only the first refusal of a job is recorded. With "follow", the frame gives the verdicts.
        now = self.question.step._replace(kind="follow")
        decision = Decision(self.boards, self.frame, task, [now])
        if decision.feasible or decision.verdicts == dict(self.replay_decision(refusal).verdicts):
            return []
        *_, moment = decision.moments()
        verdicts = quote_verdicts(moment.board.rows, len(decision.verdicts))
        return [Entry(self.question.time_us, sentences(quote_title(moment), *verdicts))]

    def explain_pressure(self, reaction: Step | None) -> list[Entry]:
        """Return a step "kill" or "throttle", with the last change of usage on its machine."""
        if reaction is None:
            return []
        frame = frame_of(reaction)
        owners = group_jobs(self.run.parameters)
        jobs = {frame.tasks[task].job for task in frame.machines[reaction.actor].tasks}
        names = jobs | {owners[job] for job in jobs}
        commands = self.list_steps(COMMAND, until=reaction)
        changes = [step for step in commands if "usage" in step.detail and step.actor in names]
        return self.cite(reaction, *changes[-1:])

    def explain_outage(self, machine: str, until: Step) -> list[Entry]:
        """Return the failure of a machine as of a step, and what the master has made of it."""
        giving_up = None
        if not frame_of(until).machines[machine].up:
            giving_up = self.find_last("machine_down", actor=machine, until=until)
        failures = self.list_failures(machine, until)
        if giving_up:
            failures = self.list_failures(machine, giving_up) + failures
        if not failures:
            return self.cite(giving_up)
        first = min(failures, key=lambda step: step.index)
        end = giving_up or until
        entries = self.cite(*failures, giving_up)
        if detection := self.find_last("unreachable", actor=machine, after=first, until=end):
            entries.append(self._explain_detection(detection, end))
        return entries + self.explain_failover(first, end)

    def _explain_detection(self, detection: Step, until: Step) -> Entry:
        parameters = self.run.parameters
        seconds = parameters.poll_every_ms / 1000
        remarks = [say("Polls are {n:g} s apart.", "轮询间隔为 {n:g} 秒。", n=seconds)]
        pause_us = parameters.drain_every_ms * 1000
        if pause_us and any(
            step.actor != detection.actor and step.time_us + pause_us > detection.time_us
            for step in self.list_steps("machine_down", until=until)
        ):
            templates = (
                "The master gives up on only one machine every {n:g} s.",
                "主控每 {n:g} 秒最多放弃一台机器。",
            )
            remarks.append(say(*templates, n=pause_us / 1e6))
        return self.cite_with(detection, *remarks)

    def explain_failover(self, since: Step, until: Step) -> list[Entry]:
        """Return why the cell had no working master for a part of a period, if so."""
        downtime = self.list_downtime("master_lost", "master_ready", since=since, until=until)
        entries = self.explain_master_loss(downtime[0]) + self.cite(*downtime) if downtime else []
        if not downtime and (takeover := self.find_last("master_ready", after=since, until=until)):
            # A master that is cut off can be replaced before it notices that it has no quorum.
            predecessor = frame_of(self.run[takeover.index - 1]).more.ready
            entries = self.explain_minority(predecessor, takeover) + self.cite(takeover)
        return entries + self.explain_minority(frame_of(until).more.ready, until)

    def explain_master_loss(self, loss: Step) -> list[Entry]:
        """Return the end of a master's work, with the crash or the lost quorum behind it."""
        if frame_of(loss).more.replicas[loss.actor].role == "down":
            return self.cite(self.find_last("replica_down", actor=loss.actor, until=loss), loss)
        return [*self.explain_minority(loss.actor, loss), *self.cite(loss)]

    def explain_minority(self, replica: str, until: Step) -> list[Entry]:
        """Return what denies a quorum to a replica after a step; for "", to every replica."""
        frame = frame_of(until)
        sides = sides_of(frame)
        majority = find_majority(frame)
        if replica in majority or (majority and not replica):
            return []
        steps = [self.find_last("partition", until=until)] if len(sides) > 1 else []
        peers = (name for side in sides if not replica or replica in side for name in side)
        crashed = (name for name in peers if frame.more.replicas[name].role == "down")
        steps += (self.find_last("replica_down", actor=name, until=until) for name in crashed)
        return self.cite(*steps)

    def draw_decision(self, outcome: Step, machine: str = "") -> Frame:
        """Draw the last stage of a decision."""
        *_, moment = self.replay_decision(outcome, [machine]).moments()
        return _draw_moment(moment)

    def draw_cell(self, machine: str = "") -> Frame:
        """Draw the cell at the moment of the question, with a row for a machine."""
        moment = make_idle_moment(self.question.step, self.boards)
        board = self.boards.board(self.frame, moment.time_us, [machine])
        counts = describe_task_counts(self.frame, TASK)
        return _draw_moment(moment._replace(board=board, caption=counts))


def _draw_moment(moment: Moment) -> Frame:
    return decision_film([moment], title=moment.title, lecture=None).frames[0]
