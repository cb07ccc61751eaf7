"""Read servers as people type them from an exam sheet, and write them in one standard form.

    S1: 1 1 2 3   term 3, commit 2, leader
    S2 (crashed): [1, 1, 2]
    (c) 1:x=3 1:y←1
    甲：1，1，2（任期 3）
    S5: empty

A line is a server, a fact about the group (`term 8`, `leader: S1`, `crashed: S2, S3`, `commit 2`),
or a fault (`at 20 timeout S5`). A row of indexes, and the header and the rules of a table, are
skipped. Whatever else a line contains is an error: a silently misread log would give wrong answers.
"""

import re
import unicodedata
from collections.abc import Iterator, Sequence
from itertools import dropwhile
from typing import Any, NamedTuple

from k8sedu.limits import check_digits
from k8sedu.raft.situations.given import GivenServer, find_majority_log, log_contains
from k8sedu.sim.scenario import SimulationError


class SheetError(SimulationError):
    """The text of a situation cannot be read."""


# The words for facts, as in "current term = 3", "committed up to 2", "is the leader", "has failed".
_IS = r"\s*(?:[:=]|is\b|为|是)?\s*"
_TERM = r"(?:(?:(?:in|of|for)\s+)?(?:current[ _-]?)?term|(?:当前)?任期号?)"
_COMMIT = r"(?:commit(?:ted)?(?:[ _-]?index|\s+up\s+to)?|已?提交(?:索引|到)?)"
_LEADER = r"(?:leaders?|领导者|领导人|主节点)"
_DOWN = r"(?:crashed|down|stopped|failed|已?宕机|已?崩溃|已停止)"
_FACT_FORMS = {
    "term": rf"{_TERM}{_IS}(\d+)",
    "commit_index": rf"{_COMMIT}{_IS}(\d+)",
    "is_leader": rf"(?:is\s+(?:the\s+)?|是)?{_LEADER}",
    "is_down": rf"(?:(?:is|are|has|have)\s+)?{_DOWN}",
    # Filler words, which are removed without setting a field.
    "": r"followers?|跟随者|log\s*[:=]?|日志\s*[:=]?|empty|空",
}
# A fact must not be part of a longer word, or of a command such as `2:down` or `x=leader`.
_FACT_PATTERNS = {
    field: re.compile(rf"(?<![a-z_=←])(?<!\d:)(?:{form})(?![a-z_=←])", re.IGNORECASE)
    for field, form in _FACT_FORMS.items()
}
_ROLES = {"is_leader": _LEADER, "is_down": _DOWN}
_NAME = re.compile(
    r"\((?P<enclosed>\w[\w-]*)\)"
    # "Server 2" needs a delimiter after it; otherwise the 2 is an entry, as in "a 2:x=5".
    r"|(?P<spaced>[^\W\d]+ (?:\d+|[A-Z]))(?=\s*(?:[:=|](?![^\W\d])|\())"
    # A word, or a number with a delimiter: "3: 1 1" has a name, but "3:x=5" is an entry.
    r"|(?P<plain>[^\W\d][\w-]*|\d+(?=\s*[:=|](?![^\W\d]\w*[=←])))"
)
"""A server's name: in parentheses as in `(c)`, with a space as in `Server 2`, or plain."""
_COMMAND = r"""[^\s,;()\[\]{}|"'*\\]+"""
_ENTRY = re.compile(
    rf"\(\s*t?(\d+)\s*,\s*(?!t?\d+\s*\))({_COMMAND})\s*\)"
    rf"|t?(\d+)(?:[:/](?!\d)({_COMMAND})|\s*\(\s*(?!t?\d)({_COMMAND})\s*\))?"
    r"(?=[\s,;()\[\]{}|]|\.?$)",
    re.IGNORECASE,
)
"""An entry: `(2, x=5)` in groups 1 and 2; `2`, `2:x=5` or `2 (x=5)` in groups 3 to 5."""
_SEPARATOR = re.compile(r"[\s,;:=()\[\]{}|]|[-–—∅_]+(?![^\s,;|\])])(?![\s,|–—_-]*\d)|\.\s*$")
"""Punctuation, or the dash of an empty cell; a log has no gaps, so no entry may follow that."""
_SKIPPED = re.compile(
    r"[\s|:+=-]*|```.*|[\s|]*(?:(?:log[ _]?)?index|idx|(?:日志)?索引)[\s|:,\d]*",
    re.IGNORECASE,
)
"""A table's rule (`|---|---|`), a Markdown code fence, or a row such as `log index: 1 2 3`."""
_HEADING = (
    r"(?:(?:server|node|replica|peer|member|machine|name|id|log|entry|entries|index|position|slot)s?"
    r"|服务器|节点|副本|名称|日志|条目|索引|位置)"
)
_HEADINGS = re.compile(rf"(?:{_HEADING}[ /\\]*)+", re.IGNORECASE)
"""A cell of a table's header. "Term" is missing on purpose: its column would be read as entries."""
_GAP = re.compile(r"\s*\|\s*\|[\s|]*t?\d", re.IGNORECASE)
"""An empty cell of a table, and an entry after it."""
_PUNCTUATION = str.maketrans("、。【】〔〕", ",.[][]")


