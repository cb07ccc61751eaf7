"""Run a script with the real programs, and record its requests as lines that the judge can repeat.

A model solution therefore takes the same path as a student's session. The clock stands still while
a program runs, so the result does not depend on the speed of the machine.
"""

import tempfile
from dataclasses import replace
from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.kube.lab.served import config_of
from k8sedu.kube.practice.attempt import SECOND_US
from k8sedu.kube.practice.judge import lines_of, session_of
from k8sedu.kube.practice.programs import require_programs, run_program, write_folder
from k8sedu.kube.practice.served import ServedTask, Work
from k8sedu.kube.practice.task import Script, Session, Task, TaskError
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.sim.grammar import parse_time

PAUSE_S = 5
"""The simulated time before each command."""


def set_up(task: Task, *, seed: int) -> Task:
    """Run a task's `setup`, and return the task with the recorded requests at the end of `prepare`.

    Raises:
        TaskError: a program is missing, a command fails, or the setup ends after `begin_s`.
    """
    require_programs(task)
    if task.setup is None:
        return task
    last_us = max((line.at_us for line in lines_of(task.prepare)), default=0)
    task_before_setup = replace(task, setup=None, begin_s=last_us // SECOND_US + 1)
    work = _run_script(task_before_setup, task.setup, seed=seed)
    if work.now_us >= task.begin_s * SECOND_US:
        raise TaskError(
            f"the task's setup ends at {work.now_us // SECOND_US} s, expected an end before"
            f" begin_s={task.begin_s}"
        )
    recorded = (line.format(SYSTEM) for line in work.lines)
    return replace(task, setup=None, prepare="\n".join([task.prepare, *recorded]))


def work_of(task: Task, session: Session, *, seed: int) -> Work:
    """Return the work of a student who follows a good or a wrong session.

    Raises:
        TaskError: a program is missing, or a command of a script fails.
    """
    task = set_up(task, seed=seed)
    if isinstance(session, Script):
        return _run_script(task, session, seed=seed)
    return Work(task, seed, session_of(task, session, seed=seed))


def _run_script(task: Task, script: Script, *, seed: int) -> Work:
    with tempfile.TemporaryDirectory(prefix="k8sedu-", ignore_cleanup_errors=True) as name:
        home = Path(name)
        with ServedTask(task, seed=seed, folder=home / "task", is_paused=True) as cluster:
            write_whole(home / "kubeconfig", config_of(cluster), private=True)
            write_folder(cluster.folder, script.files)
            for line in script.lines:
                if error := _run_script_line(cluster, line, home):
                    raise TaskError(f"the task's command `{line}` failed: {error}")
            return cluster.work()


def _run_script_line(cluster: ServedTask, line: str, home: Path) -> str:
    """Run a line of a script. Return its error, or an empty string."""
    program, _, arguments = line.partition(" ")
    if program == "skip":
        cluster.skip(parse_time(arguments) / SECOND_US)
        return ""
    cluster.skip(PAUSE_S)
    if program in cluster.task.programs:
        return run_program(cluster.insert_endpoint(line), folder=cluster.folder, home=home).error
    if program != "kubectl":
        return f"{program} is not one of the task's programs"
    with cluster.changed:  # the student may have only the built-in kubectl
        result = cluster.live.ask(arguments) or cluster.live.type(arguments)
    return result.problem if result.exit else ""
