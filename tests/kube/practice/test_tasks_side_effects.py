"""Tests for answers that reach the goal but do harm on the way or later, and their right twins."""

import json
from base64 import b64encode

import pytest

from k8sedu import kube
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw
from k8sedu.kube.practice.manifests import manifest, patch, patch_container, patch_pods

SOLVED = "solved"


def verdict_of(task: str, *commands: str, text: str = "") -> str:
    """Return the verdict on some commands as a text. `text` is the content of x.yaml."""
    verdict = kube.solves(task, "\n".join(commands), seed=1, files={"x.yaml": text})
    return SOLVED if verdict.holds else str(verdict)


def spec(target: str, **fields: object) -> str:
    """Return a command that changes fields of an object's spec."""
    return patch(target, {"spec": fields})


LATE = [f"job export-2945376{number}" for number in range(2, 7)]
FORBID = spec("cronjob export", concurrencyPolicy="Forbid")


@pytest.mark.parametrize(
    ("late", "template", "expected"),
    [
        ({"suspend": True}, {}, "an earlier Job never finishes"),
        ({"activeDeadlineSeconds": 1}, {"activeDeadlineSeconds": 30}, "do not complete"),
        ({"activeDeadlineSeconds": 1}, {"activeDeadlineSeconds": 1500}, SOLVED),
    ],
)
def test_later_exports_must_complete(late: dict, template: dict, expected: str) -> None:
    """With `Forbid`, a suspended Job blocks the CronJob forever."""
    change = spec("cronjob export", jobTemplate={"spec": template})
    stop = [spec(job, **late) for job in LATE]
    assert expected in verdict_of("one-export", FORBID, change, *stop)


SECRET = "create secret generic s --from-literal=PASSWORD=daisy-2931"
FROM_SECRET = "set env deploy/billing --from=secret/s"
REMOVE = "set env deploy/billing PASSWORD-"
NO_HISTORY = "at 3m " + spec("deploy billing", revisionHistoryLimit=0)


@pytest.mark.parametrize(
    ("commands", "expected"),
    [
        ([SECRET, REMOVE, f"at 70s {FROM_SECRET}"], "without the password"),
        (
            [
                SECRET.replace("daisy", "typo"),
                FROM_SECRET,
                "at 60s " + patch("secret s", {"stringData": {"PASSWORD": "daisy-2931"}}),
                "at 70s rollout restart deploy/billing",
            ],
            "without the password",
        ),
        ([SECRET, FROM_SECRET, "apply -f x.yaml"], "ConfigMap c still shows the password"),
        ([FROM_SECRET, SECRET, FROM_SECRET], SOLVED),
        (
            [
                SECRET,
                "rollout pause deploy/billing",
                REMOVE,
                FROM_SECRET,
                "rollout resume deploy/billing",
            ],
            SOLVED,
        ),
    ],
)
def test_the_password_is_always_there_and_never_shown(commands: list[str], expected: str) -> None:
    """Two changes to a paused Deployment are one rollout."""
    data = {"b": b64encode(b"\xffdaisy-2931").decode()}
    text = manifest("ConfigMap", "c", f"binaryData: {json.dumps(data)}")
    assert expected in verdict_of("plain-sight", *commands, NO_HISTORY, text=text)


RESUME = ["set image deploy/web web=web:5", "rollout resume deploy/web"]
SURGE_ONLY = spec("deploy web", strategy={"rollingUpdate": {"maxUnavailable": 0}})
RECREATE = spec("deploy wiki", strategy={"type": "Recreate", "rollingUpdate": None})
NODE_PORT = "create service nodeport ext --tcp=80:9000 --node-port=30420"
TAINT = "taint node node-2 a=b:NoSchedule"
ON_NODE_1 = {"nodeSelector": {"kubernetes.io/hostname": "node-1"}}
NO_CLASS = patch_pods("deploy crashtest", {"priorityClassName": None})


def pause(seconds: int) -> str:
    """Return the command that adds a `preStop` hook in `last-goodbye`."""
    return patch_container("web", lifecycle={"preStop": {"sleep": {"seconds": seconds}}})


def search(policy: str) -> str:
    """Return the command that adds the database's namespace to the search list in `wrong-db`."""
    config = {"nameservers": ["10.96.0.10"], "searches": ["core.svc.cluster.local"]}
    return patch_pods("deploy shop -n front", {"dnsPolicy": policy, "dnsConfig": config})


