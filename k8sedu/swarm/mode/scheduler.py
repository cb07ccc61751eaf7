"""Swarm mode's scheduler: filters, a tree of placement preferences, and an order of nodes, but no
scores.

Tasks of one service and version are identical, so they are placed as a group. First, the *tree*: a
preference such as `node.labels.zone` divides the nodes into branches, and the tasks are distributed
so that all branches have the same number of tasks of this service (other services do not count).
Within a branch, nodes are sorted by three criteria. A node where tasks of this service have failed
at least five times within five minutes comes last. Then nodes with fewer tasks of this service come
first, then nodes with fewer tasks in total. The amount of free resources does not matter if it is
sufficient: swarm mode always spreads and cannot pack.

Source: moby/swarmkit, manager/scheduler/scheduler.go (scheduleTaskGroup, scheduleNTasksOnSubtree,
scheduleNTasksOnNodes), nodeset.go.
Left out: the heap that keeps only as many nodes as there are tasks; here, all nodes are sorted. Go
iterates over maps in random order; here, names determine the order, so that runs are reproducible.
"""

from collections.abc import Iterable, Iterator
from functools import cmp_to_key
from typing import NamedTuple

from k8sedu.swarm.mode.constraints import value_of
from k8sedu.swarm.mode.pipeline import NodeInfo, Pipeline, first_failing
from k8sedu.swarm.mode.store import Store
from k8sedu.swarm.mode.task import STATES, Task

FAILURES_MAX = 5
FAILURES_WINDOW_MS = 300_000


class Decision(NamedTuple):
    """The result for a task in one round: its node, or why there is none. `verdicts` maps each node
    to the reason why it is not suitable, or "".
    """

    task: Task
    verdicts: dict[str, str]


class Failures:
    """Recent failures of services on nodes. Only the leader stores these failures; the next leader
    starts without any.
    """

    def __init__(self) -> None:
        self.when: dict[tuple[str, str, int], list[int]] = {}
        """(node, service, version) → the times of the failures."""

    def add(self, task: Task, *, now_ms: int) -> None:
        """Record that a task failed on its node or was rejected there."""
        self.when.setdefault((task.node, task.service, task.version), []).append(now_ms)

    def count(self, node: str, task: Task, *, now_ms: int) -> int:
        """Return how often tasks of this service and version failed on this node in the last five
        minutes.
        """
        times = self.when.get((node, task.service, task.version), [])
        return sum(now_ms - time_ms <= FAILURES_WINDOW_MS for time_ms in times)


class Branch:
    """A branch of the tree: the number of tasks of the service in it, and either branches or nodes
    below it.
    """

    def __init__(self) -> None:
        self.tasks = 0
        self.next: dict[str, Branch] = {}
        """A label's value → the branch below this one."""
        self.nodes: list[NodeInfo] = []


class Round:
    """One round of the scheduler over the pending tasks.

    >>> from k8sedu.swarm.mode.service import Spec
    >>> from k8sedu.swarm.mode.store import Node
    >>> store = Store()
    >>> for name in "ab":
    ...     store.put(Node(name))
    >>> for slot in (1, 2, 3):
    ...     store.put(Task(f"t{slot}", "web", 1, Spec("web:1"), slot=slot, state="pending"))
    >>> [(each.task.name, each.task.node) for each in Round(store, now_ms=0).decide()]
    [('web.1', 'a'), ('web.2', 'b'), ('web.3', 'a')]
    """

    def __init__(self, store: Store, *, now_ms: int, failures: Failures | None = None) -> None:
        self.store = store
        self.now_ms = now_ms
        self.failures = failures or Failures()
        self.infos = {name: NodeInfo(node) for name, node in sorted(store.nodes.items())}
        for task in store.tasks.values():
            if task.is_active and task.node in self.infos:
                self.infos[task.node].add(task)

    def decide(self) -> list[Decision]:
        """Place the pending tasks: first those with a fixed node (global services), then the
        others, group by group.
        """
        waiting = [
            task for task in self.store.tasks.values() if task.state == "pending" and task.is_wanted
        ]
        decisions = [self._confirm_preassigned(task) for task in waiting if task.node]
        groups: dict[tuple[str, int], list[Task]] = {}
        for task in waiting:
            if not task.node:
                groups.setdefault((task.service, task.version), []).append(task)
        for tasks in groups.values():
            decisions += Group(self, tasks).place()
        return decisions

    def assign_task(self, task: Task, info: NodeInfo, message: str) -> Task:
        """Assign a task to a node."""
        assigned_task = task._replace(
            node=info.node.name, state="assigned", message=message, since_ms=self.now_ms
        )
        info.add(assigned_task)
        return assigned_task

    def verdicts(self, task: Task) -> dict[str, str]:
        """Return node → the filter that rejects it, or an empty string."""
        return {
            name: getattr(first_failing(task, info), "name", "")
            for name, info in self.infos.items()
        }

    def _confirm_preassigned(self, task: Task) -> Decision:
        info = self.infos.get(task.node)
        pipeline = Pipeline(task)
        if info is None or not pipeline.passes(info):
            return Decision(
                task._replace(message=pipeline.explain() or "no such node"),
                {task.node: pipeline.explain()},
            )
        return Decision(
            self.assign_task(task, info, "scheduler confirmed task can run on preassigned node"),
            {task.node: ""},
        )


