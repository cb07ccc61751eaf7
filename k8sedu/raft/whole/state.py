"""Read Raft's state from a server that someone else has written.

The task fixes five names, and a sixth is optional. Everything else is the author's choice: an
entry may be a tuple, a dict or an object, the log may begin with a placeholder, and indexes may
count from 0 or from 1. `Layout` finds these choices in a new server, and converts the server's
variables to one `State`, on which the rules work.

>>> from types import SimpleNamespace
>>> server = SimpleNamespace(term=0, role="Follower", voted_for=None, log=[], commit_index=-1)
>>> layout = layout_of(server, has_log=True)
>>> server.log.append({"term": 1, "command": "x"})
>>> server.commit_index = 0
>>> layout.read(server)
State(current_term=0, role='follower', voted_for=None, log=((1, "'x'"),), commit_index=1,
match_index={})
"""

from __future__ import annotations

import reprlib
from collections.abc import Mapping, Sequence
from contextlib import suppress
from enum import Enum
from functools import lru_cache
from typing import Any, NamedTuple, TypeAlias

from k8sedu.language import Words, say
from k8sedu.protocol.data import pack, unpack
from k8sedu.protocol.errors import CodeError

Log: TypeAlias = tuple[tuple[int, str], ...]
"""The term of each entry and the text of its command, without a placeholder."""

MEANINGS = {
    "current_term": Words("the server's term", "服务器的任期"),
    "role": Words('"follower", "candidate" or "leader"', '"follower"、"candidate" 或 "leader"'),
    "voted_for": Words("a server's name, or None", "某个服务器的名字或 None"),
    "log": Words("a list of entries", "条目的列表"),
    "commit_index": Words("the index of the last committed entry", "最后一个已提交条目的索引"),
}
"""The names that the task fixes → what their values are."""

OTHER_NAMES = {
    "current_term": ("epoch",),
    "role": ("state", "status", "mode"),
    "voted_for": ("vote", "voted"),
    "log": ("entries", "logs"),
    "commit_index": ("commit", "committed", "commit_length"),
}
"""Names that other implementations use, for the suggestion in an error."""


class State(NamedTuple):
    """The variables of Figure 2 that the rules read. The first entry has index 1."""

    current_term: int
    role: str
    voted_for: str | None
    log: Log = ()
    commit_index: int = 0
    match_index: Mapping[str, int] = {}


class Layout(NamedTuple):
    """How a server class stores its state."""

    term_name: str
    no_vote: Any
    """The value of `voted_for` in a server that has not voted."""
    has_log: bool = False
    placeholders: int = 0
    no_index: int = 0
    """The index before the first entry: 0, or -1 if the author counts from 0."""

    def read(self, server: Any) -> State:
        """Return the state of a server.

        Raises:
            CodeError: a variable is missing, or its value has another form.
        """
        term = _integer(server, self.term_name)
        role = _role(server)
        vote = _variable(server, "voted_for")
        if vote == self.no_vote:
            vote = None
        elif vote is not None and not isinstance(vote, str):
            raise _wrong_value("voted_for", vote)
        if not self.has_log:
            return State(term, role, vote)
        log = _entries(tuple(_log(server)[self.placeholders :]))
        commit_index = _integer(server, "commit_index") - self.no_index
        matches = self._matches(server) if role == "leader" else {}
        return State(
            current_term=term,
            role=role,
            voted_for=vote,
            log=log,
            commit_index=commit_index,
            match_index=matches,
        )

    def _matches(self, server: Any) -> dict[str, int]:
        matches = getattr(server, "match_index", None)
        if not isinstance(matches, dict):
            return {}
        return {peer: at - self.no_index for peer, at in matches.items() if type(at) is int}


def layout_of(server: Any, *, has_log: bool) -> Layout:
    """Return the layout of a server that has not received any message yet.

    Raises:
        CodeError: a variable is missing, or its value has another form.
    """
    is_short = hasattr(server, "term") and not hasattr(server, "current_term")
    term_name = "term" if is_short else "current_term"
    _integer(server, term_name)
    if _role(server) != "follower":
        raise CodeError(
            say(
                'A new server has the role {role}, but it must start as a "follower".',
                '新服务器的角色是 {role}，但它必须从 "follower" 开始。',
                role=reprlib.repr(server.role),
            )
        )
    no_vote = _variable(server, "voted_for")
    if no_vote not in (None, "", -1, 0):
        raise _wrong_value("voted_for", no_vote)
    if not has_log:
        return Layout(term_name, no_vote)
    return Layout(
        term_name,
        no_vote,
        has_log,
        placeholders=len(_log(server)),
        no_index=_integer(server, "commit_index"),
    )