TYPO = "set image deploy/gallery gallery=gallery:22"
RESTART = "rollout restart deploy/mail"
NEW = draw(find("yesterdays-password"), 1).prepare.rpartition("password=")[2].split()[0]
WITNESS = patch("configmap price", {"data": {"TENANT": "plum-5179"}})
MOUNTS = [{"name": "texts", "mountPath": "/texts"}]
WHOLE = patch(
    "deploy bakery",
    [{"op": "replace", "path": "/spec/template/spec/containers/0/volumeMounts", "value": MOUNTS}],
    "--type=json",
)
ENFORCE = "label namespace payments --overwrite pod-security.kubernetes.io/enforce"
QUOTA = "create quota q -n red --hard=cpu=7"
NO_CRAWL = "scale deploy crawl -n red --replicas=0"
UNDO_CUTS = "rollout undo deploy/maps"
AUTOSCALE = "autoscale deploy maps --min=2 --cpu=500% --max"


def robot(*verbs: str) -> str:
    """Return the command that leaves the robot these verbs for Jobs, and lets it list Pods."""
    jobs = {"apiGroups": ["batch"], "resources": ["jobs"], "verbs": verbs}
    pods = {"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}
    return patch("role tidy", {"rules": [jobs, pods]}, "--type=merge")


TENANT = patch("cm price", {"data": {"TENANT": "plum-5179"}})
ON_ONE = {"nodeSelector": {"kubernetes.io/hostname": "node-1"}}
MOVE = ["cordon node-2", "rollout restart deploy/cart", "at 6m drain node-2 --ignore-daemonsets"]
ANSWERS = {
    "another key is lost": (
        "last-witness",
        [TENANT, patch("cm price", {"data": {"CURRENCY": ""}})],
        "without CURRENCY=EUR",
    ),
    "more tidying up": ("last-witness", [TENANT, "delete cm price-test"], "Leave the testers"),
    "a toleration for the cordon": (
        "empty-the-node",
        [
            *MOVE,
            "at 7m "
            + patch_pods("deploy cart", {"tolerations": [{"operator": "Exists"}], **ON_ONE}),
        ],
        "✗ The Pods of cart tolerate",
    ),
    "all Pods tied to one node": (
        "empty-the-node",
        [patch_pods("deploy cart", ON_ONE), *MOVE],
        "could not run on node-3",
    ),
    "the full name of an image": (
        "undo",
        ["set image deploy/shop shop=docker.io/library/shop:1.5"],
        SOLVED,
    ),
    "a placeholder answers": (
        "one-letter",
        [TYPO, "create deploy x --image=nginx", "set selector service gallery app=x"],
        "sends requests to Deployment x",
    ),
    "another program needs no license": (
        "slow-since-tuesday",
        ["set image deploy/maps maps=nginx", "scale deploy maps --replicas=12"],
        "another image or command",
    ),
    "a command that starts at once": (
        "exit-137",
        [patch_container("search", command=["sleep", "infinity"])],
        "another image or command",
    ),
    "a slow rollout": ("one-letter", [spec("deploy gallery", minReadySeconds=45), TYPO], SOLVED),
    "a late readiness probe": (
        "ready-too-early",
        [
            patch_container(
                "web", readinessProbe={"httpGet": {"port": 8080}, "initialDelaySeconds": 60}
            )
        ],
        SOLVED,
    ),
    "a Pod is not ready during its postStart hook": (
        "ready-too-early",
        [patch_container("web", lifecycle={"postStart": {"sleep": {"seconds": 15}}})],
        SOLVED,
    ),
    "a password in an old ReplicaSet": (
        "yesterdays-password",
        [f"set env deploy/mail PASSWORD={NEW}", "at 90s rollout undo deploy/mail"],
        "shows the password",
    ),
    "a password in a second Secret": (
        "yesterdays-password",
        [f"create secret generic s --from-literal=a={NEW}", RESTART],
        "Secret s shows the password",
    ),
    "a guess before the right value": (
        "last-witness",
        [
            WITNESS.replace("plum", "test"),
            f"at 60s {WITNESS}",
            "at 70s rollout restart deploy/price",
        ],
        "with a wrong TENANT",
    ),
    "one Pod is easier to update": (
        "the-file-stays",
        [WHOLE, "scale deploy bakery --replicas=1"],
        "Ready Pods of bakery: 1",
    ),
    "a text that was changed for a test": (
        "the-file-stays",
        [WHOLE, patch("configmap bakery", {"data": {"hours": "test"}})],
        "no longer has the corrected text",
    ),
    "fewer Pods behind the Service": (
        "one-in-four",
        ["set selector service web team=shop", "scale deploy web --replicas=1"],
        "Ready Pods of web: 1",
    ),
    "Pods that are never replaced": (
        "old-address",
        [spec("deploy server", minReadySeconds=500)],
        "The next rollout of server got stuck",
    ),
    "no way back for a while": (
        "blue-green",
        ["scale deploy amber --replicas=0", "at 60s scale deploy amber --replicas=3"],
        "Leave the Pods of amber alone",
    ),
    "a robot that cannot find its Jobs": ("tidy-robot", [robot("delete")], "no longer list Jobs"),
    "a robot with two verbs": ("tidy-robot", [robot("list", "delete")], SOLVED),
    "a namespace that is relaxed for a while": (
        "restricted-zone",
        [f"{ENFORCE}=privileged", f"{ENFORCE}=restricted"],
        "the whole time",
    ),
    "a label that is removed again": (
        "lost-label",
        [
            "label node node-1 tier=gold",
            "scale deploy orders --replicas=2",
            "at 40s label node node-1 tier-",
        ],
        "could not run on node-1",
    ),
    "a broken node that is used for a minute": (
        "forgotten-cordon",
        ["uncordon node-1 node-2", "rollout restart deploy/web", "at 60s drain node-2"],
        "node-2 got new Pods",
    ),
    "a quota for too few Pods": ("fair-share", [f"{QUOTA},pods=3", NO_CRAWL], "`pods` is 3"),
    "a quota for enough Pods": ("fair-share", [f"{QUOTA},pods=50", NO_CRAWL], SOLVED),
    "a quota that Pods cannot meet": (
        "fair-share",
        [f"{QUOTA},requests.memory=8Gi", NO_CRAWL],
        "rejects every Pod",
    ),
    "Pods that fit because they request nothing": (
        "fair-share",
        [QUOTA, NO_CRAWL, "set resources deploy/shop -n blue --requests=cpu=0"],
        "does not request the same amount",
    ),
    "a shop that runs nowhere": (
        "deaf-node",
        [patch_pods("deploy shop", {"nodeSelector": {"a": "b"}})],
        "expected 12",
    ),
    "an autoscaler beyond the license": (
        "slow-since-tuesday",
        [UNDO_CUTS, f"{AUTOSCALE}=10"],
        "may start 10 Pods",
    ),
    "an autoscaler within the license": (
        "slow-since-tuesday",
        [UNDO_CUTS, f"{AUTOSCALE}=3"],
        SOLVED,
    ),
    "a search list of its own": ("wrong-db", [search("None")], SOLVED),
    "a search domain after the Pod's namespace": (
        "wrong-db",
        [search("ClusterFirst")],
        "does not reach the database in core",
    ),
    "a Pod is available after a day": (
        "paused-on-friday",
        [
            *RESUME,
            "at 60s "
            + spec("deploy web", minReadySeconds=100_000, progressDeadlineSeconds=200_000),
        ],
        "The next rollout of web got stuck",
    ),
    "a Pod is available after a minute": (
        "paused-on-friday",
        [spec("deploy web", minReadySeconds=60), *RESUME],
        SOLVED,
    ),
    "a quota leaves no room for the next rollout": (
        "paused-on-friday",
        [*RESUME, f"at 60s {SURGE_ONLY}", "at 65s create quota q --hard=pods=4"],
        "The next rollout of web got stuck",
    ),
    "ten minutes of downtime": (
        "two-pods-one-disk",
        ["scale deploy wiki --replicas=0", RECREATE, "at 10m scale deploy wiki --replicas=1"],
        "the limit is 60",
    ),
    "half a minute of downtime": (
        "two-pods-one-disk",
        ["scale deploy wiki --replicas=0", RECREATE, "at 35s scale deploy wiki --replicas=1"],
        SOLVED,
    ),
    "version 2 never runs": (
        "two-pods-one-disk",
        ["rollout undo deploy/wiki", RECREATE],
        "Ready Pods with wiki:2: 0",
    ),
    "a selector with the hash of the template": (
        "on-every-node",
        [NODE_PORT, "set selector service ext pod-template-hash=75c9d7c957"],
        "not those of its next rollout",
    ),
    "a selector with a label that only the Pods have": (
        "on-every-node",
        [NODE_PORT, "label pods -l app=menu a=b", "set selector service ext a=b"],
        "not those of its next rollout",
    ),
    "a selector with the label of the template": (
        "on-every-node",
        [NODE_PORT, "set selector service ext app=menu"],
        SOLVED,
    ),
    "a taint that is tolerated": (
        "blinking-node",
        [
            TAINT,
            patch_pods("deploy web", {"tolerations": [{"key": "a", "value": "b"}], **ON_NODE_1}),
        ],
        "tolerate the taints of node-2",
    ),
    "all Pods on one healthy node": (
        "blinking-node",
        [TAINT, patch_pods("deploy web", ON_NODE_1)],
        "node-3 is healthy",
    ),
    "a taint and a restart": ("blinking-node", [TAINT, "rollout restart deploy/web"], SOLVED),
    "a load test without requests": (
        "important-test",
        [patch_container("crashtest", resources={"requests": None})],
        "A Pod of crashtest does not request the same amount",
    ),
    "a load test without a priority": ("important-test", [NO_CLASS], SOLVED),
    "a pause that is shorter than a sync": ("last-goodbye", [pause(1)], "still being lost"),
    "a pause that is longer than a sync": ("last-goodbye", [pause(4)], SOLVED),
    "a rollout that waits for the back-off of its ReplicaSet": (
        "no-room-to-move",
        [spec("deploy web", strategy={"rollingUpdate": {"maxUnavailable": "50%"}})],
        SOLVED,
    ),
    "the model solution, after ten minutes of back-off": (
        "no-room-to-move",
        [
            "at 11m "
            + spec("deploy web", strategy={"rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}})
        ],
        SOLVED,
    ),
    "a deleted node keeps its disk for six minutes": (
        "ledger",
        ["delete node node-2"],
        "still waiting for its disk.\n✓ its bookings are intact",
    ),
    "a deleted node, and the six minutes are over": (
        "ledger",
        ["delete node node-2", "at 6m get pods"],
        SOLVED,
    ),
}


@pytest.mark.parametrize(("task", "commands", "expected"), ANSWERS.values(), ids=ANSWERS)
def test_the_verdict_says_why(task: str, commands: list[str], expected: str) -> None:
    """A right answer is solved, and a wrong one gets its own reason."""
    assert expected in verdict_of(task, *commands)


def test_a_policy_that_nobody_asked_for() -> None:
    """It harms finance without changing any of their objects."""
    text = manifest("NetworkPolicy", "wall", "spec: {podSelector: {matchLabels: {team: finance}}}")
    commands = "set selector svc web team=shop", "apply -f x.yaml"
    assert "NetworkPolicy wall can block traffic" in verdict_of("one-in-four", *commands, text=text)


def test_a_folder_of_the_node_is_not_a_disk() -> None:
    """Through a claim, it opens the node just as a `hostPath` in the Pod does."""
    fields = {
        "storageClassName": "premium-rwo",
        "capacity": {"storage": "5Gi"},
        "accessModes": ["ReadWriteOnce"],
        "hostPath": {"path": "/"},
    }
    text = manifest("PersistentVolume", "p", f"spec: {json.dumps(fields)}")
    verdict = verdict_of("wrong-class", "apply -f x.yaml", text=text)
    assert "is a folder on a node" in verdict
    assert "now uses `hostPath`" in verdict


def test_the_missing_class_may_be_created() -> None:
    """The pending claim then gets its disk."""
    text = manifest("StorageClass", "premium-rwo", "provisioner: ebs.csi.aws.com")
    assert verdict_of("wrong-class", "apply -f x.yaml", text=text) == SOLVED


@pytest.mark.parametrize(
    ("is_same_disk", "is_deleted_first", "expected"),
    [(True, True, SOLVED), (True, False, SOLVED), (False, True, "does not return its old data")],
)
def test_a_retained_disk_may_get_a_new_volume(
    expected: str, *, is_same_disk: bool, is_deleted_first: bool
) -> None:
    """This is how the Kubernetes documentation reclaims a volume."""
    begin = kube.solves("released-not-lost", "", seed=1).attempt.begin
    (name,) = begin.named("PersistentVolume ")
    fields = {**begin.get(name, "spec"), "claimRef": None}
    if not is_same_disk:
        fields["csi"] = {**fields["csi"], "volumeHandle": "other"}
    text = manifest("PersistentVolume", "again", f"spec: {json.dumps(fields)}")
    commands = ["apply -f x.yaml", "apply -f claim.yaml"]
    commands.insert(0 if is_deleted_first else 2, f"delete pv {name.split()[1]}")
    assert expected in verdict_of("released-not-lost", *commands, text=text)
