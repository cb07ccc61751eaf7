"""Tests for what containers do in a served cluster: the classic mistakes with well-known images,
and the rule for unknown ones.
"""

import json
import shlex
from typing import Any

from k8sedu.kube.sim.live import LiveCluster
from k8sedu.kube.sim.serving.forwarding import PodConnection
from k8sedu.kube.sim.settings import Settings

SETTINGS = Settings(nodes=1, etcd_members=0, requests_per_s=0, system_objects=True)


def pod(name: str, image: str, spec: dict[str, Any] | None = None, **container: Any) -> str:
    """Return a Pod with one container, and a Service whose ports keep their numbers."""
    meta = {"name": name, "labels": {"app": name}}
    containers = [{"name": "app", "image": image, **container}]
    ports = [{"name": f"p{port}", "port": port} for port in (80, 3000, 3001, 6379, 8080)]
    specs = {
        "Pod": {"containers": containers, **(spec or {})},
        "Service": {"selector": {"app": name}, "ports": ports},
    }
    return "\n---\n".join(
        json.dumps({"apiVersion": "v1", "kind": kind, "metadata": meta, "spec": body})
        for kind, body in specs.items()
    )


class Served:
    """A cluster that has run these manifests and the Pod `client` for half a minute."""

    def __init__(
        self, *manifests: str, lines: tuple[str, ...] = (), settings: Settings = SETTINGS
    ) -> None:
        text = "\n---\n".join([pod("client", "busybox", args=["sleep", "3600"]), *manifests])
        self.live = LiveCluster(settings, seed=0, files={"all.yaml": text})
        timed = [f"at 0s {line}" for line in (*lines, "apply -f all.yaml")]
        self.live.go_on(timed, until_us=30_000_000)

    def wait(self, seconds: int) -> None:
        """Let time pass."""
        self.live.go_on(until_us=self.live.now_us + seconds * 1_000_000)

    def ask(self, line: str) -> str:
        """Return what kubectl prints."""
        printed = self.live.ask(line)
        assert printed is not None
        return "\n".join(printed.lines)

    def state(self, name: str) -> str:
        """Return the columns READY and STATUS of a Pod."""
        return " ".join(self.ask(f"get pod {name} --no-headers").split()[1:3])

    def run(self, name: str, command: str) -> str:
        """Return what a command prints in a Pod, with its errors."""
        kubelet = self.live.cluster.kubelets.on["node-1"]
        uid = next(uid for uid, found in kubelet.pods.items() if found.name == name)
        output = kubelet.execute(uid, "app", ["sh", "-c", command])
        assert output is not None
        return output.text + output.error

    def notices(self, name: str, command: str) -> str:
        """Return the notices that `kubectl exec` prints about a command."""
        lines = self.live.type(f"exec {name} -- sh -c {shlex.quote(command)}").problem.splitlines()
        return "\n".join(line for line in lines if line.startswith("k8sedu: "))

    def guesses(self, name: str) -> list[str]:
        """Return the messages of a Pod's `Simplified` events, each as often as it has occurred."""
        self.wait(1)
        events = json.loads(self.ask("get events --field-selector reason=Simplified -o json"))
        own = (each for each in events["items"] if each["involvedObject"]["name"].startswith(name))
        return [event["message"] for event in own for _ in range(event["count"])]


def test_a_server_on_loopback_answers_only_its_own_pod() -> None:
    """Services and probes connect to the Pod's IP address."""
    site = "server { listen 127.0.0.1:80; listen 8080; return 200 private; }"
    volumes = {"volumes": [{"name": "site", "configMap": {"name": "site"}}]}
    mounts = [{"name": "site", "mountPath": "/etc/nginx/conf.d"}]
    probe = {"httpGet": {"port": 80}}
    served = Served(
        pod("web", "nginx", volumes, volumeMounts=mounts),
        pod("probed", "nginx", volumes, volumeMounts=mounts, readinessProbe=probe),
        pod("cache", "redis", args=["redis-server", "--bind", "127.0.0.1"]),
        lines=(f"create configmap site --from-literal='default.conf={site}'",),
    )
    assert served.run("web", "curl -s localhost; curl -s 127.0.0.1") == "privateprivate"
    assert "(7) Failed to connect" in served.run("web", "curl $(hostname -i)")
    assert "Connection refused" in served.run("client", "wget -qO- web")
    assert served.run("client", "wget -qO- web:8080") == "private"
    assert served.state("probed") == "0/1 Running"
    assert served.run("cache", "redis-cli ping") == "PONG"
    assert served.run("client", "nc -z cache 6379; echo $?") == "1"