def _variable(server: Any, name: str) -> Any:
    try:
        return getattr(server, name)
    except AttributeError:
        if hasattr(type(server), name):  # the mistake is inside a property
            raise
        raise _missing(server, name) from None


def _integer(server: Any, name: str) -> int:
    value = _variable(server, name)
    if type(value) is not int:
        raise _wrong_value(name, value, Words("an integer", "整数"))
    return value


def _role(server: Any) -> str:
    role = _variable(server, "role")
    if isinstance(role, Enum):
        return role.name.lower()
    if not isinstance(role, str):
        raise _wrong_value("role", role)
    return role.lower()


def _log(server: Any) -> list[Any]:
    log = _variable(server, "log")
    if type(log) is list:
        return log
    if isinstance(log, str | Mapping) or not hasattr(log, "__iter__"):
        raise _wrong_value("log", log)
    return list(log)


def _entries(log: tuple[Any, ...]) -> Log:
    """Convert a log. The result is cached, because most steps leave the log as it is."""
    if log and isinstance(log[-1], tuple):
        with suppress(TypeError):  # an entry contains a list or a dict
            return _tuple_entries(log, tuple(map(type, log)))
    return _packed_entries(pack(log, "log"))


@lru_cache(maxsize=4_096)
def _tuple_entries(log: tuple[Any, ...], _: tuple[type, ...]) -> Log:
    """Convert tuples. Their types are part of the key, because a named tuple equals a plain one."""
    return tuple(map(_entry, log))


@lru_cache(maxsize=4_096)
def _packed_entries(packed: bytes) -> Log:
    return tuple(map(_entry, unpack(packed)))


def _entry(entry: Any) -> tuple[int, str]:
    """Return the term and the command. An entry's other fields may differ between servers."""
    if isinstance(entry, Mapping):
        term = entry.get("term")
        command = entry.get("command", entry)
    elif isinstance(entry, tuple | list) and entry and not hasattr(entry, "term"):
        term = entry[0]
        command = entry[1:]
    else:
        term = getattr(entry, "term", None)
        command = getattr(entry, "command", entry)
    if type(term) is not int:
        raise CodeError(
            say(
                "The log has the entry {entry}, but an entry must be a tuple that begins with its"
                ' term, a dict with the key "term", or an object with the attribute `term`.',
                "日志里有条目 {entry}，但条目必须是以任期开头的元组、带有键 "
                '"term" 的字典，或带有属性 `term` 的对象。',
                entry=reprlib.repr(entry),
            )
        )
    return term, _text(command)


def _text(value: Any) -> str:
    """Return the same text for equal values, even for objects without `__eq__` or `__repr__`."""
    if value is None or isinstance(value, str | int | Enum):
        return repr(value)
    if isinstance(value, Mapping):
        return str(sorted(map(_text, value.items())))
    if isinstance(value, set | frozenset):
        return str(sorted(map(_text, value)))
    if isinstance(value, tuple | list):
        return f"({', '.join(map(_text, value))})"
    names = getattr(value, "__dict__", None) or getattr(value, "__slots__", ())
    return _text({name: getattr(value, name, None) for name in names}) if names else repr(value)


def _missing(server: Any, name: str) -> CodeError:
    similar = _similar(name, list(vars(server)))
    if similar:
        english = "The check reads `self.{name}`, but your server calls it `{similar}`; rename it."
        chinese = "检查要读取 `self.{name}`，但你的服务器把它叫作 `{similar}`；请改名。"
        return CodeError(say(english, chinese, name=name, similar=similar))
    return CodeError(
        say(
            "The check reads `self.{name}` ({meaning}), which your server does not have; set it in"
            " `__init__`, or make it a property.",
            "检查要读取 `self.{name}`（{meaning}），但你的服务器没有这个属性；"
            "请在 `__init__` 里设置它，或把它写成 property。",
            name=name,
            meaning=MEANINGS[name],
        )
    )


def _similar(name: str, own: Sequence[str]) -> str:
    """Return the variable that was probably meant to have this name, or an empty string."""
    from difflib import get_close_matches  # needed only after a mistake

    others = {one.lower().replace("_", ""): one for one in own if one not in MEANINGS}
    close = get_close_matches(name.replace("_", ""), others, n=1, cutoff=0.8)
    synonyms = (synonym for synonym in OTHER_NAMES[name] if synonym in own)
    return others[close[0]] if close else next(synonyms, "")


def _wrong_value(name: str, value: Any, meaning: Words | None = None) -> CodeError:
    return CodeError(
        say(
            "`self.{name}` is {value}, but the check expects {meaning}.",
            "`self.{name}` 是 {value}，但检查需要的是{meaning}。",
            name=name,
            value=reprlib.repr(value),
            meaning=meaning or MEANINGS[name],
        )
    )
