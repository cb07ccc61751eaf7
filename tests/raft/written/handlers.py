"""Handlers as students write them: wrong ones, as changes to the right text, and unusual right
ones.
"""

from typing import Any

VOTE = """
def on_request_vote(server, request):
    last = server.log[-1]
    if request.term < server.current_term:
        return False
    if server.voted_for not in (None, request.candidate_id):
        return False  # voted
    if (request.last_log_term, request.last_log_index) < (last.term, last.index):
        return False  # older
    server.voted_for = request.candidate_id
    return True
"""
APPEND = """
def on_append_entries(server, request):
    log, before = server.log, request.prev_log_index
    if request.term < server.current_term:
        return False
    if before >= len(log):
        return False  # missing
    if log[before].term != request.prev_log_term:
        return False  # different
    for place, entry in enumerate(request.entries, before + 1):
        if place < len(log) and log[place].term != entry.term:
            del log[place:]
        if place >= len(log):
            log.append(entry)
    last_new = before + len(request.entries)
    server.commit_index = max(server.commit_index, min(request.leader_commit, last_new))
    return True
"""
STALE = "request.term < server.current_term"
VOTED = "server.voted_for not in (None, request.candidate_id)"
OLDER = "(request.last_log_term, request.last_log_index) < (last.term, last.index)"
LOWER, SHORTER = "request.last_log_term < last.term", "request.last_log_index < last.index"
REMEMBERS = "server.voted_for = request.candidate_id"
DIFFERS, CONFLICTS = "log[before].term != request.prev_log_term", "log[place].term != entry.term"
COMMITS = "max(server.commit_index, min(request.leader_commit, last_new))"
LAST_NEW = "last_new = before + len(request.entries)"
LEARNS = "server.commit_index = max(server.commit_index, min(request.leader_commit, before))"
HEARTBEAT = "if not request.entries: return True\n    "

