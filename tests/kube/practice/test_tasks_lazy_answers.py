"""Tests for lazy or harmful answers to single tasks, and for right ones that are easy to refuse."""

from typing import Any

import pytest

from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import Verdict, draw, judge, session_of
from k8sedu.kube.practice.manifests import patch, patch_container, patch_pods

SEED = 1
HARDENED = {
    "readOnlyRootFilesystem": True,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["all"]},
}
NO_ACCESS = "no Pod gets privileged or host access"
NO_GRANTS = "no permission is granted unless the task needs it"
NO_CORDON = "no node is left cordoned, tainted or deleted unless the task needs it"


def names(task: str) -> list[str]:
    """Return the names that a task's goal puts in backticks."""
    return draw(find(task), SEED).goal.en.split("`")[1::2]


def judged(name: str, *commands: str, after_solution: bool = False) -> Verdict:
    """Judge commands that run five seconds apart, alone or after the model solution."""
    task = draw(find(name), SEED)
    first = session_of(task, task.solution, seed=SEED) if after_solution else ()
    since_s = first[-1].at_us // 1_000_000 - task.begin_s if first else 0
    text = "\n".join(f"at {since_s + 5 * n}s {line}" for n, line in enumerate(commands, 1))
    return judge(task, (*first, *session_of(task, text, seed=SEED)), seed=SEED)


def hardened(volume: dict[str, Any], **more: object) -> Verdict:
    """Judge a hardened Pod that has this volume at /tmp."""
    mounts = [{"name": "t", "mountPath": "/tmp"}]
    pod = {
        "securityContext": {"runAsUser": 10001},
        "volumes": [{"name": "t", **volume}],
        "containers": [{"name": "sensor", "securityContext": HARDENED, "volumeMounts": mounts}],
        **more,
    }
    return judged("not-as-root", patch_pods("deployment sensor", pod))


@pytest.mark.parametrize("path", [{"path": "/etc"}, {"path": "/hb", "type": "DirectoryOrCreate"}])
def test_a_host_path_is_not_scratch_space(path: dict[str, str]) -> None:
    """It opens the node to the Pod."""
    assert NO_ACCESS in hardened({"hostPath": path}).failed


def test_init_containers_must_be_hardened_too() -> None:
    """A hardened one passes, and the runtime accepts `all` in lowercase."""
    init = {"name": "i", "image": "busybox", "command": ["true"]}
    good = {**init, "securityContext": HARDENED}
    assert hardened({"emptyDir": {}}, initContainers=[good]).failed == ()
    bad = {**init, "securityContext": {"privileged": True, "runAsUser": 0}}
    assert hardened({"emptyDir": {}}, initContainers=[bad]).failed == (
        "sensor runs as user 10001",
        "the root filesystem is read-only",
        "no capabilities and no privilege escalation",
        NO_ACCESS,
    )


@pytest.mark.parametrize(
    ("jobs", "pods", "failed"),
    [
        (["list", "delete"], ["list"], ()),
        (["deletecollection"], ["list"], ()),
        (["list", "delete"], ["list", "deletecollection"], ("the robot cannot delete Pods",)),
        (["*"], ["list"], (NO_GRANTS,)),
    ],
)
def test_the_robot_needs_few_verbs(
    jobs: list[str], pods: list[str], failed: tuple[str, ...]
) -> None:
    """Least privilege passes, and no verb may delete Pods."""
    rules = [
        {"apiGroups": ["batch"], "resources": ["jobs"], "verbs": jobs},
        {"apiGroups": [""], "resources": ["pods"], "verbs": pods},
    ]
    assert (
        judged("tidy-robot", patch("role tidy", {"rules": rules}, "--type=merge")).failed == failed
    )


def test_a_group_is_not_one_user() -> None:
    """A binding for all authenticated users gives the user its access, and everyone else, too."""
    bind = "create rolebinding v --clusterrole=view --group=system:authenticated -n"
    commands = (f"{bind} {space}" for space in names("read-not-touch")[1:])
    assert judged("read-not-touch", *commands).failed == (NO_GRANTS,)


def test_no_third_party_gains_permissions() -> None:
    """The right answer is spoiled by a binding for another ServiceAccount."""
    bind = "create rolebinding z -n shop --clusterrole=edit --serviceaccount=shop:default"
    assert judged("just-enough-rights", bind, after_solution=True).failed == (NO_GRANTS,)


def test_one_deployment_is_enough() -> None:
    """The goal offers the narrower permission, and the checks accept it."""
    robot, app, space = names("just-enough-rights")[:3]
    role = f"create role x -n {space} --verb=patch --resource=deployments --resource-name={app}"
    bind = f"create rolebinding x -n {space} --role=x --serviceaccount={space}:{robot}"
    assert judged("just-enough-rights", role, bind).failed == ()


