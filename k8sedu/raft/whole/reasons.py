"""Why a broken rule matters, and where in Figure 2 to look.

An early invariant stops a run before any client is harmed, so the run alone does not show the
damage. Its reason says what would follow.
"""

from k8sedu.language import Words, say
from k8sedu.protocol.counterexample import Counterexample
from k8sedu.protocol.guard import run_guarded
from k8sedu.protocol.run import replay
from k8sedu.raft.whole.rules import states

REASONS = {
    "election_safety": Words(
        "Two leaders can write different entries at the same index. Check that a server grants"
        " only one vote per term, and that a candidate needs a majority of distinct voters.",
        "两个领导者可能在同一索引处写入不同的条目。请检查：服务器每个任期是否只投一票，"
        "候选人是否需要多数派中不同服务器的投票。",
    ),
    "terms_never_fall": Words(
        "Back in an old term, the server can vote a second time or obey a replaced leader, so"
        " committed entries can be lost. The term must be durable, and only a higher term in a"
        " message may replace it.",
        "回到旧任期后，服务器可能再投一次票，或听从已被取代的领导者，从而丢失已提交的条目。"
        "任期必须持久化，并且只能被消息中更高的任期替换。",
    ),
    "votes_are_final": Words(
        "A server that can vote twice can be part of two majorities, and elect two leaders in one"
        " term. The vote must be durable, and only a higher term may reset it.",
        "能投两次票的服务器可以同时属于两个多数派，在一个任期里选出两个领导者。"
        "投票必须持久化，并且只有更高的任期才能清除它。",
    ),
    "votes_go_to_candidates": Words(
        "This vote belongs to another term. It blocks the real candidates of this term, or helps to"
        " elect a leader without a majority. Reject a request with an old term, and reset the vote"
        " when the term increases.",
        "这张票属于另一个任期。它会挡住本任期真正的候选人，或者让没有多数派支持的服务器当选。"
        "请拒绝旧任期的请求，并在任期增大时清除投票。",
    ),
    "leaders_have_a_majority": Words(
        "The other servers can still elect a second leader in this term. Count each voter once, and"
        " only replies of the current term; a majority is more than half of all servers. A leader"
        " that sees a higher term becomes a follower.",
        "其余服务器仍能在本任期选出第二个领导者。每个投票者只能计一次，而且只计当前任期的回复；"
        "多数派是指超过全部服务器的一半。领导者见到更高的任期就要变为跟随者。",
    ),
    "votes_need_a_current_log": Words(
        "The candidate may lack an entry that is committed, and as the leader it would overwrite"
        " that entry everywhere. Compare the last terms first, and the lengths only if those are"
        " equal.",
        "该候选人可能缺少已提交的条目，当选后会在所有服务器上覆盖它。"
        "请先比较最后的任期，任期相同时再比较长度。",
    ),
    "newer_logs_get_votes": Words(
        "The candidate would refuse this server, too, so if a majority needs both, no leader is"
        " ever elected. A later last term wins even if the log is shorter.",
        "该候选人同样会拒绝这台服务器，所以如果多数派少不了它们两个，就永远选不出领导者。"
        "只要最后的任期更高，即使日志更短也算更新。",
    ),
    "log_matching": Words(
        "AppendEntries compares only one index and term, so it can never find this difference, and"
        " the servers will apply different commands. Check steps 2 to 4 of AppendEntries.",
        "AppendEntries 只比较一个索引和任期，所以永远发现不了这处差异，各服务器将执行不同的命令。"
        "请检查 AppendEntries 的第 2 到 4 步。",
    ),
    "state_machine_safety": Words(
        "Servers that apply different entries give different answers. A follower may commit only"
        " up to the last entry that it has compared with the leader's, and may delete entries only"
        " at a conflict.",
        "执行不同条目的服务器会给出不同的应答。跟随者最多只能提交到已与领导者核对过的最后一个条目，"
        "并且只有在冲突时才能删除条目。",
    ),
    "leader_completeness": Words(
        "This leader will overwrite the entry on all other servers. Vote only for a log that is at"
        " least as up to date as your own: compare the last terms first, then the lengths.",
        "这个领导者会在其他所有服务器上覆盖该条目。只能投票给日志至少和自己一样新的候选人："
        "先比较最后的任期，再比较长度。",
    ),
    "commits_are_safe": Words(
        "That server could win a later election, and would then overwrite the committed entry."
        " Either the entry was committed too early (it needs a majority, and the leader's own term:"
        " Figure 8), or a server has lost an entry that it had confirmed. A leader may count only"
        " what a follower has confirmed in this term, so check the term of the last reply.",
        "该服务器可能赢得之后的选举，进而覆盖已提交的条目。要么是条目提交得太早"
        "（必须存到多数派，并且属于领导者自己的任期，见图 8），要么是某个服务器丢失了已确认的条目。"
        "领导者只能计入跟随者在本任期确认过的条目，所以请检查最后一条回复的任期。",
    ),
    "matches_are_true": Words(
        "The leader counts this replica toward a majority, so it can commit an entry that the next"
        " leader does not have. The mistake can be on either side. A follower must confirm only"
        " entries that match the leader's log, and must keep them. A leader sets match_index only"
        " from what a reply of this term confirms, and resets it after each election.",
        "领导者会把这个副本计入多数派，因而可能提交下一任领导者没有的条目。错误可能出在任何一方。"
        "跟随者只能确认与领导者日志一致的条目，并且必须保留它们。"
        "领导者只能根据本任期的回复所确认的内容设置 match_index，并在每次当选后重置。",
    ),
    "answers_are_committed": Words(
        "The next leader may overwrite an entry that is not committed, although the client believes"
        " that it is stored. Answer when you apply the entry. To turn a client away, send"
        ' "not_leader" instead of "answer".',
        "下一任领导者可能覆盖未提交的条目，而客户端却以为它已保存。请在执行条目时再应答。"
        '要拒绝客户端，请发送 "not_leader"，而不是 "answer"。',
    ),
    "linearizable": Words(
        "A single server could not have given these answers. A retried request may be in the log"
        " twice, but must take effect only once. A read goes through the log, or uses ReadIndex: it"
        " waits until the leader has committed and applied an entry of its own term, and a majority"
        " has answered a heartbeat sent after the read arrived.",
        "单个服务器不可能给出这样的应答。重试的请求可能在日志里出现两次，但只能生效一次。"
        "读请求要么经过日志，要么使用 ReadIndex：等到领导者已提交并执行了自己任期的条目，"
        "并且多数派回复了在读请求到达之后发出的心跳。",
    ),
    "one_leader_stays": Words(
        "Without a stable leader, the group cannot serve requests. There are several possible"
        " causes, so watch which timers fire. Every follower and candidate needs a random election"
        " timeout. It restarts when the server starts an election, grants a vote, or hears from the"
        " current leader, but not on every message. Only a leader sends heartbeats. The most"
        " up-to-date log must be able to win.",
        "没有稳定的领导者，集群就无法处理请求。可能的原因有好几种，请留意哪些计时器到期。"
        "每个跟随者和候选人都需要一个随机的选举超时。它在发起选举、投出选票或收到当前领导者的消息时"
        "重新计时，而不是每收到一条消息都重新计时。"
        "只有领导者才发送心跳。日志最新的服务器必须能够当选。",
    ),
    "storm": Words(
        "See whether the same message is sent over and over. A leader may retry at once after a"
        " rejection, but the retry must begin earlier in the log, or it is rejected again.",
        "请看看是否在反复发送同一条消息。被拒绝后，领导者可以立即重试，"
        "但重试必须从日志中更早的位置开始，否则还会被拒绝。",
    ),
    "followers_catch_up": Words(
        "A follower that stays behind cannot replace a server that fails. After a rejection, the"
        " leader must go back in its log, and each heartbeat carries the commit index.",
        "一直落后的跟随者无法顶替出故障的服务器。被拒绝后，领导者必须在日志中回退；"
        "每次心跳都要带上提交索引。",
    ),
    "requests_are_answered": Words(
        "A majority is running, which must be enough. Check that the leader repairs a follower's"
        " log, commits with a majority, and answers a retried request again. A client ignores"
        ' every message except "answer" with the number of its request.',
        "多数派仍在运行，这就应该足够了。请检查领导者是否会修复跟随者的日志、"
        "凭多数派提交，并再次应答重试的请求。"
        '客户端只接受带有其请求编号的 "answer"，其他消息一律忽略。',
    ),
}
"""Name of a rule → what its violation leads to."""

