"""Tests for what well-known images contain and do.

The expected outputs are those of BusyBox 1.36, redis-cli 7 and agnhost 2.53.
"""

from collections.abc import Mapping
from random import Random
from typing import Any

import pytest

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.images.image_servers.servers import server_of
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.http import HttpRequest
from k8sedu.kube.images.shell.redis import serve
from k8sedu.kube.images.shell.running import Script, finish, run
from k8sedu.kube.images.shell.tools import TOOLS
from k8sedu.kube.kubelet.volumes import Files, Site

VOLUMES = [
    {"name": "cache", "emptyDir": {"medium": "Memory"}},
    {"name": "key", "secret": {"secretName": "key", "defaultMode": 0o400}},
]
MOUNTS = [{"name": "cache", "mountPath": "/cache"}, {"name": "key", "mountPath": "/key"}]


def inside(image: str = "busybox", **container: Any) -> Inside:
    """Return a new container with two volumes. Its redis server runs in the same Pod."""
    spec = {"name": "app", "image": image, "volumeMounts": MOUNTS, **container}
    pod = Pod.of({"metadata": {"name": "web"}, "spec": {"volumes": VOLUMES, "containers": [spec]}})
    files = Files()
    files.fill("Secret", "key", {"password": "rose"})
    site = Site(pod, pod.spec.containers[0], "1")
    room = Inside(site, files, {"HOSTNAME": "web"}, address="10.244.1.2")
    return room._replace(fetch=lambda _, text: Output(serve(room, ("redis-server",), text)))


def output_of(room: Inside, text: str) -> str:
    """Return what a script prints, with its errors."""
    output = run(room, ["sh", "-c", text])
    return output.text + output.error


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("cut -d: -f1,3 /etc/passwd | head -n 2", "root:0\ndaemon:1"),
        ("echo a,b,c | cut -d, -f2-", "b,c"),
        ("echo Hello | tr '[:lower:]' A-Z", "HELLO"),
        ("echo aabbc | tr -s ab | tr -d c", "ab"),
        ("echo red > /a; sed -i 's/r\\(.\\)/b\\1/' /a; cat /a", "bed"),
        ("seq 5 | sed -n 2,3p; seq 3 | sed '/2/d'", "2\n3\n1\n3"),
        ("echo 'a b c' | awk '{print $1, $NF}'; echo a:b | awk -F: '{print $2 \"-\" $1}'", "a c\nb-a"),
        ("seq 4 | awk 'NR>3'", "4"),
        ("echo one >a.log; echo two >b.log; cat *.log; echo ?.log [b-c].log ./a* /a*", "one\ntwo\na.log b.log b.log ./a.log /a.log"),
        ("touch a.log; echo '*.log' \"/*.log\" \\*.log 'a'* *.txt", "*.log /*.log *.log a.log *.txt"),
        ("touch a.log; P='*.log'; echo $P \"$P\"", "a.log *.log"),
        ("cd /cache; mkdir x y; touch x/f y/f y/g .h; echo * .h* */f ../k*/pass*", "x y .h x/f y/f ../key/password"),
        ("id -u; id -g; id -G; id -un; id -g -n", "0\n0\n0\nroot\nroot"),
        ("echo abcdef | head -c 3; echo abc | tail -c+2; echo abc | tail -c 2", "abcbc\nc"),
        ("echo -n rose | base64; echo cm9zZQ== | base64 -d", "cm9zZQ==\nrose"),
        ("echo -n a | md5sum", "0cc175b9c0f1b6a831c399e269772661  -"),
        ("touch /run.sh; chmod 640 /run.sh; chmod u+x /run.sh; stat -c '%a %A' /run.sh", "740 -rwxr-----"),
        ("stat -c %A /key/password /cache", "-r--------\ndrwxrwxrwx"),
        ("chmod 600 /key/password", "chmod: /key/password: Read-only file system"),
        ("rm /etc/passwd; ls /etc", "group\nos-release"),
        ("find /key -type f", "/key/password"),
        ("df -h /cache | tail -n 1 | awk '{print $6}'", "/cache"),
        ("redis-cli set color blue; redis-cli get color; redis-cli --no-raw get color", 'OK\nblue\n"blue"'),
        ("redis-cli lrange color 0 x", "ERR value is not an integer or out of range"),
        ("A=1 env | grep ^A; env A=2 sh -c 'echo $A'", "A=1\n2"),
        ("mkdir /a; touch /a/b /a/c; TERM=xterm ls /a; TERM=xterm ls /a | cat", "b  c\nb\nc"),
        ("redis-cli dance", "ERR unknown command 'dance', with args beginning with: "),
    ],
)  # fmt: skip
def test_commands_print_what_they_print_in_a_container(text: str, expected: str) -> None:
    """The commands of tutorials work on files, modes and text."""
    assert output_of(inside(), text) == expected


