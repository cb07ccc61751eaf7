"""What a line is for, whatever a model calls it: Borg's `submit` and the scheduler's `create` both
add work.

A model lists its lines for each purpose that it shares with another model:

    PURPOSES = {Purpose.RECONNECT: ("reconnect NAME", "heal")}

`k8sedu.sim.other_models` answers a foreign word with the first of them. A line that no other model
has under a different word needs no entry.
"""

from collections.abc import Mapping
from enum import Enum

from k8sedu.language import Words


class Purpose(Enum):
    """The words that follow "to". `{thing}` is the first thing that the line's kind acts on."""

    CRASH = Words("crash a {thing}", "让 {thing} 崩溃")
    RESTART = Words("restart a {thing}", "重启 {thing}")
    CUT_OFF = Words("cut a {thing} off", "让 {thing} 断网")
    RECONNECT = Words("reconnect a {thing}", "重新连接 {thing}")
    ADD_NODE = Words("add a node", "添加节点")
    REMOVE_NODE = Words("remove a node", "移除节点")
    SLOW_DISK = Words("slow a disk down", "让磁盘变慢")
    FAST_DISK = Words("make a disk fast again", "让磁盘恢复正常")
    WRITE = Words("write a key", "写入一个键")
    ADD_WORK = Words("add a {thing}", "添加 {thing}")
    REMOVE_WORK = Words("remove a {thing}", "删除 {thing}")
    SCALE = Words("change the number of Pods", "改变 Pod 的数量")
    ROLL_OUT = Words("replace all Pods", "替换所有 Pod")
    SET_RATE = Words("set the rate of requests", "设置请求速率")
    USE_MEMORY = Words("use more memory", "占用更多内存")
    FAIL_READINESS = Words("make a readiness probe fail", "让就绪探针失败")
    PASS_READINESS = Words("make a readiness probe pass", "让就绪探针成功")
    TAINT = Words("add a taint", "添加污点")
    UNTAINT = Words("remove a taint", "移除污点")
    LABEL = Words("label a node", "给节点加标签")
    UNLABEL = Words("remove a node's label", "移除节点的标签")


type Purposes = Mapping[Purpose, tuple[str, ...]]
