"""The database redis, as far as `redis-cli` in tutorials uses it. Its data is kept until the
container ends.

    redis-cli ping        redis-cli set color blue        redis-cli config get maxmemory

The client and the server speak RESP, so `echo PING | nc redis 6379` works, too.

Source: redis.io, "Commands" and "Redis serialization protocol specification"; redis-cli 7.
Left out: all other commands, transactions, passwords, replication, and saving to disk.
"""

import json
import re
import shlex
from collections.abc import Callable, Iterator, Mapping
from fnmatch import fnmatchcase
from itertools import islice
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.text.shell_words import split_leniently

MEMORY = "/proc/1/redis"
"""The file in which the simulation keeps the data of a server."""
PORT = 6379
DEFAULTS = {
    "appendonly": "no",
    "bind": "* -::*",
    "databases": "16",
    "dir": "/data",
    "maxmemory": "0",
    "maxmemory-policy": "noeviction",
    "port": str(PORT),
    "requirepass": "",
    "save": "3600 1 300 100 60 10000",
    "timeout": "0",
}
IGNORED = {
    "requirepass": "does not check Redis passwords, so every client is accepted",
    **dict.fromkeys(
        ("replicaof", "slaveof"), "does not replicate Redis data, so this replica has its own keys"
    ),
}
"""Setting → what this simulation does instead."""
UNKNOWN = "ERR unknown command"
UNITS = {"kb": 1024, "mb": 1024**2, "gb": 1024**3, "k": 1000, "m": 1000**2, "g": 1000**3, "b": 1}
type Data = dict[str, Any]
type Reply = "str | int | list[str] | None"


class Simple(str):
    """A status such as `OK`, which redis-cli prints without quotes."""

    __slots__ = ()


class Problem(Simple):
    """An error."""

    __slots__ = ()


class WrongTypeError(K8sEduError, TypeError):
    """Raised when a command for lists is applied to a string."""


def _load_data(inside: Inside) -> Data:
    data: Data = json.loads(inside.read(MEMORY) or "{}")
    return data


def _read_settings(inside: Inside, words: tuple[str, ...]) -> dict[str, str]:
    """Return the settings in the configuration file and the arguments of the server."""
    file = next((word for word in words[1:] if word.endswith(".conf")), "")
    lines = [line.split(None, 1) for line in (inside.read(file) or "").splitlines()] if file else []
    # The arguments `--port 7000` count as the line `port 7000`, and override the file.
    options = list(words)
    lines += [
        [word[2:], next_word]
        for word, next_word in zip(options, [*options[1:], ""], strict=True)
        if word.startswith("--")
    ]
    settings = {line[0]: line[1].strip('" ') for line in lines if len(line) > 1 and line[0] != "#"}
    return DEFAULTS | {name: _expand_size_unit(value) for name, value in settings.items()}


def is_server(words: tuple[str, ...]) -> bool:
    """Return whether a command starts a redis server."""
    return bool(words) and words[0].endswith("redis-server")


def simplifications(inside: Inside, server: tuple[str, ...]) -> list[str]:
    """Return a sentence without its subject for each important setting that has no effect."""
    settings = _read_settings(inside, server) if is_server(server) else {}
    return [sentence for name, sentence in IGNORED.items() if settings.get(name)]


def _expand_size_unit(value: str) -> str:
    """Convert a size such as "2mb" to bytes. Leave any other value unchanged."""
    number = value.lower().rstrip("bkmg")
    unit = UNITS.get(value.lower()[len(number) :], 0)
    return str(int(number) * unit) if unit and number.isdecimal() else value


def _get_string(data: Data, words: list[str]) -> Reply:
    value = data.get(words[0])
    if value is not None and not isinstance(value, str):
        return Problem("WRONGTYPE Operation against a key holding the wrong kind of value")
    return value


def _set_string(data: Data, words: list[str]) -> Reply:
    data[words[0]] = words[1]
    return Simple("OK")


def _append_string(data: Data, words: list[str]) -> Reply:
    data[words[0]] = data.get(words[0], "") + words[1]
    return len(data[words[0]])


def _get_list(data: Data, key: str) -> list[str]:
    items = data.get(key, [])
    if not isinstance(items, list):
        raise WrongTypeError(key)
    return items


def _delete_keys(data: Data, words: list[str]) -> Reply:
    return sum(data.pop(word, None) is not None for word in words)


def _increment_counter(data: Data, words: list[str]) -> Reply:
    value = str(data.get(words[0], "0"))
    increment = words[1] if len(words) > 1 else "1"
    if not value.lstrip("-").isdecimal() or not increment.lstrip("-").isdecimal():
        return Problem("ERR value is not an integer or out of range")
    data[words[0]] = str(int(value) + int(increment))
    return int(data[words[0]])


def _push_items(data: Data, words: list[str], *, at_end: bool) -> Reply:
    items = data.setdefault(words[0], [])
    for word in words[1:]:
        items.insert(len(items) if at_end else 0, word)
    return len(items)


