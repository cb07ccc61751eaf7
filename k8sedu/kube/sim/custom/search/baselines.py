"""The runs without faults with which a run is compared.

One such run is not enough, because correct controllers differ between runs, too. A Pod gets another
address, a password is random, and a rollout is interrupted earlier or later. So a difference counts
only if no run without faults shows it as well.

Source: Sieve (OSDI 2022), which masks the fields that differ between runs without faults.
"""

from collections.abc import Callable
from itertools import dropwhile
from typing import NamedTuple

from k8sedu.kube.sim.custom.search.examples import Document
from k8sedu.kube.sim.custom.search.plans import LATE_S, Lines
from k8sedu.kube.sim.custom.search.runs import Outcome
from k8sedu.kube.sim.kubectl_user import NAME as PERSON
from k8sedu.sim.grammar import format_time, split_time

PATIENT_US = 10_000_000
"""The additional time between two commands, in which even a rollout ends."""


class Baselines(NamedTuple):
    """The runs that resemble one run. Each is simulated only when a promise asks for it."""

    outcome: Outcome
    run: Callable[[Lines, int, int], Outcome]
    """Returns the run with these lines, this end and this seed."""
    create: Callable[[Document], str] | None = None
    """Returns the command that creates the first object with this spec."""
    name: str = ""
    """The name of the first object."""

    def specs(self) -> list[Document]:
        """Return each spec that people have given the first object. The list is empty if they have
        done anything else after creating it, because then a new object is not comparable.
        """
        outcome = self.outcome
        user_writes = [write for write in outcome.writes if write.actor == PERSON]
        writes_since_creation = list(
            dropwhile(lambda write: not outcome.is_subject(write.object), user_writes)
        )
        only_edits_subject = all(
            outcome.is_subject(write.object)
            and write.object.name == self.name
            and write.verb != "delete"
            for write in writes_since_creation
        )
        if self.create is None or not only_edits_subject:
            return []
        return [write.object.document().get("spec") or {} for write in writes_since_creation]

    def run_created_with(self, spec: Document, seed: int = 0) -> Outcome:
        """Return the run in which a person only creates the first object, with this spec. With
        another seed, the run also has other times, addresses and random numbers.
        """
        assert self.create is not None, "only a run with `specs` asks for this"
        start_s = 1 + LATE_S if seed else 1
        line = f"at {start_s}s {self.create(spec)}"
        return self.run((line,), self.outcome.end_us, seed)

    def run_without_faults(self) -> Outcome:
        """Return the same run without faults."""
        return self.run(self._build_command_lines(), self.outcome.end_us, 0)

    def run_delayed(self, seed: int = 0) -> Outcome:
        """Return a run in which people do everything later. A fault may cost time: a nightly backup
        is not missing if the night was over before the controller was notified. With another seed,
        the run also has other addresses and random numbers.
        """
        return self.run(
            self._build_command_lines(delay_us=LATE_S * 1_000_000), self.outcome.end_us, seed
        )

    def run_with_long_gaps(self) -> Outcome:
        """Return a run in which people wait for the controller after each command. In this run, it
        has the most work.
        """
        lines = self._build_command_lines(gap_us=PATIENT_US)
        return self.run(lines, self.outcome.end_us + PATIENT_US * max(0, len(lines) - 1), 0)

    def run_without_verb(self, verb: str) -> Outcome:
        """Return the run without faults, and without the commands that have this verb."""
        lines = tuple(line for line in self._build_command_lines() if f" {verb} " not in line)
        return self.run(lines, self.outcome.end_us, 0)

    def _build_command_lines(self, *, delay_us: int = 0, gap_us: int = 0) -> Lines:
        """Return the commands of the run. One that ran between two steps of the controller runs a
        second later.
        """
        lines = self.outcome.lines
        steps = self.outcome.steps
        # Only faults are planned for the time 0s.
        planned = [split_time(line) for line in lines if not line.startswith("at 0s ")]
        executed = [(step.time_us, step.detail.text) for step in steps if step.kind == "command"]
        interruptions = [command for command in executed if command not in planned]
        commands = planned + [(at_us + 1_000_000, command) for at_us, command in interruptions]
        return tuple(
            f"at {format_time(at_us + delay_us + index * gap_us)} {command}"
            for index, (at_us, command) in enumerate(sorted(commands))
        )
