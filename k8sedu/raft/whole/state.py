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

import reprlib
from collections.abc import Mapping, Sequence
from contextlib import suppress
from enum import Enum
from functools import lru_cache
from typing import Any, NamedTuple

from k8sedu.language import Words, say
from k8sedu.protocol.data import pack, unpack
from k8sedu.protocol.errors import CodeError

type Log = tuple[tuple[int, str], ...]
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
    """How many dummy entries precede the first real one."""
    no_index: int = 0
    """The index before the first entry: 0, or -1 if the author counts from 0."""

    def read(self, server: Any) -> State:
        """Return the state of a server.

        Raises:
            CodeError: a variable is missing, or its value has another form.
        """
        term = _read_integer(server, self.term_name)
        role = _read_role(server)
        vote = _read_variable(server, "voted_for")
        if vote == self.no_vote:
            vote = None
        elif vote is not None and not isinstance(vote, str):
            raise _make_value_error("voted_for", vote)
        if not self.has_log:
            return State(term, role, vote)
        log = _convert_log(tuple(_read_log(server)[self.placeholders :]))
        commit_index = _read_integer(server, "commit_index") - self.no_index
        matches = self._read_match_index(server) if role == "leader" else {}
        return State(
            current_term=term,
            role=role,
            voted_for=vote,
            log=log,
            commit_index=commit_index,
            match_index=matches,
        )

    def _read_match_index(self, server: Any) -> dict[str, int]:
        matches = getattr(server, "match_index", None)
        if not isinstance(matches, dict):
            return {}
        return {
            peer: index - self.no_index for peer, index in matches.items() if type(index) is int
        }


def layout_of(server: Any, *, has_log: bool) -> Layout:
    """Return the layout of a server that has not received any message yet.

    Raises:
        CodeError: a variable is missing, or its value has another form.
    """
    uses_short_name = hasattr(server, "term") and not hasattr(server, "current_term")
    term_name = "term" if uses_short_name else "current_term"
    _read_integer(server, term_name)
    if _read_role(server) != "follower":
        raise CodeError(
            say(
                'A new server has the role {role}, but it must start as a "follower".',
                '新服务器的角色是 {role}，但它必须从 "follower" 开始。',
                role=reprlib.repr(server.role),
            )
        )
    no_vote = _read_variable(server, "voted_for")
    if no_vote not in (None, "", -1, 0):
        raise _make_value_error("voted_for", no_vote)
    if not has_log:
        return Layout(term_name, no_vote)
    # A new server has stored and committed nothing, so its values show the author's conventions.
    return Layout(
        term_name,
        no_vote,
        has_log,
        placeholders=len(_read_log(server)),
        no_index=_read_integer(server, "commit_index"),
    )


def _read_variable(server: Any, name: str) -> Any:
    try:
        return getattr(server, name)
    except AttributeError:
        if hasattr(type(server), name):  # the mistake is inside a property
            raise
        raise _make_missing_variable_error(server, name) from None


def _read_integer(server: Any, name: str) -> int:
    value = _read_variable(server, name)
    if type(value) is not int:
        raise _make_value_error(name, value, Words("an integer", "整数"))
    return value


def _read_role(server: Any) -> str:
    role = _read_variable(server, "role")
    if isinstance(role, Enum):
        return role.name.lower()
    if not isinstance(role, str):
        raise _make_value_error("role", role)
    return role.lower()


def _read_log(server: Any) -> list[Any]:
    log = _read_variable(server, "log")
    if type(log) is list:
        return log
    if isinstance(log, str | Mapping) or not hasattr(log, "__iter__"):
        raise _make_value_error("log", log)
    return list(log)


def _convert_log(log: tuple[Any, ...]) -> Log:
    """Convert a log. The result is cached, because most steps leave the log as it is."""
    if log and isinstance(log[-1], tuple):
        with suppress(TypeError):  # an entry contains a list or a dict
            return _convert_tuple_log(log, tuple(map(type, log)))
    # Mutable entries cannot be the key of a cache, but their serialized form can.
    return _convert_packed_log(pack(log, "log"))


@lru_cache(maxsize=4_096)
def _convert_tuple_log(log: tuple[Any, ...], _: tuple[type, ...]) -> Log:
    """Convert tuples. Their types are part of the key, because a named tuple equals a plain one."""
    return tuple(map(_convert_entry, log))


@lru_cache(maxsize=4_096)
def _convert_packed_log(packed: bytes) -> Log:
    return tuple(map(_convert_entry, unpack(packed)))


def _convert_entry(entry: Any) -> tuple[int, str]:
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
    return term, _format_canonically(command)


def _format_canonically(value: Any) -> str:
    """Return the same text for equal values, even for objects without `__eq__` or `__repr__`."""
    if value is None or isinstance(value, str | int | Enum):
        return repr(value)
    if isinstance(value, Mapping):
        return str(sorted(map(_format_canonically, value.items())))
    if isinstance(value, set | frozenset):
        return str(sorted(map(_format_canonically, value)))
    if isinstance(value, tuple | list):
        return f"({', '.join(map(_format_canonically, value))})"
    names = getattr(value, "__dict__", None) or getattr(value, "__slots__", ())
    return (
        _format_canonically({name: getattr(value, name, None) for name in names})
        if names
        else repr(value)
    )


def _make_missing_variable_error(server: Any, name: str) -> CodeError:
    similar = _find_similar_name(name, list(vars(server)))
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


def _find_similar_name(name: str, variables: Sequence[str]) -> str:
    """Return the variable that was probably meant to have this name, or an empty string."""
    from difflib import get_close_matches  # needed only after a mistake

    by_normalized_name = {
        variable.lower().replace("_", ""): variable
        for variable in variables
        if variable not in MEANINGS
    }
    matches = get_close_matches(name.replace("_", ""), by_normalized_name, n=1, cutoff=0.8)
    synonyms = (synonym for synonym in OTHER_NAMES[name] if synonym in variables)
    return by_normalized_name[matches[0]] if matches else next(synonyms, "")


def _make_value_error(name: str, value: Any, meaning: Words | None = None) -> CodeError:
    return CodeError(
        say(
            "`self.{name}` is {value}, but the check expects {meaning}.",
            "`self.{name}` 是 {value}，但检查需要的是{meaning}。",
            name=name,
            value=reprlib.repr(value),
            meaning=meaning or MEANINGS[name],
        )
    )
