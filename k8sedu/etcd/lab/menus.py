"""The menus and the controls that all views of a cluster's lab share."""

from k8sedu.etcd.faults import FAULTS
from k8sedu.etcd.views.participants import menu_of
from k8sedu.etcd.views.trees.film import OPEN
from k8sedu.etcd.views.trees.index import KEY_MENU
from k8sedu.language import Words
from k8sedu.stage.animation.document import Action, Button, Slider
from k8sedu.stage.widgets.script_listing import WHY, build_menu
from k8sedu.trace import Trace

_STATUSES = {"up": "running", "paused": "paused", "stopped": "stopped"}
_LINKS = {False: "connected", True: "cut off"}
_REVOKE = Action("revoke_lease", Words("revoke", "撤销租约（revoke）"))
_KEY_ITEMS = (
    Action(OPEN, Words("get", "读取（get）")),
    Action("delete", Words("delete", "删除（delete）")),
    WHY,
)
MENUS = {
    **{
        menu_of(status, is_cut=is_cut): build_menu(FAULTS, state, link)
        for status, state in _STATUSES.items()
        for is_cut, link in _LINKS.items()
    },
    KEY_MENU: _KEY_ITEMS,
    "key row": _KEY_ITEMS,
    "lease row": (_REVOKE, WHY),
    "lease": (
        Action("attach_key", Words("attach a key", "绑定一个键")),
        Action("detach_key", Words("detach a key", "解绑一个键")),
        Action("stop_renewing", Words("stop KeepAlives", "停止续约（leave）")),
        Action("start_renewing", Words("send KeepAlives", "开始续约（keep）")),
        _REVOKE,
        WHY,
    ),
}
"""Menu of a shape → its items. Members and clients have the same ones."""
VERBS = {OPEN: "get", "delete": "delete", _REVOKE.name: "revoke"}
"""A menu item → the command that it sends for its key or lease."""
CRASH_LEADER = Button("stop_leader", Words("Crash the leader", "使领导者崩溃"), is_harmful=True)
WRITE = Button("write", Words("Send a write", "发送写入"))
RESTART_MEMBERS = Button("restart_members", Words("Restart members", "重启成员"))


def build_loss_slider(trace: Trace) -> Slider:
    """Return the slider with the share of messages that is lost at the end of a run."""
    ratios = [line.arguments.ratio for line in trace.script if line.kind == "loss"]
    percent = round(100 * (ratios[-1] if ratios else trace.parameters.network.loss))
    label = Words("lost messages", "消息丢失率")
    return Slider("loss", label, low=0, high=max(80, percent), step=5, value=percent, form="{} %")
