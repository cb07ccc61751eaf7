"""What students believe about the two functions of Raft, and the checks that it costs them.
`homework release write_raft --check` tries them.
"""

VOTE = """
def on_request_vote(server, request):
    if request.term < server.current_term:
        return False
    if server.voted_for not in (None, request.candidate_id):
        return False
    if (request.last_log_term, request.last_log_index) < (server.log[-1].term, len(server.log) - 1):
        return False
    server.voted_for = request.candidate_id
    return True


def votes(*options):
    return vote_answers(on_request_vote, *options)
"""
STORE = """
def on_append_entries(server, request):
    log, before = server.log, request.prev_log_index
    if request.term < server.current_term:
        return False
    if before >= len(log) or log[before].term != request.prev_log_term:
        return False
    new = log[: before + 1] + request.entries
    if log[: len(new)] != new:
        server.log = new
    server.commit_index = max(server.commit_index, min(request.leader_commit, len(new) - 1))
    return True


def stores(*options):
    return append_answers(on_append_entries, *options)
"""
STALE = "request.term < server.current_term"
OLDER = (
    "(request.last_log_term, request.last_log_index) < (server.log[-1].term, len(server.log) - 1)"
)

TERM, COMMIT = "a request from an old term is refused", "commit_index changes as in step 5"
DESERVES, LOGS = "a candidate gets the votes that it deserves", "a less up-to-date log gets no vote"


def _votes(old: str, new: str) -> dict[str, str]:
    return {"q1": VOTE.replace(old, new)}


def _stores(old: str, new: str) -> dict[str, str]:
    return {"q2": STORE.replace(old, new)}


MISCONCEPTIONS = {
    "any log may lead": (_votes(OLDER, "False"), {LOGS: 4}),
    "the longer log is more up to date": (
        _votes(OLDER, "request.last_log_index < len(server.log) - 1"),
        {DESERVES: 3, LOGS: 4},
    ),
    "a candidate of an old term may get the vote": (_votes(STALE, "False"), {TERM: 2}),
    "each message replaces the rest of the log": (
        _stores("log[: len(new)] != new", "True"),
        {"the log changes as in steps 3 and 4": 4},
    ),
    "an old leader may still write": (_stores(STALE, "False"), {TERM: 2}),
    "a heartbeat needs no check": (
        _stores(
            "    if before >=", "    if not request.entries:\n        return True\n    if before >="
        ),
        {"a request that does not fit is refused": 3, COMMIT: 3},
    ),
    "all stored entries may be committed": (
        _stores("len(new) - 1", "len(server.log) - 1"),
        {COMMIT: 3},
    ),
    "only the leader commits": (_stores("request.leader_commit", "0"), {COMMIT: 3}),
}
