"""The tasks that really run, which can differ from the master's records."""

from k8sedu.borg.frames import frame_of
from k8sedu.trace import Step, Trace

ORDER_DELAY_US = 1_000
"""How long the master's order to start or stop a task takes to reach a Borglet."""


def find_running_tasks(run: Trace, step: Step) -> dict[str, list[str]]:
    """Return the tasks on each machine from a step until the next one.

    An order arrives without a step of its own, so the frame lacks those that were just sent.
    """
    borglets = frame_of(step).more.borglets
    running = {name: list(borglet.tasks) for name, borglet in borglets.items()}
    first = step.index + 1
    while first and run[first - 1].time_us > run[step.index].time_us - ORDER_DELAY_US:
        first -= 1
    for order in run.steps[first : step.index + 1]:
        machine = order.detail.get("machine")
        if order.kind in {"place", "preempt", "delete"} and machine and borglets[machine].answers:
            running[machine] = [task for task in running[machine] if task != order.detail.task]
            if order.kind == "place":
                running[machine].append(order.detail.task)
    return running
