"""The cluster of a task for real programs, and the work that was done in it."""

from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from k8sedu.kube.practice.attempt import NO_FOLDER, Folder
from k8sedu.kube.practice.judge import Verdict, judge, lines_of, prepare_task_cluster
from k8sedu.kube.practice.programs import read_folder, run_inspection, write_folder
from k8sedu.kube.practice.task import ENDPOINT, Task
from k8sedu.kube.rest.certificates import Authority
from k8sedu.kube.rest.credentials import Credentials
from k8sedu.kube.sim.serving.etcd_persistence import PersistentStore
from k8sedu.kube.sim.serving.kubeadm_etcd import kubeadm_etcd
from k8sedu.kube.sim.serving.served import ServedCluster, clock_ahead_ms, new_key
from k8sedu.sim.faults import Fault

SCHEDULE_MS = 5 * 60_000
"""A task with a CronJob starts at a multiple of this time, so its clock may lag by this much."""


class Work(NamedTuple):
    """What a student has done in a task so far; the fields are the arguments of `judge`."""

    task: Task
    seed: int
    lines: tuple[Fault, ...] = ()
    now_us: int = 0
    clock_ms: int | None = None
    files: Mapping[str, str] | None = None
    certificate: str = ""
    folder: Mapping[str, bytes] | None = None
    """The files in the student's folder; None stands for those that the task put there."""

    def judged(self) -> Verdict:
        """Return the result of each check."""
        return judge(
            self.task,
            self.lines,
            seed=self.seed,
            now_us=self.now_us,
            clock_ms=self.clock_ms,
            files=self.files,
            certificate=self.certificate,
            folder=self.inspect_folder(),
        )

    def inspect_folder(self) -> Folder:
        """Return the student's folder, with the output of the task's inspections."""
        if not self.task.programs:
            return NO_FOLDER
        files = self.folder
        if files is None:
            files = {name: text.encode() for name, text in self.task.files.items()}
        return Folder(
            files, tuple(run_inspection(inspection, files) for inspection in self.task.inspections)
        )


class ServedTask(ServedCluster):
    """The served cluster of a task. While `is_paused` is set, only `skip` advances its clock.

    Args:
        task: the task, after `rehearsal.set_up`.
        seed: the seed of the task and of its cluster.
        folder: the folder to which the task's files are written.
        is_paused: whether the clock stands still from the start.
    """

    def __init__(self, task: Task, *, seed: int, folder: Path, is_paused: bool = False) -> None:
        assert task.setup is None, "the task's setup has been recorded"
        self.task = task
        self.folder = folder
        self.is_paused = is_paused
        write_folder(folder, task.files)
        clock_ms = clock_ahead_ms(1_000 * task.begin_s)
        if any("CronJob" in text for text in task.all_files.values()):
            # The story says which runs have started, so it must not depend on the time of day.
            clock_ms -= clock_ms % SCHEDULE_MS
        authority = Authority(new_key())
        certificate = Credentials(authority, clock_ms=clock_ms).certificate
        live = prepare_task_cluster(task, seed=seed, clock_ms=clock_ms, certificate=certificate)
        self._etcd = ExitStack()
        self._endpoint = ENDPOINT
        store = self._serve_etcd() if "etcdctl" in task.programs else None
        super().__init__(live=live, authority=authority, store=store)

    def _serve_etcd(self) -> PersistentStore:
        store = PersistentStore()
        self._etcd.callback(store.stop)
        self._endpoint, files = self._etcd.enter_context(kubeadm_etcd(store.group))
        write_folder(self.folder / "etc" / "kubernetes", files, private=True)
        return store

    @property
    def now_us(self) -> int:
        """The simulated time that corresponds to the real clock, without the pauses."""
        return self.live.now_us if self.is_paused else super().now_us

    def insert_endpoint(self, text: str) -> str:
        """Return a command or a hint with the URL of this cluster's etcd in place of `ENDPOINT`."""
        return text.replace(f"={ENDPOINT}", f"={self._endpoint}")

    def work(self) -> Work:
        """Return what has been done so far."""
        lines, now_us, clock_ms = self.session()
        return Work(
            self.task,
            self.live.seed,
            lines=lines[len(lines_of(self.task.prepare)) :],
            now_us=now_us,
            clock_ms=clock_ms,
            certificate=self.certificate,
            folder=read_folder(self.folder) if self.task.programs else None,
        )

    def stop(self) -> None:
        """Stop the cluster, and then its etcd, which receives the last writes."""
        with self._etcd:
            super().stop()
