"""A verdict names the true cause with the user's own line, and invents no fault."""

import json
import re

import pytest
from support.applications import CLIENT, FAULTS, NODE, POLICY, SETTINGS, SHOP, VOLUME
from support.picture_laws import broken, said

from k8sedu import K8sEduError, kube, raft
from k8sedu.stage.layout.sentence_room import fit_headline

CLAIM = "---\napiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data}\n" + (
    "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n"
)
ALLOW = POLICY + "  ingress: [{from: [{%s: {matchLabels: {app: %s}}}]}]\n"
DISK = "resources: {requests: {ephemeral-storage: 1Gi}}"
JOB = """apiVersion: batch/v1
kind: Job
metadata: {name: backup}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: "example/b:1"}]}}}
"""
BARE = """---
apiVersion: v1
kind: Pod
metadata: {name: bare}
spec:
  containers:
  - name: app
    image: nginx
"""
MAY_CREATE = """---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: writer}
rules: [{apiGroups: [""], resources: [secrets], verbs: [create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: writer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: writer}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]
"""
HEALTHY = {
    "plain": (SHOP, "client", "listens on 8080"),
    "namespace": (SHOP.replace("\n  name:", "\n  namespace: mall\n  name:"), "client", "mall"),
    "volume": (SHOP.replace("#pod", VOLUME) + CLAIM, "client", "default StorageClass"),
    "account": (SHOP.replace("#pod", "serviceAccountName: robot"), "client", "robot exists"),
    "headless": (SHOP.replace("#service", "clusterIP: None"), "EndpointSlice controller", "nodes"),
    "known client": (SHOP + ALLOW % ("podSelector", "client") + CLIENT, "client", "lockdown"),
    "outside client": (SHOP + ALLOW % ("namespaceSelector", "edge") + CLIENT, "client", "lockdown"),
    "disk": (SHOP.replace("#container", DISK), "client", "3 plain nodes"),
    "Job": (JOB, "kubelet", "example/b:1"),
}
"""A manifest → the last station, and an assumption."""


def simulate(text, **settings):
    return kube.simulate(text, check=False, frames=False, **{"duration_s": 12, **settings})


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_is_named_with_its_line(name):
    """The quoted lines are those of the file, and the picture ends on the same verdict."""
    fault = FAULTS[name]
    text = fault.apply()
    run = simulate(text)
    verdict = run.verdict()
    outcome = "unfinished" if name == "storage class" else "fails"  # a cloud may provide it
    assert (verdict.stopped_at, verdict.outcome.split()[-1]) == (fault.station, outcome)
    assert fault.cause in verdict.cause.en
    assert any(fault.line in each.lines[-1][1] for each in verdict.evidence)
    for excerpt in verdict.evidence:
        assert all(text.splitlines()[number - 1] == line for number, line in excerpt.lines)
    film = run.follow().film
    last = film.frames[-1]
    headline = fit_headline(verdict.headline, frozenset({last.actor}))
    assert (last.scene.title, last.scene.caption) == (headline, verdict.cause)
    assert len(film.frames) == len(verdict.passed) + 1
    assert f"station/{fault.station.split()[0]}/mark/text" in said(last)
    assert str(verdict.evidence[0].lines[-1][0]) in said(last).values()
    assert broken(film, most=2, lines=2) == []


@pytest.mark.parametrize("name", HEALTHY)
def test_a_healthy_application_gets_only_assumptions(name):
    """They include what a real cluster could still contradict."""
    text, station, assumption = HEALTHY[name]
    verdict = simulate(text).verdict("backup" if name == "Job" else "shop")
    assert (verdict.outcome, verdict.passed[-1], verdict.evidence) == ("works", station, ())
    assert "under these assumptions" in verdict.headline.en
    assert any(assumption in each.en for each in verdict.assumptions)


