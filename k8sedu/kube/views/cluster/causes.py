"""Why a step of a cluster has happened, or why a Pod exists, as a chain of sentences."""

from typing import NamedTuple, SupportsIndex

from k8sedu.kube.views.cluster.beats import kind_of
from k8sedu.kube.views.cluster.captions import sentence
from k8sedu.kube.views.cluster.custom_controllers import (
    is_custom_resource_write,
    summarize_controller_call,
)
from k8sedu.kube.views.cluster.names import (
    label_long_names,
)
from k8sedu.kube.views.cluster.summaries import summarize_step
from k8sedu.kube.views.graphs import why
from k8sedu.language import Words, plural
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Step, Trace
from k8sedu.trace.run import TraceStepError
from k8sedu.trace.verbs import VerbError


def explain(trace: Trace, step: SupportsIndex | Step) -> str:
    """Return the causal chain of a step, with one line per cause, starting with the first cause.

    Raises:
        VerbError: the run is not a cluster's.
        TraceStepError: the run has no such step.
    """
    advice = "to ask any run about a name, call run.explain('web')"
    if getattr(trace, "system", "") != "kube":
        raise VerbError(
            f"kube.views.explain takes a run of kube.simulate and one of its steps; {advice}"
        )
    if isinstance(step, str):
        raise TraceStepError(
            f"step {step} is not in the trace, expected 0 to {len(trace) - 1}; {advice}"
        )
    return "\n".join(
        f"{format_step_time(link):>9}  {sentence(trace, link).in_().replace('**', '')}"
        for link in why(trace, step)
    )


def format_step_time(step: Step) -> str:
    """Return the time of a step in seconds.

    >>> from k8sedu.trace import Frozen
    >>> format_step_time(Step(0, 20_003_417, "start", "", Frozen(), None))
    '20.003 s'
    """
    return f"{step.time_us / 1e6:.3f} s"


ONE_LINE = 240.0
LONGEST_CAUSE = 100
"""A caption with more letters gives way to its summary."""
MAX_CAUSES = 6
"""The maximum number of causes on a card. The first cause is always included."""


class Link(NamedTuple):
    """A step in a causal chain: its kind of beat, and the sentence about it."""

    kind: str
    sentence: Words


def pod_details(
    trace: Trace,
    key: str,
    images: tuple[str, ...],
    last: int | None,
    known: dict[int, Link] | None = None,
) -> tuple[Detail, ...]:
    """Return the card of a Pod: its full name, its images, and the causes of the step `last`.
    `known` is as in `reasons`.
    """
    name = key.rpartition("/")[2]
    image = ", ".join(images)
    has_room = text_width(name + image) < ONE_LINE
    heading = (name, image) if has_room else ("", f"{name}, {image}")
    return (heading,) if last is None else (heading, *reasons(trace, last, known))


def reasons(trace: Trace, step: int, known: dict[int, Link] | None = None) -> tuple[Detail, ...]:
    """Return the causal chain of a step as sentences. Steps that only update numbers or only pass
    on a change are left out.

    Args:
        trace: the run.
        step: the index of the step.
        known: step index → link, for the steps of earlier chains. This function adds the links of
            its own chain. The Pods of a rollout have the same first causes.
    """
    known = {} if known is None else known
    sentences = []
    chain = why(trace, step)
    for cause, effect in zip(chain, (*chain[1:], chain[-1]), strict=True):
        if cause.kind == "command" and is_custom_resource_write(trace, effect):
            continue  # the next link describes the effect of the command
        link = known.get(cause.index)
        if link is None:
            kind = kind_of(trace, cause)
            summary = _describe_cause(trace, cause) if kind else Words("", "")
            summary = summarize_controller_call(trace, cause) if kind == "call" else summary
            link = known[cause.index] = Link(kind, summary)
        if link.kind and (cause.index == step or link.kind != "Pod ContainerCreating kubelet"):
            sentences.append(link.sentence)
    if len(sentences) == 1:
        return ()
    if len(sentences) > MAX_CAUSES:
        omitted = len(sentences) - MAX_CAUSES + 1
        sentences[1 : omitted + 1] = [Words(plural(omitted, "more step"), f"还有 {omitted} 步")]
    effects = [Words(f"→ {line.en}", f"→ {line.zh}") for line in sentences[1:]]
    return tuple(("", line) for line in sentences[:1] + effects)


def _describe_cause(trace: Trace, step: Step) -> Words:
    """Return an item of a list, which has neither emphasis nor a period."""
    caption = sentence(trace, step)
    # The caption of a creation or a fault goes on about a state that is long over.
    if step.kind in {"create", "fault"} or len(caption.en) > LONGEST_CAUSE:
        caption = summarize_step(trace, step) or caption
    return Words(*(label_long_names(text.replace("**", "").rstrip(".。")) for text in caption))