def test_nginx_needs_three_capabilities() -> None:
    """Without CHOWN it exits, and without SETGID or SETUID it has no workers."""

    def nginx(name: str, *added: str, image: str = "nginx") -> str:
        return pod(name, image, securityContext={"capabilities": {"drop": ["ALL"], "add": added}})

    served = Served(
        nginx("none"),
        nginx("some", "CHOWN"),
        nginx("enough", "CHOWN", "SETGID", "SETUID"),
        nginx("other", image="nginxinc/nginx-unprivileged"),
    )
    assert served.state("none") in {"0/1 Error", "0/1 CrashLoopBackOff"}
    assert 'client_temp", 101) failed (1: Operation not permitted)' in served.ask("logs none")
    assert served.state("some") == "1/1 Running"
    assert "setgid(101) failed (1: Operation not permitted)" in served.ask("logs some")
    assert "timed out" in served.run("client", "wget -qO- some")
    assert "Welcome to nginx" in served.run("client", "wget -qO- enough")
    assert "Welcome to nginx" in served.run("client", "wget -qO- other:8080")


def test_an_unknown_image_listens_on_the_ports_that_it_declares() -> None:
    """A wrong port fails, a container without ports answers, and each guess is reported once."""
    ports = [{"containerPort": 3000}]
    served = Served(
        pod("api", "shop/api:1", ports=ports),
        pod("probed", "shop/api:1", ports=ports, readinessProbe={"tcpSocket": {"port": 3001}}),
        pod("web", "web:1"),
        pod("told", "told:1", ports=ports),
        pod("chart", "bitnami/nginx", ports=ports, securityContext={"runAsUser": 1001}),
        lines=("image told:1 listens on 8080",),
    )
    assert served.run("client", "wget -qO- api:3000") == "api answers (shop/api:1)"
    assert served.run("client", "wget -qO- chart:3000") == "chart answers (bitnami/nginx)"
    assert [guess.rpartition("that it ")[2] for guess in served.guesses("api")] == [
        "runs until it is stopped; a wrong name or tag goes unnoticed"
    ]
    assert served.guesses("web") == []
    for _ in range(2):
        assert "Connection refused" in served.run("client", "wget -qO- api:3001")
        assert served.run("client", "wget -qO- web:8080") == "web answers (web:1)"
    closed = "listens only on its declared ports (3000), so port 3001 is closed"
    assert sum(guess.endswith(closed) for guess in served.guesses("api")) == 1
    assert ["listens on port 8080" in guess for guess in served.guesses("web")] == [True]
    assert served.state("probed") == "0/1 Running"
    assert sum(guess.endswith(closed) for guess in served.guesses("probed")) == 1
    assert served.run("client", "wget -qO- told:8080") == "told answers (told:1)"
    assert "Connection refused" in served.run("client", "wget -qO- told:3000")
    assert served.guesses("told") == served.guesses("client") == []


