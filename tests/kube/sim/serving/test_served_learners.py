"""Tests for what a learner sees after a common mistake or experiment in a served cluster."""

import json

import pytest

from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.time_shift import shift_log_times
from k8sedu.kube.sim.settings import Settings

CLOCK_MS = 300 * 86_400_000 + 5 * 3_600_000
SHIRTS = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shirts.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: shirts, kind: Shirt}
  versions:
  - name: v1
    served: true
    storage: true
    selectableFields: [{jsonPath: .spec.color}]
    schema:
      openAPIV3Schema:
        type: object
        properties: {spec: {type: object, properties: {color: {type: string}}}}
"""


@pytest.fixture
def live() -> LiveCluster:
    """Return a cluster like a served one, in simulated time."""
    settings = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)
    return LiveCluster(settings, seed=0, frames=False, clock_ms=CLOCK_MS)


def typed(live: LiveCluster, *lines: str, wait_s: int = 5) -> str:
    """Run commands with a pause after each, and return the output of the last one."""
    for line in lines:
        answer = live.type(line)
        live.go_on(until_us=live.now_us + wait_s * 1_000_000)
    return "\n".join([*answer.lines, answer.problem]).strip()


def test_a_kubelet_creates_its_lease_again(live: LiveCluster) -> None:
    """Otherwise the node would be lost for ever."""
    lines = ("get nodes", "delete lease node-1 -n kube-node-lease", "get nodes --no-headers")
    assert typed(live, *lines, wait_s=70).split()[1] == "Ready"


def test_a_database_needs_a_password(live: LiveCluster) -> None:
    """Without one it crashes, and its log names the variable."""
    typed(live, "run a --image=mysql:8", "run b --image=mysql:8 --env=MYSQL_ROOT_PASSWORD=x")
    assert [row.split()[1] for row in typed(live, "get pods").splitlines()[1:]] == ["0/1", "1/1"]
    assert "MYSQL_ROOT_PASSWORD" in typed(live, "logs a")


def test_date_shows_the_users_time_in_every_format(live: LiveCluster) -> None:
    """The served cluster does not shift such a time a second time."""
    typed(live, "run a --image=busybox -- sleep 1d")
    form = "%d %b %Y %H:%M:%S"
    wanted = as_date_form(form, live.cluster.now_ms + CLOCK_MS)
    printed = typed(live, f"exec a -- date '+{form}'")
    assert shift_log_times(printed.encode(), CLOCK_MS).decode() == wanted


def test_a_level_of_pod_security_must_exist(live: LiveCluster) -> None:
    """A misspelt level is refused, and does not become the strictest one."""
    label = "label namespace default pod-security.kubernetes.io/enforce="
    assert "must be one of privileged, baseline, restricted" in typed(live, f"{label}strict")


def test_a_definition_adds_fields_for_selectors(live: LiveCluster) -> None:
    """`selectableFields` has its effect."""
    live.files["definition.yaml"] = SHIRTS
    live.files["shirts.yaml"] = "---\n".join(
        f"apiVersion: example.com/v1\nkind: Shirt\nmetadata: {{name: {color}}}\n"
        f"spec: {{color: {color}}}\n"
        for color in ("red", "blue")
    )
    typed(live, "apply -f definition.yaml", "apply -f shirts.yaml")
    found = typed(live, "get shirts --field-selector=spec.color=red -o name")
    assert found == "shirt.example.com/red"


def start(live: LiveCluster, name: str, **container: object) -> None:
    """Create a Pod with one container, and let it run for a minute."""
    spec = {"containers": [{"name": "app", **container}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    live.files["pod.yaml"] = json.dumps(pod)
    typed(live, "apply -f pod.yaml", wait_s=60)


@pytest.mark.parametrize(
    ("probe", "handler", "ready"),
    [
        ("readinessProbe", "httpGet", "0/1"),
        ("startupProbe", "tcpSocket", "0/1"),
        ("livenessProbe", "httpGet", "1/1"),
    ],
)
def test_a_probe_needs_a_declared_port_name(
    live: LiveCluster, probe: str, handler: str, ready: str
) -> None:
    """The probe has no result, so it neither makes the container ready nor restarts it."""
    start(live, "a", image="nginx", **{probe: {handler: {"port": "web"}}})
    assert typed(live, "get pod a --no-headers").split()[1:4] == [ready, "Running", "0"]
    assert 'unknown state: strconv.Atoi: parsing "web"' in typed(live, "describe pod a")


def test_a_failed_probe_shows_the_number_of_a_named_port(live: LiveCluster) -> None:
    """The number is the clue that the name stands for the wrong port."""
    ports = [{"name": "web", "containerPort": 81}]
    start(live, "a", image="nginx", ports=ports, readinessProbe={"httpGet": {"port": "web"}})
    assert ":81: connect: connection refused" in typed(live, "describe pod a")


def test_an_error_names_the_argument_that_caused_it(live: LiveCluster) -> None:
    """A message that blames another argument sends the learner the wrong way."""
    start(live, "a", image="busybox", args=["sleep", "1d"], securityContext={"runAsUser": 7})
    expected = {
        "sleep 2 '&&' echo": "sleep: invalid number '&&'",
        "mv /etc/passwd /tmp/a": "mv: can't rename '/etc/passwd': Permission denied",
        "rm /etc/passwd > /tmp/log": "rm: can't remove '/etc/passwd': Permission denied",
        "touch x /tmp/y 2>&1": "touch: x: Permission denied",
        "cp /etc/passwd /": "cp: can't create '/passwd': Permission denied",
        "echo > x 2> /tmp/log": "sh: can't create x: Permission denied",
        "mkdir /x 2> /dev/null || echo quiet": "quiet",
    }
    for command, message in expected.items():
        assert typed(live, f'exec a -- sh -c "{command}"').splitlines()[0] == message


def test_every_way_to_write_reports_a_missing_folder(live: LiveCluster) -> None:
    """A forgotten volume mount must not look like a success, wherever its path is."""
    scripts = {
        "/var/log/app": "while true; do date >> /var/log/app/a; sleep 5; done",
        "/loop": "for i in 1 2; do echo $i; done > /loop/a",
        "/empty": "> /empty/a",
        "/tee": "date | tee /tee/a",
        "/copy": "cp /etc/passwd /copy/a",
        "/outer": "mkdir /outer/inner",
        "/page": "wget -qO /page/a example.com",
    }
    for number, (folder, script) in enumerate(scripts.items()):
        start(live, f"p{number}", image="busybox", args=["sh", "-c", f"{script}; sleep 1d"])
        if folder.startswith("/var/"):  # the real image may have this folder
            assert f'missing folder "{folder}"' in typed(live, f"describe pod p{number}")
        else:
            log = typed(live, f"logs p{number}")
            assert "No such file" in log or "nonexistent directory" in log, script
    script = "mkdir -p /a/b; date > /a/b/c; cp -r /a /d; date | tee /dev/stderr; sleep 1d"
    start(live, "right", image="busybox", args=["sh", "-c", script])
    assert "Simplified" not in typed(live, "describe pod right")


def test_wget_does_not_replace_a_page_unless_it_is_asked_to(live: LiveCluster) -> None:
    """The second test of a connection fails in BusyBox, although the server has answered."""
    typed(live, "run a --image=nginx:alpine")
    assert "saved" in typed(live, "exec a -- wget localhost --timeout 2")
    assert "can't open 'index.html': File exists" in typed(live, "exec a -- wget localhost -T 2")
    for option in ("-O index.html", "-O-", "--spider", "-c"):
        assert "File exists" not in typed(live, f"exec a -- wget {option} localhost")


def test_a_copy_does_not_lock_out_its_user(live: LiveCluster) -> None:
    """A folder gets its mode after its files, and only from its owner."""
    prepare = "mkdir /tmp/a; echo copied > /tmp/a/f; chmod 500 /tmp/a"
    script = f"{prepare}; cp -r /tmp/a /tmp/b; cp -a /tmp/b/. /tmp; cat /tmp/f; sleep 1d"
    user = {"runAsUser": 1000}
    start(live, "a", image="busybox", args=["sh", "-c", script], securityContext=user)
    assert typed(live, "logs a").splitlines()[0] == "copied"
    assert "belongs to another user" in typed(live, "describe pod a")


def test_an_incomplete_copy_has_a_notice(live: LiveCluster) -> None:
    """Only files of the image can be missing from a copy."""
    for name, source in {"a": "/etc/nginx/*", "b": "/usr/share/nginx/html"}.items():
        start(live, name, image="nginx", args=["sh", "-c", f"cp -r {source} /tmp; sleep 1d"])
    assert "may copy more" in typed(live, "describe pod a")
    assert "may copy more" not in typed(live, "describe pod b")


def test_nginx_starts_with_a_copy_of_its_configuration(live: LiveCluster) -> None:
    """The copy has every file that `nginx.conf` includes."""
    copy = {"name": "copy", "image": "nginx", "command": ["cp", "-r", "/etc/nginx/.", "/copy"]}
    web = {"name": "web", "image": "nginx"}
    spec = {
        "initContainers": [{**copy, "volumeMounts": [{"name": "v", "mountPath": "/copy"}]}],
        "containers": [{**web, "volumeMounts": [{"name": "v", "mountPath": "/etc/nginx"}]}],
        "volumes": [{"name": "v", "emptyDir": {}}],
    }
    overrides = json.dumps({"spec": spec})
    typed(live, f"run web --image=nginx --overrides='{overrides}'", wait_s=20)
    assert "Welcome to nginx" in typed(live, "exec web -c web -- curl -s localhost")
