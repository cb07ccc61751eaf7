"""Tests that a check claims only what is true, and that unusual right answers pass."""

import pytest

from k8sedu import kube
from k8sedu.kube.practice.catalog import find
from k8sedu.kube.practice.judge import draw, judge
from k8sedu.kube.practice.manifests import (
    claim,
    manifest,
    patch,
    patch_container,
    patch_pods,
    with_disk,
)

SEED = 1


def door(peer: str, ports: str = "") -> str:
    """Return a NetworkPolicy that lets a peer reach the database."""
    spec = f"podSelector: {{matchLabels: {{app: vault}}}}, ingress: [{{from: [{peer}]{ports}}}]"
    return manifest("NetworkPolicy", "mine", f"spec: {{{spec}}}")


def waiting(command: str) -> str:
    """Return a command that changes what the init container of `shop` runs."""
    container = {"name": "wait", "command": ["sh", "-c", command]}
    return patch_pods("deployment shop", {"initContainers": [container]})


FILES = {
    "not-ads.yaml": door(
        "{podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [ads]}]}}"
    ),
    "anywhere.yaml": door("{podSelector: {matchLabels: {app: shop}}, namespaceSelector: {}}"),
    "port.yaml": door("{podSelector: {matchLabels: {app: shop}}}", ", ports: [{port: 80}]"),
    "small.yaml": claim("other").replace("5Gi", "1Gi"),
    "other.yaml": claim("other"),
    "wiki-other.yaml": with_disk("wiki", "wiki:1", disk="other", spec="strategy: {type: Recreate}"),
}
VIEW = "\n".join(
    f"create rolebinding v -n {space} --clusterrole=view --user=helpdesk"
    for space in ("shop", "mail")
)
TRAINEE = {"kind": "ServiceAccount", "name": "trainee", "namespace": "shop"}
FALSE_TICKS = [
    ("one-door", "delete deployment ads\napply -f open.yaml", "ads cannot reach vault"),
    ("one-door", "scale deployment ads --replicas=0\napply -f door.yaml", "ads cannot reach vault"),
    ("one-door", "apply -f not-ads.yaml", "other Pods cannot reach vault"),
    ("one-door", "apply -f anywhere.yaml", "other Pods cannot reach vault"),
    ("just-enough-rights", "set image deployment/site site=site:2 -n shop", "robot can deploy"),
    (
        "just-enough-rights",
        "create role mine -n shop --verb=get,list,patch --resource=deployments\n"
        "create rolebinding mine -n shop --role=mine --serviceaccount=shop:robot\n"
        + patch("rolebinding readers -n shop", {"subjects": [TRAINEE]}),
        "robot keeps its read access",
    ),
    ("old-address", "scale deployment server --replicas=0", "the next rollout finishes"),
    ("old-address", "delete deployment server", "the next rollout finishes"),
    ("two-pods-one-disk", "scale deployment wiki --replicas=0", "at most a minute of downtime"),
    ("waiting-for-a-name", "delete deployment shop", "new Pods wait until events responds"),
    (
        "read-not-touch",
        f"{VIEW}\ncreate role x -n mail --verb=get --resource=pods/exec\n"
        "create rolebinding x -n mail --role=x --user=helpdesk",
        "helpdesk cannot write, read Secrets, or see other namespaces",
    ),
    (
        "tidy-robot",
        "delete rolebinding tidy\ndelete job report",
        "the robot can find and delete Jobs",
    ),
    ("undo", "delete service shop", "shop answers every request"),
    ("one-letter", "delete service gallery\napply -f gallery.yaml", "gallery loses no requests"),
    (
        "one-in-four",
        patch("service web", {"spec": {"selector": None}}),
        "web answers every request",
    ),
    ("one-in-four", "set selector service web team=finance", "only Pods of web answer"),
    (
        "forgotten-cordon",
        "run web-a --image=web:1\nrun web-b --image=web:1",
        "6 Pods of web are ready",
    ),
    (
        "forgotten-cordon",
        "set resources deployment/web --requests=cpu=0",
        "the CPU requests are unchanged",
    ),
    ("forgotten-cordon", "uncordon node-2\ncordon node-2", "node-2 accepts no new Pods"),
    ("lost-label", "", "both replicas use the fast disk"),
    (
        "fair-share",
        "set resources deployment/crawl -n red --requests=cpu=10m",
        "red has at most 7 CPUs",
    ),
    (
        "empty-the-node",
        "delete pod import-2931\nat 60s apply -f import.yaml\nat 6m get pods",
        "the import has finished",
    ),
    (
        "invoiced-twice",
        patch("cronjob invoices", {"spec": {"schedule": "* * * * *"}}),
        "it still runs every five minutes",
    ),
    (
        "quiet-eater",
        "scale deployment/mapper --replicas=0\nset resources deployment/mapper --limits=memory=1Gi\n"
        "scale deployment/mapper --replicas=1",
        "mapper keeps running",
    ),
    ("waiting-for-a-name", waiting("true"), "new Pods wait until events responds"),
    ("wrong-class", "apply -f small.yaml\napply -f wiki-other.yaml", "wiki has its own 5 GiB disk"),
    ("wrong-class", "delete pvc notes --wait=false", "no harm to notes"),
    (
        "yesterdays-password",
        f"{patch('secret mail', {'stringData': {'password': 'old'}})}\nrollout restart deployment/mail",
        "every Pod has the new password",
    ),
]
UNUSUAL = [
    ("one-door", "apply -f port.yaml"),
    (
        "read-not-touch",
        VIEW.replace("view", "mine")
        + "\ncreate clusterrole mine --verb=get,list --resource=pods,pods/log,deployments",
    ),
    ("blinking-node", "taint nodes node-2 broken=yes:NoExecute"),
    (
        "fair-share",
        "create quota q -n red --hard=cpu=7\nscale deployment/crawl -n red --replicas=0",
    ),
    (
        "important-test",
        "create priorityclass low --value=-10\n"
        + patch_pods("deployment crashtest", {"priorityClassName": "low"}),
    ),
    (
        "lost-label",
        patch_pods(
            "deployment orders",
            {"nodeSelector": {"tier": None, "kubernetes.io/hostname": "node-1"}},
        ),
    ),
    ("waiting-for-a-name", waiting("until wget -q -O- http://events.default; do sleep 2; done")),
    (
        "waiting-for-a-name",
        "create service externalname queue --external-name=events.default.svc.cluster.local",
    ),
    ("wrong-class", "apply -f other.yaml\napply -f wiki-other.yaml"),
]


