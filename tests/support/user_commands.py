"""A user who types any command at a cluster, also on objects that a controller owns."""

import json
from random import Random

from k8sedu.kube.sim import LiveCluster, Settings
from k8sedu.trace import Trace


def write_workload(kind, name, image, **spec):
    """Return a manifest whose Pods have the label `app=NAME`."""
    labels = {"app": name}
    template = {
        "metadata": {"labels": labels},
        "spec": {"containers": [{"name": "c", "image": image}]},
    }
    spec |= {"selector": {"matchLabels": labels}, "template": template}
    document = {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    return json.dumps(document)


ROLLING = {"rollingUpdate": {"maxSurge": 1, "maxUnavailable": 1}}
FILES = {
    "web.json": write_workload("Deployment", "web", "web:1", replicas=4, strategy=ROLLING),
    "set.json": write_workload("ReplicaSet", "web", "web:0", replicas=2),
    "db.json": write_workload("StatefulSet", "db", "db:1", replicas=2, serviceName="db"),
}
ON_DEPLOYMENTS = (
    "set image deployment/web c=web:{small}",
    "set image deployment/web c=web:bad",
    "scale deployment/web --replicas={count}",
    "rollout undo deployment/web",
    "rollout restart deployment/web",
    "rollout pause deployment/web",
    "rollout resume deployment/web",
    "delete deployment web --cascade=orphan",
    "apply -f web.json",
    "apply -f set.json",
    "autoscale deployment web --min={small} --max=6",
    """patch deployment web -p '{{"spec":{{"strategy":{{"rollingUpdate":{{"maxSurge":{count}}}}}}}}}'""",
    """patch deployment web -p '{{"spec":{{"strategy":{{"rollingUpdate":{{"maxUnavailable":{count}}}}}}}}}'""",
    """patch deployment web -p '{{"spec":{{"strategy":{{"type":"Recreate","rollingUpdate":null}}}}}}'""",
    """patch deployment web -p '{{"spec":{{"minReadySeconds":{count}}}}}'""",
    """patch deployment web --subresource=status --type=merge -p '{{"status":{{"observedGeneration":99}}}}'""",
)
ON_REPLICA_SETS = (
    "scale rs {set} --replicas={count}",
    "scale rs {set} --replicas=9",
    "delete rs {set}",
    "delete rs {set} --cascade=orphan",
    "label rs {set} app=other --overwrite",
    "label rs {set} app=web --overwrite",
    "set image rs/{set} c=web:{small}",
    """patch rs {set} --type=merge -p '{{"metadata":{{"ownerReferences":null}}}}'""",
)
ON_PODS = (
    "delete pod {pod}",
    "delete pod {pod} --force --grace-period=0",
    "label pod {pod} app=other --overwrite",
    "label pod {pod} app=web --overwrite",
    "label pod {pod} pod-template-hash={hash} --overwrite",
    "run extra-{count} --image=web:1 --labels=app=web,pod-template-hash={hash}",
    """patch pod {pod} --type=merge -p '{{"metadata":{{"ownerReferences":null}}}}'""",
    """patch pod {pod} --type=merge -p '{{"metadata":{{"ownerReferences":[{owner}]}}}}'""",
    "run owned-{count} --image=web:1 --labels=app=web,pod-template-hash={hash}"
    """ --overrides='{{"metadata":{{"ownerReferences":[{owner}]}}}}'""",
    "apply -f db.json",
    "scale statefulset db --replicas={small}",
)
ON_NODES = (
    "drain node-{small} --force",
    "uncordon node-{small}",
    "delete node node-{small}",
    "taint node node-{small} a=b:NoExecute",
    "cut off node-{small}",
    "reconnect node-{small}",
    "stop kube-controller-manager",
    "start kube-controller-manager",
)
COMMANDS = (*ON_DEPLOYMENTS[:5] * 2, *ON_DEPLOYMENTS, *ON_REPLICA_SETS, *ON_PODS, *ON_NODES)


def choose_command(live: LiveCluster, random: Random) -> str:
    """Return a command about objects that exist now."""
    listed = live.ask("get rs -o json")
    sets = [item["metadata"] for item in json.loads("\n".join(listed.lines))["items"]]
    pods = [name[4:] for name in live.ask("get pods -o name").lines if name.startswith("pod/")]
    chosen = random.choice(sets or [{"name": "none", "uid": "0"}])
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "controller": True}
    owner |= {"name": chosen["name"], "uid": chosen["uid"]}
    return random.choice(COMMANDS).format(
        small=random.randint(1, 3),
        count=random.randint(0, 6),
        set=chosen["name"],
        hash=chosen["name"].rpartition("-")[2],
        owner=json.dumps(owner),
        pod=random.choice(pods or ["none"]),
    )


def run_random_session(seed: int, *, commands: int = 10, **settings) -> Trace:
    """Return the run of a user who types commands, some of them in quick succession."""
    random = Random(seed)
    watch_ms = random.choice((5, 5, 60, 300))
    cluster_settings = Settings(requests_per_s=0, etcd_members=0, watch_ms=watch_ms, **settings)
    live = LiveCluster(cluster_settings, seed=seed, files=FILES)
    live.go_on(
        ["at 0s image web:bad is never ready", "at 0s apply -f web.json"], until_us=4_000_000
    )
    for _ in range(commands):
        if live.is_over:
            break
        line = f"at {live.now_us // 1000}ms {choose_command(live, random)}"
        pause_ms = random.choice((2, 20, 200, 1_000, 3_000))
        live.go_on([line], until_us=live.now_us + 1000 * pause_ms)
    live.go_on(until_us=live.now_us + 4_000_000)
    return live.finish()