def _pop_item(data: Data, words: list[str], *, at_end: bool) -> Reply:
    items = _get_list(data, words[0])
    if len(items) == 1:  # Redis keeps no empty lists
        del data[words[0]]
    if not items:
        return None
    return items.pop(-1 if at_end else 0)


def _slice_list(data: Data, words: list[str]) -> Reply:
    first = int(words[1])
    last = int(words[2])
    items = _get_list(data, words[0])
    # In Redis, a range includes its last index.
    return items[first : len(items) if last == -1 else last + 1]


def _flush_all(data: Data, _: list[str]) -> Reply:
    data.clear()
    return Simple("OK")


COMMANDS: Mapping[str, tuple[int, Callable[[Data, list[str]], Reply]]] = {
    "append": (2, _append_string),
    "auth": (1, lambda *_: Simple("OK")),
    "dbsize": (0, lambda data, _: len(data)),
    "del": (1, _delete_keys),
    "exists": (1, lambda data, words: sum(word in data for word in words)),
    "flushall": (0, _flush_all),
    "get": (1, _get_string),
    "incr": (1, _increment_counter),
    "incrby": (2, _increment_counter),
    "keys": (1, lambda data, words: sorted(key for key in data if fnmatchcase(key, words[0]))),
    "llen": (1, lambda data, words: len(_get_list(data, words[0]))),
    "lpop": (1, lambda data, words: _pop_item(data, words, at_end=False)),
    "lpush": (2, lambda data, words: _push_items(data, words, at_end=False)),
    "lrange": (3, _slice_list),
    "ping": (0, lambda _, words: words[0] if words else Simple("PONG")),
    "rpop": (1, lambda data, words: _pop_item(data, words, at_end=True)),
    "rpush": (2, lambda data, words: _push_items(data, words, at_end=True)),
    "save": (0, lambda *_: Simple("OK")),
    "set": (2, _set_string),
}
"""Command → the number of words that it needs, and the function that runs it."""
ANY_NUMBER = {"auth", "del", "exists", "lpush", "ping", "rpush"}
"""The commands that take a variable number of arguments."""
WITH_OPTIONS = {"flushall", "lpop", "rpop", "set"}
"""The commands that accept further words, which have no effect here."""
NO_PASSWORD = (
    "ERR AUTH <password> called without any password configured for the default user. Are you sure"
    " your configuration is correct?"
)
WITH_VALUE = {"-a", "-h", "-i", "-n", "-p", "-r", "-s", "-t", "-u", "--pass", "--user"}
"""The options of `redis-cli` that are followed by a value."""
FOLLOWED = {"-h", "-p", "--no-auth-warning", "--no-raw", "--raw"}
"""The options of `redis-cli` that cause no notice."""
FEW_COMMANDS = f"this simulation knows only the Redis commands config get, {', '.join(COMMANDS)}"


def answer(inside: Inside, server: tuple[str, ...], words: list[str]) -> Reply:
    """Run a command in a redis server, whose own command is `server`."""
    name = words[0].lower()
    arguments = words[1:]
    if name == "config" and len(arguments) > 1 and arguments[0].lower() == "get":
        settings = _read_settings(inside, server)
        requested = settings if arguments[1] == "*" else {arguments[1]: settings.get(arguments[1])}
        return [
            part for name, value in requested.items() if value is not None for part in (name, value)
        ]
    required_count, run = COMMANDS.get(name, (0, None))
    if run is None:
        quoted = "".join(f"'{word}' " for word in arguments)
        return Problem(f"{UNKNOWN} '{words[0]}', with args beginning with: {quoted}")
    if len(arguments) < required_count or (
        len(arguments) > required_count and name not in ANY_NUMBER | WITH_OPTIONS
    ):
        return Problem(f"ERR wrong number of arguments for '{name}' command")
    if name == "auth" and not _read_settings(inside, server)["requirepass"]:
        return Problem(NO_PASSWORD)
    data = _load_data(inside)
    try:
        reply = run(data, arguments)
    except ValueError:
        return Problem("ERR value is not an integer or out of range")
    except AttributeError, TypeError:  # a list, where the command needs a string, or the reverse
        return Problem("WRONGTYPE Operation against a key holding the wrong kind of value")
    inside.files.write(inside.site, MEMORY, json.dumps(data))
    return reply


def format_redis_reply(reply: Reply, *, is_raw: bool) -> str:
    r"""Return a reply as redis-cli prints it: raw for programs, and with quotes in a terminal.

    >>> (
    ...     format_redis_reply("blue", is_raw=True),
    ...     format_redis_reply("blue", is_raw=False),
    ...     format_redis_reply(2, is_raw=False),
    ... )
    ('blue', '"blue"', '(integer) 2')
    >>> format_redis_reply(["a", "b"], is_raw=False)
    '1) "a"\n2) "b"'
    """
    if isinstance(reply, list):
        lines = [format_redis_reply(item, is_raw=is_raw) for item in reply]
        if is_raw:
            return "\n".join(lines)
        return "\n".join(f"{n}) {line}" for n, line in enumerate(lines, 1)) or "(empty array)"
    if isinstance(reply, Problem):
        return str(reply) if is_raw else f"(error) {reply}"
    if is_raw or isinstance(reply, Simple):
        return "" if reply is None else str(reply)
    if reply is None:
        return "(nil)"
    return f"(integer) {reply}" if isinstance(reply, int) else json.dumps(reply)


