"""Captions: one sentence per step that explains *why* it happened, in English and Chinese.

A caption is a function of a step and the frames before and after it, and uses the numbers in these
frames: "3 of 5 votes, needs 3". Several steps of one server at one time are a single event for a
viewer, such as the arrival of a vote request and the granted vote; `telling` selects the step that
provides the caption.

Left out: captions that look ahead. They must not reveal what happens next.
"""

from collections.abc import Callable, Sequence

from k8sedu.language import Words, say
from k8sedu.raft.frames import GroupFrame
from k8sedu.raft.views.moment import NO_PAST, Moment, Past
from k8sedu.raft.views.narration import (
    client_captions,
    log_captions,
    transfer_captions,
    vote_captions,
    world_captions,
)
from k8sedu.trace import Frozen, Step

CAPTIONS: dict[str, Callable[[Moment], Words]] = {
    **vote_captions.CAPTIONS,
    **transfer_captions.CAPTIONS,
    **log_captions.CAPTIONS,
    **client_captions.CAPTIONS,
    **world_captions.CAPTIONS,
}
"""Kind of step → caption, for captions that depend on the state of the group; other faults define
their own captions.
"""

RANK = (
    "violation",
    "writes_lost",
    "mistake",
    "become_leader",
    "change_membership",
    "timeout_now",
    "become_candidate",
    "become_pre_candidate",
    "restore_snapshot",
    "refuse_change",
    "truncate",
    "refuse_entries",
    "become_follower",
    "refuse_stale",
    "grant_vote",
    "refuse_vote",
    "ignore_vote",
    "commit",
    "transfer_leadership",
    "transfer_abandoned",
    "propose_change",
)
"""Kinds of steps by importance, to select one of several steps at the same time; the others keep
their order.
"""


def caption(
    step: Step,
    previous: Frozen | GroupFrame | None = None,
    frame: Frozen | GroupFrame | None = None,
    past: Past = NO_PAST,
) -> Words:
    """Return the caption of a step, given the frames before and after it.

    >>> caption(Step(3, 900_000, "align_timers", "", Frozen(), None)).en[:35]
    '**All election timers are aligned:*'
    """
    if "caption" in step.detail:  # a line of the script that has left no step of its own
        return Words(*step.detail["caption"])
    moment = Moment.of(step, previous, frame, past)
    if step.kind in CAPTIONS:
        return CAPTIONS[step.kind](moment)
    fault_caption = world_captions.explain_fault_step(moment)
    return fault_caption if any(fault_caption) else _build_generic_caption(moment)


def telling(steps: Sequence[Step]) -> Step:
    """Return the most important of several steps by one server at one time."""
    return min(steps, key=lambda step: RANK.index(step.kind) if step.kind in RANK else len(RANK))


def _build_generic_caption(m: Moment) -> Words:
    """Return a generic caption, for kinds of steps that have no caption of their own."""
    kind = m.step.kind.replace("_", " ")
    return say("**{who} {kind}.**", "**{who}：{kind}。**", who=m.actor or "Raft", kind=kind)