def test_only_tasks_end_by_themselves() -> None:
    """A restart policy does not end a program, and the end of a Job is reported as a guess."""
    served = Served(
        pod("never", "shop/api:1", {"restartPolicy": "Never"}),
        pod("failure", "shop/api:1", {"restartPolicy": "OnFailure"}, command=["/api"]),
        pod("script", "python", {"restartPolicy": "Never"}, command=["python", "job.py"]),
        pod("probed", "shop/api:1", readinessProbe={"exec": {"command": ["/ready"]}}),
        lines=("create job report --image=report:1",),
    )
    assert served.state("never") == served.state("failure") == "1/1 Running"
    assert served.state("script") == "0/1 Completed"
    assert len(served.guesses("script")) == 1
    assert "Complete" in served.ask("get job report --no-headers")
    assert served.guesses("report") == [
        'this simulation does not know the image "report:1", and assumes that it succeeds after 5 s'
    ]
    assert any("cannot evaluate the readiness probe" in each for each in served.guesses("probed"))


def test_init_steps_may_use_the_files_of_an_unknown_image() -> None:
    """They succeed with an event. A failure that does not depend on the image stays a failure."""
    scripts = {
        "copy": "cp /bin/tool /shared/tool; chmod +x /shared/tool",
        "source": ". /opt/lib.sh; cd /app; cp -r static/* /shared; sh /opt/setup.sh",
        "check": "test -f /opt/tool || exit 3",
        "exit": "exit 1",
        "volume": "cat /shared/missing",
        "known": "cp /bin/tool /shared/tool",
    }

    def with_step(name: str) -> str:
        mounts = [{"name": "shared", "mountPath": "/shared"}]
        step = {
            "name": "step",
            "image": "busybox" if name == "known" else "shop/tool:1",
            "command": ["sh", "-ec", scripts[name]],
            "volumeMounts": mounts,
        }
        spec = {"initContainers": [step], "volumes": [{"name": "shared", "emptyDir": {}}]}
        return pod(name, "app:1", spec, volumeMounts=mounts)

    served = Served(*map(with_step, scripts))
    running = [name for name in scripts if served.state(name) == "1/1 Running"]
    assert running == ["copy", "source", "check"]
    about_steps = {
        name: [guess for guess in served.guesses(name) if "wrong name or tag" not in guess]
        for name in scripts
    }
    assert [name for name in scripts if about_steps[name]] == [*running, "known"]
    assert 'does not know "/bin/tool" in the image "shop/tool:1"' in about_steps["copy"][0]


def scripted(name: str, image: str, script: str, probe: str, **more: Any) -> str:
    """Return a Pod that runs one script and has another as its readiness probe."""
    readiness = {"exec": {"command": ["sh", "-c", probe]}}
    return pod(name, image, command=["bash", "-ec", script], readinessProbe=readiness, **more)


def test_a_probe_may_depend_on_an_unknown_program() -> None:
    """Its failure is not trusted, and an event says so. Other failures remain failures."""
    probe = "test -f /tmp/started"
    served = Served(
        scripted("worker", "shop/worker:1", "exec consume", probe),
        scripted("idle", "shop/worker:1", "sleep 3600", probe),
        scripted("fixed", "shop/worker:1", "exec consume", "exit 1"),
    )
    assumed = "this simulation cannot evaluate the readiness probe, and assumes that it succeeds"
    assert served.state("worker") == "1/1 Running"
    assert assumed in served.guesses("worker")
    for name in ("idle", "fixed"):
        assert served.state(name) == "0/1 Running"
        assert assumed not in served.guesses(name)


def mounted(name: str, image: str, volumes: dict[str, Any], **container: Any) -> str:
    """Return a Pod that mounts volumes, given as folder → source."""
    names = {folder: f"v{place}" for place, folder in enumerate(volumes)}
    spec = {"volumes": [{"name": names[folder], **source} for folder, source in volumes.items()]}
    mounts = [{"name": volume, "mountPath": folder} for folder, volume in names.items()]
    return pod(name, image, spec, volumeMounts=mounts, **container)


EMPTY_DIR: dict[str, Any] = {"emptyDir": {}}
LABELS = {"items": [{"path": "labels", "fieldRef": {"fieldPath": "metadata.labels"}}]}
ASLEEP = ["sleep", "3600"]