def test_a_cause_says_what_it_rests_on():
    """Invented nodes can be the only reason for Pending; the user's own are no assumption."""
    assert "3 plain nodes" in simulate(FAULTS["request"].apply()).verdict().rests_on[0].en
    assert "nodes" not in simulate(FAULTS["taint"].apply()).verdict().text()
    assert simulate(FAULTS["selector"].apply()).verdict().rests_on == ()
    assert simulate(FAULTS["port"].apply()).verdict().outcome == "likely fails"


def test_a_policy_for_the_wrong_clients_blocks():
    """The only other workload has another label."""
    verdict = simulate(SHOP + ALLOW % ("podSelector", "clinet") + CLIENT).verdict()
    assert verdict.stopped_at == "client"
    assert "clinet" in verdict.evidence[0].lines[-1][1]


@pytest.mark.parametrize("duration_s", [0.01, 0.5, 1.5, 1.83, 2.2, 3])
def test_a_short_run_is_unfinished_and_not_broken(duration_s):
    """Every new Pod is briefly Pending, and every new Service briefly refuses connections."""
    run = simulate(SHOP, duration_s=duration_s)
    assert run.verdict().outcome in {"unfinished", "works"}
    assert run.follow().to_html()


def test_a_line_that_a_command_has_changed_proves_nothing():
    """The file has the right image, and only the command the wrong one."""
    commands = "at 3s set image deployment/shop app=example/shop:broken"
    verdict = simulate(SHOP, commands=commands).verdict("shop")
    assert (verdict.stopped_at, verdict.evidence) == ("kubelet", ())
    assert "example/shop:broken" in verdict.cause.en


def test_a_kind_that_is_not_simulated_is_a_note():
    """A real cluster may have its definition."""
    other = "---\napiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: {name: m}\n"
    verdict = simulate(SHOP + other).verdict()
    assert verdict.outcome == "works"
    assert re.match(r"ServiceMonitor m \(manifest.yaml:\d+\) is skipped", verdict.notes[0].en)


def test_a_likely_fault_is_not_hidden_by_a_newer_pod():
    """The run itself starts both."""
    old = CLIENT.replace("example/client:1", "nginx:lastest").removeprefix("---\n")
    assert simulate(f"{old}---\n{SHOP}").verdict().pod == "default/client"


def test_a_command_in_an_unknown_image_is_no_fault():
    """The imitated shell lacks the image's files."""
    command = "command: [sh, -c, 'cp /app/default.conf /tmp/a && exec /app/server']"
    assert simulate(SHOP.replace("#container", command)).verdict().outcome == "unfinished"


def test_a_request_is_quoted_before_a_taint():
    """The tainted node is the first, and the other one is too small."""
    worker = NODE.replace("solo", "worker").replace("NoSchedule", "PreferNoSchedule")
    assert "cpu: 9" in simulate(FAULTS["request"].apply() + NODE + worker).verdict().text()


def test_a_dump_keeps_what_it_knows():
    """`get all` omits the ConfigMap, which is no fault. A crash in the dump is one."""
    text = SHOP.replace("#container", "envFrom: [{configMapRef: {name: settings}}]") + SETTINGS

    def export(*lines):
        run = simulate(text, commands=[*lines, "at 11s get all -o yaml"])
        return "\n".join(run.where("answer")[-1].detail.lines)

    healthy = simulate(export()).verdict()
    assert healthy.outcome == "works"
    assert "ConfigMap" in healthy.text()
    dump = export("at 0s image example/shop:1 exits 1 after 1s")
    crashed = simulate(dump).verdict()
    assert (crashed.outcome, crashed.stopped_at) == ("fails", "kubelet")
    assert "reason:" in crashed.evidence[0].lines[-1][1]


