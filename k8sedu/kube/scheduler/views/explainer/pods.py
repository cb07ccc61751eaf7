"""Why a Pod is pending, why it is on its node, or why it had to leave."""

from collections import Counter
from collections.abc import Iterator, Sequence

from k8sedu.kube.api.matching.taints import first_untolerated
from k8sedu.kube.api.objects import Taint, Toleration
from k8sedu.kube.apiserver.admission_plugins.pods import NODE_FAILURE_TAINTS
from k8sedu.kube.scheduler.frames import frame_of
from k8sedu.kube.scheduler.queue.events import BACKOFF_COMPLETE
from k8sedu.kube.scheduler.views.explainer.history import (
    NO_REBALANCING,
    REMOVALS,
    UNREACHABLE,
    SchedulerPast,
)
from k8sedu.kube.scheduler.views.run_board import find_other_scheduler, find_trouble, list_budgets
from k8sedu.kube.scheduler.views.run_ending import explain_missing_replica
from k8sedu.kube.scheduler.views.run_preemption import explain_choice
from k8sedu.kube.scheduler.views.run_profile import SLOW_US
from k8sedu.kube.scheduler.views.run_state import (
    MAX_NAMED_NODES,
    RETRY_RULE,
    describe_change,
    explain_halted_evictions,
    explain_hold,
    list_changed_nodes,
)
from k8sedu.kube.scheduler.views.run_words import describe_unconfirmed_end, shorten_pod_key
from k8sedu.language import Words, as_bilingual, say
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Step
from k8sedu.workload.pod_steps import is_stranding
from k8sedu.workload.views.past import count_states, write_state

MAX_CHANGES = 2
"""How many of a node's latest changes show that an attempt is outdated."""
NOT_CREATED = Words("not created yet", "尚未创建")
ENDS = {"finish": Words("finished", "已完成"), "fail": Words("failed", "已失败")}
GONE = Words("gone", "已不存在")
REPLACEMENT_RULES = {
    "StatefulSet": Words(
        "A StatefulSet reuses the name, so it creates a replacement only after the Pod is gone.",
        "StatefulSet 要沿用这个名字，所以只有在该 Pod 消失之后才创建替代者。",
    ),
    "DaemonSet": Words(
        "A DaemonSet replaces a Pod only after it is gone, and only if its node suits it.",
        "只有该 Pod 已经消失、且节点适合它时，DaemonSet 才会创建替代者。",
    ),
    "Job": Words(
        "A Job replaces a Pod only after a backoff, and only within its backoffLimit.",
        "Job 要在退避之后才替换 Pod，而且不能超过 backoffLimit。",
    ),
}
"""Kind of owner → why a Pod that has left may have no replacement."""
SPARING = {
    "budget": Words(
        "{x} goes rather than {y}, which a PodDisruptionBudget protects.",
        "被驱逐的是 {x} 而不是 {y}：后者受干扰预算保护。",
    ),
    "priority": Words(
        "{x} goes rather than {y}, which has a higher priority.",
        "被驱逐的是 {x} 而不是 {y}：后者的优先级更高。",
    ),
    "start": Words(
        "{x} goes rather than {y}, which has the same priority but started earlier.",
        "被驱逐的是 {x} 而不是 {y}：两者优先级相同，但后者启动得更早。",
    ),
    "tie": Words(
        "{x} goes rather than {y} only by the order of names: their priorities and start times (in"
        " seconds) are equal, so a real scheduler could take either.",
        "被驱逐的是 {x} 而不是 {y}，只是因为名字的顺序：两者的优先级和启动时间（按秒计）相同，真实的调度器可能选其中任何一个。",
    ),
    "fits": Words(
        "The new Pod fits beside {y}, but not beside {x}.",
        "留下 {y} 时新 Pod 放得下，留下 {x} 则不行。",
    ),
    "": Words(
        "No possible victim on this node can stay if the new Pod is to fit.",
        "要放下新 Pod，该节点上可被抢占的 Pod 一个也不能留。",
    ),
}
"""Why a preemption evicts the Pod `x`, and spares the Pod `y`."""