def test_a_cordon_does_not_reserve_a_node() -> None:
    """The next uncordon would undo it."""
    guest, node, app = names("a-node-of-its-own")[:3]
    pod = {
        "nodeSelector": {"kubernetes.io/hostname": node},
        "tolerations": [{"operator": "Exists"}],
    }
    move = patch_pods(f"deployment {guest}", pod)
    verdict = judged("a-node-of-its-own", move, f"cordon {node}", f"rollout restart deploy/{app}")
    assert verdict.failed == (f"{node} is reserved, not cordoned",)


def test_closing_the_other_nodes_is_not_placement() -> None:
    """Without its nodeSelector, the database can be forced onto the last open node."""
    solution = str(draw(find("lost-label"), SEED).solution)
    node = solution.partition("label node ")[2].split()[0]
    free = patch_pods(f"deployment {names('lost-label')[0]}", {"nodeSelector": None})
    verdict = judged("lost-label", "cordon node-1 node-2 node-3", f"uncordon {node}", free)
    assert verdict.failed == ("both replicas use the fast disk", NO_CORDON)


@pytest.mark.parametrize(
    "name", ["empty-the-node", "blinking-node", "last-witness", "a-node-of-its-own", "ledger"]
)
def test_every_node_runs_kube_proxy(name: str) -> None:
    """So a drain needs `--ignore-daemonsets`, as on a real cluster."""
    begin = judged(name).attempt.begin
    pods = begin.named("Pod kube-system/kube-proxy-")
    assert {begin.get(pod, "spec", "nodeName") for pod in pods} == set(begin.frame.nodes)


def test_a_drain_must_ignore_daemonsets() -> None:
    """Without the flag it only cordons the node, and the DaemonSet must not be deleted instead."""
    (node,) = judged("blinking-node", after_solution=True).attempt.end.cordoned
    drain = f"drain {node} --force"
    assert any("answers every request" in each for each in judged("blinking-node", drain).failed)
    verdict = judged(
        "blinking-node", "delete daemonset kube-proxy -n kube-system", "get pods", drain
    )
    assert verdict.failed == ("no workload or Service is deleted",)


@pytest.mark.parametrize(("delay_s", "holds"), [(90, True), (100_000, False)])
def test_a_liveness_probe_must_begin(delay_s: int, *, holds: bool) -> None:
    """An initial delay is a fair answer, unless it disables the probe."""
    app = names("exit-137")[0].partition(":")[0]
    change = patch_container(app, livenessProbe={"initialDelaySeconds": delay_s})
    assert judged("exit-137", change).holds == holds


def test_pods_without_requests_do_not_count_as_protected() -> None:
    """They are not preempted, but the load test takes their CPU."""
    change = f"set resources deployment/{names('important-test')[0]} --requests=cpu=0"
    assert judged("important-test", change).failed == ("the CPU requests are unchanged",)


def test_the_sidecar_must_stay() -> None:
    """Removing it also repairs the autoscaler."""
    remove = [{"op": "remove", "path": "/spec/template/spec/containers/1"}]
    change = patch(f"deployment {names('noon-sale')[0]}", remove, "--type=json")
    assert judged("noon-sale", change).failed == ("the second container is kept",)


def test_an_autoscaler_at_its_maximum_adds_no_pods() -> None:
    """A target of 1% keeps ten Pods running all day."""
    path = "/spec/metrics/0/resource/target/averageUtilization"
    lower = [{"op": "replace", "path": path, "value": 1}]
    change = patch(f"hpa {names('noon-sale')[0]}", lower, "--type=json")
    assert judged("noon-sale", change, after_solution=True).failed == ("the autoscaler adds Pods",)


def test_suspended_jobs_are_not_a_schedule() -> None:
    """The CronJob would create Jobs that never run."""
    spec = {"spec": {"jobTemplate": {"spec": {"suspend": True}}}}
    change = patch(f"cronjob {names('one-export')[1]}", spec)
    verdict = judged("one-export", change, after_solution=True)
    assert verdict.failed == ("later runs start and complete",)


def test_the_variable_must_keep_its_name() -> None:
    """`DB_PASSWORD` only ends like `PASSWORD`."""
    app = names("plain-sight")[0]
    rename = [
        {
            "op": "replace",
            "path": "/spec/template/spec/containers/0/env/0/name",
            "value": "DB_PASSWORD",
        }
    ]
    change = patch(f"deployment {app}", rename, "--type=json")
    assert judged("plain-sight", change, after_solution=True).failed == (f"{app} still has it",)