@pytest.mark.parametrize(
    "secret",
    [
        "apiVersion: v1\nkind: Secret\nmetadata: {name: s}\ndata:\n  a: YQ==\n  b.key: hunter2!",
        "{apiVersion: v1, kind: Secret, metadata: {name: s}, data: {b.key: hunter2!}}",
    ],
)
def test_a_secret_is_never_quoted(secret):
    """Its value is not valid base64, so its key is marked."""
    verdict = simulate(secret, duration_s=1).verdict()
    assert verdict.evidence[0].lines == ((len(secret.splitlines()), "b.key: •••"),)
    assert "hunter2" not in verdict.text()


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        ("ResourceQuota", "{hard: {limits.cpu: 1}}"),
        ("LimitRange", "{limits: [{type: Container, max: {cpu: 1}}]}"),
    ],
)
def test_a_limit_applies_to_the_bare_pods_after_it(kind, spec):
    """It does so in the same file and in the next one, but not to an earlier Pod."""
    limit = f"---\napiVersion: v1\nkind: {kind}\nmetadata: {{name: a}}\nspec: {spec}\n"
    pod = BARE + "    resources: {limits: {cpu: 2}}\n"
    for files in (limit + pod, [limit, pod]):
        verdict = simulate(files, settle=True, duration_s=3).verdict()
        assert "cpu: 2" in verdict.evidence[0].lines[-1][1]
    assert simulate(pod + limit, settle=True).verdict().outcome == "works"


@pytest.mark.parametrize(
    ("command", "remark"),
    [
        ("[nginxzz]", "only assumed"),
        ("[sh, -c, 'echo a; /app/serve']", "only assumed"),
        ("[sh, -c, 'while true; do curl api; sleep 2; done']", "cannot resolve api"),
        ("[sh, -c, 'while true; do curl -m 1 front:81; sleep 2; done']", "front:81 has failed"),
        ("[sh, -c, 'until curl -m 1 front; do sleep 2; done; sleep 99']", ""),
    ],
)
def test_good_news_admits_a_guess_or_a_failed_call(command, remark):
    """A call that succeeds later is no news."""
    verdict = simulate(f"{SHOP}{BARE}    command: {command}", detailed_nodes=True).verdict("bare")
    assert verdict.outcome == "works"
    assert remark in verdict.cause.en
    is_plain = re.fullmatch(r"bare is ready on \S+ No Service selects it.", verdict.cause.en)
    assert bool(is_plain) == (not remark)


def test_a_script_is_marked_at_its_key():
    """The line that opens the block says nothing."""
    verdict = simulate(BARE + "    command: [sh, -c]\n    args:\n    - |\n      exit 1\n").verdict()
    assert verdict.evidence[0].lines[-1][1].strip() == "args:"


@pytest.mark.parametrize("name", ["node label", "storage class", "no claim"])
def test_a_verdict_asks_for_what_only_a_cluster_has(name):
    """A claim belongs to the application."""
    verdict = simulate(FAULTS[name].apply(), duration_s=3).verdict()
    assert ("If your cluster has" in verdict.cause.en) == (name != "no claim")


def test_the_verdict_as_data_and_for_other_runs():
    """JSON has one language, and the file and line of each piece of evidence."""
    verdict = simulate(FAULTS["selector"].apply()).verdict()
    data = json.loads(json.dumps(verdict.to_dict("zh")))
    assert data["headline"] == verdict.headline.zh
    assert [(each["line"], each["text"]) for each in data["evidence"]] == [
        (13, "app: shop"),
        (30, "app: shpo"),
    ]
    with pytest.raises(K8sEduError, match="follow"):
        raft.simulate(duration_ms=10).verdict()


def test_a_write_without_a_quorum_stops_at_etcd():
    """The shop still answers. Only repeating the command stores it, and a read is no write."""
    outage = ["at 3s stop etcd-1", "at 3s stop etcd-2"]
    scale = "scale deployment/shop --replicas=4"
    text = SHOP.replace("#container", "resources: {requests: {cpu: 3}}")
    assert simulate(text, commands=[*outage, "at 4s get pods"]).verdict().outcome == "works"
    lines = [*outage, f"at 4s {scale}", "at 5s start etcd-1"]
    run = simulate(text, commands=lines)
    verdict = run.verdict()
    assert (verdict.outcome, verdict.stopped_at) == ("fails", "etcd")
    assert verdict.cause.en.endswith(
        "1 of 3 answered. “kubectl scale deployment/shop” failed at 4 s, and is not retried"
        " automatically. Service front still answers."
    )
    film = run.follow().film
    assert film.title.en == "The journey of shop"
    assert said(film.frames[-1])["verdict/write/text"] == "refused"
    assert simulate(text, commands=[*lines, f"at 10s {scale}"]).verdict().stopped_at == "scheduler"


