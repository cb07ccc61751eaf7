"""The correct answers according to Figure 2, and how a wrong answer differs from them.

Figure 2 allows one answer in each situation, with one exception. Step 5 of AppendEntries, taken
word for word, lowers commitIndex if a late message ends before it, although the same figure says
that commitIndex only increases. Both readings count as correct; the model keeps the higher index.

Source: raft.pdf Figure 2, "Receiver implementation" of both RPCs.
"""

from k8sedu.language import Words
from k8sedu.raft.written.server import (
    AppendRequest,
    Decision,
    Request,
    Server,
    State,
    VoteRequest,
    count_common_entries,
)

RULES = {
    VoteRequest: ("accept", "term", "one vote", "up to date"),
    AppendRequest: ("accept", "term", "consistency", "log", "commit"),
}
"""Request → the rules that an answer can break. `accept` is broken by a needless refusal."""
_RULE_OF_REFUSAL = {
    "": "accept",
    "stale term": "term",
    "voted for another": "one vote",
    "log is behind": "up to date",
    "entry is missing": "consistency",
    "entry is different": "consistency",
}
"""A result of `refusal` → the rule that the opposite reply breaks."""


def decide(state: State, request: Request) -> Decision:
    """Return the correct answer to a request.

    >>> decide(State("n2", 1, "n3", (), 0), VoteRequest(1, "n1", 0, 0)).accepts
    False
    """
    if isinstance(request, VoteRequest):
        accepts = not refusal(state, request)
        voted_for = request.candidate_id if accepts else state.voted_for
        return Decision(accepts, voted_for, state.log, state.commit_index)
    if refusal(state, request):
        return Decision(
            accepts=False,
            voted_for=state.voted_for,
            log=state.log,
            commit_index=state.commit_index,
        )
    log = list(state.log)
    for entry in request.entries:
        if entry.index <= len(log) and log[entry.index - 1].term != entry.term:
            del log[entry.index - 1 :]
        if entry.index > len(log):
            log.append(entry)
    last_checked_index = request.prev_log_index + len(request.entries)
    commit_index = max(state.commit_index, min(request.leader_commit, last_checked_index))
    return Decision(
        accepts=True, voted_for=state.voted_for, log=tuple(log), commit_index=commit_index
    )


def answer(server: Server, request: Request) -> bool:
    """Answer as a student's function does: change the server, and return True or False."""
    # `server.log[0]` is a placeholder, which a `State` does not have.
    state = State(
        server.name,
        server.current_term,
        server.voted_for,
        log=tuple(server.log[1:]),
        commit_index=server.commit_index,
    )
    decision = decide(state, request)
    server.voted_for = decision.voted_for
    server.commit_index = decision.commit_index
    server.log[1:] = decision.log
    return decision.accepts


def refusal(state: State, request: Request) -> str:
    """Return why a request must be refused; empty if it must be accepted. The reasons for votes are
    those of `election.refusal`.
    """
    if request.term < state.current_term:
        return "stale term"
    if isinstance(request, VoteRequest):
        if state.voted_for not in (None, request.candidate_id):
            return "voted for another"
        last_term = state.log[-1].term if state.log else 0
        candidate_log_end = request.last_log_term, request.last_log_index
        is_up_to_date = candidate_log_end >= (last_term, len(state.log))
        return "" if is_up_to_date else "log is behind"
    index = request.prev_log_index
    if index > len(state.log):
        return "entry is missing"
    if index and state.log[index - 1].term != request.prev_log_term:
        return "entry is different"
    return ""


def broken_rule(state: State, request: Request, decision: Decision) -> str:
    """Return the first of the `RULES` that an answer breaks; empty if the answer is correct.

    >>> state, request = State("n2", 2, None, (), 0), VoteRequest(1, "n1", 0, 0)
    >>> broken_rule(state, request, Decision(True, "n1", (), 0))
    'term'
    """
    expected = decide(state, request)
    if decision == expected:
        return ""
    if decision.accepts != expected.accepts:
        return _RULE_OF_REFUSAL[refusal(state, request)]
    if isinstance(request, VoteRequest):
        return "one vote"
    if (decision.log, decision.voted_for) != (expected.log, expected.voted_for):
        return "log"
    # Only the commit index differs. Accept the literal reading of step 5 (see the top of the file).
    takes_step_5 = expected.accepts and request.leader_commit > state.commit_index
    literal_commit_index = min(request.leader_commit, request.prev_log_index + len(request.entries))
    return "" if takes_step_5 and decision.commit_index == literal_commit_index else "commit"


