"""The cluster of a task in the student's shell, with its kubeconfig and the built-in kubectl."""

from contextlib import suppress
from pathlib import Path

from k8sedu.course.practice.builtin_kubectl import BuiltInKubectl
from k8sedu.host.files import write_whole
from k8sedu.kube.lab.served import config_of
from k8sedu.kube.practice.served import ServedTask, Work
from k8sedu.kube.practice.task import Task


class TaskCluster(ServedTask):
    """The cluster of a task. Its clock stops while the student works on another task.

    Args:
        task: the task, after `rehearsal.set_up`.
        seed: the seed of the task and of its cluster.
        folder: the folder to which the task's files are written.
    """

    def __init__(self, task: Task, *, seed: int, folder: Path) -> None:
        super().__init__(task, seed=seed, folder=folder)
        self.kubectl = BuiltInKubectl(self)
        self._config = config_of(self).encode()

    def resume(self, kubeconfig: Path) -> None:
        """Let the clock run, and make a kubeconfig name this cluster."""
        with self.changed:
            if self.is_paused:
                self.skip(0)  # aligns the simulated time and the dates with the real clock
            self.is_paused = False
        write_whole(kubeconfig, self._config, private=True)

    def pause(self, kubeconfig: Path) -> None:
        """Stop the clock, and remember the kubeconfig, in which the student may have set a
        namespace.
        """
        with self.changed:
            self.catch_up()
            self.is_paused = True
        with suppress(OSError):
            self._config = kubeconfig.read_bytes()

    def work(self) -> Work:
        """Return what the student has done so far."""
        return super().work()._replace(files=dict(self.kubectl.files))
