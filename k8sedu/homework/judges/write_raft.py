"""The checks and pictures of the assignment on two functions of Raft."""

from k8sedu.homework.assignment.checking import Criterion
from k8sedu.homework.judges.pictures import Picture
from k8sedu.homework.judges.raft_pictures import TERMS, draw_call
from k8sedu.homework.judges.written import LEGEND, follows, search
from k8sedu.language import Words
from k8sedu.raft.algorithm.messages import Entry
from k8sedu.raft.written.server import AppendRequest, State, VoteRequest

__all__ = ["APPEND_CHECKS", "VOTE_CHECKS", "picture", "search"]

VOTE_CHECKS = [
    Criterion(
        ("a candidate gets the votes that it deserves", "候选人能得到应得的票"),
        follows("on_request_vote", "accept"),
        (
            "the same candidate may ask twice, and a shorter log can be more up to date",
            "同一个候选人可能请求两次；更短的日志也可能更新",
        ),
        weight=3,
    ),
    Criterion(
        ("a request from an old term is refused", "拒绝来自旧任期的请求"),
        follows("on_request_vote", "term"),
        ("see step 1 of RequestVote", "见 RequestVote 的第 1 步"),
        weight=2,
    ),
    Criterion(
        ("a server votes for one candidate per term", "每个任期只投给一个候选人"),
        follows("on_request_vote", "one vote"),
        (
            "the server must remember its vote, and change nothing else",
            "服务器必须记住自己的投票，别的都不能改",
        ),
        weight=3,
    ),
    Criterion(
        ("a less up-to-date log gets no vote", "日志较旧的候选人得不到票"),
        follows("on_request_vote", "up to date"),
        (
            "compare the last terms first, then the last indexes",
            "先比较最后的任期，再比较最后的索引",
        ),
        weight=4,
    ),
]
APPEND_CHECKS = [
    Criterion(
        ("a request that fits is accepted", "接得上的请求会被接受"),
        follows("on_append_entries", "accept"),
        ("a request may be late, or arrive twice", "请求可能迟到，也可能到达两次"),
        weight=2,
    ),
    Criterion(
        ("a request from an old term is refused", "拒绝来自旧任期的请求"),
        follows("on_append_entries", "term"),
        ("see step 1 of AppendEntries", "见 AppendEntries 的第 1 步"),
        weight=2,
    ),
    Criterion(
        ("a request that does not fit is refused", "接不上的请求会被拒绝"),
        follows("on_append_entries", "consistency"),
        (
            "check the entry at prev_log_index, even for a heartbeat",
            "检查 prev_log_index 处的条目，心跳也不例外",
        ),
        weight=3,
    ),
    Criterion(
        ("the log changes as in steps 3 and 4", "日志按第 3、4 步更新"),
        follows("on_append_entries", "log"),
        ("truncate the log only at a conflicting entry", "只在冲突的条目处截断日志"),
        weight=4,
    ),
    Criterion(
        ("commit_index changes as in step 5", "commit_index 按第 5 步更新"),
        follows("on_append_entries", "commit"),
        (
            "follow leader_commit, but not beyond the last new entry, even for a heartbeat",
            "跟随 leader_commit，但不超过最后一个新条目，心跳也不例外",
        ),
        weight=3,
    ),
]


def picture(question: str) -> Picture:
    """Draw one call of the function of "q1" or "q2", without its result."""
    log = tuple(Entry(term, index, "normal", "") for index, term in enumerate((1, 1, 2, 2), 1))
    state = State(name="n2", current_term=4, voted_for=None, log=log, commit_index=1)
    if question == "q1":
        title = Words("Does n2 vote for n1?", "n2 会投票给 n1 吗？")
        return Picture(draw_call(state, VoteRequest(4, "n1", 3, 3)), title, TERMS)
    request = AppendRequest(
        term=4,
        leader_id="n1",
        prev_log_index=2,
        prev_log_term=1,
        entries=(Entry(3, 3, "normal", ""),),
        leader_commit=4,
    )
    title = Words("What does n2 store and commit?", "n2 会存入和提交什么？")
    return Picture(draw_call(state, request), title, LEGEND)