class Sheet(NamedTuple):
    """The servers of a text in their order, and its lines of faults."""

    servers: tuple[GivenServer, ...]
    faults: tuple[str, ...]


def read(text: str) -> Sheet:
    """Read a situation.

    >>> read("S1: [1, 1, 2] (term 3); S2: 1; leader: S1").servers[0][:5]
    ('S1', (1, 1, 2), 3, None, True)

    Raises:
        SheetError: a line cannot be read; the message names it.
    """
    lines = list(_split_statements(text))
    # A fault begins with a time and a verb: "at 20 timeout S5".
    faults = tuple(line for _, line in lines if re.match(r"at\s+\d\S*\s+[a-z]", line))
    lines = [(number, line) for number, line in lines if line not in faults]
    names = [_split_name(line)[0] for _, line in lines]
    servers: dict[str, GivenServer] = {}
    group_facts: dict[str, Any] = {}
    # Lines about the group come last, because they refer to the servers.
    for number, line in sorted(
        lines, key=lambda numbered_line: _is_about_group(numbered_line[1], names)
    ):
        try:
            check_digits(line)
            if _is_about_group(line, names):
                group_facts |= _read_group(line, servers)
            else:
                _add_server(servers, read_server(*_split_name(line)))
        except SheetError as error:
            raise SheetError(f"line {number} ({line[:60]!r}): {error}") from None
    if not servers:
        raise SheetError("got no server, expected one line for each, such as 'S1: 1 1 2'.")
    return Sheet(apply_group_facts(tuple(servers.values()), **group_facts), faults)


def _split_statements(text: str) -> Iterator[tuple[int, str]]:
    """Yield the statements with their line numbers. A semicolon ends a statement, unless facts
    about the only server of its line follow.
    """
    for number, raw_line in enumerate(_normalize_text(text).splitlines(), start=1):
        line = re.sub(r"(?:^|\s)#.*|^\s*[-*•]\s+(?=\S)", "", raw_line)  # comments and bullets
        pieces = [piece.strip(" \t|") for piece in line.split(";")]
        if not any(_names_a_server(piece) for piece in pieces[1:]):
            pieces = [", ".join(filter(None, pieces))]
        yield from ((number, piece) for piece in pieces if not _is_decoration(piece))


def _names_a_server(statement: str) -> bool:
    _, without_facts = _extract_facts(statement)
    name, _ = _split_name(without_facts.strip(" ,:()"))
    return bool(name)


def _is_decoration(line: str) -> bool:
    """Return whether a line is empty, the header or a rule of a table, or a row of indexes."""
    # One space does not end a cell: "Server 1 | 2 | 3" is a server.
    cells = re.split(r"\s*[|\t]\s*| {2,}", line)
    is_header = len(cells) > 1 and _HEADINGS.fullmatch(cells[0])
    other_cells = dropwhile(_HEADINGS.fullmatch, cells) if is_header else cells
    words = " ".join(other_cells).split()
    is_index_row = words == [str(index + 1) for index in range(len(words))]
    return is_index_row or bool(_SKIPPED.fullmatch(line))


