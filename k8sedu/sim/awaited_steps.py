"""Give a line the steps that another component records for it later.

`delete web` only marks a Pod. The kubelet, which knows nothing about scripts, then removes it.
"""

from contextlib import AbstractContextManager, nullcontext

from k8sedu.sim.script_runner import RunningLine


class AwaitedSteps(dict[tuple[str, str], RunningLine]):
    """A kind of step and an actor → the line that gets the next such step."""

    def claim(self, kind: str, actor: str) -> AbstractContextManager[None]:
        """Return the block in which to record a step, so that a waiting line gets it."""
        line = self.pop((kind, actor), None)
        return line.acting() if line else nullcontext()


def put_last_step_first(line: RunningLine) -> None:
    """Make a line's latest step the one that stands for it, as the others only prepared it."""
    if line.runner is not None:
        steps = line.runner.records[line.number].steps
        line.update(steps=(*steps[-1:], *steps[:-1]))
