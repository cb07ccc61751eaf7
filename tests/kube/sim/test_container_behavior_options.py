"""Tests for the options of the programs in a served cluster: each one works or causes a notice."""

import json

import pytest

from k8sedu.kube.images.shell.ignored_options import CHECKED, ignored_options
from tests.kube.sim.test_container_behavior import ASLEEP, EMPTY_DIR, Served, mounted, pod

FULL_NAME = "web.default.svc.cluster.local"


@pytest.fixture(scope="module")
def served() -> Served:
    """Return a cluster with a server, and a Pod that has three kinds of volumes."""
    volumes = {
        "/data": EMPTY_DIR,
        "/settings": {"configMap": {"name": "none", "optional": True}},
        "/secret": {"secret": {"secretName": "none", "optional": True}},
    }
    tools = mounted("tools", "busybox", volumes, args=ASLEEP)
    return Served(pod("web", "nginx"), tools)


@pytest.mark.parametrize("program", sorted(CHECKED))
def test_every_program_reports_an_option_that_it_does_not_know(program: str) -> None:
    """The rule needs no entry for a program."""
    assert ignored_options([program, "--unheard-of", "-J"]) == ["--unheard-of", "-J"]


@pytest.mark.parametrize(
    ("command", "notice"),
    [
        ("curl -s web web/other", 'requests only the first URL of "curl"'),
        ("curl --resolve shop:80:192.0.2.1 web", 'ignores --resolve in "curl"'),
        ("curl -su ann:key web", 'ignores -u in "curl"'),
        ("echo a | awk -v n=1 '{print n}'", 'ignores -v in "awk"'),
        ("mkdir -v /tmp/a", 'ignores -v in "mkdir"'),
        ("tar -czf /tmp/a.tgz /data", 'ignores -z in "tar"'),
        ("[ -O /etc/hosts ]", "does not check file permissions"),
        ("ip neigh", 'does not have "ip neigh"'),
        ("dig +trace web", 'ignores +trace in "dig"'),
        ("dig @192.0.2.1 web", 'ignores @192.0.2.1 in "dig"'),
        ("dig TXT web", "no DNS records of type TXT"),
    ],
)
def test_an_option_without_effect_is_named(served: Served, command: str, notice: str) -> None:
    """Each of these commands would otherwise seem to have done what it says."""
    assert notice in served.notices("client", command)


@pytest.mark.parametrize(
    "command",
    [
        "wget -qO- -T 2 --spider web",
        "echo -x | cut -dx -f -1 | head -n1 | tail -1 | base64 -w0 | base64 --decode",
        "nc -zvw2 web 80",
        "date -Iseconds; ip -4 a; ip link; ip route",
        "touch /tmp/b; chmod -x /tmp/b; [ -f /tmp/b ] && rm -rf /tmp/b",
    ],
)
def test_a_supported_option_has_no_notice(served: Served, command: str) -> None:
    """The value of an option is not taken for more options."""
    assert not served.notices("client", command)


def test_dig_reads_its_question_in_any_order(served: Served) -> None:
    """The type may precede the name, follow it, or be the value of `-t`."""
    name = f"_p80._tcp.{FULL_NAME}"
    for question in (f"SRV {name}", f"{name} srv", f"-t SRV {name}", f"{name} IN SRV"):
        assert served.run("client", f"dig +short {question}") == f"0 100 80 {FULL_NAME}."
    assert served.run("client", f"dig +short -x $(dig +short {FULL_NAME})") == f"{FULL_NAME}."


def test_dig_applies_the_search_domains_only_on_request(served: Served) -> None:
    """A name that exists with another type is not NXDOMAIN."""
    assert "NXDOMAIN" in served.run("client", "dig web")
    assert served.run("client", "dig +short +search web").startswith("10.")
    assert "NOERROR" in served.run("client", f"dig AAAA {FULL_NAME}")


def test_df_shows_only_the_file_system_of_each_path(served: Served) -> None:
    """A Secret is in memory, and a ConfigMap on the node's disk."""
    served.run("tools", "touch /data/a /database")
    rows = served.run("tools", "df /data/a /database /settings /secret").splitlines()[1:]
    assert [(row.split()[0], row.split()[-1]) for row in rows] == [
        ("/dev/sda1", "/data"),
        ("overlay", "/"),
        ("/dev/sda1", "/settings"),
        ("tmpfs", "/secret"),
    ]


def test_a_silent_curl_prints_its_error_only_on_request(served: Served) -> None:
    """The exit code is the same."""
    assert served.run("web", "curl -s nowhere; echo $?") == "6"
    assert "(6) Could not resolve host" in served.run("web", "curl -sS nowhere")


def test_a_pipe_lives_as_long_as_it_follows_a_file() -> None:
    """A sidecar that filters a log keeps running, unless the last command of its pipe exits."""
    once = {"restartPolicy": "Never"}
    scripts = {
        "filter": "tail -f /etc/group | grep root | sed s/root/seen/",
        "waiter": "tail -f /etc/group | grep -q root",
        "both": "tail -f /etc/group /etc/hosts",
    }
    cluster = Served(
        *(pod(name, "busybox", once, args=["sh", "-c", text]) for name, text in scripts.items())
    )
    assert [cluster.state(name) for name in scripts] == [
        "1/1 Running",
        "0/1 Completed",
        "1/1 Running",
    ]
    assert cluster.ask("logs filter").startswith("seen:")
    assert "no later ones" in " ".join(cluster.guesses("filter"))
    assert "only the first file" in " ".join(cluster.guesses("both"))


def test_nslookup_names_the_server_in_resolv_conf() -> None:
    """With `dnsPolicy: Default`, this is the server of the node."""
    cluster = Served(pod("own", "busybox", {"dnsPolicy": "Default"}, args=ASLEEP))
    for name in ("own", "client"):
        address = cluster.run(name, "grep nameserver /etc/resolv.conf").split()[1]
        assert cluster.run(name, "nslookup web").split()[:2] == ["Server:", address]


@pytest.mark.parametrize(
    "options", ["--tls-max 1.2 web", "web --tls-max 1.2", "--tls-max 1.2 --tlsv1.2 http://web"]
)
def test_the_value_of_an_unknown_option_is_not_the_url(served: Served, options: str) -> None:
    """The request goes to the server, and the notice names the option."""
    assert "Welcome to nginx" in served.run("client", f"curl -s {options}")
    assert "ignores --tls-max" in served.notices("client", f"curl -s {options}")


def test_a_client_learns_what_nginx_ignores() -> None:
    """The notice comes with the response that may be wrong."""
    site = (
        r'server { listen 80; index index.html; return 200 "a\n\"b\""; }'
        " server { listen 3000 ssl; ssl_protocols TLSv1.3; location / { deny all; } }"
        " server { listen 3001; location ~ php { return 200 $host; } }"
        " server { listen 8080; server_name a; } server { listen 8080; server_name b; }"
    )
    settings = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "site"}}
    served = Served(
        json.dumps(settings | {"data": {"default.conf": site}}),
        mounted("web", "nginx", {"/etc/nginx/conf.d": {"configMap": {"name": "site"}}}),
    )
    assert served.run("client", "wget -qO- web") == 'a\n"b"'
    assert not served.notices("client", "wget -qO- web")
    expected = [
        (3000, "ignores ssl_protocols, deny in"),
        (3000, "plain HTTP with status 400"),
        (3001, "ignores regular expressions, variables in"),
        (8080, "ignores server_name"),
    ]
    for port, notice in expected:
        assert notice in served.notices("client", f"wget -qO- web:{port}")
