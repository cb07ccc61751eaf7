"""The film of an etcd cluster: Raft's film, with the revision of each member next to it and its
leases in its details.

Left out: the trees of a member. They are in the trace's frames:
`two_trees(step.frame.nodes["n1"].store)`.
"""

from typing import Literal, cast

from k8sedu.etcd.faults import FAULTS
from k8sedu.etcd.run_frames import MemberFrame
from k8sedu.etcd.views.member import request_captions
from k8sedu.etcd.views.member.captions import sentence
from k8sedu.etcd.views.source import scenario_text
from k8sedu.language import Words, plural
from k8sedu.raft.frames import NodeFrame
from k8sedu.raft.views.election.events import Event
from k8sedu.raft.views.election.extras import Extras
from k8sedu.raft.views.election.film import film
from k8sedu.raft.views.moment import Moment
from k8sedu.raft.views.narration.captions import CAPTIONS
from k8sedu.raft.views.narration.log_captions import explain_commit
from k8sedu.stage.animation.document import Document
from k8sedu.stage.scenes.shapes import Detail
from k8sedu.stage.signatures import animation
from k8sedu.trace import Trace

WRITES = frozenset({"put", "delete_range", "txn", "lease_revoke", "compact"})
_FAULTS_BY_STEP = FAULTS.index_by_step()


@animation
def members_film(
    trace: Trace,
    *,
    title: str | Words | None = None,
    language: str | None = None,
    theme: Literal["auto", "light", "dark"] = "auto",
    start_ms: float | None = None,
    end_ms: float | None = None,
) -> Document:
    """Return a cluster's run as a document for the stage.

    Raises:
        FramesError: the run was recorded with frames=False, or nothing happens in the time range.
    """
    size = trace.parameters.get("size", 0)
    name = title or Words(f"etcd with {plural(size, 'member')}", f"{size} 个成员的 etcd")
    jump = Words("next applied write", "下个已应用的写入"), Words("write", "写入"), WRITES
    return film(
        trace,
        title=name,
        language=language,
        theme=theme,
        start_ms=start_ms,
        end_ms=end_ms,
        source=scenario_text(trace),
        extras=Extras(_label_revision, _describe_store, _join_captions, jump),
    )


def _label_revision(server: NodeFrame) -> Words:
    revision = cast("MemberFrame", server)["revision"]
    return Words(f"revision {revision}", f"修订版本 {revision}")


def _describe_store(server: NodeFrame) -> Detail:
    node = cast("MemberFrame", server)
    count = len(node["leases"])
    if not count:
        return "revision", str(node["revision"])
    if node["is_primary"]:
        countdown = Words("counting down here", "在此倒计时")
    else:
        countdown = Words("not counting down here", "不在此倒计时")
    leases = plural(count, "lease")
    return "revision", Words(
        f"{node['revision']}; {leases}, {countdown.en}",
        f"{node['revision']}；{count} 个租约，{countdown.zh}",
    )


def _join_captions(event: Event, raft_caption: Words) -> Words:
    """Join Raft's caption and etcd's; use only etcd's if Raft has none, or only a caption about
    requests.
    """
    # Raft's animation does not know the faults that only etcd declares.
    if event.step.kind in _FAULTS_BY_STEP and event.step.kind not in CAPTIONS:
        raft_caption = _FAULTS_BY_STEP[event.step.kind].explain(event.step.actor, event.step.detail)
    etcd_caption = sentence(event.steps)
    if etcd_caption is None:
        return raft_caption
    if event.step.kind not in CAPTIONS or event.step.kind in request_captions.SENTENCES:
        return etcd_caption
    if event.step.kind == "commit":  # etcd's caption explains what the entries do
        raft_caption = explain_commit(Moment.of(event.step, event.before, event.last.frame))
    return Words(
        f"{raft_caption.en} {etcd_caption.en.replace('**', '')}",
        f"{raft_caption.zh} {etcd_caption.zh.replace('**', '')}",
    )