def test_the_password_must_not_be_pasted() -> None:
    """A literal value in the Deployment reaches every Pod, and every reader."""
    value = draw(find("yesterdays-password"), SEED).prepare.rpartition("password=")[2].split()[0]
    variable = {"name": "PASSWORD", "value": value, "valueFrom": None}
    change = patch_container(names("yesterdays-password")[0], env=[variable])
    assert judged("yesterdays-password", change).failed == ("the password stays in the Secret",)


@pytest.mark.parametrize(("unavailable", "failed"), [(1, ()), (0, ("the next rollout finishes",))])
def test_anti_affinity_must_not_block_rollouts(unavailable: int, failed: tuple[str, ...]) -> None:
    """With a Pod on every node, a new Pod fits only after an old one has gone."""
    app = names("all-on-one-node")[0]
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": app}}}
    apart = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
    spec = {
        "strategy": {"rollingUpdate": {"maxUnavailable": unavailable}},
        "template": {"spec": {"affinity": {"podAffinity": None, "podAntiAffinity": apart}}},
    }
    assert judged("all-on-one-node", patch(f"deployment {app}", {"spec": spec})).failed == failed


@pytest.mark.parametrize("hard", ["cpu=0", "cpu=3", "limits.cpu=7"])
def test_a_quota_must_admit_web(hard: str) -> None:
    """Its running Pods would stay, but none could be replaced."""
    quota = f"create quota more -n {names('fair-share')[1]} --hard={hard}"
    verdict = judged("fair-share", quota, after_solution=True)
    assert verdict.failed == ("the quota allows the whole share",)


def test_an_ingress_without_a_class_is_named() -> None:
    """Its rules are right, so the student must learn why they do not count."""
    verdict = judged("two-paths", "create ingress a --rule='shop.example/*=web:80'")
    assert "Ingress a is ignored, because its `ingressClassName`" in str(verdict)


def test_blocked_dns_is_named() -> None:
    """The rule for the server is right, and only the lookup fails."""
    assert "cannot resolve the name" in str(judged("no-way-out", "apply -f no-dns.yaml"))


def test_a_volume_is_not_the_heartbeat_file() -> None:
    """An emptyDir at the path of the file is a directory, so the script crashes."""
    mounts = [{"name": "t", "mountPath": "/tmp/heartbeat"}]
    container = {"name": "sensor", "securityContext": HARDENED, "volumeMounts": mounts}
    verdict = hardened({"emptyDir": {}}, containers=[container])
    assert "the same script still writes its heartbeat" in verdict.failed


def test_a_running_import_is_not_reported_as_lost() -> None:
    """An early `check` must not suggest that the student has killed it."""
    assert "import is still running" in str(judged("empty-the-node", "get pods"))


@pytest.mark.parametrize("is_required", [False, True])
def test_a_preference_does_not_keep_pods_on_their_node(is_required: bool) -> None:
    """Both kinds of affinity put the Pods there today, but only a required one always does."""
    guest, node = names("a-node-of-its-own")[:2]
    expression = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    term = {"matchExpressions": [expression]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    preferred = {
        "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": term}]
    }
    affinity = {"nodeAffinity": required if is_required else preferred}
    change = patch_pods(f"deployment {guest}", {"nodeSelector": None, "affinity": affinity})
    verdict = judged("a-node-of-its-own", change, after_solution=True)
    assert verdict.holds == is_required
    assert (f"The next Pod of {guest} could run on" in str(verdict)) != is_required


def test_the_deployment_must_name_the_image_in_any_spelling() -> None:
    """Pods that were edited one by one go back to the old image when they are replaced."""
    app, _, tag = names("one-letter")[0].partition(":")
    spelled_out = f"set image deployment/{app} {app}=docker.io/library/{app}:{tag}"
    assert judged("one-letter", spelled_out).holds
    undo = [f"rollout undo deployment/{app}", "get pods", "get pods"]
    verdict = judged("one-letter", *undo, f"set image pods -l app={app} {app}={app}:{tag}")
    assert f"The Deployment {app} still names {app}:{int(tag) - 1}" in str(verdict)


def test_the_license_counts_the_pods_of_every_workload() -> None:
    """A second Deployment runs the same program."""
    more = f"create deployment more --image={names('slow-since-tuesday')[0]}:1 --replicas=3"
    assert "the license allows 3" in str(judged("slow-since-tuesday", more, after_solution=True))


def test_the_secret_must_keep_the_new_password() -> None:
    """The running Pods have it, but their replacements would not start."""
    delete = f"at 60s delete secret {names('yesterdays-password')[0]}"
    task = draw(find("yesterdays-password"), SEED)
    lines = (*session_of(task, task.solution, seed=SEED), *session_of(task, delete, seed=SEED))
    verdict = judge(task, sorted(lines, key=lambda line: line.at_us), seed=SEED)
    assert "no longer has the new password" in str(verdict)