WRONG_VOTES = {
    "no step 1": (STALE, "False", "term"),
    "step 1 with <=": (STALE, STALE.replace("<", "<="), "accept"),
    "step 1 reversed": (STALE, STALE.replace("<", ">"), "term"),
    "step 1 against the log": (STALE, "request.term < last.term", "term"),
    "step 1 with is": (STALE, "request.term is not server.current_term", "accept"),
    "step 1 only without a vote": (STALE, f"{STALE} and not server.voted_for", "term"),
    "votes twice": (VOTED, "False", "one vote"),
    "no second answer": (VOTED, "server.voted_for is not None", "accept"),
    "names with is": (
        VOTED,
        "server.voted_for and server.voted_for is not request.candidate_id",
        "accept",
    ),
    "gives up its own vote": (VOTED, f"{VOTED} and server.voted_for != server.name", "one vote"),
    "a newer log wins the vote": (
        VOTED,
        f"{VOTED} and request.last_log_term <= last.term",
        "one vote",
    ),
    "forgets its vote": (REMEMBERS, "pass", "one vote"),
    "notes its own name": (REMEMBERS, "server.voted_for = server.name", "one vote"),
    "refusal erases the vote": (
        "return False  # voted",
        "server.voted_for = None; return False",
        "one vote",
    ),
    "refusal notes the vote": ("return False  # older", f"{REMEMBERS}; return False", "one vote"),
    "a vote commits": (REMEMBERS, f"{REMEMBERS}; server.commit_index = last.index", "one vote"),
    "a vote truncates": (
        REMEMBERS,
        f"{REMEMBERS}; del server.log[server.commit_index + 1 :]",
        "one vote",
    ),
    "any log": (OLDER, "False", "up to date"),
    "only the length": (OLDER, SHORTER, "up to date"),
    "only the term": (OLDER, LOWER, "up to date"),
    "needs term and length": (OLDER, f"{LOWER} or {SHORTER}", "accept"),
    "term or length is enough": (OLDER, f"{LOWER} and {SHORTER}", "up to date"),
    "length before term": (
        OLDER,
        "(request.last_log_index, request.last_log_term) < (last.index, last.term)",
        "up to date",
    ),
    "needs a newer log": (OLDER, OLDER.replace("<", "<="), "accept"),
    "counts the placeholder": ("last.index", "len(server.log)", "accept"),
    "one entry too few": ("last.index", "last.index - 1", "up to date"),
    "only committed entries": ("server.log[-1]", "server.log[server.commit_index]", "up to date"),
    "current term for last term": ("(last.term,", "(server.current_term,", "accept"),
    "term for last log term": ("(request.last_log_term,", "(request.term,", "up to date"),
    "compares the log only once": (OLDER, f"not server.voted_for and {OLDER}", "up to date"),
    "compares as text": (OLDER, f"str({OLDER.replace(' < ', ') < str(')})", "accept"),
}
"""Name → the right text, the wrong one, and a rule that the change breaks."""
WRONG_APPENDS = {
    "no step 1": (STALE, "False", "term"),
    "step 1 with <=": (STALE, STALE.replace("<", "<="), "accept"),
    "step 1 against the log": (STALE, "request.term < log[-1].term", "term"),
    "old heartbeats": (STALE, f"request.entries and {STALE}", "term"),
    "only its own candidate": (STALE, f"{STALE} or server.voted_for == 'n3'", "accept"),
    "heartbeat unchecked": ("if before >=", f"{HEARTBEAT}if before >=", "consistency"),
    "heartbeat does not commit": ("for place,", f"{HEARTBEAT}for place,", "commit"),
    "accepts a gap": ("return False  # missing", "return True", "consistency"),
    "needs one more entry": ("before >= len(log)", "before >= len(log) - 1", "accept"),
    "appends only at the end": ("before >= len(log)", "before != len(log) - 1", "accept"),
    "refuses committed entries": (
        "before >= len(log)",
        "not server.commit_index <= before < len(log)",
        "accept",
    ),
    "previous term ignored": (DIFFERS, "False", "consistency"),
    "previous term with <": (DIFFERS, DIFFERS.replace("!=", "<"), "consistency"),
    "previous term with >": (DIFFERS, DIFFERS.replace("!=", ">"), "consistency"),
    "previous term with is": (DIFFERS, DIFFERS.replace("!=", "is not"), "accept"),
    "checks the last entry": ("log[before].term", "log[-1].term", "accept"),
    "first entry unchecked": (DIFFERS, f"before > 1 and {DIFFERS}", "consistency"),
    "commits after refusal": ("return False  # different", f"{LEARNS}; return False", "commit"),
    "refusal clears the log": ("return False  # different", "del log[1:]; return False", "log"),
    "always truncates": ("for place,", "del log[before + 1 :]\n    for place,", "log"),
    "truncates unless heartbeat": (CONFLICTS, "True", "log"),
    "never truncates": (CONFLICTS, "False", "log"),
    "conflict with <": (CONFLICTS, CONFLICTS.replace("!=", "<"), "log"),
    "conflict with >": (CONFLICTS, CONFLICTS.replace("!=", ">"), "log"),
    "conflict by command": (CONFLICTS, "log[place].data != entry.data", "log"),
    "conflict by identity": (CONFLICTS, "log[place] is not entry", "log"),
    "conflict with the leader's term": (CONFLICTS, "log[place].term != request.term", "log"),
    "only the first conflict": (CONFLICTS, f"place == before + 1 and {CONFLICTS}", "log"),
    "overwrites and keeps the tail": ("del log[place:]", "log[place] = entry", "log"),
    "deletes one entry": ("del log[place:]", "del log[place]", "log"),
    "keeps the conflict": ("del log[place:]", "del log[place + 1 :]", "log"),
    "appends duplicates": ("if place >= len(log)", "if True", "log"),
    "stores one entry": ("enumerate(request.entries,", "enumerate(request.entries[:1],", "log"),
    "stores three entries": ("enumerate(request.entries,", "enumerate(request.entries[:3],", "log"),
    "changes the term of entries": (
        "append(entry)",
        "append(entry._replace(term=request.term))",
        "log",
    ),
    "loses the command": ("append(entry)", "append(type(entry)(entry.term, place))", "log"),
    "erases the vote": (LAST_NEW, f"{LAST_NEW}; server.voted_for = None", "log"),
    "never commits": (COMMITS, "server.commit_index", "commit"),
    "commits everything": (COMMITS, "max(server.commit_index, last_new)", "commit"),
    "commits leader_commit": (COMMITS, "max(server.commit_index, request.leader_commit)", "commit"),
    "takes commits back": (COMMITS, "min(request.leader_commit, last_new)", "commit"),
    "commits up to its own length": (LAST_NEW, "last_new = len(log) - 1", "commit"),
    "heartbeat commits the tail": (
        LAST_NEW,
        f"{LAST_NEW} if request.entries else len(log) - 1",
        "commit",
    ),
    "commits only old entries": (LAST_NEW, "last_new = before", "commit"),
    "commits one too many": (LAST_NEW, f"{LAST_NEW} + 1", "commit"),
    "commits one at a time": ("last_new))", "last_new, server.commit_index + 1))", "commit"),
    "commits only its term": (
        LAST_NEW,
        f"{LAST_NEW} if log[-1].term == request.term else 0",
        "commit",
    ),
}