def mistake(state: State, request: Request, decision: Decision) -> Words | None:
    """Explain in one sentence how an answer differs from the correct one; None if the answer is
    correct.

    >>> state, request = State("n2", 1, "n3", (), 0), VoteRequest(1, "n1", 0, 0)
    >>> mistake(state, request, Decision(True, "n1", (), 0)).en
    '**n2 votes for n1 in term 1,** although it has already voted for n3.'
    """
    rule = broken_rule(state, request, decision)
    if not rule:
        return None
    if isinstance(request, VoteRequest):
        return _explain_wrong_vote(state, request, decision)
    if rule == "commit":
        return _explain_wrong_commit(state, request, decision)
    if rule == "log":
        return _explain_wrong_change(state, request, decision)
    return _explain_wrong_reply(state, request)


def _explain_wrong_vote(state: State, request: VoteRequest, decision: Decision) -> Words:
    name = state.name
    candidate = request.candidate_id
    term = state.current_term
    if decision.log != state.log or decision.commit_index != state.commit_index:
        field = "log" if decision.log != state.log else "commit_index"
        return Words(
            f"**{name} changes its {field}** when {candidate} only asks for a vote.",
            f"**{name} 改动了自己的 {field}，**而 {candidate} 只是来请求投票。",
        )
    refusal_code = refusal(state, request)
    if not decision.accepts and not refusal_code:
        return Words(
            f"**{name} denies {candidate} its vote** for no reason: it has not voted for another"
            f" server in term {term}, and {candidate}’s log is not older.",
            f"**{name} 不投给 {candidate}，**其实没有理由拒绝：它在任期 {term} 没有投给别人，"
            f"{candidate} 的 log 也不比它旧。",
        )
    if decision.accepts and not refusal_code:
        return Words(
            f"**{name} votes for {candidate} and does not remember it:** server.voted_for is"
            f" {decision.voted_for}.",
            f"**{name} 投给了 {candidate}，却没有记下来：**server.voted_for 是 {decision.voted_for}。",
        )
    if not decision.accepts:
        return Words(
            f"**{name} refuses, but changes voted_for** from {state.voted_for} to"
            f" {decision.voted_for}.",
            f"**{name} 拒绝投票，却改了 voted_for：**从 {state.voted_for} 变成 {decision.voted_for}。",
        )
    explanation = _explain_vote_refusal(refusal_code, state, request)
    return Words(
        f"**{name} votes for {candidate} in term {term},** {explanation.en}",
        f"**{name} 在任期 {term} 投给 {candidate}，**{explanation.zh}",
    )


def _explain_vote_refusal(refusal_code: str, state: State, request: VoteRequest) -> Words:
    """Return the clause that says why the server should have refused its vote."""
    candidate = request.candidate_id
    if refusal_code == "stale term":
        return Words(
            f"although {candidate} is still in the old term {request.term}.",
            f"而 {candidate} 请求的是旧的任期 {request.term}。",
        )
    if refusal_code == "voted for another":
        return Words(
            f"although it has already voted for {state.voted_for}.",
            f"而它已经投给了 {state.voted_for}。",
        )
    return Words(
        f"although {candidate}’s log is older than its own.",
        f"而 {candidate} 的 log 比它自己的旧。",
    )


def _explain_wrong_reply(state: State, request: AppendRequest) -> Words:
    name = state.name
    leader = request.leader_id
    index = request.prev_log_index
    payload = Words("entries", "条目") if request.entries else Words("a heartbeat", "心跳")
    if refusal_code := refusal(state, request):
        explanation = _explain_append_refusal(refusal_code, request)
        english = f"**{name} accepts {payload.en} from {leader},** {explanation.en}"
        chinese = f"**{name} 接受了 {leader} 的{payload.zh}，**{explanation.zh}"
    else:
        english = (
            f"**{name} refuses {payload.en} from {leader},** although its log matches up to index"
            f" {index}."
        )
        chinese = f"**{name} 拒绝了 {leader} 的{payload.zh}，**其实到索引 {index} 为止两边一致。"
    return Words(english, chinese)


