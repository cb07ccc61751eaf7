"""The past of a Borg run: its decisions in words, and the outages of machines and of the master."""

from collections.abc import Iterator, Sequence

from k8sedu.borg.frames import frame_of, is_own_scorer, sides_of
from k8sedu.borg.views.captions import caption
from k8sedu.borg.views.causes import Cause, find_causes
from k8sedu.borg.views.cell_board import CellBoards
from k8sedu.borg.views.decisions import Decision
from k8sedu.borg.views.machine_captions import explain_lost_start
from k8sedu.borg.views.outages import find_master_outage
from k8sedu.borg.views.running import find_running_tasks
from k8sedu.borg.views.schedule import decision_at, make_idle_moment
from k8sedu.borg.views.sides import find_majority
from k8sedu.borg.views.usage.film import Drawings, has_usage
from k8sedu.language import Words, join_with_commas, plural, say, sentences
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Entry, Question
from k8sedu.trace import Step
from k8sedu.workload.placements import REPAIRS, group_jobs
from k8sedu.workload.reasons import DOWN, UNREACHABLE
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.decision.film import DrawingOf, decision_film
from k8sedu.workload.views.line_steps import COMMAND
from k8sedu.workload.views.past import SEMICOLON, Past, quote_title, quote_verdicts


class BorgPast(Past):
    """A run of Borg up to the moment of a question."""

    def __init__(self, question: Question) -> None:
        super().__init__(question, caption)
        self.boards = CellBoards(self.run.parameters)
        self.frame = frame_of(question.step)
        self.running = find_running_tasks(self.run, question.step)
        """Machine → the tasks that really run on it."""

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
        if decision.chosen:
            is_news = last.caption != moments["scoring"].caption
            if is_news and (decision.victims or explain_lost_start(outcome)):
                texts.append(last.caption)
            texts += quote_title(moments["scoring"]), moments["scoring"].caption
            texts += self.name_deciding_factors(outcome)
        elif decision.feasible:
            texts += last.caption, self._name_scorer(outcome)
        rejected = [row for row in last.board.rows if row.name not in decision.feasible]
        texts += quote_verdicts(rejected, len(decision.verdicts) - len(decision.feasible))
        return [
            Entry.of(outcome, sentences(*texts)),
            *self.cite_missing_machines(decision, outcome),
            *self.cite_scorer(outcome),
        ]

    def name_deciding_factors(self, placement: Step) -> Iterator[Words]:
        """Yield why the other machines have lost a placement, and the settings behind that."""
        causes = find_causes(self.run.parameters, placement)
        if causes:
            clauses = join_with_commas(causes.values(), SEMICOLON)
            yield say("Deciding factors: {x}.", "决定因素：{x}。", x=clauses)
        if Cause.SCORER in causes:
            yield self._name_scorer(placement)
        if Cause.SAMPLE in causes:
            yield say(
                "Relaxed randomization stops after {machines} (switches.enough).",
                "宽松随机化找到 {n} 台可行的机器就停止（switches.enough）。",
                machines=plural(self.run.parameters.switches.enough, "feasible machine"),
                n=self.run.parameters.switches.enough,
            )
        if Cause.OLD_SCORE in causes:
            yield Words(
                "Relaxed randomization rechecks the winner's score each time, and the others only"
                " now and then (switches.relaxed_randomization).",
                "宽松随机化每次只复查胜出者的得分，其他机器偶尔才复查（switches.relaxed_randomization）。",
            )

    def _name_scorer(self, step: Step) -> Words:
        scorer = frame_of(step).more.scheduler.scorer
        if is_own_scorer(scorer):
            return say("The scorer is the function {x}.", "打分规则是函数 {x}。", x=scorer)
        return say('The setting is scorer="{x}".', '设置为 scorer="{x}"。', x=scorer)

    def cite_scorer(self, outcome: Step) -> list[Entry]:
        """Return the last change of the scorer, if the scorer has decided a placement."""
        if outcome.kind != "place" or Cause.SCORER not in find_causes(self.run.parameters, outcome):
            return []
        lines = self.list_steps(COMMAND, until=outcome)
        changes = [step for step in lines if step.detail.line.kind == "scorer"]
        changes += self.list_steps("scorer", until=outcome)
        return self.cite(max(changes, key=lambda step: step.index, default=None))

    def cite_missing_machines(self, decision: Decision, until: Step) -> list[Entry]:
        """Return the failures of the machines that could otherwise have been candidates."""
        entries = []
        for name, (reason, _) in decision.verdicts.items():
            if reason in {DOWN, UNREACHABLE} and decision.examination.suits_when_empty(name):
                entries += self.cite(*self.list_failures(name, until))
        return entries

    def list_interruptions(self, machine: str, since: Step, until: Step) -> list[Step]:
        """Return the failure that has kept a task from running on a machine, and its repair."""
        crashes = self.list_steps("machine_crash", actor=machine, after=since, until=until)
        steps: list[Step] = []
        for failure in self.list_failures(machine, since) or crashes[:1]:
            repairs = self.list_steps(REPAIRS[failure.kind], actor=machine, after=failure)
            steps += failure, *repairs[:1]
        return steps

    def explain_silence(self, machine: str, since: Step) -> list[Entry]:
        """Return why the master has not recorded what happened on a machine in a step."""
        if find_master_outage(self.frame):
            return self.explain_failover(self.question.step, self.question.step)
        if not self.frame.more.borglets[machine].answers:
            return []  # `explain_outage` has the failure
        if self.list_steps("poll", after=since):
            return []
        lead = Words("No poll has reported this yet.", "还没有轮询报告此事。")
        return [Entry(self.question.time_us, sentences(lead, self._describe_polling()))]

    def explain_scheduler_outage(self, since: Step, until: Step) -> list[Entry]:
        """Return the crash and the restart of the scheduler, if it was down during a period."""
        return self.cite(
            *self.list_downtime("scheduler_down", "scheduler_up", since=since, until=until)
        )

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
        elif not giving_up and self.frame.more.ready:
            entries.append(self._count_missed_polls(machine))
        return entries + self.explain_failover(first, end)

    def _describe_polling(self) -> Words:
        seconds = self.run.parameters.poll_every_ms / 1000
        return say(
            "Polls are {n:g} s apart (poll_every_ms).",
            "轮询间隔为 {n:g} 秒（poll_every_ms）。",
            n=seconds,
        )

    def _count_missed_polls(self, machine: str) -> Entry:
        """Return how far the master is from marking a silent machine as unreachable."""
        step = self.question.step
        missed = self.frame.more.borglets[machine].missed
        if step.kind == "poll" and machine in step.detail.missed:
            missed += 1  # a poll is recorded before it is counted
        count = say(
            "The master {master} has counted {polls} for {x}, and its limit is {n} (missed_max).",
            "主控 {master} 记下 {x} 错过了 {missed} 次轮询，限度是 {n} 次（missed_max）。",
            master=self.frame.more.ready,
            polls=plural(missed, "missed poll"),
            missed=missed,
            x=machine,
            n=self.run.parameters.missed_max,
        )
        return Entry(self.question.time_us, sentences(count, self._describe_polling()))

    def _explain_detection(self, detection: Step, until: Step) -> Entry:
        parameters = self.run.parameters
        remarks = [self._describe_polling()]
        pause_us = parameters.drain_every_ms * 1000
        if pause_us and any(
            step.actor != detection.actor and step.time_us + pause_us > detection.time_us
            for step in self.list_steps("machine_down", until=until)
        ):
            templates = (
                "The master gives up on only one machine every {n:g} s (drain_every_ms).",
                "主控每 {n:g} 秒最多放弃一台机器（drain_every_ms）。",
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
        # After a partition, a master can also step down because it meets a newer term.
        start = self.find_last("master_ready", actor=loss.actor, until=loss)
        partition = self.find_last("partition", after=start, until=loss)
        return [
            *(self.explain_minority(loss.actor, loss) or self.cite(partition)),
            *self.cite(loss),
        ]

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
        # `crash masters` has a step for each replica, and the last one says it all.
        script = self.question.script
        last_steps = {script.find_line(step.index) or step.index: step for step in steps if step}
        return self.cite(*last_steps.values())

    def draw_decision(self, outcome: Step, machine: str = "") -> Frame:
        """Draw the last stage of a decision."""
        *_, moment = self.replay_decision(outcome, [machine]).moments()
        return _draw_moment(moment)

    def draw_cell(self, machine: str = "") -> Frame:
        """Draw the cell at the moment of the question, with a row for a machine."""
        moment = make_idle_moment(self.question.step, self.boards)
        board = self.boards.board(self.frame, moment.time_us, [machine])
        moment = moment._replace(board=board)
        if not has_usage(self.run):
            return _draw_moment(moment)
        return _draw_moment(moment, Drawings(self.run, self.boards).choose)


def _draw_moment(moment: Moment, drawing_of: DrawingOf | None = None) -> Frame:
    film = decision_film([moment], title=moment.title, lecture=None, drawing_of=drawing_of)
    return film.frames[0]