def test_mounttest_shows_a_volume_from_inside() -> None:
    """It writes a new file with a mode, and reads files as often as its options say."""
    options = ["--fs_type=/cache", "--new_file_0660=/cache/a", "--file_perm=/cache/a"]
    assert run(inside("agnhost"), ["/agnhost", "mounttest", *options]).text.splitlines() == [
        'mount type of "/cache": tmpfs',
        'content of file "/cache/a": mount-tester new file',
        "",
        'perms of file "/cache/a": -rw-rw----',
    ]
    loop = ["--file_content_in_loop=/key/password", "--retry_time=6"]
    words = ["agnhost", "mounttest", *loop, "--break_on_expected_content=false"]
    output = finish(Script(words), inside("agnhost"))
    assert output.text == 'content of file "/key/password": rose\n' * 3
    assert output.takes_ms == 6_000


@pytest.mark.parametrize(
    ("image", "container", "files", "target", "expected"),
    [
        ("nginx", {}, {}, "/", (80, 200, "<!DOCTYPE html>")),
        ("nginx", {}, {}, "/no", (80, 404, "<html>")),
        (
            "nginx:1.25",
            {},
            {"/etc/nginx/conf.d/default.conf": "server { listen 8080; return 200 'mine'; }"},
            "/",
            (8080, 200, "mine"),
        ),
        ("httpd:2.4", {}, {}, "/", (80, 200, "<html><body><h1>It works!</h1></body></html>")),
        ("agnhost:2.53", {"args": ["netexec"]}, {}, "/echo?msg=a%20b&code=201", (8080, 201, "a b")),
        ("agnhost:2.53", {"args": ["test-webserver"]}, {"/a": "b"}, "/a", (80, 200, "b")),
        ("hashicorp/http-echo", {"args": ["-text=hi"]}, {}, "/", (5678, 200, "hi")),
        (
            "busybox",
            {"command": ["httpd", "-f", "-p", "8000", "-h", "/www"]},
            {"/www/index.html": "own"},
            "/",
            (8000, 200, "own"),
        ),
    ],
)
def test_servers_answer(
    image: str,
    container: Mapping[str, Any],
    files: Mapping[str, str],
    target: str,
    expected: tuple[int, int, str],
) -> None:
    """A known server listens on its port and answers requests."""
    room = inside(image, **container)
    for path, text in files.items():
        room.files.write(room.site, path, text)
    found = server_of(room)
    assert found is not None
    server, words = found
    assert server.respond is not None
    (port,) = set(server.ports(room, words))
    response = server.respond(room, words, HttpRequest(target, client="10.244.1.9:4000"), port)
    assert (port, response.status, response.body.partition("\n")[0]) == expected


WORDS = (
    "-f",
    "-d",
    "-n",
    "-c",
    "1",
    "x",
    "/etc/passwd",
    "/no",
    "-",
    "''",
    "s/a/b/",
    "{print}",
    "--",
)


@pytest.mark.parametrize("seed", range(40))
def test_commands_survive_any_words(seed: int) -> None:
    """Wrong arguments are errors of the command, not of the simulation."""
    random = Random(seed)
    programs = [
        *TOOLS,
        "agnhost mounttest",
        "agnhost logs-generator",
        "agnhost read",
        "agnhost log",
    ]
    programs += [
        f"redis-cli {name}" for name in ("set", "lrange", "incrby a", "config get", "lpush")
    ]
    for _ in range(20):
        words = " ".join(random.choices(WORDS, k=random.randrange(4)))
        text = f"{random.choice(programs)} {words}"
        assert finish(Script(["sh", "-c", text]), inside()).code >= 0, text


def test_id_prints_only_what_is_asked_for() -> None:
    """The IDs come from the `securityContext`, and their names from the files of the image."""
    room = inside(securityContext={"runAsUser": 1000, "runAsGroup": 33})
    pod = room.site.pod
    pod = pod.evolve(spec=pod.spec.evolve(security_context={"fsGroup": 8}))
    room = room._replace(site=room.site._replace(pod=pod))
    assert output_of(room, "id -u; id -g; id -G; id -Gn") == "1000\n33\n33 8\nwww-data mail"
    assert run(room, ["id", "-un"])[:3] == ("1000", "id: unknown ID 1000", 1)
    assert run(room, ["id", "-ug"]).code == 1
