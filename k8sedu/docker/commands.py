r"""Commands for a Docker host as values: `docker run -d -p 8080:80 --name web nginx`, and `curl`
from three places.

All commands are parsed before a run starts, so errors in a plan are reported immediately. The
client comes before `curl`: `outside`, `host`, or `docker exec NAME` as on a real host. The client
matters, because the same address can mean different things for different clients.

>>> read("docker run -d -p 8080:80 --name web nginx")
Command(verb='run', name='web', image='nginx', publish=('8080:80',), listens=(), restart='no',
port=0)
>>> read("docker exec web curl 172.17.0.3:5432")
Command(verb='curl', name='web', image='172.17.0.3', publish=(), listens=(), restart='no',
port=5432)

Source: Docker's command line reference, `docker run`, `stop`, `start`, `restart`, `kill`, `rm`,
`exec`.
Left out: all other options. A container without `--name` gets the name of its image; Docker would
generate a random name.
"""

import re
import shlex
from collections.abc import Callable, Mapping
from types import MappingProxyType
from typing import NamedTuple

from k8sedu.docker.ports import Published
from k8sedu.errors import K8sEduError
from k8sedu.limits import CONTAINERS

OUTSIDE = "outside"
HOST = "host"
POLICIES = ("no", "on-failure", "always", "unless-stopped")
SINGLE = ("stop", "start", "restart", "kill", "rm")
NAME = re.compile(r"[a-zA-Z0-9][a-zA-Z0-9_.-]*")
TARGET = re.compile(r"(?:http://)?(?P<address>[a-zA-Z0-9][a-zA-Z0-9_.-]*):(?P<port>\d{1,5})/?")


class CommandError(K8sEduError, ValueError):
    """Raised for a line that is not a supported command."""


class Command(NamedTuple):
    """One command. For `curl`, `name` is the client and `image` the target address; for the others,
    `name` is the container.
    """

    verb: str
    name: str
    image: str = ""
    publish: tuple[str, ...] = ()
    listens: tuple[str, ...] = ()
    restart: str = "no"
    port: int = 0

    @property
    def target(self) -> str:
        """The target of a `curl`: `10.0.0.5:8080`."""
        return f"{self.image}:{self.port}"


def read(line: str) -> Command:
    """Parse one command.

    Raises:
        CommandError: the line is not valid; the message lists the valid forms.
        PortError: the value of `-p` is not valid.
    """
    try:
        words = shlex.split(line)
    except ValueError:
        raise _make_syntax_error(line, "closed quotes") from None
    if words[:2] == ["docker", "run"]:
        return _parse_run(words[2:], line)
    if words[:2] == ["docker", "exec"] and words[3:4] == ["curl"]:
        return _parse_curl(words[2], words[4:], line)
    if words[1:2] == ["curl"] and words[0] in {OUTSIDE, HOST}:
        return _parse_curl(words[0], words[2:], line)
    if words[:1] == ["docker"] and words[1:2] and words[1] in SINGLE:
        return _parse_container_command(
            words[1], [word for word in words[2:] if word != "-f"], line
        )
    raise _make_syntax_error(
        line,
        f"'docker run|{'|'.join(SINGLE)} …', 'outside|host curl ADDRESS:PORT' or 'docker exec NAME"
        " curl ADDRESS:PORT'",
    )


def _parse_run(words: list[str], line: str) -> Command:
    """Parse the options of `docker run` up to the image."""
    options: dict[str, list[str]] = {"-p": [], "--expose": [], "--name": [], "--restart": []}
    while words and words[0].startswith("-"):
        option, *words = words
        option, equals, value = option.partition("=")
        option = {"--publish": "-p"}.get(option, option)
        if option in {"-d", "--detach"}:
            continue
        if option not in options:
            raise _make_syntax_error(line, f"only the options -d, {', '.join(options)}")
        if not equals:
            value, *words = words or [""]
        options[option].append(value)
    if len(words) != 1 or not words[0]:
        raise _make_syntax_error(line, "one image at the end")
    for text in (*options["-p"], *options["--expose"]):
        Published.parse(text)
    default_name = words[0].rpartition("/")[2].partition(":")[0]  # without repository and tag
    name = options["--name"][-1] if options["--name"] else default_name
    return Command(
        verb="run",
        name=_validate_name(name, line),
        image=words[0],
        publish=tuple(options["-p"]),
        listens=tuple(options["--expose"]),
        restart=_parse_restart_policy(options["--restart"], line),
    )


