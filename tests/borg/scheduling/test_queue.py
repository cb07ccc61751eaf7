from random import Random

import pytest

from k8sedu.borg.cluster_state.jobs import BorgJob, Task, tasks_of
from k8sedu.borg.scheduling.queue import FifoQueue, PendingQueue, QueueError, positions
from k8sedu.workload.resources import Resources

ONE = Resources(1_000)


def waiting(*jobs: tuple[str, str, int, int]) -> list[Task]:
    """Return tasks of jobs (name, user, priority, tasks) in the order of their arrival."""
    return [
        task
        for name, user, priority, count in jobs
        for task in tasks_of(BorgJob(name, user, ONE, count, priority))
    ]


def names(tasks: list[Task]) -> list[str]:
    return [task.name for task in tasks]


MIXED = (
    ("big", "ann", 200, 4),
    ("low", "bob", 100, 1),
    ("one", "bob", 200, 1),
    ("two", "eve", 200, 2),
    ("top", "ann", 300, 1),
)


def test_priority_first_then_turns_between_users() -> None:
    """The scan goes from high to low priority, and within a priority the users take turns."""
    assert names(PendingQueue(waiting(*MIXED)).order()) == [
        "top/0",
        "big/0",
        "one/0",
        "two/0",
        "big/1",
        "two/1",
        "big/2",
        "big/3",
        "low/0",
    ]


def test_fifo_keeps_the_order_of_arrival() -> None:
    """Without round robin, each priority is processed in the order of arrival, so a large job
    blocks all later ones.
    """
    assert names(FifoQueue(waiting(*MIXED)).order()) == [
        "top/0",
        "big/0",
        "big/1",
        "big/2",
        "big/3",
        "one/0",
        "two/0",
        "two/1",
        "low/0",
    ]


def test_the_scan_is_the_order() -> None:
    """A scan yields exactly the tasks that `order` predicts, and empties the queue if none is
    kept.
    """
    for kind in (PendingQueue, FifoQueue):
        queue = kind(waiting(*MIXED))
        foretold = queue.order()
        assert list(queue.scan()) == foretold
        assert len(queue) == 0
        queue.check()


def test_kept_tasks_keep_their_place() -> None:
    """Tasks that could not be placed keep their positions, and the next scan starts in the same
    order.
    """
    queue = PendingQueue(waiting(*MIXED))
    before = queue.order()
    for task in queue.scan():
        queue.keep(task)
    assert queue.order() == before
    queue.check()


def test_a_blocking_line_stops_at_its_head() -> None:
    """In strict order, no task passes one that does not fit; other priorities are not affected."""
    queue, seen = FifoQueue(waiting(*MIXED), blocking=True), []
    for task in queue.scan():
        seen.append(task.name)
        if task.name == "big/1":
            queue.keep(task)
    assert seen == ["top/0", "big/0", "big/1", "low/0"]
    assert names(queue.order()) == ["big/1", "big/2", "big/3", "one/0", "two/0", "two/1"]


def test_a_scan_can_be_left() -> None:
    """If a scan is stopped, the remaining and the kept tasks are still in the queue."""
    queue = PendingQueue(waiting(*MIXED))
    for task in queue.scan():
        queue.keep(task)
        if task.name == "one/0":
            break
    assert len(queue) == len(waiting(*MIXED))
    queue.check()


def test_victims_are_met_in_the_same_scan() -> None:
    """A task with a lower priority that is added during a scan is part of it."""
    queue, (victim,) = (
        PendingQueue(waiting(("high", "ann", 300, 1))),
        waiting(("victim", "bob", 100, 1)),
    )
    seen = []
    for task in queue.scan():
        seen.append(task.name)
        if task.name == "high/0":
            queue.add(victim)
    assert seen == ["high/0", "victim/0"]


def test_waiting_twice_or_not_at_all_is_told() -> None:
    """A task can be in the queue only once, and only tasks in the queue can be removed."""
    (task,) = waiting(("a", "ann", 0, 1))
    queue = PendingQueue([task])
    with pytest.raises(QueueError, match="a/0 is already in the queue"):
        queue.add(task)
    queue.remove(task)
    with pytest.raises(QueueError, match="a/0 is not in the queue"):
        queue.remove(task)


@pytest.mark.parametrize("users", [2, 10])
def test_nobody_waits_behind_a_large_job(users: int) -> None:
    """With round robin, each user gets a decision after at most as many as there are users;
    otherwise, they wait for the whole job.
    """
    everybody = waiting(
        ("big", "u0", 100, 500), *((f"j{n}", f"u{n}", 100, 1) for n in range(1, users))
    )
    assert max(positions(PendingQueue(everybody)).values()) == users - 1
    assert max(positions(FifoQueue(everybody)).values()) == 500 + users - 2


@pytest.mark.parametrize("seed", range(5))
def test_nothing_is_lost_in_any_order_of_calls(seed: int) -> None:
    """After any scans, additions and removals, the queue contains exactly the tasks that were
    neither placed nor removed.
    """
    rng, queue, expected = Random(seed), PendingQueue(), dict[Task, None]()
    for number in range(30):
        for task in waiting(
            (f"j{number}", f"u{rng.randrange(4)}", rng.choice((0, 100, 200)), rng.randint(1, 4))
        ):
            queue.add(task)
            expected[task] = None
        for task in queue.scan():
            if rng.random() < 0.6:
                queue.keep(task)
            else:
                del expected[task]
            if rng.random() < 0.1:
                break
        if expected and rng.random() < 0.3:
            gone = rng.choice(list(expected))
            queue.remove(gone)
            del expected[gone]
        queue.check()
    assert set(queue) == set(expected)


def test_a_task_is_in_the_queue_until_it_is_removed() -> None:
    """Only pending tasks are in the queue."""
    first, second = waiting(("a", "ann", 0, 2))
    queue = PendingQueue([first, second])
    queue.remove(first)
    assert (first in queue, second in queue) == (False, True)
