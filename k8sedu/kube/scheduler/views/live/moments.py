"""The moments of a running lab from some time on.

A scheduling cycle is shown as its decision and its outcome. Between the steps, a *tick* shows the
cluster at rest once a second, with the preview or with the reasons why a Pod is pending.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from operator import attrgetter
from typing import cast

from k8sedu.kube.scheduler.frames import JOB, RunFrame, frame_of
from k8sedu.kube.scheduler.samples import Sample, find_sample
from k8sedu.kube.scheduler.views import run_state
from k8sedu.kube.scheduler.views.footnotes import note_budgets
from k8sedu.kube.scheduler.views.live.boards import LabBoards, add_menus
from k8sedu.kube.scheduler.views.live.preview import Draft, Preview, write_caption, write_title
from k8sedu.kube.scheduler.views.run import cycle_at, find_last_initial_step, show_step
from k8sedu.kube.scheduler.views.run_cycle import RunCycle
from k8sedu.kube.scheduler.views.run_preemption import explain_no_preemption
from k8sedu.kube.scheduler.views.run_words import (
    describe_unconfirmed_end,
    describe_undetected_failure,
    shorten_pod_key,
)
from k8sedu.language import Words, plural, say, sentences
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.moments import end_of
from k8sedu.workload.pod_steps import add_new_pods, is_stranding, put_commands_first
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.points import placed_and_pending, steps_with_lines

TICK = "tick"
TICK_US = 1_000_000
MAX_TICKS = 600
"""The earlier part of a longer run that the lab opens on has only its steps."""
HIDDEN_KINDS = frozenset({"assume", "move", "end"})
MERGED_KINDS = frozenset({"submit", "create", "start", "terminate", "lost", "preempt", "finish"})
TITLES = {
    "node_crash": Words("{x} crashes", "{x} 崩溃"),
    "node_restart": Words("{x} restarts", "{x} 重启"),
    "node_cut_off": Words("{x} is isolated", "{x} 被隔离"),
    "scheduler_down": Words("The scheduler crashes", "调度器崩溃"),
    "apiserver_down": Words("The API server crashes", "API 服务器崩溃"),
}
TIME = attrgetter("time_us")


def is_background(step: Step) -> bool:
    """Return whether a step is about a Pod of the line `jobs`."""
    return str(step.detail.get("pod", "")).startswith(f"default/{JOB}-")


class LabMoments:
    """Builds the moments from `start_us` on. `draft` is the Pod to preview, if there is one."""

    def __init__(
        self,
        run: Trace,
        samples: Sequence[Sample],
        start_us: int,
        draft: Draft | None,
        colors: Mapping[str, str],
    ) -> None:
        self._run = run
        self._start_us = start_us
        self._samples = samples
        self._draft = draft
        self._previews: dict[int, Preview] = {}
        steps = steps_with_lines(run)
        # The last second decides about the first tick, and a command needs the step before it.
        first = max(bisect_left(steps, start_us - TICK_US, key=TIME) - 1, 0)
        self._steps = put_commands_first(add_new_pods(steps[first:]))
        self._last_initial = find_last_initial_step(run)
        self._creations = {
            index for line in run.script if line.kind == "create" for index in line.steps
        }
        self.boards = LabBoards(run, self._select_parameters(), colors)

    def list_moments(self, extra_tick_us: int | None = None) -> list[Moment]:
        """Return the moments in their order. `step` is the last step of the run that each shows."""
        end_us = end_of(self._run)
        step_times_us = [step.time_us for step in filter(self._is_shown, self._steps)]
        first_us = max(self._start_us, end_us - MAX_TICKS * TICK_US)
        ticks_us = {end_us, extra_tick_us or 0}
        for time_us in range(first_us + -first_us % TICK_US, end_us, TICK_US):
            # A step stays on screen for at least a second.
            if bisect_right(step_times_us, time_us - TICK_US) == bisect_right(
                step_times_us, time_us
            ):
                ticks_us.add(time_us)
        ticks = [
            self._show_tick(time_us) for time_us in sorted(ticks_us) if time_us >= self._start_us
        ]
        # A tick shows the cluster before the steps of its time.
        return sorted([*ticks, *_merge_repeats(self._show_steps())], key=TIME)

    def _select_parameters(self) -> Frozen:
        """Return the parameters with the new Pod, and without the Pods that are long gone."""
        parameters = self._run.parameters
        samples = self._samples
        first = bisect_right(samples, self._start_us, key=TIME) - 1
        frames = [*map(frame_of, self._steps), *(sample.frame for sample in samples[first:])]
        tasks = {pod.task for frame in frames for pod in frame.more.pods.values()}
        pods = {task: pod for task, pod in parameters.pods.items() if task in tasks}
        jobs = dict(parameters.jobs)
        if self._draft:
            pods[self._draft.task] = self._draft.pod
            jobs |= self._draft.jobs
        return parameters.evolve(pods=Frozen(pods), jobs=Frozen(jobs))

    # -- steps -------------------------------------------------------------------------------------

    def _is_shown(self, step: Step) -> bool:
        if "line" in step.detail:
            return step.time_us > 0 or step.detail.line.kind != "jobs"
        if step.kind in HIDDEN_KINDS or step.index <= self._last_initial or is_stranding(step):
            return False
        if step.kind == "submit":
            return step.index not in self._creations and not step.detail.job.startswith(f"{JOB}-")
        return step.kind != "start" or not is_background(step)

    def _show_steps(self) -> Iterator[Moment]:
        cycle: RunCycle | None = None
        for step in self._steps:
            if step.kind == "pop":
                cycle = cycle_at(self._run, step, self.boards)
            elif cycle and step.time_us - cycle.pop.time_us > TICK_US:
                cycle = None
            # A hidden step still advances its cycle.
            *_, moment = show_step(step, cycle, self.boards, {})
            if step.time_us >= self._start_us and self._is_shown(step):
                yield self._adapt_moment(moment, step)

    def _adapt_moment(self, moment: Moment, step: Step) -> Moment:
        frame = frame_of(step)
        board = moment.board
        if board.task is None and not board.chosen:
            sample = find_sample(self._samples, step.time_us, step.index + 1)
            # Unless this step is the sample's last, a preview would give the next ones away.
            is_settled = (
                sample.step_count == step.index + 1
                and sample.frame.more.pods.keys() == frame.more.pods.keys()
            )
            if self._draft and is_settled:
                board = self.boards.show_preview(
                    frame, step.time_us, self._preview(sample), self._draft.task
                )
            else:
                board = board._replace(demands=self.boards.list_current_demands(frame))
        title = moment.title
        if step.kind in TITLES and "caption" not in step.detail:
            title = say(*TITLES[step.kind], x=step.actor)
        return _finish_moment(moment._replace(board=board, title=title), frame)

    # -- ticks -------------------------------------------------------------------------------------

    def _preview(self, sample: Sample) -> Preview:
        assert self._draft
        if sample.time_us not in self._previews:
            self._previews[sample.time_us] = self._draft.preview(sample)
        return self._previews[sample.time_us]

    def _show_tick(self, time_us: int) -> Moment:
        sample = find_sample(self._samples, time_us)
        frame = sample.frame
        if self._draft:
            preview = self._preview(sample)
            board = self.boards.show_preview(frame, time_us, preview, self._draft.task)
            title = write_title(preview)
            caption = write_caption(preview, sample, self.boards.profile)
        else:
            board = self.boards.board(frame, time_us)
            board = board._replace(demands=self.boards.list_current_demands(frame))
            if cycle := self._find_refusal(sample):
                board = cycle.review(
                    cycle.outcome._replace(time_us=time_us, frame=cast("Frozen", frame))
                )
            title = _count_pods(frame)
            caption = next(self._explain_rest(frame, time_us, cycle))
        moment = Moment(time_us, TICK, "", board, title, caption, step=sample.step_count - 1)
        return _finish_moment(moment, frame)

    def _find_refusal(self, sample: Sample) -> RunCycle | None:
        """Return the latest cycle of a Pod that is unschedulable and has no nominated node."""
        kube = sample.frame.more
        keys = {entry.pod for entry in kube.queue if entry.queue == "unschedulable"}
        keys = {key for key in keys if key in kube.pods and not kube.pods[key].nominated}
        for pop in reversed(self._run.where("pop") if keys else ()):
            if pop.index < sample.step_count and pop.detail.pod in keys:
                return cycle_at(self._run, pop, self.boards)
        return None

    def _explain_rest(
        self, frame: RunFrame, time_us: int, cycle: RunCycle | None
    ) -> Iterator[Words]:
        """Yield what the cluster is waiting for, the most important first. `cycle` is that of the
        pending Pod whose rejections are drawn.
        """
        kube = frame.more
        if outage := run_state.describe_control_plane(kube):
            yield say("{x} No Pod can be scheduled.", "{x}此时无法调度 Pod。", x=outage)
        yield from self._explain_failed_nodes(frame)
        for name in kube.nodes:
            if budget := run_state.describe_blocked_drain(self.boards, frame, time_us, name):
                yield budget
        pending = [key for key, pod in kube.pods.items() if not pod.node]
        yield from filter(None, (run_state.explain_hold(kube, key) for key in pending))
        if cycle and (obstacle := explain_no_preemption(cycle.outcome, self.boards.profile)):
            yield obstacle
        if any(entry.queue == "unschedulable" for entry in kube.queue):
            yield run_state.RETRY_RULE
        if pending:
            yield Words("The scheduler tries one Pod at a time.", "调度器每次尝试一个 Pod。")
        for key, pod in kube.pods.items():
            if pod.phase == "Terminating" and (why := describe_unconfirmed_end(kube, pod.node)):
                templates = "{x} is still terminating. {why}", "{x} 仍在终止。{why}"
                yield say(*templates, x=shorten_pod_key(key), why=why)
        yield Words(
            "The scheduler is idle until a Pod needs a node.",
            "在有 Pod 需要节点之前，调度器无事可做。",
        )

    def _explain_failed_nodes(self, frame: RunFrame) -> Iterator[Words]:
        if nodes := run_state.list_undetected_nodes(frame):
            grace = self.boards.profile.describe_heartbeats()
            yield sentences(describe_undetected_failure(*nodes), grace)
        if stranded := run_state.describe_stranded_pods(frame):
            node = frame.more.pods[run_state.list_stranded_pods(frame)[0]].node
            toleration = say(
                "By default, a Pod is evicted {n} s after its node gets the NoExecute taint.",
                "默认情况下，节点被打上 NoExecute 污点 {n} 秒后，Pod 才被驱逐。",
                n=self._run.parameters.toleration_s,
            )
            yield sentences(stranded, run_state.explain_halted_evictions(frame, node) or toleration)


def _merge_repeats(moments: Iterable[Moment]) -> Iterator[Moment]:
    """Yield only one moment if the same thing happens to several Pods at once, as in a drain."""
    for (_, kind), group in groupby(moments, key=attrgetter("time_us", "kind")):
        *others, last = group
        if others and kind in MERGED_KINDS:
            # The others can be on other nodes, so the title says only that they exist.
            templates = "{x} (1 of {n} events at once)", "{x}（同时发生的 {n} 个事件之一）"
            yield last._replace(title=say(*templates, x=last.title, n=len(others) + 1))
        else:
            yield from (*others, last)


def _finish_moment(moment: Moment, frame: RunFrame) -> Moment:
    """Add the menus and the budgets. The scrubber shows the time, so no clock is drawn."""
    budgets = frame.more.budgets
    footnotes = (note_budgets(budgets),) if budgets else ()
    board = add_menus(moment.board, frame.more)
    return moment._replace(board=board._replace(stage=None, clock_us=None, footnotes=footnotes))


def _count_pods(frame: RunFrame) -> Words:
    placed, pending = placed_and_pending(frame)
    title = Words(
        f"{plural(placed, 'Pod')} placed, {len(pending)} pending",
        f"已放置 {placed} 个 Pod，{len(pending)} 个在等待",
    )
    crashed = {name for name, node in frame.more.nodes.items() if not node.works}
    pods = frame.more.pods.values()
    if down := sum(pod.node in crashed and pod.phase != "Terminating" for pod in pods):
        return say("{x}; {n} down after a crash", "{x}；{n} 个因节点崩溃而停止", x=title, n=down)
    return title