class Group:
    """Tasks of one service and version, which are placed together."""

    def __init__(self, around: Round, tasks: list[Task]) -> None:
        self.round = around
        self.left = list(tasks)
        """The tasks that have no node yet."""
        self.like = tasks[0]
        """The task that represents the whole group in the filters."""
        self.pipeline = Pipeline(self.like)
        self.decisions: list[Decision] = []

    def place(self) -> list[Decision]:
        """Place as many tasks as possible. For the others, return the reason why no node is
        suitable.
        """
        # Placed tasks report the verdicts from before the placement, and the others those after it.
        verdicts = self.round.verdicts(self.like)
        self._place_in_subtree(len(self.left), self._build_tree())
        explanation = self.pipeline.explain()
        message = f"no suitable node ({explanation})" if explanation else "no suitable node"
        final_verdicts = self.round.verdicts(self.like)
        placements = [decision._replace(verdicts=verdicts) for decision in self.decisions]
        return [
            *placements,
            *(Decision(task._replace(message=message), final_verdicts) for task in self.left),
        ]

    def _build_tree(self) -> Branch:
        """Build a tree with one level per preference. Its leaves hold only suitable nodes, but the
        tasks on all nodes count.
        """
        root = Branch()
        for info in self.round.infos.values():
            branch = root
            count = self._count_service_tasks(info)
            for preference in self.like.spec.preferences:
                value = value_of(info.node, preference)
                branch.tasks += count
                branch = branch.next.setdefault(value or "", Branch())
            branch.tasks += count
            if self.pipeline.passes(info):
                branch.nodes.append(info)
        return root

    def _place_in_subtree(self, count: int, branch: Branch) -> int:
        """Distribute tasks evenly below a branch and return how many were placed. Full branches are
        skipped.
        """
        if not branch.next:
            return self._place_on_nodes(count, branch.nodes)
        placed_count = 0
        existing_count = branch.tasks
        full_branches = list[str]()
        while placed_count < count and len(full_branches) < len(branch.next):
            # Each open branch should end up with an equal share, and some with one task more.
            share, remainder = divmod(
                existing_count + count - placed_count, len(branch.next) - len(full_branches)
            )
            for value, child in branch.next.items():
                if (
                    value in full_branches
                    or child.tasks > share
                    or (child.tasks == share and not remainder)
                ):
                    continue
                quota = share - child.tasks + (1 if remainder else 0)
                placed_in_child = self._place_in_subtree(quota, child)
                if placed_in_child < quota:
                    full_branches.append(value)
                    existing_count -= child.tasks
                else:
                    remainder = max(0, remainder - 1)
                placed_count += placed_in_child
        return placed_count

    def _place_on_nodes(self, count: int, nodes: list[NodeInfo]) -> int:
        """Place tasks on the nodes of a branch: first on those with the fewest tasks, then round
        robin.

        Like swarmkit, this method compares a node only with the next one, never with earlier ones.
        So if some nodes already have tasks of the service, the result may be uneven: with 0, 0 and
        2 tasks, four more give 1, 3 and 2.
        """
        ranking = sorted(
            (info for info in nodes if self.pipeline.passes(info)),
            key=cmp_to_key(self._compare_nodes),
        )
        full_indexes = list[int]()
        # The index keeps growing across passes over the ranking. It is -1 once all nodes are full.
        index = 0
        placed_count = 0
        while ranking and self.left and placed_count < count and index >= 0:
            info = ranking[index % len(ranking)]
            task = self.round.assign_task(self.left.pop(0), info, "scheduler assigned task to node")
            self.decisions.append(Decision(task, {}))
            placed_count += 1
            if placed_count < count:
                # The first pass stays on a node until the next one is better. Later passes rotate.
                is_first_pass = index + 1 < len(ranking)
                if not is_first_pass or self._compare_nodes(ranking[index + 1], info) < 0:
                    index += 1
                index = self._find_next_suitable(index, ranking, full_indexes)
        return placed_count

    def _find_next_suitable(
        self, start: int, ranking: list[NodeInfo], full_indexes: list[int]
    ) -> int:
        """Return the index of the next suitable node, or -1. Unsuitable nodes are added to
        `full_indexes`, and not checked again.
        """
        for index in range(start, start + len(ranking)):
            if index % len(ranking) not in full_indexes:
                if self.pipeline.passes(ranking[index % len(ranking)]):
                    return index
                full_indexes.append(index % len(ranking))
        return -1

    def _compare_nodes(self, a: NodeInfo, b: NodeInfo) -> int:
        """Return a negative number if the first node is preferred."""
        failures = [
            self.round.failures.count(info.node.name, self.like, now_ms=self.round.now_ms)
            for info in (a, b)
        ]
        if max(failures) >= FAILURES_MAX and failures[0] != failures[1]:
            return failures[0] - failures[1]
        load_a = self._count_service_tasks(a), a.tasks
        load_b = self._count_service_tasks(b), b.tasks
        if load_a == load_b:
            return 0
        return -1 if load_a < load_b else 1

    def _count_service_tasks(self, info: NodeInfo) -> int:
        return info.by_service.get(self.like.service, 0)


def find_changed_tasks(decisions: Iterable[Decision], store: Store) -> Iterator[Task]:
    """Return the tasks that a round has changed: assigned tasks, and those with a new message."""
    for task, _ in decisions:
        old = store.tasks[task.task_id]
        if (STATES[task.state], task.message) != (STATES[old.state], old.message):
            yield task