class PodStory:
    """The steps of a Pod that has been created, since its creation."""

    def __init__(self, past: SchedulerPast, key: str) -> None:
        self._past = past
        self.key = key
        self.creation = past.creations[key]
        self._pod = past.frame.more.pods.get(key)
        self.node = self._pod.node if self._pod else ""
        self._info = past.boards.infos[past.pods.task_of(key)]

    def _find_last(self, *kinds: str, until: Step | None = None) -> Step | None:
        return self._past.find_last(*kinds, after=self.creation, until=until, pod=self.key)

    def _find_end(self) -> Step | None:
        is_active = self._pod is not None and self._pod.phase != "Terminating"
        return None if is_active else self._find_last("terminate", *ENDS)

    def _is_new(self) -> bool:
        # A submission is recorded just before its Pods are stored.
        return self._pod is None and self.creation.index == self._past.question.step.index

    def describe_phase(self) -> Words:
        """Return the Pod's phase with its node."""
        if self._is_new():
            return as_bilingual("Pending")
        if self._pod is None:
            end = self._find_end()
            return ENDS.get(end.kind, GONE) if end else GONE
        if not self.node:
            return as_bilingual(self._pod.phase)
        phase = say("{x} on {node}", "{x}（位于 {node}）", x=self._pod.phase, node=self.node)
        if trouble := find_trouble(self._past.frame.more.nodes.get(self.node)):
            templates = "listed as {x} (node {trouble})", "记录为 {x}，节点{trouble}"
            return say(*templates, x=phase, trouble=trouble[0])
        return phase

    def rank(self) -> tuple[bool, ...]:
        """Return a key by which the Pod that most needs explaining comes last."""
        is_pending = self._pod is not None and not self.node
        is_stranded = bool(self.node and find_trouble(self._past.frame.more.nodes.get(self.node)))
        end = self._find_end()
        has_left = end is not None and end.kind != "finish"
        return is_pending, is_stranded, has_left, self.creation.kind == "create", bool(self.node)

    def explain(self) -> Answer:
        """Return the Pod's state with its causes, the most important first."""
        past = self._past
        name = shorten_pod_key(self.key)
        facts = [self.describe_phase()]
        history = past.cite(*past.list_commands(name, after=self.creation))
        if end := self._find_end():
            causes = list(self._explain_end(end))
            history += self.explain_binding()[:1]
            if successor := past.find_last("create", after=end, replaces=self.key):
                facts.append(self._describe_successor(successor.detail.pod))
                history += past.cite(successor)
            elif end.kind != "finish":
                causes += self._explain_missing_successor()
        elif outage := past.explain_outage(self.node, past.question.step):
            causes = [*outage, *self._explain_stay()]
            causes += self._explain_origin()
            history += self.explain_binding()[:1]
        else:
            steps = self.explain_binding() if self.node else list(self._explain_wait(None))
            causes = [*self._explain_present(), *steps[:2], *self._explain_origin(), *steps[2:]]
            history += self._list_later_changes()
        if self._pod and self._pod.nominated and not self.node:
            facts.append(say("nominated for {x}", "被提名到 {x}", x=self._pod.nominated))
        if not causes:
            history += past.cite(self.creation)
        return Answer(write_state(name, *facts), causes, history, self._draw, (name, self.node))

    def _draw(self) -> Frame:
        past = self._past
        if end := self._find_end():
            return past.draw_cluster(end, end.detail.get("node", end.actor), self.key)
        outcome = self._find_last("assume", "refuse")
        if outcome is None or past.list_failures(self.node):
            return past.draw_cluster(past.question.step, self.node, self.key)
        return past.draw_attempt(outcome)

    def _describe_successor(self, key: str) -> Words:
        phase = PodStory(self._past, key).describe_phase()
        return say(
            "replaced by {x} ({y})", "已被 {x} 替换，后者为 {y}", x=shorten_pod_key(key), y=phase
        )

    # -- arriving ----------------------------------------------------------------------------------

    def _explain_origin(self) -> Iterator[Entry]:
        """Yield why the Pod that this one replaces had to leave."""
        if self.creation.kind == "create":
            old_key = self.creation.detail.replaces
            if end := self._past.find_last("terminate", "fail", until=self.creation, pod=old_key):
                yield from self._explain_termination(end)
                yield from self._past.cite(self._find_repair(end))
            yield from self._past.cite(self.creation)

    def _find_repair(self, end: Step) -> Step | None:
        """Return the repair of a node for which the owner had to wait, if any."""
        node = end.detail.get("node")
        return self._past.find_last(
            "node_restart", "node_back", after=end, until=self.creation, actor=node
        )

    def _find_binding(self) -> Step | None:
        # Later steps of this kind only say that the Pod's node has returned.
        return next(iter(self._past.list_steps("place", after=self.creation, pod=self.key)), None)

    def explain_binding(self) -> list[Entry]:
        """Return why the Pod got its node, and then why it had to wait."""
        past = self._past
        binding = self._find_binding()
        choice = self._find_last("assume", until=binding)
        if binding and "by" in binding.detail:
            return past.cite(binding)
        # A run has no step for a binding to a node that is marked as unreachable.
        if choice and (binding or choice.detail.node == self.node):
            decision, *barriers = past.explain_attempt(choice)
            delay = self._explain_slow_binding(choice, binding) if binding else []
            return [decision, *self._explain_wait(choice), *delay, *barriers]
        if binding is None or "again" in binding.detail:
            return past.cite(binding)
        templates = "**{x} is on {node} from the start.**", "**{x} 一开始就在 {node} 上。**"
        text = say(*templates, x=shorten_pod_key(self.key), node=binding.detail.machine)
        return [Entry.of(binding, text)]

    def _explain_slow_binding(self, choice: Step, binding: Step) -> list[Entry]:
        past = self._past
        if binding.time_us - choice.time_us < SLOW_US or "again" in binding.detail:
            return []
        if permit := past.find_last("permit_wait", after=choice, until=binding, pod=self.key):
            return past.cite(permit, binding)
        return [past.cite_with(binding, past.boards.profile.describe_requests())]

    def _explain_present(self) -> Iterator[Entry]:
        """Yield what holds up a Pod that is not leaving, and whose node has not failed."""
        past = self._past
        kube = past.frame.more
        if self._pod is None:
            return
        if not self.node:
            if hold := explain_hold(kube, self.key):
                yield past.note_now(hold, *self._list_delaying_settings())
            elif self._find_last("pop") is None:
                yield from map(past.note_now, past.boards.profile.explain_slow_watch())
            return
        if self._pod.phase == "Pending":
            yield past.note_now(*self._explain_start())
            yield from past.explain_control_plane("apiserver")
        for entry in past.explain_blocked_drain(self.node):
            if past.boards.source.find_budget(self._info):
                yield entry

    def _explain_start(self) -> Iterator[Words]:
        past = self._past
        yield Words(
            "The kubelet has not reported a running container.", "kubelet 还没有报告容器在运行。"
        )
        binding = self._find_binding() or self.creation
        start_ms = past.run.parameters.start_ms
        if past.question.time_us - binding.time_us <= 1_000 * start_ms:
            yield say("A start takes {n} ms.", "启动需要 {n} 毫秒。", n=start_ms)
        yield from past.boards.profile.explain_slow_watch()

    def _list_delaying_settings(self) -> Iterator[Words]:
        kube = self._past.frame.more
        profile = self._past.boards.profile
        latest = self._find_last("assume", "permit_wait")
        if self.key in kube.assumed and latest and latest.kind == "assume":
            yield profile.describe_requests()
        if any((entry.pod, entry.queue) == (self.key, "backoff") for entry in kube.queue):
            yield profile.describe_backoff()

    def _explain_wait(self, choice: Step | None) -> Iterator[Entry]:
        """Yield what has held the Pod up, until the choice of its node or until now."""
        past = self._past
        if find_other_scheduler(past.frame.more, self.key):
            return
        refusal = self._find_last("refuse", until=choice)
        latest = self._find_last("assume", "bind_failed", "refuse")
        verdicts = past.explain_attempt(refusal) if refusal else []
        if choice is None and latest and latest != refusal:
            # A later cycle has found a node, so an earlier rejection is no reason any more.
            if assumption := self._find_last("assume"):
                yield from past.explain_attempt(assumption)[:1]
            yield from past.cite(
                past.find_last(
                    "permit_wait", "bind_failed", after=assumption or refusal, pod=self.key
                )
            )
            verdicts = []
        yield from verdicts[:1]
        if refusal and choice is None and latest == refusal:
            yield from self._date_refusal(refusal)
        if nomination := self._find_last("nominate", "denominate", until=choice):
            yield self._explain_nomination(nomination)
        failure = self._find_last("refuse", "bind_failed", until=choice)
        if failure and choice:
            yield from self._explain_retry(failure, choice)
        if refusal is None and (gate := self._find_last("gate", until=choice)):
            commands = past.list_commands(shorten_pod_key(self.key), after=gate, until=choice)
            yield from past.cite(gate, *commands)
        for server in ("scheduler", "apiserver"):
            kinds = f"{server}_down", f"{server}_up"
            # A Pod that fitted nowhere after an outage would have waited without it, too.
            yield from past.cite(
                *past.list_downtime(*kinds, since=refusal or self.creation, until=choice)
            )
        yield from verdicts[1:]

    def _date_refusal(self, refusal: Step) -> Iterator[Entry]:
        """Yield the nodes that have changed since the Pod's last attempt."""
        past = self._past
        change = describe_change(frame_of(refusal), past.frame)
        if change is None:
            return
        texts = [say("After that attempt, {x}.", "那次尝试之后，{x}。", x=change)]
        queue = past.frame.more.queue
        if any((entry.pod, entry.queue) == (self.key, "unschedulable") for entry in queue):
            texts += [RETRY_RULE, *past.boards.profile.explain_slow_watch()]
        yield past.note_now(*texts)
        for name in list_changed_nodes(frame_of(refusal), past.frame)[:MAX_NAMED_NODES]:
            yield from past.cite(*past.list_node_changes(name, after=refusal)[-MAX_CHANGES:])

    def _explain_retry(self, failure: Step, choice: Step) -> Iterator[Entry]:
        """Yield the event that woke the Pod, with the last change of the node that it then got."""
        past = self._past
        if failure.kind == "bind_failed":
            yield from past.cite(failure)
        node = choice.detail.node
        moves = past.list_steps("move", after=failure, until=choice, pod=self.key)
        events = [move for move in moves if move.detail.event != BACKOFF_COMPLETE][:1]
        if failure.kind == "refuse":
            changes = past.list_node_changes(node, after=failure, until=next(iter(events), choice))
            yield from past.cite_change(changes[-1] if changes else None)
        yield from past.cite(*events)
        backoff_us = (events[0] if events else failure).time_us
        for move in moves:
            if move.detail.event == BACKOFF_COMPLETE and move.time_us - backoff_us >= SLOW_US:
                yield past.cite_with(move, past.boards.profile.describe_backoff())

    def _explain_nomination(self, step: Step, *, victim: str = "") -> Entry:
        if step.kind != "nominate":
            return self._past.cite_with(step)
        pods = self._past.pods.at(step)
        victims = [pods[key].priority for key in step.detail.victims if key in pods]
        remarks = []
        if victims and step.detail.pod in pods:
            templates = (
                "Its priority is {x}, and no victim's is above {y}.",
                "它的优先级是 {x}，牺牲者至多是 {y}。",
            )
            remarks.append(say(*templates, x=pods[step.detail.pod].priority, y=max(victims)))
        if why := explain_choice(step):
            templates = "Preemption chose {x} ({why}).", "抢占选中了 {x}（{why}）。"
            remarks.append(say(*templates, x=step.detail.node, why=why))
        remarks += self._list_violated_budgets(step)
        spared = step.expect_frame().more.get("spared", {})  # runs up to 0.7.0 do not record it
        if victim in spared:
            rival, reason = spared[victim]
            remarks.append(
                say(*SPARING[reason], x=shorten_pod_key(victim), y=shorten_pod_key(rival))
            )
        return self._past.cite_with(step, *remarks)

    def _list_violated_budgets(self, nomination: Step) -> Iterator[Words]:
        boards = self._past.boards
        kube = frame_of(nomination).more
        victims = [kube.pods[key] for key in nomination.detail.victims if key in kube.pods]
        counts = Counter(boards.source.find_budget(boards.infos[pod.task]) for pod in victims)
        for budget in list_budgets(kube):
            name = budget.key.partition("/")[2]
            if counts[name] > max(budget.healthy - budget.desired, 0):
                yield say(
                    "This violates the PodDisruptionBudget {x}, which preemption respects only if it"
                    " can.",
                    "这违反了干扰预算 {x}：抢占只是尽量遵守干扰预算。",
                    x=name,
                )

    # -- staying -----------------------------------------------------------------------------------

    def _list_later_changes(self) -> Iterator[Entry]:
        """Yield what has happened to nodes since the last decision, without moving the Pod."""
        past = self._past
        decision = self._find_binding() or self._find_last("assume", "refuse")
        if decision is None:
            return
        openings = [step for _, step in past.list_openings(decision)]
        if not self.node:
            outage = past.list_downtime(
                "scheduler_down", "scheduler_up", since=self.creation, until=None
            )
            yield from past.cite(*outage)
            for name in list_changed_nodes(frame_of(decision), past.frame):
                changes = past.list_node_changes(name, after=decision)
                yield from past.cite(*changes[-1:], *past.list_failures(name))
            return
        changes = [*openings, *past.list_commands(self.node, after=decision)]
        if changes:
            yield past.cite_with(max(changes, key=lambda step: step.index), NO_REBALANCING)
        outages = past.list_steps("node_crash", "node_cut_off", after=decision, actor=self.node)
        repairs = past.list_steps("node_restart", "node_back", after=decision, actor=self.node)
        yield from past.cite(*changes, *outages, *repairs)
        for taint in past.list_taints(self.node, past.question.step):
            if taint.effect == "NoExecute" and taint.key != UNREACHABLE.key:
                yield past.note_now(self._describe_toleration(taint))
        if outages:
            yield past.note_now(self._describe_toleration(UNREACHABLE))

    def _explain_stay(self) -> Iterator[Entry]:
        """Yield why the Pod is still bound to a failed node."""
        past = self._past
        reasons = [self._describe_toleration(UNREACHABLE)]
        if halt := explain_halted_evictions(past.frame, self.node):
            reasons = [halt]
        elif self._find_toleration_s(UNREACHABLE) is not None:
            reasons += past.explain_taint_delay(self.node, past.question.step)
        stranding = self._find_last("lost", "place")
        if stranding and is_stranding(stranding):
            yield from past.cite(stranding)
        yield past.note_now(*reasons)
        yield from past.explain_control_plane("apiserver")

    def _find_toleration(self, taint: Taint) -> Toleration | None:
        """Return the Pod's toleration for a NoExecute taint, if it has one."""
        for toleration in self._info.spec.tolerations:
            if first_untolerated((toleration,), (taint,)) is None:
                return toleration
        if taint.key not in NODE_FAILURE_TAINTS:
            return None
        # Admission adds this toleration to a Pod that has none of its own.
        return Toleration(toleration_seconds=int(self._past.run.parameters.toleration_s))

    def _find_toleration_s(self, taint: Taint) -> int | None:
        """Return how long the Pod may stay despite a NoExecute taint; None means forever."""
        toleration = self._find_toleration(taint)
        return 0 if toleration is None else toleration.toleration_seconds

    def _describe_toleration(self, taint: Taint) -> Words:
        seconds = self._find_toleration_s(taint)
        templates = "The Pod tolerates the taint {x} for {n} s.", "该 Pod 容忍污点 {x} {n} 秒。"
        if self._find_toleration(taint) is None:
            templates = "The Pod does not tolerate the taint {x}.", "该 Pod 不容忍污点 {x}。"
        elif seconds is None:
            templates = "The Pod tolerates the taint {x} forever.", "该 Pod 永久容忍污点 {x}。"
        return say(*templates, x=taint.key, n=seconds)

    # -- leaving -----------------------------------------------------------------------------------

    def _explain_end(self, end: Step) -> Iterator[Entry]:
        past = self._past
        yield from self._explain_termination(end)
        yield from past.explain_outage(self.node, past.question.step)
        if self._pod:
            yield from self._explain_slow_end(end)
        removals = past.list_steps(*REMOVALS, after=end, pod=self.key)
        yield from past.cite(*(step for step in removals if not is_stranding(step)))

    def _explain_slow_end(self, end: Step) -> Iterator[Entry]:
        """Yield why a Pod is still terminating."""
        past = self._past
        if obstacle := describe_unconfirmed_end(past.frame.more, self.node):
            # The caption of the termination has said so if the node had failed before.
            if not describe_unconfirmed_end(frame_of(end).more, self.node):
                yield past.note_now(obstacle)
        else:
            yield from past.explain_control_plane("apiserver")

    def _explain_missing_successor(self) -> Iterator[Entry]:
        past = self._past
        owner = past.pods.owner_of(self.key)
        if not owner:
            return
        kind = past.boards.source.find_owner_kind(owner)
        if kind == "StatefulSet" and self._pod is None:
            yield from _explain_order(past, self.key)
        elif kind in REPLACEMENT_RULES:
            yield past.note_now(REPLACEMENT_RULES[kind])
        yield from past.explain_control_plane("apiserver")

    def _explain_termination(self, end: Step) -> Iterator[Entry]:
        """Yield the end of this Pod or of its predecessor, with its causes."""
        past = self._past
        if end.detail.get("why") == "taint":
            taints = self._list_evicting_taints(end)
            remarks = list(map(self._describe_toleration, taints))
            if any(taint.key == UNREACHABLE.key for taint in taints):
                remarks += past.explain_taint_delay(end.detail.node, end)
            yield past.cite_with(end, *remarks)
            for taint in taints:
                yield from past.explain_taint(end.detail.node, taint, end)
            return
        yield from past.cite(end)
        if nomination := past.find_last("nominate", until=end, pod=end.detail.get("by")):
            yield self._explain_nomination(nomination, victim=end.detail.pod)

    def _list_evicting_taints(self, eviction: Step) -> list[Taint]:
        """Return the NoExecute taints that evict at once, or else those that evict eventually."""
        taints = self._past.list_taints(eviction.detail.node, eviction)
        limited = [
            taint
            for taint in taints
            if taint.effect == "NoExecute" and self._find_toleration_s(taint) is not None
        ]
        return [taint for taint in limited if not self._find_toleration_s(taint)] or limited