_APPLIED_TWICE = Words(
    "A single server could not have given these answers. No read was answered, so look at how the"
    " log is applied. A retried request may be in the log twice, but it must take effect only once,"
    " and every retry must get the result of that first time.",
    "单个服务器不可能给出这样的应答。这次运行没有应答过读请求，所以请检查日志是如何执行的。"
    "重试的请求可能在日志里出现两次，但只能生效一次，而且每次重试都必须得到第一次执行的结果。",
)


def reason_for(counterexample: Counterexample) -> Words:
    """Return the reason of the broken rule, or a narrower one if the run shows the cause."""
    name = counterexample.violation.name
    if name not in ("one_leader_stays", "linearizable"):
        return REASONS.get(name, Words("", ""))
    run = run_guarded(
        lambda guard: replay(counterexample.system, counterexample.events, guard=guard)
    )
    if name == "linearizable":
        # A request is (key, verb, value), and the verb of a read is "?".
        verbs = {call.request[1] for call in run.history if call.returned is not None}
        return REASONS[name] if "?" in verbs else _APPLIED_TWICE
    for server, state in states(run).items():
        if state.role != "leader" and server not in run.down and not run.timers[server]:
            return _explain_missing_timer(server)
    return REASONS[name]


def _explain_missing_timer(server: str) -> Words:
    return say(
        "{server} has no timer running, so it never starts another election. Set the election timer"
        " when a server starts, when it starts an election, and when a leader steps down.",
        "{server} 没有正在运行的计时器，所以它再也不会发起选举。"
        "服务器启动时、发起选举时以及领导者退位时，都要设置选举计时器。",
        server=server,
    )