def test_exec_says_where_a_real_container_may_differ() -> None:
    """No pipe or redirection hides a notice, and an exact command has none."""
    private = {"/info": {"downwardAPI": {**LABELS, "defaultMode": 0o400}}}
    volumes = {**private, "/node": {"hostPath": {"path": "/srv"}}, "/own": EMPTY_DIR}
    user = mounted("user", "busybox", volumes, args=ASLEEP, securityContext={"runAsUser": 7})
    served = Served(pod("web", "nginx"), pod("api", "shop/api:1"), user)
    expected = {
        ("client", "echo one | grep -o on 2>/dev/null"): 'ignores -o in "grep"',
        ("client", "x=$(env A=1 find /tmp -mtime 1)"): 'ignores -mtime in "find"',
        ("client", "netstat -tln 2>&1 | wc -l"): '"netstat" does nothing',
        ("client", "curl web"): '"busybox" comes without "curl"',
        ("client", "ping -c 1 192.0.2.1"): "applies no NetworkPolicies",
        ("client", "nslookup web 192.0.2.1"): "ignores the options and the server",
        ("client", "cat /proc/meminfo"): 'may have more at "/proc/meminfo"',
        ("web", "wget -qO- localhost"): '"nginx" comes without "wget"',
        ("web", "perl -v"): 'does not have "perl"',
        ("web", "ps"): "does not show the worker processes",
        ("web", "curl -d @body localhost"): "ignores the file @body",
        ("api", "id"): "does not know the programs, files and users",
        ("user", "echo a > /node/a"): "only root can write to a new hostPath",
    }
    for (name, command), notice in expected.items():
        assert notice in served.notices(name, command), command
    assert not served.notices("client", "wget -qO- web | grep -i welcome; cat /tmp/no; ls -l /tmp")
    assert not served.notices("user", "echo a > /own/a; cat /own/a /own/b /info/none")
    assert not served.notices("web", "curl -s localhost")
    assert not served.guesses("client")


def test_a_missing_token_is_no_guess() -> None:
    """This command is the usual proof that `automountServiceAccountToken: false` works."""
    served = Served(pod("bare", "busybox", {"automountServiceAccountToken": False}, args=ASLEEP))
    assert not served.notices("bare", "ls /var/run/secrets/kubernetes.io/serviceaccount/")
    assert "may have more" in served.notices("bare", "ls /var/run/other")


def test_ps_says_that_it_omits_the_programs_of_a_script() -> None:
    """In a real BusyBox, `sleep` replaces the shell and becomes process 1."""
    script = pod("script", "busybox", command=["sh", "-c", "sleep 3600"])
    served = Served(script, pod("plain", "busybox", command=ASLEEP))
    assert "may replace the shell" in served.notices("script", "ps | grep sleep")
    assert not served.notices("plain", "ps")


def test_a_client_learns_that_a_port_is_a_guess() -> None:
    """The events of the server are not what a user of `wget` reads."""
    ports = [{"containerPort": 3000}]
    served = Served(pod("api", "shop/api:1", ports=ports), pod("web", "nginx"))
    assert "port 3000 is open" in served.notices("client", "wget -qO- api:3000")
    assert "port 3001 is closed" in served.notices("client", "nc -z api 3001")
    assert not served.notices("client", "wget -qO- web:3001")
    assert "they time out" in served.notices("client", "wget -qO- web:81")


def test_a_client_outside_learns_that_a_response_is_made_up() -> None:
    """Node ports and `kubectl port-forward` have no stderr, so the notice is in the body."""
    served = Served(pod("api", "shop/api:1"), pod("web", "nginx"))
    cluster = served.live.cluster
    pods = {each.name: each for each in cluster.kubelets.on["node-1"].running}

    def response(name: str) -> str:
        connection = PodConnection(cluster.curl, pods[name], 80, "192.0.2.1:40000")
        return connection.receive(b"GET / HTTP/1.1\r\n\r\n").decode()

    head, _, body = response("api").partition("\r\n\r\n")
    assert body.startswith("api answers (shop/api:1)\nk8sedu: ")
    assert "any response is made up" in body
    assert f"Content-Length: {len(body)}" in head
    assert "Welcome to nginx" in response("web")
    assert "k8sedu" not in response("web")


