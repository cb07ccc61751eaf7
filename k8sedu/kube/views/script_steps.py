"""What a `fault` or `command` step stands for, according to the record of the script.

Every caption and mark of a line comes from here, so no picture shows a line that had no effect as
if it had one. The outcome is the one at the time of the step: a drain that times out later has
still begun.
"""

from typing import NamedTuple, cast

from k8sedu.kube.sim.faults import fault_of
from k8sedu.kube.views.cluster.names import format_as_typed
from k8sedu.language import Words, as_bilingual
from k8sedu.sim.kinds import Kind, Kinds, fill_caption
from k8sedu.sim.outcomes import name_outcome, no_effect
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.stage.scenes.text_metrics import fit, widest
from k8sedu.trace import Frozen, Step
from k8sedu.trace.script import NO_EFFECT, LineRecord, Script

SCRIPT_STEPS = ("command", "fault")
FUTILE_ICON = "dot"


class ScriptStep(NamedTuple):
    """A step in which a line, or the end of a line, is carried out."""

    step: Step
    kind: Kind
    arguments: Frozen
    futile_line: LineRecord | None = None
    """The line, if it has had no effect or has been refused."""

    @property
    def has_no_effect(self) -> bool:
        """Whether the line was accepted, but has changed nothing."""
        return self.futile_line is not None and self.futile_line.outcome == NO_EFFECT

    @property
    def icon(self) -> str:
        """The icon of the step's mark."""
        return FUTILE_ICON if self.futile_line else self.kind.icon

    @property
    def topic(self) -> str:
        """What similar lines have in common: the kind of fault, or the verb of a command."""
        if self.futile_line:
            return self.futile_line.outcome
        return str(self.arguments.get("verb") or self.arguments.get("method") or self.kind.name)

    @property
    def label(self) -> Words:
        """The text of the step's mark."""
        if self.futile_line:
            return name_outcome(self.futile_line)
        if self.step.kind == "command":
            return as_bilingual(self.step.detail.text.removeprefix("kubectl "))
        if self.kind.name == "start" and self.is_on_dead_node:
            return as_bilingual(self.step.detail.text)
        return fill_caption(self.kind.caption, name_target(self.step.actor), self.arguments)

    @property
    def typed_label(self) -> Words:
        """The label, with a command as you would type it in a terminal."""
        if self.step.kind == "command" and not self.futile_line:
            return as_bilingual(format_as_typed(self.step.detail.text))
        return self.label

    def fit_label(self, width: float) -> Words:
        """Return `typed_label` within a width. An outcome at its end is never cut off."""
        if not self.futile_line:
            return fit(self.typed_label, width)
        return fit_outcome(self.futile_line, width)

    @property
    def is_on_dead_node(self) -> bool:
        """Whether a fault concerns a node that was off before, and stays off."""
        name = self.step.actor.rpartition("/")[2]
        node = (self.step.frame or Frozen()).get("nodes", Frozen()).get(name)
        is_crash = self.kind.name == "stop" and name == self.step.actor
        return node is not None and not node.has_power and not is_crash


def fit_outcome(line: LineRecord, width: float) -> Words:
    """Return a line with its outcome. If that is too wide, shorten the line."""
    room = width - widest(name_outcome(line._replace(text="")))
    return name_outcome(line._replace(text=fit(line.text, room)))


def find_kind(name: str) -> Kind:
    """Return the declaration of a cluster's line."""
    return cast("Kinds", vocabulary_of("kube"))[name]


def read_script_step(script: Script, step: Step) -> ScriptStep:
    """Return what a `fault` or `command` step stands for.

    >>> from k8sedu import kube
    >>> run = kube.simulate("at 1s stop kubelet/node-1; at 2s resume node-1", duration="3s")
    >>> [read_script_step(run.script, step).label.en for step in run.where("fault")]
    ['kubelet on node-1 stops', '“reconnect node-1” has no effect']
    """
    line = script.find_line(step.index)
    if line is None and step.kind == "command":
        return ScriptStep(step, find_kind("command"), step.detail)
    if line is None:
        fault = fault_of(step)
        return ScriptStep(step, find_kind(fault.kind), fault.arguments)
    kind = find_kind(line.kind)
    # The end of a line can have an effect although its beginning has none.
    line = line.rewind_to(step.time_us)._replace(text=line.beginning)
    if step.kind == "command":
        # The step of a request has a summary, which is shorter than its line.
        line = line._replace(text=step.detail.text.removeprefix("kubectl "))
    if step.index in line.steps:
        return ScriptStep(step, kind, line.arguments, line if line.is_futile else None)
    kind = kind.undo or kind
    if step.index in line.end_steps:
        return ScriptStep(step, kind, line.arguments)
    outcomes = ((step.time_us, no_effect("unchanged")),)
    idle_end = line._replace(text=f"{kind.name} {step.actor}", outcomes=outcomes)
    return ScriptStep(step, kind, line.arguments, idle_end)


def name_target(target: str) -> Words:
    """Return the name of a machine or process for a sentence."""
    component, _, node = target.partition("/")
    if not node:
        return as_bilingual(target)
    return Words(f"{component} on {node}", f"{node} 上的 {component}")