def _explain_append_refusal(refusal_code: str, request: AppendRequest) -> Words:
    """Return the clause that says why the server should have refused the entries."""
    leader = request.leader_id
    index = request.prev_log_index
    if refusal_code == "stale term":
        return Words(
            f"although {leader} is the leader of the old term {request.term}.",
            f"而 {leader} 只是旧的任期 {request.term} 的领导者。",
        )
    if refusal_code == "entry is missing":
        return Words(
            f"although the preceding entry, at index {index}, is not in its log.",
            f"而它的 log 里并没有前一个条目（索引 {index}）。",
        )
    return Words(
        f"although its own entry at index {index} is of a different term.",
        f"而它自己在索引 {index} 的条目属于另一个任期。",
    )


def _explain_wrong_change(state: State, request: AppendRequest, decision: Decision) -> Words:
    name = state.name
    expected = decide(state, request)
    if decision.log == expected.log:
        return Words(
            f"**{name} changes its vote** although the message is not a RequestVote.",
            f"**{name} 改动了自己的投票，**而这条消息并不是 RequestVote。",
        )
    if not decision.accepts:
        return Words(
            f"**{name} changes its log,** although it refuses the message.",
            f"**{name} 拒绝了这条消息，却改动了自己的 log。**",
        )
    return _explain_wrong_log(state, request, decision, expected)


def _explain_wrong_commit(state: State, request: AppendRequest, decision: Decision) -> Words:
    name = state.name
    old = state.commit_index
    new = decision.commit_index
    if not decision.accepts:
        return Words(
            f"**{name} moves commit_index from {old} to {new},** although it refuses the message.",
            f"**{name} 拒绝了这条消息，却把 commit_index 从 {old} 改成了 {new}。**",
        )
    if new < old:
        return Words(
            f"**{name} lowers commit_index from {old} to {new}.** What is committed stays"
            " committed.",
            f"**{name} 把 commit_index 从 {old} 降到了 {new}。**提交过的不能收回。",
        )
    checked = request.prev_log_index + len(request.entries)
    expected = decide(state, request).commit_index
    if new < expected:
        return Words(
            f"**{name} does not learn that index {expected} is committed:** its commit_index is {new}.",
            f"**{name} 没有得知索引 {expected} 已提交：**它的 commit_index 是 {new}。",
        )
    if new > request.leader_commit:
        return Words(
            f"**{name} commits up to index {new},** although leader_commit is only"
            f" {request.leader_commit}.",
            f"**{name} 提交到索引 {new}，**而 leader_commit 只是 {request.leader_commit}。",
        )
    return Words(
        f"**{name} commits up to index {new},** although this message has checked its log only up"
        f" to index {checked}.",
        f"**{name} 提交到索引 {new}，**而这条消息只核对到索引 {checked}。",
    )


def _explain_wrong_log(
    state: State, request: AppendRequest, decision: Decision, expected: Decision
) -> Words:
    name = state.name
    # The first index at which the student's log differs from the correct one.
    index = count_common_entries(decision.log, expected.log) + 1
    actual_entry = decision.log[index - 1] if index <= len(decision.log) else None
    expected_entry = expected.log[index - 1] if index <= len(expected.log) else None
    old_entry = state.log[index - 1] if index <= len(state.log) else None
    if actual_entry is None and expected_entry == old_entry:
        return Words(
            f"**{name} deletes its entry at index {index},** although nothing in the message"
            " contradicts it. A late message must not delete newer entries.",
            f"**{name} 删掉了索引 {index} 的条目，**而这条消息并没有与它冲突。迟到的消息不能删掉更新的条目。",
        )
    if actual_entry is None:
        return Words(
            f"**{name} does not store the entry at index {index}** that {request.leader_id} has"
            " sent.",
            f"**{name} 没有存入 {request.leader_id} 发来的索引 {index} 的条目。**",
        )
    if expected_entry is None and actual_entry == old_entry:
        return Words(
            f"**{name} keeps its entry at index {index},** although it follows a conflicting entry.",
            f"**{name} 保留了索引 {index} 的条目，**而它排在一个冲突的条目之后。",
        )
    if actual_entry == old_entry:
        return Words(
            f"**{name} keeps its own entry at index {index},** although {request.leader_id} has a"
            " different one there.",
            f"**{name} 保留了自己在索引 {index} 的条目，**而 {request.leader_id} 在那里的条目不同。",
        )
    return Words(
        f"**{name} stores a wrong entry at index {index}:** its log is not in the same order as"
        f" {request.leader_id}’s.",
        f"**{name} 在索引 {index} 存错了条目：**它的 log 和 {request.leader_id} 的顺序不一样。",
    )