def test_nslookup_says_where_a_newer_busybox_differs() -> None:
    """Only a name that needs a search domain has a notice, and only after BusyBox 1.28."""
    served = Served(pod("web", "nginx"), pod("old", "busybox:1.28", args=ASLEEP))
    assert "fails with NXDOMAIN" in served.notices("client", "nslookup web.default")
    assert "fails with NXDOMAIN" in served.notices("client", "nslookup kubernetes.default.svc")
    assert "may exit with 1" in served.notices("client", "nslookup web")
    for name in ("web.default.svc.cluster.local", "missing.default", "example.com"):
        assert "NXDOMAIN" not in served.notices("client", f"nslookup {name}"), name
    assert not served.notices("old", "nslookup web.default")


def claimed(name: str, **source: Any) -> list[str]:
    """Return a PersistentVolume, its claim, and a Pod that mounts the claim at /data."""
    size = {"storage": "1Gi"}
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": name}
    specs = {
        "PersistentVolume": {**common, "capacity": size, **source},
        "PersistentVolumeClaim": {**common, "resources": {"requests": size}},
    }
    volumes = {"/data": {"persistentVolumeClaim": {"claimName": name}}}
    storage = [
        json.dumps({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
        for kind, spec in specs.items()
    ]
    return [*storage, mounted(name, "busybox", volumes, args=ASLEEP)]


def test_a_host_path_behind_a_claim_says_that_real_nodes_do_not_share_it() -> None:
    """A volume that is tied to one node, or that is on the network, behaves as a real one does."""
    folder = {"path": "/srv/notes"}
    node = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]}
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [node]}]}}
    served = Served(
        *claimed("loose", hostPath=folder),
        *claimed("tied", hostPath={"path": "/srv/tied"}, nodeAffinity=affinity),
        *claimed("remote", nfs={"server": "192.0.2.1", **folder}),
        settings=Settings(nodes=2, etcd_members=0, requests_per_s=0, system_objects=True),
    )
    for command in ("echo a > /data/a", "cat /data/a"):
        assert 'shares the hostPath "/srv/notes"' in served.notices("loose", command)
    for name in ("tied", "remote"):
        assert served.state(name) == "1/1 Running"
        assert not served.notices(name, "echo a > /data/a")


def test_logs_repeat_the_guesses_about_their_container() -> None:
    """An empty log or a crash must not pass for that of the real image."""
    copies = pod("copy", "nginx", command=["cp", "/etc/nginx/fastcgi_params", "/tmp"])
    served = Served(pod("api", "shop/api:1"), pod("web", "nginx"), copies)
    names = ("api", "copy", "web", "client")
    warnings = {name: served.live.type(f"logs {name}").problem for name in names}
    assert 'does not know what "shop/api:1" writes to its log' in warnings["api"]
    assert 'Warning: this simulation models few files; the real "nginx"' in warnings["copy"]
    assert warnings["web"] == warnings["client"] == ""


