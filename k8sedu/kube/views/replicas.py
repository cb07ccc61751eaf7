"""The picture of a cluster for the smallest example of reconciliation: one ReplicaSet, no time."""

from collections.abc import Sequence
from dataclasses import replace

from k8sedu.kube.controllers.deployments.replicaset import record_count_decision
from k8sedu.kube.sim.autoscaling_frames import EMPTY_CLUSTER, STARTING_POD
from k8sedu.kube.sim.reconciliation import NAME, NODES, Moment
from k8sedu.kube.views.cluster.picture import moments as picture
from k8sedu.kube.views.cluster.picture.arrangement import Wishes
from k8sedu.kube.views.cluster.picture.filming import Filming
from k8sedu.kube.views.cluster.picture.parts import PARTS
from k8sedu.language import Words, inflect, plural, say
from k8sedu.stage.animation.document import Action, Document
from k8sedu.stage.scenes.scene import Scene
from k8sedu.trace import Frozen, Step, Trace

STEP_US = 1_000_000
TITLE = Words("You set a number, Kubernetes maintains it", "你指定数量，Kubernetes 负责维持")
MENUS = {"pod": (Action("delete", Words("delete", "删除")),)}
KEY = f"default/{NAME}"
OWNER = f"ReplicaSet/{KEY}"
PHASES = {
    "pending": "Pending",
    "bound": "ContainerCreating",
    "running": "Running",
    "ending": "Terminating",
}
"""The state of a Pod in this example → its STATUS in `kubectl get pods`."""
READY_NODE = Frozen(
    ready="True",
    unschedulable=False,
    taints=(),
    has_power=True,
    is_reachable=True,
    kubelet=True,
    proxy=True,
    slots=(),
    runs=(),
)
WISHES = Wishes(PARTS.choose(show="nodes, pods, counts, reasons, title, caption"))


def replicas_film(moments: Sequence[Moment], *, language: str | None = None) -> Document:
    """Return the film of these steps."""
    steps = tuple(
        Step(number, number * STEP_US, moment.kind, "", Frozen(because=-1), _build_frame(moment))
        for number, moment in enumerate(moments)
    )
    pictures = [_choose_picture(step, moment) for step, moment in zip(steps, moments, strict=True)]
    filming = Filming(Trace("kube", 0, Frozen(), steps), pictures, decorate=_add_menus)
    return filming.make_film(
        WISHES, title=TITLE, menus=MENUS, pace="step", jumps=(), language=language
    )


def replicas_scene(moment: Moment) -> Scene:
    """Return a single picture of the film."""
    return replicas_film([moment]).frames[0].scene


def _build_frame(moment: Moment) -> Frozen:
    pods = {
        f"default/{pod.name}": STARTING_POD.evolve(
            owner=OWNER,
            node=pod.node,
            phase=PHASES[pod.state],
            ready=pod.state == "running",
            counts=pod.state != "ending",
        )
        for pod in moment.pods
    }
    replica_set = Frozen(owner="", replicas=moment.wanted, images=STARTING_POD.images)
    return EMPTY_CLUSTER.evolve(
        nodes=Frozen(dict.fromkeys(NODES, READY_NODE)),
        sets=Frozen({KEY: replica_set}),
        pods=Frozen(pods),
        services=Frozen(),
        others=(),
        scaled=(),
    )


def _choose_picture(step: Step, moment: Moment) -> picture.Moment:
    shown = picture.Moment(step.time_us, moment.kind, step.index, Frozen(), caption=caption(moment))
    shown = shown._replace(brief=_summarize_moment(moment))
    if moment.kind not in {"create", "remove"}:
        return shown
    count = len(moment.names)
    is_creating = moment.kind == "create"
    decision = record_count_decision(
        moment.wanted, moment.before, missing=count * is_creating, surplus=count * (not is_creating)
    )
    recorded = decision.to_frame().evolve(time_us=step.time_us)
    return shown._replace(decisions=Frozen({OWNER: recorded}), decider=OWNER)


def _add_menus(scene: Scene, trace: Trace, step: int) -> Scene:
    pods = trace[step].expect_frame().pods
    active_ids = {f"pod/{key}" for key, pod in pods.items() if pod.counts}
    shapes = (replace(s, menu="pod") if s.id in active_ids else s for s in scene.shapes)
    return replace(scene, shapes=tuple(shapes))


def _summarize_moment(moment: Moment) -> Words | None:
    """Return the wording for a slide that has no room for the caption."""
    forms = {
        "ask": ("**You ask for {wanted}.**", "**你要 {wanted} 个。**"),
        "delete": ("**You delete {names}.**", "**你删除了 {names}。**"),
        "create": (
            "**The controller creates {n}:** {wanted} desired, {before} counted.",
            "**控制器新建 {n} 个：** 期望 {wanted} 个，数到 {before} 个。",
        ),
        "run": ("**The kubelets do the rest.**", "**其余的由 kubelet 完成。**"),
    }.get(moment.kind)
    if forms is None:
        return None
    names = ", ".join(moment.names)
    return say(*forms, wanted=moment.wanted, before=moment.before, n=len(moment.names), names=names)


def _write_count(count: int) -> str:
    return plural(count, "exists", "exist")


def caption(moment: Moment) -> Words:
    """Return the caption, which says which component did what, and why."""
    desired = moment.wanted
    before = moment.before
    count = len(moment.names)
    names = ", ".join(moment.names)
    pods = inflect(count, "Pod")
    captions = {
        "ask": Words(
            f"**You ask for {desired}.** The API server stores this number. Nothing else happens"
            " yet.",
            f"**你要 {desired} 个。** API 服务器保存这个数，此刻没有别的事发生。",
        ),
        "delete": Words(
            f"**You delete {names}.** You do not ask for a replacement. Now the count is"
            f" {moment.there}, and the desired number is {desired}.",
            f"**你删除了 {names}。** 你没有要求补上。现有 {moment.there} 个，期望 {desired} 个。",
        ),
        "create": Words(
            f"**The controller compares:** {desired} desired, {_write_count(before)}. So it creates"
            f" {count} new {pods}.",
            f"**控制器做比较：** 期望 {desired} 个，现有 {before} 个。于是它新建 {count} 个 Pod。",
        ),
        "remove": Words(
            f"**The controller compares:** {desired} desired, {_write_count(before)}. So it deletes"
            f" {count} {pods}.",
            f"**控制器做比较：** 期望 {desired} 个，现有 {before} 个。于是它删除 {count} 个 Pod。",
        ),
        "bind": Words(
            "**The scheduler chooses a node** for each new Pod.",
            "**调度器为每个新的 Pod 选定节点。**",
        ),
        "run": Words(
            f"**The kubelets do the rest.** {desired} desired, {_write_count(moment.there)}: the"
            " controller has nothing to do.",
            f"**其余的由 kubelet 完成。** 期望 {desired} 个，现有 {moment.there} 个：控制器无事可做。",
        ),
    }
    return captions[moment.kind]
