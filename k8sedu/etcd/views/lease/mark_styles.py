"""The colors and labels of the marks on a lease's lane."""

from collections.abc import Sequence

from k8sedu.etcd.views.lease.moments import Moment
from k8sedu.language import Words

RED = "text:vermillion"
PURPLE = "text:purple"
GREEN = "text:green"
DOTS = {
    "lease_expired": ("vermillion", "vermillion"),
    "lease_revoke": ("vermillion", "vermillion"),
    "old_deadline": ("paper", "muted"),
    "keep_alive_lost": ("paper", "vermillion"),
    "renewal_ends": ("muted", "paper"),
    "lease_checkpoint": ("blue", "paper"),
    "lease_lost": ("ink", "paper"),
    "lease_grant": ("blue", "paper"),
    "rewrite": ("sky", "ink"),
    "request_failed": ("paper", "vermillion"),
    "line": ("paper", "ink"),
}
"""Kind of moment → the fill and the outline of its dot."""
NAMES = {
    "lease_expired": (Words("expires", "到期"), RED),
    "lease_revoke": (Words("revoked", "被撤销"), RED),
    "lease_grant": (Words("new grant", "重新发放"), "text:blue"),
    "rewrite": (Words("put: no renewal", "put：不续约"), "text:blue"),
    "old_deadline": (Words("old deadline", "原到期时间"), "muted"),
    "renewal_ends": (Words("KeepAlives stop", "停止续约"), "muted"),
    "lease_lost": (Words("client finds out", "客户端得知"), "ink"),
    "keep_alive": (Words("KeepAlive", "KeepAlive 续约"), GREEN),
    "keep_alive_lost": (Words("lost KeepAlive", "续约失败"), RED),
    "lease_checkpoint": (Words("checkpoint", "检查点"), "text:blue"),
}
"""Kind of moment → the label of its dot and the color, the most important first."""
BRIEF_NAMES = {"keep_alive": Words("renewed", "续约"), "keep_alive_lost": Words("lost", "失败")}
FAILURE_NAMES = (Words("failed KeepAlive", "续约失败"), Words("failed", "失败"))
"""The names of KeepAlives of which some were not lost, but were refused or came too late."""
DELAY_NAMES = (Words("delayed KeepAlive", "续约延误"), Words("delayed", "延误"))
OPPOSITES = {"keep_alive": "keep_alive_lost", "keep_alive_lost": "keep_alive"}
"""Kind of moment → the kind of dots that its label must avoid, because it would mislabel them."""
VERBS = {
    "client_crash": ("crashes", "崩溃"),
    "client_restart": ("restarts", "重启"),
    "client_pause": ("pauses", "暂停"),
    "client_resume": ("resumes", "恢复"),
    "partition": ("is cut off", "被隔离"),
    "heal": ("reconnects", "恢复连接"),
}


def choose_failure_names(moments: Sequence[Moment]) -> tuple[list[Moment], list[Words]]:
    """Return the KeepAlives without a renewal that may get the label, and its wordings."""
    failed = [moment for moment in moments if moment.detail["failure"] != "slow"]
    if not failed:
        return list(moments), list(DELAY_NAMES)
    if any(moment.detail["failure"] != "lost" for moment in failed):
        return failed, list(FAILURE_NAMES)
    full_name, _ = NAMES["keep_alive_lost"]
    return failed, [full_name, BRIEF_NAMES["keep_alive_lost"]]