def test_more_classic_mistakes_have_their_real_effect() -> None:
    """Each broken Pod has a repaired twin."""
    cache = {"/var/cache/nginx": EMPTY_DIR}
    read_only = {"readOnlyRootFilesystem": True}
    password = [{"name": "MARIADB_ROOT_PASSWORD", "value": "secret"}]
    served = Served(
        mounted("read-only", "nginx", cache, securityContext=read_only),
        mounted("user", "nginx", cache, securityContext={"runAsUser": 101}),
        mounted("hardened", "nginx", {**cache, "/var/run": EMPTY_DIR}, securityContext=read_only),
        pod("open", "mariadb"),
        pod("locked", "mariadb", env=password),
        pod("root", "python:3.12", command=ASLEEP, securityContext={"runAsNonRoot": True}),
        pod("rootless", "nginxinc/nginx-unprivileged", securityContext={"runAsNonRoot": True}),
        pod("typo", "busyboxx", command=ASLEEP),
        pod("cache", "redis", args=["--bind", "127.0.0.1"]),
    )
    assert 'nginx.pid" failed (30: Read-only' in served.ask("logs read-only")
    assert 'nginx.pid" failed (13: Permission' in served.ask("logs user")
    assert "MARIADB_ROOT_PASSWORD" in served.ask("logs open")
    assert served.state("root") == "0/1 CreateContainerConfigError"
    assert served.state("typo") in {"0/1 ErrImagePull", "0/1 ImagePullBackOff"}
    assert served.run("client", "nc -z cache 6379 || echo closed") == "closed"
    assert served.run("rootless", "id -u") == "101"
    for name in ("hardened", "locked", "rootless"):
        assert (served.state(name), served.guesses(name)) == ("1/1 Running", [])


def test_a_start_that_a_real_container_may_not_survive_is_a_guess() -> None:
    """The Pod runs, and an event names the doubtful part of its manifest."""
    from_map = [{"configMapRef": {"name": "none", "optional": True}}]
    tls = {"httpGet": {"port": 80, "scheme": "HTTPS"}}
    node = {"/data": {"hostPath": {"path": "/srv/site", "type": "Directory"}}}
    doubtful = {
        "envFrom sets POSTGRES_PASSWORD": pod("a", "postgres:17", envFrom=from_map),
        "envFrom sets MYSQL_ROOT_PASSWORD": pod("b", "mysql", envFrom=from_map),
        "works without root": pod("d", "httpd", securityContext={"runAsUser": 7}),
        "passes runAsNonRoot": pod("e", "shop/api:1", securityContext={"runAsNonRoot": True}),
        "directives are valid": mounted("f", "nginx", {"/etc/nginx/conf.d": EMPTY_DIR}),
        'it has "/srv/site"': mounted("g", "busybox", node, args=ASLEEP),
        "HTTPS probes": pod("h", "nginx", args=["nginx", "-g", "daemon off;"], readinessProbe=tls),
        "look for it on Docker Hub": pod("i", "nginx-wrong"),
        "needs subPath": mounted("j", "nginx", {"/usr/share/nginx/html/index.html": EMPTY_DIR}),
        'hides "/bin"': mounted("k", "busybox", {"/bin": EMPTY_DIR}, args=ASLEEP),
    }
    served = Served(*doubtful.values())
    for name, guess in zip("abdefghijk", doubtful, strict=True):
        assert served.state(name) == "1/1 Running", guess
        assert guess in " ".join(served.guesses(name))


def test_commands_see_the_security_context_and_the_hosts_file() -> None:
    """These are the commands with which students check such fields."""
    admin = {"capabilities": {"add": ["NET_ADMIN"]}, "readOnlyRootFilesystem": True}
    aliases = {"hostAliases": [{"ip": "192.0.2.7", "hostnames": ["shop"]}]}
    served = Served(
        pod("admin", "busybox", aliases, args=ASLEEP, securityContext=admin),
        pod("guest", "busybox", args=ASLEEP, securityContext={"runAsUser": 65534}),
    )
    assert "not permitted" in served.run("client", "ip link set eth0 down")
    assert served.run("admin", "ip link add d0 type dummy && echo done") == "done"
    assert "Read-only file system" in served.run("admin", "sysctl -w vm.max_map_count=1")
    assert served.run("admin", "mount | head -1") == "overlay on / type overlay (ro,relatime)"
    assert "192.0.2.7:80" in served.run("admin", "nc -zv shop 80")
    assert served.run("guest", "whoami") == "nobody"