def encode_redis_reply(reply: Reply) -> str:
    r"""Return a reply as the server sends it.

    >>> encode_redis_reply(["a", None]), decode_redis_reply("+OK\r\n")
    ('*2\r\n$1\r\na\r\n$-1\r\n', 'OK')
    """
    if isinstance(reply, list):
        return f"*{len(reply)}\r\n{''.join(encode_redis_reply(item) for item in reply)}"
    if reply is None:
        return "$-1\r\n"
    if isinstance(reply, int):
        return f":{reply}\r\n"
    if isinstance(reply, Simple):
        return f"{'-' if isinstance(reply, Problem) else '+'}{reply}\r\n"
    return f"${len(reply.encode(errors='surrogateescape'))}\r\n{reply}\r\n"


def decode_redis_reply(text: str) -> Reply:
    """Parse a reply."""
    return _parse_reply(text.split("\r\n"))


def _parse_reply(lines: list[str]) -> Reply:
    """Remove the lines of one reply from `lines`, and return that reply. Its first character is its
    type: `*` array, `$` string (`$-1` is nil), `:` integer, `-` error, `+` status.
    """
    line = lines.pop(0) if lines else "$-1"
    type_prefix = line[:1]
    payload = line[1:]
    if type_prefix == "*":
        return [str(_parse_reply(lines)) for _ in range(int(payload))]
    if type_prefix == "$":
        return None if payload == "-1" or not lines else lines.pop(0)
    if type_prefix == ":":
        return int(payload)
    return Problem(payload) if type_prefix == "-" else Simple(payload)


def serve(inside: Inside, server: tuple[str, ...], text: str) -> str:
    """Run the commands in a client's text. Return the replies."""
    replies = (answer(inside, server, words) for words in _parse_commands(text) if words)
    return "".join(map(encode_redis_reply, replies))


def _parse_commands(text: str) -> Iterator[list[str]]:
    r"""Yield the commands in a client's text. Programs send arrays, and people type lines.

    >>> list(_parse_commands("*2\r\n$3\r\nGET\r\n$3\r\na b\r\nPING\n"))
    [['GET', 'a b'], ['PING']]
    """
    lines = iter(text.splitlines())
    for line in lines:
        if re.fullmatch(r"\*\d{1,6}", line):  # each word follows a line with its length
            yield list(islice(lines, 1, 2 * int(line[1:]), 2))
        else:
            yield split_leniently(line)


def client(inside: Inside, words: list[str]) -> Output:
    """Run `redis-cli`, by default against the server in this Pod."""
    options, command = _parse_client_options(words)
    host = options.get("-h", "127.0.0.1")
    port = options.get("-p", str(PORT))
    is_raw = "--no-raw" not in options
    lines = [shlex.join(command)] if command else inside.given.splitlines()
    texts = []
    notices = [
        f'this simulation ignores {name} in "redis-cli"' for name in options if name not in FOLLOWED
    ]
    for line in filter(str.strip, lines):
        output = (
            inside.fetch(["nc", host, port], f"{line}\n")
            if inside.fetch is not None
            else Output(code=1)
        )
        if output.code:
            error = f"Could not connect to Redis at {host}:{port}: {_explain_connection_failure(output)}\n"
            return output._replace(error=error, code=1, notices=(*notices, *output.notices))
        texts.append(f"{format_redis_reply(decode_redis_reply(output.text), is_raw=is_raw)}\n")
        notices += (*output.notices, *_list_notices(split_leniently(line), output.text))
    return Output("".join(texts), notices=tuple(notices))


def _parse_client_options(words: list[str]) -> tuple[dict[str, str], list[str]]:
    """Return the options of `redis-cli` with their values, and the command."""
    options = {}
    remaining = list(words)
    while remaining and remaining[0].startswith("-"):
        name = remaining.pop(0)
        options[name] = remaining.pop(0) if name in WITH_VALUE and remaining else ""
    return options, remaining


def _list_notices(words: list[str], reply: str) -> Iterator[str]:
    """Yield a notice if the real reply to a command may differ."""
    name = words[0].lower() if words else ""
    if UNKNOWN in reply:
        yield FEW_COMMANDS
    elif name in WITH_OPTIONS:
        required_count, _ = COMMANDS[name]
        if extra := words[1 + required_count :]:
            yield f'this simulation ignores "{" ".join(extra)}" in the Redis command {name}'
    elif name == "config" and (reply == encode_redis_reply([]) or words[-1] == "*" or words[3:]):
        yield "this simulation knows only a few settings of Redis, and reads one name at a time"


def _explain_connection_failure(failure: Output) -> str:
    """Return why a connection has failed, given the result of `nc`."""
    # This is BusyBox's message for a name that does not resolve.
    if "bad address" in failure.error:
        return "Name or service not known"
    # A refused connection fails at once.
    return "Connection timed out" if failure.takes_ms else "Connection refused"