RIGHT = {
    "plain vote": VOTE,
    "plain append": APPEND,
    "step 1 with !=": VOTE.replace(STALE, STALE.replace("<", "!=")),
    "enters the term itself": VOTE.replace(
        "last = ",
        "if request.term > server.current_term:\n"
        "        server.current_term, server.voted_for = request.term, None\n    last = ",
    ),
    "imports and prints": VOTE.replace(
        "last = ", "import colorsys, tomllib; print(server)\n    last = "
    ),
    "match": """
def on_request_vote(me, args):
    term, name, index, last_term = args
    match (term == me.current_term, me.voted_for or name, last_term - max(e.term for e in me.log)):
        case (True, vote, ahead) if vote == name and (ahead or index - len(me.log) + 1) >= 0:
            me.voted_for = name
            return True
    return False
""",
    "step 5 word for word": APPEND.replace(
        f"server.commit_index = {COMMITS}",
        "if request.leader_commit > server.commit_index:\n"
        "        server.commit_index = min(request.leader_commit, last_new)",
    ),
    "compares whole entries": APPEND.replace(CONFLICTS, "log[place] != entry"),
    "trusts committed entries": APPEND.replace(
        DIFFERS, f"before > server.commit_index and {DIFFERS}"
    ),
    "copies the log": APPEND.replace(
        "log, before =", "import copy; server.log = copy.deepcopy(server.log)\n    log, before ="
    ),
    "relies on Log Matching": """
def on_append_entries(server, request):
    def has(index, term):
        return any((entry.index, entry.term) == (index, term) for entry in server.log)

    if request.term != server.current_term or not has(request.prev_log_index, request.prev_log_term):
        return False
    new = [*server.log[: request.prev_log_index + 1], *request.entries]
    if not has(new[-1].index, new[-1].term):
        server.log = new
    server.commit_index = sorted([server.commit_index, min(request.leader_commit, new[-1].index)])[1]
    return True
""",
    "uses up the entries": """
def on_append_entries(server, request):
    at = request.prev_log_index
    try:
        assert request.term >= server.current_term and server.log[at].term == request.prev_log_term
    except (AssertionError, IndexError):
        return False
    while request.entries:
        entry, at = request.entries.pop(0), at + 1
        if server.log[at : at + 1] != [entry]:
            server.log[at:] = [entry]
    while server.commit_index < min(at, request.leader_commit):
        server.commit_index += 1
    return True
""",
}


def changed(text: str, old: str, new: str) -> str:
    """Return a handler with one change."""
    assert text.count(old) == 1, old
    return text.replace(old, new)


def defined(text: str) -> dict[str, Any]:
    """Return the handler in a text, by its name."""
    names: dict[str, Any] = {}
    exec(compile(text, "<handler>", "exec"), names)
    return {name: value for name, value in names.items() if name.startswith("on_")}