def test_a_redis_client_learns_why_it_gets_no_data() -> None:
    """A wrong name, a closed port and a policy differ, and what is not simulated has a notice."""
    script = "sleep 9; redis-cli -h replica info; redis-cli -h other ping; sleep 99"
    spec = {"podSelector": {"matchLabels": {"app": "locked"}}}
    policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": spec}
    served = Served(
        pod("replica", "redis", args=["redis-server", "--replicaof", "primary", "6379"]),
        pod("locked", "redis"),
        pod("other", "shop/cache:1"),
        pod("shell", "redis", command=["sh", "-c", script]),
        json.dumps({**policy, "metadata": {"name": "deny"}}),
    )
    assert served.run("shell", "redis-cli -h typo ping").endswith("Name or service not known")
    assert served.run("shell", "redis-cli -h replica -p 80 ping").endswith("Connection refused")
    assert served.run("shell", "redis-cli -h locked ping").endswith("Connection timed out")
    guesses = " ".join(served.guesses("shell"))
    assert "does not replicate Redis data" in guesses
    assert "knows only the Redis commands" in guesses
    assert '"shop/cache:1", and assumes that port 6379 is open' in guesses


def test_a_sidecar_reads_the_log_files_of_nginx() -> None:
    """A volume hides the links to the container's output, so nginx writes real files."""
    mounts = [{"name": "logs", "mountPath": "/var/log/nginx"}]
    tail = ["tail", "-f", "/var/log/nginx/access.log"]
    containers = [
        {"name": "app", "image": "nginx", "volumeMounts": mounts},
        {"name": "tail", "image": "busybox", "args": tail, "volumeMounts": mounts},
    ]
    spec = {"containers": containers, "volumes": [{"name": "logs", **EMPTY_DIR}]}
    served = Served(pod("web", "nginx", spec))
    served.run("client", "wget -qO- web")
    assert served.state("web") == "2/2 Running"
    assert '"GET / HTTP/1.1" 200' in served.ask("logs web -c tail")
    assert "GET /" not in served.ask("logs web -c app")


def test_servers_end_if_they_detach_or_their_port_is_taken() -> None:
    """Only the second of two containers with the same port fails."""

    def pair(first: str, second: str) -> str:
        containers = [{"name": "app", "image": first}, {"name": "second", "image": second}]
        return pod(f"{first}-{second}", first, {"containers": containers})

    daemon = pod("daemon", "nginx", {"restartPolicy": "Never"}, command=["nginx"])
    served = Served(pair("nginx", "httpd"), pair("redis", "redis"), pair("nginx", "redis"), daemon)
    for name in ("nginx-httpd", "redis-redis"):
        assert served.state(name).startswith("1/2")
        assert "Address already in use" in served.ask(f"logs {name} -c second")
    assert served.state("nginx-redis") == "2/2 Running"
    assert served.state("daemon") == "0/1 Completed"


def test_postgres_needs_a_password() -> None:
    """A password file or the method `trust` also works, and another program needs none."""
    served = Served(
        pod("bare", "postgres:alpine"),
        pod("a", "postgres", env=[{"name": "POSTGRES_PASSWORD", "value": "secret"}]),
        pod("b", "postgres", env=[{"name": "POSTGRES_PASSWORD_FILE", "value": "/etc/hostname"}]),
        pod("c", "postgres", env=[{"name": "POSTGRES_HOST_AUTH_METHOD", "value": "trust"}]),
        pod("d", "postgres", args=ASLEEP),
    )
    assert served.state("bare") in {"0/1 Error", "0/1 CrashLoopBackOff"}
    assert "superuser password is not specified" in served.ask("logs bare")
    assert {served.state(name) for name in "abcd"} == {"1/1 Running"}