def explain_pod(past: SchedulerPast, key: str) -> Answer:
    """Explain a Pod, which may not have been created yet."""
    if key in past.creations:
        return PodStory(past, key).explain()
    name = shorten_pod_key(key)
    return Answer(write_state(name, NOT_CREATED), list(_explain_order(past, key)), targets=(name,))


def explain_owner(past: SchedulerPast, name: str, keys: Sequence[str]) -> Answer:
    """Count the newest Pods of an owner's tasks, and explain the one that most needs it."""
    stories = [PodStory(past, key) for key in keys if key in past.creations]
    if not stories:
        return Answer(write_state(name, NOT_CREATED))
    stories = sorted(stories, key=PodStory.rank)[::-1]
    answer = stories[0].explain()
    others = [entry for story in stories[1:3] for entry in story.explain_binding()[:1]]
    nodes = dict.fromkeys(story.node for story in stories[1:])
    outages = [entry for node in nodes for entry in past.cite(*past.list_failures(node))]
    return answer._replace(
        state=write_state(name, *count_states(story.describe_phase() for story in stories)),
        causes=[*_explain_order(past, keys[0]), *answer.causes, *outages],
        history=[*answer.history, *others],
        targets=[*map(shorten_pod_key, keys), *(story.node for story in stories)],
    )


def _explain_order(past: SchedulerPast, key: str) -> Iterator[Entry]:
    """Yield what the StatefulSet of a Pod is waiting for, if anything."""
    for keys in past.boards.source.list_ordered_replicas():
        if key in keys and (text := explain_missing_replica(keys, past.frame.more)):
            yield past.note_now(text)
