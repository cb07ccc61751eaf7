"""The recording of a node's run: each step has a frame, which shows the state of the node after
that step.
"""

from typing import Any

from k8sedu.kube.kubelet.sim.node_state import NodeState
from k8sedu.kube.kubelet.sim.pictures import (
    name_place,
    update_memory_usage,
    update_own_files,
    used_by,
)
from k8sedu.kube.kubelet.volumes import MADE_BY_RUNTIME
from k8sedu.sim.awaited_steps import AwaitedSteps
from k8sedu.sim.recorder import Recorder
from k8sedu.sim.script_runner import ScriptRunner
from k8sedu.trace import Frozen, freeze


class NodeRecording:
    """Records one run.

    Args:
        state: the node.
        recorder: the recorder of the steps.
    """

    def __init__(self, state: NodeState, recorder: Recorder) -> None:
        self.state = state
        self.recorder = recorder
        self.script = ScriptRunner(recorder, lambda: 1_000 * state.now_ms)
        self.awaited = AwaitedSteps()
        self._deferred: list[tuple[str, str, dict[str, Any]]] = []

    def note(self, kind: str, actor: str, **detail: Any) -> None:
        """Record a step, with the state of the node after it."""
        frame = self._build_frame() if self.recorder.frames else None
        with self.awaited.claim(kind, actor):
            self.recorder.record(1_000 * self.state.now_ms, kind, actor, freeze(detail), frame)

    def defer(self, kind: str, actor: str, **detail: Any) -> None:
        """Postpone a step until the action that caused it is recorded."""
        self._deferred.append((kind, actor, detail))

    def note_deferred(self) -> None:
        """Record the postponed steps after the action that caused them."""
        for kind, actor, detail in self._deferred:
            self.note(kind, actor, **detail)
        self._deferred.clear()

    def _build_frame(self) -> Frozen:
        state = self.state
        workers = self.state.workers
        files = self._list_written_files()
        for uid, worker in workers.workers.items():
            name = state.names[uid]
            if name in state.pictures:
                picture = update_memory_usage(state.pictures[name], worker, state.now_ms)
                state.pictures[name] = update_own_files(picture, worker, files)
        node = Frozen(
            memory=workers.memory.capacity.value,
            used=used_by(state.pictures.values()),
            least=self._find_memory_threshold(),
            pressure=workers.conditions,
            is_cut=state.control.is_cut,
            is_lost=state.control.is_lost,
            **self._measure_disk(),
        )
        in_volumes = {
            place: tuple(paths)
            for place, paths in files.items()
            if not place.startswith("container:")
        }
        return Frozen(node=node, pods=Frozen(state.pictures), files=Frozen(in_volumes))

    def _list_written_files(self) -> dict[str, list[str]]:
        """Return the paths of the files that containers have written, by their place."""
        files: dict[str, list[str]] = {}
        for place, path in self.state.workers.files.written:
            if path and not path.endswith("/") and not path.startswith(MADE_BY_RUNTIME):
                files.setdefault(name_place(place), []).append(path)
        return files

    def _find_memory_threshold(self) -> int:
        """Return the amount of memory that has to be available. With less, the kubelet evicts
        Pods.
        """
        workers = self.state.workers
        limits = [
            threshold.quantity(workers.memory.capacity).value
            for threshold in workers.eviction.manager.settings.thresholds
            if threshold.signal == "memory.available"
        ]
        return max(limits, default=0)

    def _measure_disk(self) -> dict[str, int]:
        """Return how full the disk is, and how fast it is filling up, if its size is known."""
        disk = self.state.workers.disk
        runtimes = self.state.workers.eviction.runtimes
        if not disk.capacity:
            return {}
        growth = sum(
            write.per_s
            for _, runtime in runtimes
            for record in runtime.seen.running
            for write in runtime.behavior(record.name).writes
        )
        used = disk.capacity - disk.left(runtimes, self.state.now_ms)
        return {"disk": disk.capacity, "disk_used": used, "disk_growth": growth}
