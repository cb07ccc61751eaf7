"""`run.explain` for a cluster, with the obstacles that `run.verdict` finds.

A run does not record labels, ports, exit codes or finalizers. If nothing that it does record
explains a failure, the run is repeated up to the moment of the question.
"""

from dataclasses import replace
from functools import cached_property

from k8sedu.errors import K8sEduError
from k8sedu.kube.apiserver.object_history import Subject
from k8sedu.kube.lab.following import gather_facts
from k8sedu.kube.sim.observing.repetition import ObjectObserver, repeat
from k8sedu.kube.views.explaining.explainer import RecordExplainer
from k8sedu.kube.views.journey.choice import choose_subject
from k8sedu.kube.views.journey.facts import Facts
from k8sedu.kube.views.journey.pod_obstacles import (
    describe_unfinished,
    diagnose_kubelet,
    diagnose_scheduling,
)
from k8sedu.language import Words, say, sentences
from k8sedu.trace import Frozen, Step


class ClusterExplainer(RecordExplainer):
    """The explainer of `kube.simulate`."""

    def find_obstacle(self, name: str) -> Words | None:
        """Return what stops an object, or None if nothing does or the run cannot be repeated."""
        facts = self._facts
        kind, _, key = name.partition("/")
        history = facts.histories.by_kind.get(kind, {}).get(key) if facts else None
        if facts is None or history is None:
            return None
        metadata = history.latest.metadata
        if metadata.deletion_timestamp:
            forms = (
                "It stays until its finalizers are removed: {x}.",
                "它要等终结器（finalizer）被移除后才会消失：{x}。",
            )
            return say(*forms, x=", ".join(metadata.finalizers)) if metadata.finalizers else None
        if kind == "Pod":
            facts = replace(facts, subject=Subject(history, history, None))
            obstacle = diagnose_scheduling(facts) or diagnose_kubelet(facts)
        else:
            obstacle = choose_subject(facts, name).obstacle
        if obstacle is None:
            return None
        # That the repeated run ends here is not a cause, and need not be true of the user's run.
        ending = describe_unfinished(facts, obstacle.station, obstacle.headline).cause
        cause = Words(
            *(
                text.removesuffix(end).strip()
                for text, end in zip(obstacle.cause, ending, strict=True)
            )
        )
        return sentences(say("{x}.", "{x}。", x=obstacle.headline), cause) if cause.en else None

    @cached_property
    def _facts(self) -> Facts | None:
        past = self.past
        steps = past.steps
        if past.now.kind not in {"end", "violation"}:
            # A run ends before the events of its last instant, but the question includes them.
            steps += (Step(len(steps), past.time_us + 1, "end", "", Frozen(), past.frame),)
        run = replace(past.run, steps=steps, script=past.script)
        objects = ObjectObserver()
        try:
            repeat(run, [objects])
        except K8sEduError:
            return None
        return gather_facts(run, objects)
