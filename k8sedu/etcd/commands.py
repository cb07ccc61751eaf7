"""Requests as short commands in the style of `etcdctl`, for scenarios, laboratories and captions.

    put a 1                put a 1 lease 7          get a                 get /pods/ prefix at 5
    delete a               delete /pods/ prefix compact 12 txn if mod a = 5 then put a 6 else get a
    grant 7 5              revoke 7                 keep_alive 7          watch /pods/ prefix from 3

Enclose keys and values that contain spaces in double quotes, as in JSON. In a transaction, separate
conditions and operations with `and`.

Source: etcd 3.5, etcdctl README (the words). The order of the words is ours, so that you can read a
command aloud.
Left out: options that lessons do not need; the Python API has them all (`k8sedu.etcd.api`).
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import (
    AlarmRequest,
    CompactionRequest,
    Compare,
    DefragmentRequest,
    DeleteRangeRequest,
    LeaseGrantRequest,
    LeaseKeepAliveRequest,
    LeaseRevokeRequest,
    LeaseTimeToLiveRequest,
    PutRequest,
    RangeRequest,
    TxnRequest,
    WatchCreateRequest,
    prefix_end,
    to_bytes,
)
from k8sedu.language import Words, as_bilingual
from k8sedu.sim.grammar import split_script, strip_point

FORMS = {
    "put": "put KEY VALUE [lease ID]",
    "get": "get KEY [prefix | to END] [at REVISION] [serializable]",
    "delete": "delete KEY [prefix | to END]",
    "txn": (
        "txn if mod|create|version|value|lease KEY =|!=|>|< OPERAND [and …] then OPERATION [and …]"
        " [else OPERATION [and …]]"
    ),
    "compact": "compact REVISION",
    "grant": "grant ID TTL_S",
    "revoke": "revoke ID",
    "keep_alive": "keep_alive ID",
    "time_to_live": "time_to_live ID",
    "watch": "watch KEY [prefix | to END] [from REVISION]",
    "alarm": "alarm list | disarm",
    "defrag": "defrag",
}
"""Command → its syntax."""
NOT_WHOLE = Words(" with a whole number", "，其中的数须为整数")

_WORD = re.compile(r'"(?:[^"\\]|\\.)*"|[^\s"]+')
"""Matches a string in double quotes, which may have backslash escapes, or a bare word."""
_ALARM_ACTIONS = {"list": "GET", "disarm": "DEACTIVATE"}
_OPERATORS = {"=": "EQUAL", "!=": "NOT_EQUAL", ">": "GREATER", "<": "LESS"}
_TARGETS = {
    "mod": "mod_revision",
    "create": "create_revision",
    "version": "version",
    "value": "value",
    "lease": "lease",
}


class CommandError(K8sEduError, ValueError):
    """The line is not a valid request; `words` says why in both languages."""

    def __init__(self, words: str | Words) -> None:
        self.words = as_bilingual(words)
        super().__init__(self.words.in_())


def wrong_form(line: str, form: str, hint: str | Words = "") -> Words:
    """Return the message for a known command that does not follow its syntax."""
    suffix = as_bilingual(hint)
    english = f"invalid command {line!r}, expected {form!r}{suffix.in_('en')}."
    chinese = f"命令 {line!r} 无效，格式应为 {form!r}{suffix.in_('zh')}。"
    return Words(english, chinese)


def commands_in(lines: str | Iterable[str]) -> Iterator[str]:
    """Yield the commands in a string or a sequence of lines, without comments and empty lines."""
    for line in split_script(lines) if isinstance(lines, str) else lines:
        command = line.partition("#")[0].strip()
        if command:
            yield command


@lru_cache(maxsize=4096)  # the client, its member and the captions all parse the same line
def parse(line: str) -> Any:
    """Parse a line as a request.

    >>> parse("put a 1 lease 7")
    PutRequest(key=b'a', value=b'1', lease=7, prev_kv=False, ignore_value=False, ignore_lease=False)
    >>> parse("put a")
    Traceback (most recent call last):
        ...
    k8sedu.etcd.commands.CommandError: invalid command 'put a', expected 'put KEY VALUE [lease ID]'.

    Raises:
        CommandError: the line does not match any of `FORMS`.
    """
    words = _WORD.findall(line)
    verb = words.pop(0) if words else ""
    if verb not in FORMS:
        raise CommandError(
            Words(
                f"unknown command {line!r}, expected one of {', '.join(FORMS)}.",
                f"无法识别命令 {line!r}，可用的命令有 {'、'.join(FORMS)}。",
            )
        )
    try:
        request = _READERS[verb](words)
    except CommandError as error:
        raise CommandError(wrong_form(line, FORMS[verb], error.words)) from None
    except LookupError, ValueError:
        raise CommandError(wrong_form(line, FORMS[verb])) from None
    if words:  # each reader removes the words that it has parsed
        raise CommandError(wrong_form(line, FORMS[verb]))
    return request


def words_of(*words: object) -> str:
    """Build a command from its words, with quotes where necessary.

    >>> words_of("put", "a", "two words")
    'put a "two words"'
    """
    return " ".join(_quote_if_needed(str(word)) for word in words)


def _quote_if_needed(word: str) -> str:
    return word if re.fullmatch(r'[^\s"\x00-\x1f]+', word) else json.dumps(word, ensure_ascii=False)


def _take_text(words: list[str]) -> bytes:
    word = words.pop(0)
    return to_bytes(json.loads(word) if word.startswith('"') else word)


def _take_integer(words: list[str]) -> int:
    try:
        return int(strip_point(words.pop(0)))
    except ValueError:
        raise CommandError(NOT_WHOLE) from None


def _take_option(words: list[str], name: str) -> int:
    """Parse the number after a keyword; return 0 if the keyword is missing."""
    if words[:1] != [name]:
        return 0
    del words[0]
    return _take_integer(words)


def _take_keyword(words: list[str], name: str) -> bool:
    """Remove the next word if it is this keyword, and return whether it was."""
    if words[:1] != [name]:
        return False
    del words[0]
    return True


def _take_key_range(words: list[str]) -> tuple[bytes, bytes]:
    """Parse a key and its range end, for one key, a prefix or a range."""
    key = _take_text(words)
    if _take_keyword(words, "prefix"):
        return key, prefix_end(key)
    return key, _take_text(words) if _take_keyword(words, "to") else b""


def _parse_put(words: list[str]) -> PutRequest:
    return PutRequest(_take_text(words), _take_text(words), _take_option(words, "lease"))


def _parse_get(words: list[str]) -> RangeRequest:
    return RangeRequest(
        *_take_key_range(words),
        revision=_take_option(words, "at"),
        serializable=_take_keyword(words, "serializable"),
    )


def _parse_delete(words: list[str]) -> DeleteRangeRequest:
    return DeleteRangeRequest(*_take_key_range(words))


def _parse_watch(words: list[str]) -> WatchCreateRequest:
    return WatchCreateRequest(*_take_key_range(words), start_revision=_take_option(words, "from"))


def _parse_txn(words: list[str]) -> TxnRequest:
    compare: list[Compare] = []
    if _take_keyword(words, "if"):
        compare.append(_parse_comparison(words))
        while _take_keyword(words, "and"):
            compare.append(_parse_comparison(words))
    if not _take_keyword(words, "then"):
        raise ValueError("then is missing")
    success = _parse_operations(words)
    failure = _parse_operations(words) if _take_keyword(words, "else") else ()
    return TxnRequest(tuple(compare), success, failure)


def _parse_comparison(words: list[str]) -> Compare:
    target = words.pop(0)
    key = _take_text(words)
    operator = words.pop(0)
    field = _TARGETS.get(target, "")
    if not field or operator not in _OPERATORS:
        raise ValueError("no comparison")
    operand: dict[str, Any] = {
        field: _take_text(words) if field == "value" else _take_integer(words)
    }
    return Compare(key, target.upper(), _OPERATORS[operator], **operand)  # type: ignore[arg-type] # the tables validated them


def _parse_operations(words: list[str]) -> tuple[Any, ...]:
    operations = []
    while words and words[0] != "else":
        verb = words.pop(0)
        if verb not in ("put", "get", "delete", "txn"):
            raise ValueError("no operation")
        operations.append(_READERS[verb](words))
        if not _take_keyword(words, "and"):
            break
    return tuple(operations)


_READERS: dict[str, Callable[[list[str]], Any]] = {
    "put": _parse_put,
    "get": _parse_get,
    "delete": _parse_delete,
    "txn": _parse_txn,
    "watch": _parse_watch,
    "compact": lambda words: CompactionRequest(_take_integer(words)),
    "grant": lambda words: LeaseGrantRequest(ID=_take_integer(words), TTL=_take_integer(words)),
    "revoke": lambda words: LeaseRevokeRequest(_take_integer(words)),
    "keep_alive": lambda words: LeaseKeepAliveRequest(_take_integer(words)),
    "time_to_live": lambda words: LeaseTimeToLiveRequest(_take_integer(words), keys=True),
    "alarm": lambda words: AlarmRequest(_ALARM_ACTIONS[words.pop(0)]),
    "defrag": lambda _: DefragmentRequest(),
}
