"""The terms in Raft's films and charts, in English and Chinese.

Chinese texts use the words of the lessons (任期, 领导者, 日志). Only the names of messages, such as
RequestVote, stay in English.
"""

import json
import re
from collections.abc import Iterable
from functools import lru_cache

from k8sedu.language import Words
from k8sedu.raft.algorithm.roles import ROLE_WORDS
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.text_metrics import BOLD, text_width

MESSAGE_WORDS = {
    "request_vote": Words("RequestVote", "RequestVote（请求投票）"),
    "request_vote_reply": Words("RequestVote reply", "投票回复"),
    "pre_vote": Words("PreVote", "PreVote（预投票）"),
    "pre_vote_reply": Words("PreVote reply", "预投票回复"),
    "append_entries": Words("AppendEntries", "AppendEntries（追加日志）"),
    "append_entries_reply": Words("AppendEntries reply", "AppendEntries 回复"),
    "heartbeat": Words("heartbeat", "心跳"),
    "heartbeat_reply": Words("heartbeat reply", "心跳回复"),
    "install_snapshot": Words("InstallSnapshot", "InstallSnapshot（发送快照）"),
    "timeout_now": Words("TimeoutNow", "TimeoutNow（立即竞选）"),
    "transfer_leadership": Words("TransferLeadership", "TransferLeadership（移交领导权）"),
    "read_index": Words("ReadIndex", "ReadIndex（确认读）"),
    "read_index_reply": Words("ReadIndex reply", "ReadIndex 回复"),
    "propose": Words("proposal", "提案"),
    "client_request": Words("client request", "客户端请求"),
    "client_reply": Words("reply to client", "给客户端的回复"),
}
"""Kind of message → its name."""

MESSAGE_LETTERS = {
    "request_vote": "V",
    "pre_vote": "P",
    "append_entries": "A",
    "heartbeat": "H",
    "install_snapshot": "S",
    "timeout_now": "T",
    "transfer_leadership": "T",
    "read_index": "I",
    "propose": "R",
    "client_request": "R",
}
"""The letter on a request's dot; replies have + or −."""

ROLE_NAMES = {role: Words(words.en, words.zh.split()[0]) for role, words in ROLE_WORDS.items()}
"""Role → its name in a sentence, without the English term that `ROLE_WORDS` adds in Chinese."""

STATUS_WORDS = {
    "up": Words("running", "运行中"),
    "stopped": Words("stopped", "已停止"),
    "paused": Words("paused", "已暂停"),
}

_SESSION = re.compile(r"[^\s:]+:\d+ ")
"""The client's name and the number of its request, such as "c1:3 "."""


def command(data: str) -> str:
    """Return a client's command without its session.

    >>> command("c1:3 x=4"), command("x=4")
    ('x=4', 'x=4')
    """
    return _SESSION.sub("", data, count=1) if _SESSION.match(data) else data


MAX_CAPTION_LENGTH = 110
"""How many characters can be read while the animation plays."""
MAX_COMMAND_LENGTH = 50
"""Maximum number of characters in a command on a slide that no log has."""
MAX_LABEL_WIDTH = 84.0
"""The room for the label of a server or a value: enough for Amsterdam, or for balance=100."""
_SLIDE_ROW_WIDTH = 680
_MAX_SERVERS_PER_ROW = 9
_NAME_GAP = 7
_VALUE_GAP = 24
_MIN_VALUE_WIDTH = 51


def format_entry_command(data: object) -> str:
    """Return the command of an entry. That of etcd is a request as JSON.

    >>> (
    ...     format_entry_command("c1:3 x=4"),
    ...     format_entry_command('{"id":"n1.1.3","put":{"key":"a","value":"1"}}'),
    ... )
    ('x=4', 'a=1')
    """
    data = str(data)
    if not data.startswith('{"id":'):
        return command(data)
    # The operation is the last field, after the ID.
    kind, request = list(json.loads(data).items())[-1]
    if kind == "put":
        return f"{request.get('key', '')}={request.get('value', '')}"
    # "lease_grant" becomes "grant", and "delete_range" becomes "delete".
    verb, _, _ = kind.removeprefix("lease_").partition("_")
    return f"{verb} {request.get('key', '')}".rstrip()


def _column_width(server_count: int) -> float:
    return _SLIDE_ROW_WIDTH / min(server_count, _MAX_SERVERS_PER_ROW)


@lru_cache(maxsize=64)
def label_servers(names: tuple[str, ...]) -> Labels:
    """Return the labels of all servers of a run. Up to nine of them share a row on a slide."""
    return label_names(names, min(MAX_LABEL_WIDTH / BOLD, _column_width(len(names)) - _NAME_GAP))


def label_values(entries: Iterable[str], servers: int) -> Labels:
    """Return the labels of all commands of a run. Words under a single key need no key.

    >>> list(label_values(["dinner=tea", "dinner=soup"], 3).values())
    ['soup', 'tea']
    """
    commands = [format_entry_command(data) for data in dict.fromkeys(entries) if data]
    parts = [text.partition("=") for text in commands]
    keys = {key for key, _, _ in parts}
    values = [value for _, _, value in parts]
    room = min(MAX_LABEL_WIDTH, _column_width(servers) - _VALUE_GAP)
    if len(keys) == 1 and all(value[:1].isalpha() for value in values):
        # With room for the values only, the labels drop the key.
        room = min(room, max(_MIN_VALUE_WIDTH, *map(text_width, values)))
    return label_commands(commands, room)


def label_commands(commands: Iterable[str], room: float) -> Labels:
    """Return labels for boxes of this width. In a log, a bare "…2" would mean folded entries.

    >>> list(label_commands(["max_connections=1", "max_connections=2"], 84).values())
    ['…=1', '…=2']
    """
    labels = label_names(commands, room)
    with_signs = Labels(labels)
    for text, label in labels.items():
        value = text.partition("=")[2]
        if label == f"…{value}" and text_width(f"…={value}") <= room:
            with_signs[text] = f"…={value}"
    # The signs must not make two labels equal.
    return with_signs if len(set(with_signs.values())) == len(labels) else labels


def list_long_names(servers: Iterable[str], values: Iterable[str]) -> frozenset[str]:
    """Return the names that a sentence may shorten if it has too little room."""
    return frozenset(
        (*servers, *(value for value in values if text_width(value) > MAX_LABEL_WIDTH))
    )


def choose_caption(*wordings: Words) -> Words:
    """Return the first wording that is short enough for a page, or else the last one."""
    lengths = ((wording, len(wording.en.replace("**", ""))) for wording in wordings)
    return next((text for text, length in lengths if length <= MAX_CAPTION_LENGTH), wordings[-1])


def name_bare_entry(term: int) -> str:
    """Return the label of an entry without a command, which is the same in every picture."""
    return f"t{term}"


def term_role(term: int) -> str:
    """Return the color of a term, or gray before the first. The sixth color would mean failure."""
    return f"term-{(term - 1) % 5 + 1}" if term else "grey"