def _normalize_text(text: str) -> str:
    """Replace full-width signs and subscripts, and close the gaps in commands such as `x ← 3`."""
    text = unicodedata.normalize("NFKC", text).translate(_PUNCTUATION).replace("\ufeff", "")
    return re.sub(r"[ \t]*(?:←|<-)[ \t]*", "←", text)


def _split_name(line: str) -> tuple[str, str]:
    """Split a line into the name at its beginning, if any, and the rest."""
    match = _NAME.match(line)
    # Exactly one of the pattern's named groups takes part in a match.
    return (match[match.lastgroup or 0], line[match.end() :]) if match else ("", line)


def _extract_facts(text: str) -> tuple[dict[str, Any], str]:
    """Return the facts in a text by their fields in `GivenServer`, and the text without them."""
    facts: dict[str, Any] = {}
    for field, pattern in _FACT_PATTERNS.items():
        values = {int(match[1]) if pattern.groups else True for match in pattern.finditer(text)}
        if len(values) > 1:
            field_label = field.replace("_", " ")
            raise SheetError(
                f"got the {field_label} {min(values)} and {max(values)}, expected only one."
            )
        if values and field:
            facts[field] = values.pop()
        text = pattern.sub(" ", text)
    return facts, text


# -- one server ------------------------------------------------------------------------------------


def read_server(name: str, text: str) -> GivenServer:
    """Read the entries and facts that follow a server's name. A server called "leader" leads.

    Raises:
        SheetError: the name is missing, or the text contains something else.
    """
    if not re.fullmatch(r"\w[\w-]*(?: \w+)?", name):
        description = f"the name {name!r}" if name else "no name"
        raise SheetError(
            f"got {description}, expected letters or digits before the log, as in 'S1: 1 2'."
        )
    facts, log_text = _extract_facts(_normalize_text(text))
    if re.fullmatch(_LEADER, name, re.IGNORECASE):
        facts.setdefault("is_leader", True)
    entries = list(_parse_entries(log_text))
    commands = tuple(command for _, command in entries)
    log = tuple(term for term, _ in entries)
    return GivenServer(name, log, commands=commands if any(commands) else (), **facts)


def _parse_entries(text: str) -> Iterator[tuple[int, str]]:
    """Yield the term and the command, which may be empty, of each entry."""
    # In "(1, 1) (2, 1)", one number of each pair is an index, which would be read as a term.
    if len(re.findall(r"\(\s*\d+\s*,\s*\d+\s*\)", text)) > 1:
        raise SheetError("got pairs of numbers, expected only the term of each entry, as in 1 1 2.")
    position = 0
    while position < len(text):
        if entry := _ENTRY.match(text, position):
            term = int(entry[1] or entry[3])
            command = entry[2] or entry[4] or entry[5] or ""
            yield term, command
            position = entry.end()
            if _GAP.match(text, position):
                raise SheetError("got an empty cell between entries, expected a log without gaps.")
        elif separator := _SEPARATOR.match(text, position):
            position = separator.end()
        else:
            word = re.split(r"[\s,]", text[position:])[0]
            raise SheetError(
                f"got {word[:30]!r}, expected the term of an entry (2, or 2:x=5 with its command),"
                " 'term N', 'commit N', 'leader' or 'crashed'."
            )


def _add_server(servers: dict[str, GivenServer], server: GivenServer) -> None:
    if server.name in servers:
        raise SheetError(f"{server.name} appears twice, expected one line for each server.")
    servers[server.name] = server