def _parse_restart_policy(values: list[str], line: str) -> str:
    policy = values[-1] if values else "no"
    if policy not in POLICIES:
        raise _make_syntax_error(line, f"--restart {' or '.join(POLICIES)}")
    return policy


def _parse_curl(origin: str, words: list[str], line: str) -> Command:
    match = TARGET.fullmatch(words[0]) if len(words) == 1 else None
    if match is None or not 0 < int(match["port"]) <= 65_535:
        raise _make_syntax_error(line, "curl ADDRESS:PORT with a port from 1 to 65535")
    return Command("curl", _validate_name(origin, line), match["address"], port=int(match["port"]))


def _parse_container_command(verb: str, words: list[str], line: str) -> Command:
    if len(words) != 1:
        raise _make_syntax_error(line, f"docker {verb} with the name of one container")
    return Command(verb, _validate_name(words[0], line))


def _validate_name(name: str, line: str) -> str:
    if not NAME.fullmatch(name) or (name in {OUTSIDE, HOST} and not line.startswith(name)):
        raise _make_syntax_error(
            line,
            f"a container name made of letters, digits, '_', '.' and '-', other than {OUTSIDE!r}"
            f" and {HOST!r}",
        )
    return name


def _make_syntax_error(line: str, expected: str) -> CommandError:
    return CommandError(f"invalid command {line!r}, expected {expected}")


def is_address(text: str) -> bool:
    """Return whether a string is an IPv4 address. Names do not work on the default bridge, because
    it has no name service.

    >>> is_address("172.17.0.3"), is_address("db")
    (True, False)
    """
    parts = text.split(".")
    return len(parts) == 4 and all(part.isdigit() and int(part) < 256 for part in parts)


def next_port(command: Command, taken: int) -> Command:
    """Return the `docker run` command with the conflicting host port increased by 1000, which a
    user would probably try next.

    If the command publishes this port twice, only the last occurrence changes; otherwise, the two
    would always conflict.

    >>> next_port(read("docker run -p 7051:7051 --name peer1 peer"), 7051).publish
    ('8051:7051',)
    """
    publish = list(command.publish)
    conflicting = [
        index for index, text in enumerate(publish) if Published.parse(text).host_port == taken
    ]
    if conflicting:
        last = conflicting[-1]
        publish[last] = _raise_host_port(publish[last])
    return command._replace(publish=tuple(publish))


def _raise_host_port(text: str) -> str:
    published = Published.parse(text)
    port = published.host_port
    new_port = port + 1000 if port < 64_000 else port - 62_999  # 64000 wraps around to 1001
    return published._replace(host_port=new_port).text


USUAL: Mapping[str, tuple[int, ...]] = MappingProxyType(
    {
        "nginx": (80, 443),
        "tomcat": (8080,),
        "mysql": (3306,),
        "redis": (6379,),
        "rabbitmq": (5672, 15672),
        "hyperledger/fabric-peer": (7051, 7053),
        "hyperledger/fabric-orderer": (7050,),
    }
)
"""Maps each image to the ports on which its containers listen. Users publish these ports on the
host.
"""


def commands_of_users(
    pick: Callable[[tuple[str, ...]], str], *, containers: int
) -> tuple[str, ...]:
    """Return one `docker run` command for each of many users. Each user starts a container and
    publishes its usual ports, without knowing about the other users.

    Args:
        pick: function that chooses an image, such as `random.Random(7).choice`.
        containers: number of users.

    >>> commands_of_users(lambda images: images[1], containers=2)[1]
    'docker run -d -p 8080:8080 --name tomcat-2 tomcat'
    """
    CONTAINERS.check("containers", containers)
    lines = []
    count = dict.fromkeys(USUAL, 0)
    for _ in range(containers):
        image = pick(tuple(USUAL))
        count[image] += 1
        ports = " ".join(f"-p {port}:{port}" for port in USUAL[image])
        lines.append(
            f"docker run -d {ports} --name {image.rpartition('-')[2]}-{count[image]} {image}"
        )
    return tuple(lines)


PEERS = (
    "docker run -d -p 7051:7051 -p 7053:7053 --name peer0 hyperledger/fabric-peer",
    "outside curl 192.168.0.10:7051",
    "docker run -d -p 7051:7051 -p 7053:7053 --name peer1 hyperledger/fabric-peer",
    "docker run -d -p 8051:7051 -p 8053:7053 --name peer1 hyperledger/fabric-peer",
    "outside curl 192.168.0.10:8051",
    "docker exec peer0 curl 172.17.0.3:7051",
    "docker exec peer1 curl 203.0.113.9:443",
)
"""An example: two peers of a blockchain on one host, each with several ports."""