def test_pulls_probes_and_limits_that_may_fail_are_guesses() -> None:
    """An image that no registry can have fails without a guess."""
    small = {"limits": {"memory": "20Mi"}}
    password = [{"name": "MYSQL_ROOT_PASSWORD", "value": "secret"}]
    doubtful = {
        "ErrImageNeverPull": pod("a", "web:1", imagePullPolicy="Never"),
        "checks no imagePullSecrets": pod("b", "registry.example.com/busybox", command=ASLEEP),
        "answer gRPC probes": pod("d", "memcached", readinessProbe={"grpc": {"port": 11211}}),
        "fits into 20Mi": pod("e", "mysql", env=password, resources=small),
        "passes no input": pod("f", "busybox", args=["sh", "-c", "read a; sleep 1d"], stdin=True),
        "fits into 2Mi": pod("g", "busybox", args=ASLEEP, resources={"limits": {"memory": "2Mi"}}),
    }
    served = Served(*doubtful.values(), pod("x", "nginx:1.25.99"), pod("y", "does-not-exist:1"))
    for name, guess in zip("abdefg", doubtful, strict=True):
        assert guess in " ".join(served.guesses(name))
    assert all("Pull" in served.state(name) for name in "xy")


def test_a_debug_container_says_why_it_waits() -> None:
    """Its status names a failed pull, like that of any other container."""
    served = Served(pod("web", "nginx"))
    served.live.type("debug web --image=ngnix -c tools")
    served.wait(30)
    assert "Pull" in served.ask("get pod web -o jsonpath={.status.ephemeralContainerStatuses}")


def test_a_shell_says_when_it_is_more_lenient_than_a_real_one() -> None:
    """Each of these mistakes would otherwise look like a success."""
    served = Served(pod("web", "nginx"))
    expected = {
        ("client", "echo a > /var/app/log"): 'creates the missing folder "/var/app"',
        ("client", "set -ex"): 'ignores -x in "set"',
        ("client", "hostname other"): "does not change the hostname",
        ("client", "wget -qO- example.com/none"): "makes up its response",
        ("web", "sed -i s/80/81/ /etc/nginx/conf.d/default.conf"): "without a reload",
    }
    for (name, command), notice in expected.items():
        assert notice in served.notices(name, command), command
    assert not served.notices("client", "mkdir /a; echo true > /a/b; chmod +x /a/b; /a/b 2>&1")


def test_a_hardened_container_shows_its_settings() -> None:
    """It has no files of a service account, and does not own those of its image."""
    security = {
        "runAsUser": 7,
        "allowPrivilegeEscalation": False,
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    spec = {"automountServiceAccountToken": False}
    served = Served(pod("safe", "busybox", spec, args=ASLEEP, securityContext=security))
    namespace = "cat /var/run/secrets/kubernetes.io/serviceaccount/namespace"
    assert served.run("client", namespace) == "default"
    assert "No such file" in served.run("safe", namespace)
    status = "grep -E 'NoNewPrivs|Seccomp' /proc/1/status | cut -f2"
    assert [served.run(name, status) for name in ("safe", "client")] == ["1\n2", "0\n0"]
    assert served.run("safe", "stat -c %U:%G /etc/passwd") == "root:root"


def test_a_probe_that_nginx_forwards_is_a_guess() -> None:
    """Nothing listens behind this proxy, so the real Pod would not be ready."""
    site = "server { listen 80; location / { proxy_pass http://127.0.0.1:9; } }"
    meta, data = {"name": "site"}, {"default.conf": site}
    served = Served(
        json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": data}),
        pod(
            "web",
            "nginx",
            {"volumes": [{"name": "site", "configMap": meta}]},
            volumeMounts=[{"name": "site", "mountPath": "/etc/nginx/conf.d"}],
            readinessProbe={"httpGet": {"port": 80}},
        ),
    )
    assert '"http://127.0.0.1:9" answers a forwarded probe' in "\n".join(served.guesses("web"))


def test_an_eviction_for_a_storage_limit_sets_no_disruption_target() -> None:
    """A Job's failure policy that ignores disruptions must count this failure."""
    limits = {"limits": {"ephemeral-storage": "1Mi"}}
    lines = ("image shop/api:1 writes 1Mi/s to /data",)
    served = Served(pod("full", "shop/api:1", resources=limits), lines=lines)
    status = json.loads(served.ask("get pod full -o json"))["status"]
    assert status["reason"] == "Evicted"
    assert "DisruptionTarget" not in {condition["type"] for condition in status["conditions"]}