def format_server(server: GivenServer) -> str:
    """Return a server's log and facts as `read_server` reads them.

    >>> format_server(GivenServer("S1", (1, 2), term=3, is_down=True, commands=("x=1",)))
    '1:x=1 2, term 3, crashed'
    """
    entries = (
        f"{term}:{server.command(index)}" if server.command(index) else str(term)
        for index, term in enumerate(server.log, start=1)
    )
    parts = [" ".join(entries) or "empty"]
    if server.term is not None:
        parts.append(f"term {server.term}")
    if server.commit_index is not None:
        parts.append(f"commit {server.commit_index}")
    if server.is_leader:
        parts.append("leader")
    if server.is_down:
        parts.append("crashed")
    return ", ".join(parts)


# -- the whole group -------------------------------------------------------------------------------


def _is_about_group(line: str, names: Sequence[str]) -> bool:
    """Return whether a line has only numbers such as the term, or gives servers a role."""
    if any(_FACT_PATTERNS[field].match(line) for field in ("term", "commit_index")):
        return True
    role = re.match(rf"(?:{_LEADER}|{_DOWN})(?![a-z\d_]){_IS}", line, re.IGNORECASE)
    if role is None:
        # A sentence such as "S2 and S3 are down".
        return bool(re.fullmatch(r"[^:=\[]*\b(?:is|are|has|have)\s[^:\d]*", line))
    # Figure 7 has a server that is called "leader", so only a name after the word makes it a role.
    _, after_role = _extract_facts(line[role.end() :])
    listed_names = _split_into_names(after_role, names)
    if not listed_names:
        return role.end() == len(line)
    return listed_names[0] in names or not _ENTRY.match(listed_names[0])


def _split_into_names(text: str, names: Sequence[str]) -> list[str]:
    """Split a text into names, which may contain a space."""
    spaced_alternatives = "".join(rf"{re.escape(name)}\b|" for name in names if " " in name)
    return [
        word
        for word in re.findall(rf"{spaced_alternatives}\w[\w-]*", text)
        if word not in ("and", "和")
    ]


def _read_group(line: str, servers: dict[str, GivenServer]) -> dict[str, Any]:
    """Give the named servers their roles; return the facts that are about all servers."""
    numbers: dict[str, Any] = {}
    # One part per role: "leader: S1, crashed: S2, S3" is split at its first comma only.
    for part in re.split(rf",\s*(?=(?:{_LEADER}|{_DOWN}){_IS}\w)", line, flags=re.IGNORECASE):
        facts, names_text = _extract_facts(part)
        roles = {field: facts.pop(field) for field in _ROLES if field in facts}
        names = _split_into_names(re.sub(r"\bis\b|[是为]", " ", names_text), list(servers))
        if bool(names) != bool(roles):
            raise SheetError(
                "expected a fact such as 'term 3', 'commit 2', 'leader: S1' or 'crashed: S2, S3'."
            )
        for name in names:
            servers[name] = look_up_server(name, servers)._replace(**roles)
        numbers |= facts
    return numbers


def look_up_server(name: str, servers: dict[str, GivenServer]) -> GivenServer:
    """Return the server with this name.

    Raises:
        SheetError: there is no such server.
    """
    if name not in servers:
        raise SheetError(f"no server is called {name!r}, expected one of {', '.join(servers)}.")
    return servers[name]


def apply_group_facts(
    servers: tuple[GivenServer, ...], *, term: int | None = None, commit_index: int | None = None
) -> tuple[GivenServer, ...]:
    """Apply a term to all servers without their own, and a commit index to the leader; without a
    leader, to the servers that have those entries.
    """
    servers = tuple(
        server._replace(term=term) if server.term is None else server for server in servers
    )
    if commit_index is None:
        return servers
    entry = find_majority_log(servers)[:commit_index]
    informed_servers = [
        server
        for server in servers
        if log_contains(server.log, entry) and len(server.log) >= commit_index
    ]
    leaders = sorted(
        (server for server in servers if server.is_leader), key=lambda server: server.current_term
    )
    if leaders:
        informed_servers = [leaders[-1]]
    elif not informed_servers:
        # If no server qualifies, the longest log gets the index, and the check says what is wrong.
        informed_servers = [max(servers, key=lambda server: len(server.log))]
    return tuple(
        server._replace(commit_index=commit_index)
        if server in informed_servers and server.commit_index is None
        else server
        for server in servers
    )