def test_the_worst_workload_is_followed_and_the_others_are_counted():
    """The newer Pod only waits for the shop."""
    wait = "{name: w, image: busybox, command: [sh, -c, 'until nc -z front 80; do sleep 2; done']}"
    client = CLIENT.replace("spec: {", f"spec: {{initContainers: [{wait}], ")
    run = simulate(FAULTS["Secret"].apply() + client, detailed_nodes=True)
    verdict = run.verdict()
    assert 'secret "db"' in verdict.cause.en
    assert verdict.notes[0].en == "Other workloads: 1 undecided (client)"
    waiting = run.verdict("client")
    assert (waiting.outcome, waiting.container, waiting.is_final) == ("unfinished", "w", False)


def test_the_log_is_quoted_without_secrets():
    """The container is running again when the run ends."""
    script = "busybox\n        command: [sh, -c, 'echo wrong $KEY; sleep 8; exit 1']"
    secret = "---\napiVersion: v1\nkind: Secret\nmetadata: {name: db}\nstringData: {KEY: hunter2}\n"
    run = simulate(FAULTS["Secret"].apply().replace("example/shop:1", script) + secret)
    assert (run.verdict().outcome, run.verdict().log) == ("likely fails", ("wrong •••",))
    assert "wrong •••" in said(run.follow().film.frames[-1]).values()


@pytest.mark.parametrize(
    "text",
    [
        FAULTS["port"].apply(),
        SHOP.replace("#container", "readinessProbe: {tcpSocket: {port: 9000}}"),
        FAULTS["Secret"].apply() + "---\n{apiVersion: a.io/v1, kind: Sealed, metadata: {name: db}}",
        FAULTS["Secret"].apply() + CLIENT + MAY_CREATE,
    ],
    ids=["port", "probe", "operator", "role"],
)
def test_what_depends_on_an_unknown_program_is_no_fault(text):
    """The line is still quoted."""
    verdict = simulate(text, detailed_nodes=True, duration_s=5).verdict()
    assert (verdict.outcome, verdict.is_final) == ("unfinished", True)
    assert "cannot tell" in verdict.headline.en
    assert verdict.evidence


def test_simple_nodes_name_the_setting():
    """They start the database, which detailed nodes do not."""
    text = SHOP.replace("example/shop:1", "postgres:16")
    simple = simulate(text, duration_s=5).verdict()
    detailed = simulate(text, duration_s=5, detailed_nodes=True).verdict()
    assert simple.outcome == detailed.outcome == "likely fails"
    assert simple.log == detailed.log
    assert "POSTGRES_PASSWORD" in simple.log[-1]
    assert "detailed_nodes=True" in simple.rests_on[-1].en
    assert "detailed_nodes" not in detailed.text()


def test_a_probe_without_output_gets_a_whole_sentence():
    """The script adds this probe, so it has no line."""
    verdict = simulate(SHOP, commands="at 0s image example/shop:1 is never ready").verdict()
    assert verdict.cause.en.endswith("container app: Readiness probe failed.")


def test_a_job_that_has_given_up_keeps_its_cause():
    """With OnFailure, the Job deletes its Pod."""
    text = JOB.replace("Never", "OnFailure").replace("{template", "{backoffLimit: 1, template")
    text = text.replace('"example/b:1"', "busybox, command: [sh, -c, 'exit 3']")
    assert "code 3" in simulate(text).verdict().cause.en
