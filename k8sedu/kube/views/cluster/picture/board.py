"""What the picture shows at one moment, as values: workloads with their bands, rows and Pods.

Counts and Pods come from the API server's objects in the frame. Reasons and bounds come from the
controllers' decisions. The words for both are in `heads.py`.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from k8sedu.kube.views.cluster.accounts import describe_assumed_accounts
from k8sedu.kube.views.cluster.decisions.recorded import name_owner
from k8sedu.kube.views.cluster.decisions.validity import select_current
from k8sedu.kube.views.cluster.names import label_image, label_object
from k8sedu.kube.views.cluster.picture import heads
from k8sedu.kube.views.cluster.picture.heads import Band
from k8sedu.kube.views.cluster.picture.owners import (
    NO_OWNER,
    NOTHING,
    PARENTS,
    find_pod_owner,
    find_workload,
    is_silent,
    kind_of_owner,
    list_claims,
    list_owners,
    read_owner,
)
from k8sedu.kube.views.cluster.picture.problems import (
    Problem,
    describe_refusal,
    find_budget_problem,
    find_pod_problem,
)
from k8sedu.kube.views.cluster.picture.survey import Survey, is_idle
from k8sedu.kube.views.looks import pod_state
from k8sedu.language import Words, plural, say
from k8sedu.trace import Frozen

MISSING = "Missing"
STRAY = "Stray"
"""The states of a Pod that does not exist yet, and of containers whose Pod no longer exists."""
MAX_NAMED_SLOTS = 12
STILL_RUNS = Words("still runs", "仍在运行")


class Tag(NamedTuple):
    """A further line of a Pod, such as its usage, its old image, or a label that is tested."""

    topic: str
    text: str | Words
    is_alarming: bool = False
    short_text: str | Words = ""


NOT_RUNNING = Tag("fate", Words("not running", "没在运行"), short_text=Words("dead", "已停止"))
"""What the API server cannot know about a Pod while its kubelet cannot report."""


class Pod(NamedTuple):
    """A Pod as the API server describes it, or a slot for a `number` of missing ones."""

    key: str
    node: str
    state: str
    color: str
    owner: str = NO_OWNER
    created_us: int = 0
    tags: tuple[Tag, ...] = ()
    is_unconfirmed: bool = False
    """Whether its kubelet cannot report, so that the state may be out of date."""
    number: int = 1
    service: str = ""
    """The Service whose endpoint it is, if the picture marks that."""


class Claim(NamedTuple):
    """A PersistentVolumeClaim, in the column of its disk."""

    key: str
    node: str
    phase: str
    color: str
    pod: str = ""
    """The Pod below which it stands."""


class Row(NamedTuple):
    """An owner with its Pods."""

    name: str
    title: Words
    counts: heads.Counts
    color: str
    pods: tuple[Pod, ...] = ()
    claims: tuple[Claim, ...] = ()
    selector: Words | None = None
    rule: Words | None = None
    """The nodes that a DaemonSet asks for."""
    template: Words | None = None
    note: Words | None = None
    skipped: Frozen = NOTHING
    """A node that gets no Pod of a DaemonSet → the cause."""
    problem: Problem | None = None
    is_idle: bool = False
    """Whether this is an empty ReplicaSet of a Deployment, or an empty Job that has ended."""


class Workload(NamedTuple):
    """A workload in two forms: a band above its `rows`, and a single row, `merged`."""

    name: str
    merged: Row
    rows: tuple[Row, ...] = ()
    band: Band | None = None
    autoscaler: Band | None = None
    assumption: Words | None = None
    """What the run has assumed in order to admit its Pods."""


class Board:
    """Reads the workloads in a frame."""

    def __init__(
        self, frame: Frozen, decisions: Frozen, survey: Survey, index: int, *, label_count: int
    ) -> None:
        """`index` is that of the frame's step. A Pod shows up to `label_count` labels."""
        self.frame = frame
        self.decisions = decisions
        """The latest decisions, some of which may be out of date."""
        self.current_decisions = select_current(decisions, frame)
        self._survey = survey
        self._label_count = label_count
        self._states = dict(list_owners(frame))
        self._autoscalers = {target: name for name, target in frame.get("scaled", ())}
        self._pods: defaultdict[str, dict[str, Frozen]] = defaultdict(dict)
        for key, pod in frame.pods.items():
            self._pods[find_pod_owner(pod)][key] = pod
        self._strays = self._find_strays()
        self._claims = self._assign_claims(index)
        members: dict[str, list[str]] = {name: [] for name in survey.list_names("workload")}
        for name in dict.fromkeys((*self._states, *self._pods, *self._strays)):
            members.setdefault(self.find_workload(name), []).append(name)
        workloads = (
            self._read_workload(name, names)
            for name, names in members.items()
            if names or name in self._claims or name in self._autoscalers
        )
        self.workloads = sorted(workloads, key=lambda workload: workload.name == NO_OWNER)

    def find_workload(self, owner: str) -> str:
        """Return the workload of an owner, even if that owner is gone."""
        if owner in self._states:
            return find_workload(owner, self._states[owner])
        return self._survey.workload_by_owner.get(owner, owner)

    def _read_workload(self, name: str, members: list[str]) -> Workload:
        scaler = self._autoscalers.get(name)
        autoscaler = self._read_autoscaler(scaler) if scaler else None
        claims = tuple(self._claims.get(name, ()))
        all_pods = (pod for member in members for pod in self._pods.get(member, {}).values())
        assumption = describe_assumed_accounts(self.frame, all_pods)
        if kind_of_owner(name) not in PARENTS:
            row = self._read_row(name, name)._replace(claims=claims)
            return Workload(name, row, autoscaler=autoscaler, assumption=assumption)
        # Creation order keeps the rows in place when a rollback renumbers the revisions.
        rows = [self._read_row(member, name) for member in members if member != name]
        for position, row in enumerate(rows):
            users = {pod.key for pod in row.pods}
            is_last = position == len(rows) - 1
            own = [claim for claim in claims if claim.pod in users or (is_last and not claim.pod)]
            rows[position] = row._replace(claims=tuple(own), is_idle=row.is_idle and not own)
        pods = [pod for row in rows for pod in self._pods.get(row.name, {}).values()]
        counted = [pod for pod in pods if pod["counts"]]
        merged = self._merge_rows(name, rows, len(counted))._replace(claims=claims)
        band = heads.read_band(self.frame, name, counted, self.decisions.get(name), merged.note)
        return Workload(name, merged, tuple(rows), band, autoscaler, assumption)

    def _read_autoscaler(self, name: str) -> Band:
        is_current = name in self.current_decisions
        return heads.read_autoscaler(
            self.frame, name, self.decisions.get(name), is_current=is_current
        )

    def _read_row(self, name: str, workload: str) -> Row:
        state = self._states.get(name, read_owner(self.frame, name))
        api_pods = self._pods.get(name, {})
        decision = self.decisions.get(name)
        color = "grey" if name == NO_OWNER else self._find_color(name, state)
        pods = [self._read_pod(key, pod, state, workload) for key, pod in api_pods.items()]
        counted = sum(pod["counts"] for pod in api_pods.values())
        wanted = heads.count_wanted_pods(name, state, decision)
        slots = self._list_slots(name, state, (wanted or 0) - counted, api_pods)
        problems = [describe_refusal(self.current_decisions.get(name))]
        if kind_of_owner(name) != "Job" or not (state or NOTHING).get("end"):
            nodes = self.frame.nodes
            problems += (
                find_pod_problem(key, pod, nodes.get(pod["node"])) for key, pod in api_pods.items()
            )
        problems += (find_budget_problem(self.frame, key) for key in api_pods)
        counts = heads.write_counts(name, state, wanted, counted, is_member=name != workload)
        if state and "fields" in state and name not in self._survey.list_names("crowd"):
            counts = heads.write_fields(state)
        return Row(
            name,
            heads.write_title(self.frame, name),
            counts,
            color,
            pods=(*pods, *self._strays.get(name, ()), *slots),
            selector=heads.write_selector(state),
            rule=heads.write_node_rule(state),
            template=heads.write_template(state),
            note=heads.write_note(self.frame, self.current_decisions, name),
            skipped=(decision or NOTHING).get("skipped", NOTHING),
            problem=min(filter(None, problems), default=None),
            is_idle=name != workload and not pods and is_idle(state or NOTHING),
        )

    def _merge_rows(self, name: str, rows: list[Row], counted: int) -> Row:
        state = self._states.get(name)
        pods = [pod for row in rows for pod in row.pods if pod.state != MISSING]
        missing = sum(pod.number for row in rows for pod in row.pods if pod.state == MISSING)
        wanted = heads.count_wanted_pods(name, state, None)
        missing = max(missing, (wanted or 0) - counted)
        images = (state or NOTHING).get("images")
        current = [
            row for row in rows if self._states.get(row.name, NOTHING).get("images") == images
        ]
        problems = (
            describe_refusal(self.current_decisions.get(name)),
            *(row.problem for row in rows),
        )
        return Row(
            name,
            name_owner(self.frame, name),
            heads.write_counts(name, state, wanted, counted, is_member=False),
            current[-1].color if current else "blue",
            pods=(*pods, *self._list_slots(name, state, missing, {})),
            selector=rows[-1].selector if rows else None,
            note=heads.write_note(self.frame, self.current_decisions, name),
            problem=min(filter(None, problems), default=None),
        )

    def _find_color(self, name: str, state: Frozen | None) -> str:
        return self._survey.colors.find(name, (state or NOTHING).get("images", ()))

    # -- Pods --------------------------------------------------------------------------------------

    def _read_pod(self, key: str, pod: Frozen, owner_state: Frozen | None, workload: str) -> Pod:
        owner = find_pod_owner(pod)
        state = owner_state or NOTHING
        tags = [self._choose_tag(key, pod, state, workload)]
        if self._label_count and "labels" in pod:
            tags[:0] = self._choose_labels(pod.labels, state)
        return Pod(
            key,
            pod["node"],
            pod_state(pod),
            self._survey.colors.find(owner, pod["images"]),
            owner,
            pod["created_us"],
            tuple(tag for tag in tags if tag is not None),
            is_unconfirmed=self._is_unconfirmed(key, pod),
        )

    def _is_unconfirmed(self, key: str, pod: Frozen) -> bool:
        node = self.frame.nodes.get(pod["node"])
        if node is None:
            return False
        if is_silent(node):
            return True
        # Without an API server, a healthy kubelet cannot report that a container has crashed.
        server = self.frame.get("components", NOTHING).get("kube-apiserver")
        return server is not None and not server.works and pod["ready"] and key not in node.runs

    def _choose_tag(self, key: str, pod: Frozen, owner: Frozen, workload: str) -> Tag | None:
        decision = self.decisions.get(self._autoscalers.get(workload, ""), NOTHING)
        percent = decision.get("percent_by_pod", NOTHING).get(key.rpartition("/")[2])
        # A Pod with a reused name is not the one that was measured.
        if percent is not None and pod["created_us"] <= decision.time_us:
            return Tag("usage", f"{percent} %", is_alarming=percent > decision.target)
        if self._is_unconfirmed(key, pod):
            node = self.frame.nodes[pod["node"]]
            is_running = node["has_power"] and key in node.runs
            return Tag("fate", STILL_RUNS) if is_running else NOT_RUNNING
        if owner.get("images", pod["images"]) != pod["images"]:
            image = pod["images"][0]
            return Tag("image", label_image(image), short_text=":" + image.rpartition(":")[2])
        if count := pod.get("restarts"):
            text = Words(plural(count, "restart"), f"重启 {count} 次")
            return Tag("restarts", text, short_text=f"{count}×")
        return None

    def _choose_labels(self, labels: Frozen, owner: Frozen) -> list[Tag]:
        """Return the labels that a selector tests. If they are many, those that decide most."""
        own_keys = [key for key, _, _ in owner.get("selector", ())]
        service_keys = [key for service in self.frame.services.values() for key in service.selector]
        other_keys = [
            key for state in self._states.values() for key, _, _ in state.get("selector", ())
        ]
        keys = list(dict.fromkeys(own_keys or other_keys + service_keys or labels))
        if len(keys) > self._label_count:
            pods = self.frame.pods.values()
            variety = {key: len({pod.labels.get(key) for pod in pods}) for key in keys}
            ranking = sorted(keys, key=lambda key: (key in labels, -variety[key]))
            keys = [key for key in keys if key in ranking[: self._label_count]]
        return [_tag_label(key, labels.get(key)) for key in keys]

    def _list_slots(
        self, name: str, state: Frozen | None, missing: int, pods: dict[str, Frozen]
    ) -> Iterator[Pod]:
        """Yield a slot for each missing Pod. Those of a StatefulSet already have their names."""
        key = name.partition("/")[2]
        keys = [f"{key}/{position}" for position in range(min(missing, MAX_NAMED_SLOTS))]
        if state is not None and kind_of_owner(name) == "StatefulSet":
            ordinals = range(state.start, state.start + state.replicas)
            first_ordinals = ordinals[: len(pods) + MAX_NAMED_SLOTS]
            keys = [f"{key}-{n}" for n in first_ordinals if f"{key}-{n}" not in pods]
            missing = len(keys) + len(ordinals) - len(first_ordinals)
        for position, slot_key in enumerate(keys):
            count = missing - position if position == len(keys) - 1 else 1
            yield Pod(slot_key, "", MISSING, "orange", name, number=count)

    def _find_strays(self) -> dict[str, list[Pod]]:
        """Return, by owner, the containers that still run although their Pod was removed."""
        strays: dict[str, list[Pod]] = {}
        for name, node in self.frame.nodes.items():
            if not node["has_power"] or not is_silent(node):
                continue
            for key in node.runs:
                owner = self._survey.owner_by_pod.get(key)
                if owner is not None and self.frame.pods.get(key, NOTHING).get("node") != name:
                    strays.setdefault(owner, []).append(Pod(key, name, STRAY, "vermillion", owner))
        return strays

    # -- claims ------------------------------------------------------------------------------------

    def _assign_claims(self, index: int) -> dict[str, list[Claim]]:
        """Return the claims of each workload. A claim stays with a workload that has used it."""
        disks = self.frame.get("disks", NOTHING)
        if not disks:
            return {}
        workloads = {
            key: workload
            for key, workload in self._survey.list_needs("claim")
            if self._survey.first_steps["claim", key, workload] <= index
        }
        users: dict[str, list[str]] = {}
        for pod_key, pod in self.frame.pods.items():
            for key in list_claims(pod):
                users.setdefault(key, []).append(pod_key)
        claims: dict[str, list[Claim]] = {}
        for key, disk in disks.items():
            # A disk that is attached to another node cannot stand below its Pod.
            nearby = [pod for pod in users.get(key, ()) if disk.node in {"", self._find_node(pod)}]
            user = self.frame.pods[nearby[0]] if nearby else None
            owner = find_pod_owner(user) if user else self._find_template_owner(key)
            workload = workloads.get(key) if owner is None else self.find_workload(owner)
            if workload is not None:
                color = self._survey.colors.find(owner or workload, user.images if user else ())
                node = user.node if user else disk.node
                claim = Claim(key, node, disk.phase, color, nearby[0] if nearby else "")
                claims.setdefault(workload, []).append(claim)
        return claims

    def _find_node(self, pod_key: str) -> str:
        return str(self.frame.pods[pod_key].node)

    def _find_template_owner(self, claim_key: str) -> str | None:
        """Return the StatefulSet from whose template a claim has its name."""
        for key, stateful_set in self.frame.get("stateful", NOTHING).items():
            namespace, _, name = key.partition("/")
            prefix, _, ordinal = claim_key.rpartition("-")
            prefixes = (f"{namespace}/{template}-{name}" for template in stateful_set.claims)
            if ordinal.isdecimal() and prefix in prefixes:
                return f"StatefulSet/{key}"
        return None


def _tag_label(key: str, value: str | None) -> Tag:
    name = key.rpartition("/")[2]
    short_text = say("no {x}", "没有 {x}", x=name) if value is None else f"…={value}"
    return Tag(f"label/{key}", heads.write_label(key, value), short_text=short_text)


def name_workload(name: str) -> str:
    """Return the name of a workload without its kind."""
    return label_object(name.partition("/")[2])
