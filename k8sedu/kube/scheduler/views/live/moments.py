"""The moments of a running lab from some time on.

A scheduling cycle is shown as its decision and its outcome. Between the steps, a *tick* shows the
cluster at rest once a second, with the preview or with the reasons why a Pod is pending.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from operator import attrgetter
from typing import cast

from k8sedu.kube.scheduler.frames import JOB, KubeParts, RunFrame, frame_of
from k8sedu.kube.scheduler.samples import Sample, find_sample
from k8sedu.kube.scheduler.views.footnotes import note_budgets
from k8sedu.kube.scheduler.views.live.boards import LabBoards, add_menus
from k8sedu.kube.scheduler.views.live.preview import Draft, Preview, write_caption, write_title
from k8sedu.kube.scheduler.views.run import cycle_at, find_last_initial_step, show_step
from k8sedu.kube.scheduler.views.run_cycle import RunCycle
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen, Step, Trace
from k8sedu.trace.moments import end_of
from k8sedu.workload.pod_steps import add_new_pods, is_stranding, put_commands_first
from k8sedu.workload.views.decision.board import Moment
from k8sedu.workload.views.points import steps_with_lines

TICK = "tick"
TICK_US = 1_000_000
MAX_TICKS = 600
"""The earlier part of a longer run that the lab opens on has only its steps."""
HIDDEN_KINDS = frozenset({"assume", "move", "end"})
MERGED_KINDS = frozenset({"submit", "create", "start", "terminate", "lost", "preempt", "finish"})
AFTER_CRASH = Words(
    "Its Pods are down, but the control plane notices only after several missed heartbeats.",
    "上面的 Pod 都停止了，但控制平面要等心跳缺失一段时间后才会发现。",
)
TITLES = {
    "node_crash": Words("{x} crashes", "{x} 崩溃"),
    "node_restart": Words("{x} restarts", "{x} 重启"),
    "node_cut_off": Words("{x} is isolated", "{x} 被隔离"),
    "scheduler_down": Words("The scheduler crashes", "调度器崩溃"),
    "apiserver_down": Words("The API server crashes", "API 服务器崩溃"),
    "finish": Words("{pod} has finished on {x}", "{pod} 在 {x} 上运行结束"),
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
            pod = step.detail.get("pod", "").removeprefix("default/")
            title = say(*TITLES[step.kind], x=step.actor, pod=pod)
            if step.kind == "node_crash":
                moment = moment._replace(caption=AFTER_CRASH)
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
            caption = write_caption(preview, sample)
        else:
            board = self.boards.board(frame, time_us)
            board = board._replace(demands=self.boards.list_current_demands(frame))
            if cycle := self._find_refusal(sample):
                board = cycle.review(
                    cycle.outcome._replace(time_us=time_us, frame=cast("Frozen", frame))
                )
            title = _count_pods(frame.more)
            caption = self._describe_wait(frame.more)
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

    def _describe_wait(self, kube: KubeParts) -> Words:
        """Return what the cluster is waiting for."""
        if not (kube.scheduler.works and kube.apiserver.works):
            return Words(
                "Running Pods keep running, but none is scheduled.",
                "运行中的 Pod 不受影响，但调度已停止。",
            )
        occupied = {pod.node for pod in kube.pods.values() if pod.phase != "Terminating"}
        for name, node in kube.nodes.items():
            if node.silent and name in occupied:
                return say(
                    "{x} is marked as unreachable. By default, its Pods tolerate that for {n} s.",
                    "{x} 已被标记为不可达。默认情况下，上面的 Pod 会容忍 {n} 秒。",
                    x=name,
                    n=self._run.parameters.toleration_s,
                )
            if not (node.silent or (node.works and node.reachable)):
                return say(
                    "{x} sends no heartbeats. The control plane reacts after about {n:g} s without one.",
                    "{x} 不再发送心跳。心跳缺失约 {n:g} 秒后，控制平面才会做出反应。",
                    x=name,
                    n=self._run.parameters.node_grace_ms / 1_000,
                )
        if kube.queue:
            return Words(
                "The scheduler tries again when a change may help a pending Pod.",
                "出现可能有帮助的变化时，调度器会重试等待中的 Pod。",
            )
        return Words(
            "The scheduler is idle until a Pod needs a node.",
            "在有 Pod 需要节点之前，调度器无事可做。",
        )


def _merge_repeats(moments: Iterable[Moment]) -> Iterator[Moment]:
    """Yield only one moment if the same thing happens to several Pods at once, as in a drain."""
    for (_, kind), group in groupby(moments, key=attrgetter("time_us", "kind")):
        *others, last = group
        if others and kind in MERGED_KINDS:
            templates = "{x} (and {n} more like it)", "{x}（另有 {n} 个同类事件）"
            yield last._replace(title=say(*templates, x=last.title, n=len(others)))
        else:
            yield from (*others, last)


def _finish_moment(moment: Moment, frame: RunFrame) -> Moment:
    """Add the menus and the budgets. The scrubber shows the time, so no clock is drawn."""
    budgets = cast("tuple[Frozen, ...]", frame.more.budgets)
    footnotes = (note_budgets(budgets),) if budgets else ()
    board = add_menus(moment.board, frame.more)
    return moment._replace(board=board._replace(stage=None, clock_us=None, footnotes=footnotes))


def _count_pods(kube: KubeParts) -> Words:
    nodes = [pod.node for pod in kube.pods.values()]
    pending = nodes.count("")
    placed = len(nodes) - pending
    title = Words(
        f"{plural(placed, 'Pod')} placed, {pending} pending",
        f"已放置 {placed} 个 Pod，{pending} 个在等待",
    )
    if down := sum(not kube.nodes[name].works for name in nodes if name in kube.nodes):
        return say("{x}; {n} down after a crash", "{x}；{n} 个因节点崩溃而停止", x=title, n=down)
    return title
