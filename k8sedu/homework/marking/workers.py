"""Run the tasks of a class on all processors or on a cluster.

A task contains everything that it needs, so a pool of processes and Dask's executor work the same
way. If a worker process dies (for example, because the machine ran out of memory), the submissions
in progress are tried again, one at a time. This identifies the submission that kills workers. It is
marked as `failed`, and the others are graded.
"""

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import CancelledError, Executor, Future, as_completed
from concurrent.futures.process import BrokenProcessPool

from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.marking.marking import Task, import_models, mark_task
from k8sedu.homework.marking.results import Result
from k8sedu.host.processes import pool, processors


def grade_once_per_group(
    tasks: Sequence[Task],
    groups: Mapping[str, tuple[str, ...]],
    executor: Executor | None,
    workers: int | None,
) -> Iterator[Result]:
    """Yield a result for each task. `groups` has the members of each student's group."""
    tasks_by_group: dict[tuple[object, ...], list[Task]] = {}
    for task in tasks:
        group = groups.get(task.student, task.student)
        tasks_by_group.setdefault((group, task.content), []).append(task)
    teammates = {first.student: others for first, *others in tasks_by_group.values()}
    representatives = [first for first, *_ in tasks_by_group.values()]
    for result in _run_tasks_with_retry(representatives, executor, workers):
        yield result
        for task in teammates[result.student]:
            yield result._replace(student=task.student)


def _run_tasks_with_retry(
    tasks: Sequence[Task], executor: Executor | None, workers: int | None
) -> Iterator[Result]:
    """Yield every result as it arrives. Tasks that were lost with a dead worker are tried again,
    one at a time.
    """
    lost_tasks: list[Task] = []
    if executor is not None:
        yield from _run_on_executor(executor, tasks, lost_tasks)
    elif tasks:
        import_models(tasks[0].assignment, tasks[0].assignment_name)
        with pool(min(workers or processors(), len(tasks)), fork=True) as processes:
            yield from _run_on_executor(processes, tasks, lost_tasks)
    for task in lost_tasks:
        fatal_tasks: list[Task] = []
        with pool(1) as process:
            yield from _run_on_executor(process, [task], fatal_tasks)
        if fatal_tasks:
            yield _report_worker_death(task)


def _run_on_executor(
    executor: Executor, tasks: Sequence[Task], lost_tasks: list[Task]
) -> Iterator[Result]:
    """Yield the results from one executor. Tasks whose worker died are added to `lost_tasks`."""
    futures: dict[Future[Result], Task] = {}
    try:
        for task in tasks:
            futures[executor.submit(mark_task, task)] = task
    except BrokenProcessPool:
        lost_tasks += [task for task in tasks if task not in futures.values()]
    try:
        for future in as_completed(futures):
            try:
                result = future.result()
            except Exception, CancelledError:
                lost_tasks.append(futures[future])
            else:
                yield result
    finally:
        for future in futures:
            future.cancel()


def _report_worker_death(task: Task) -> Result:
    """Return the result for a submission that killed its worker twice."""
    blank = mark_task(task._replace(content=None, fault="nothing could be graded"))
    flag = (
        "the worker process died twice on this submission; grade it by hand, or again with more"
        " memory"
    )
    return blank._replace(
        status="failed", flags=(flag,), notes=(), submission=nb.digest_of(task.content or b"")
    )