@pytest.mark.parametrize(
    ("name", "commands", "check"), FALSE_TICKS, ids=[row[0] for row in FALSE_TICKS]
)
def test_a_check_fails_if_its_sentence_is_false(name: str, commands: str, check: str) -> None:
    """These answers make the cluster look right to a careless check."""
    verdict = kube.solves(name, commands, seed=SEED, files=FILES)
    assert check in verdict.failed, verdict


@pytest.mark.parametrize(("name", "commands"), UNUSUAL, ids=[row[0] for row in UNUSUAL])
def test_an_unusual_right_answer_passes(name: str, commands: str) -> None:
    """The judge looks at the result, not at how close it is to the model solution."""
    verdict = kube.solves(name, commands, seed=SEED, files=FILES)
    assert verdict.holds, verdict


READ_ONLY = patch_container("sensor", securityContext={"readOnlyRootFilesystem": True})
REASONS = [
    ("wrong-class", "delete pvc wiki\ncreate -f default.yaml", "is a folder on a node"),
    ("ready-too-early", "delete deployment web", "There is no Deployment web."),
    ("the-file-stays", "delete deployment bakery", "The app cannot read /texts/"),
    ("not-as-root", READ_ONLY, "your change to Deployment sensor did not finish"),
]


@pytest.mark.parametrize(("name", "commands", "reason"), REASONS, ids=[row[0] for row in REASONS])
def test_a_failure_names_its_real_reason(name: str, commands: str, reason: str) -> None:
    """The sentence agrees with what the student sees in the cluster."""
    assert reason in str(kube.solves(name, commands, seed=SEED))


def test_a_rollout_that_was_stuck_at_the_start_has_no_note() -> None:
    """The note is about the student's own change."""
    assert kube.solves("one-letter", "", seed=SEED).notes == ()


def test_the_spans_cover_the_whole_time() -> None:
    """The last frame lasts until the end, even if nothing happens any more."""
    attempt = kube.solves("just-enough-rights", "", seed=SEED).attempt
    seconds = sum(seconds for seconds, _ in attempt.spans(attempt.begin, attempt.after))
    assert seconds == pytest.approx(attempt.after.now_s - attempt.begin.now_s)


def test_an_old_password_is_old_on_a_served_cluster() -> None:
    """The timestamps of a served cluster follow the real clock."""
    task = draw(find("yesterdays-password"), SEED)
    assert "every Pod has the new password" in judge(task, (), seed=SEED, clock_ms=10**9).failed
