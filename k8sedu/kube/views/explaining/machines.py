"""Why a node is NotReady, cordoned or tainted, and why a component does not work."""

from collections.abc import Iterator

from k8sedu.kube.controllers.registry import CONTROLLERS
from k8sedu.kube.views.explaining.entries import (
    describe_blocking_budgets,
    describe_chain,
    describe_history,
    write_state,
)
from k8sedu.kube.views.explaining.past import MANAGER, Past, read_state
from k8sedu.kube.views.looks import NODE_LOOKS
from k8sedu.language import Words, plural, say
from k8sedu.stage.explanation import Answer, Entry
from k8sedu.trace import Frozen, Step

ETCD = "etcd"
NODE_PROCESSES = ("kubelet", "kube-proxy")
RUNNING = Words("running", "正在运行")
STOPPED = Words("stopped", "已停止")
CUT_OFF = Words("cut off", "已失联")
NODE_FAULTS = {
    "has_power": Words("its machine is off", "机器已关机"),
    "is_reachable": CUT_OFF,
    "kubelet": Words("its kubelet is stopped", "kubelet 已停止"),
    "proxy": Words("its kube-proxy is stopped", "kube-proxy 已停止"),
}
"""A field of a node's frame → what it means if it is false."""
DETECTION_RULE = Words(
    "A node becomes NotReady only after the controller manager has watched it miss its reports for"
    " a whole grace period.",
    "控制器管理器在整整一个宽限期内都没有看到节点上报，节点才会变为 NotReady。",
)


def explain_node(past: Past, name: str) -> Answer:
    """Explain a node that exists."""
    key = name.removeprefix("Node/")
    node = read_state(past.now, name)
    targets = key, f"kubelet/{key}", f"kube-proxy/{key}"
    steps = [past.find_change(name, "ready"), *past.list_outages(*targets)]
    rules = []
    if node.ready == "True" and past.list_node_outages(key):
        # The report that made it Ready is out of date, and the controller may be held up, too.
        steps = [*steps[1:], *_list_control_faults(past, since=min(past.list_node_outages(key)))]
        rules.append(Entry(past.time_us, DETECTION_RULE))
    steps += [
        past.find_change(name, field) for field in ("unschedulable", "pressure") if node.get(field)
    ]
    steps += [past.find_tainting(key, taint) for taint in node.taints]
    moves = [
        step
        for step in (*past.list_steps("bind"), *past.list_steps("evict"))
        if read_state(step, step.detail.object).get("node") == key
    ]
    history = [*past.list_life(name), *past.list_faults(*targets), *sorted(moves)[-2:]]
    state = write_state(key, *_list_node_facts(node))
    budgets = describe_blocking_budgets(past, filter(past.frame.pods.__contains__, node.slots))
    causes = describe_chain(past, *steps) + rules + budgets
    return Answer(state, causes, describe_history(past, history), targets=targets)


def _list_control_faults(past: Past, *, since: Step) -> list[Step]:
    """Return the control plane's latest outage that has lasted beyond a step, and its end."""
    moments = [since, *(step for step in past.list_steps("fault") if step > since), past.now]
    candidates = (
        [*past.list_outages(MANAGER, at=moment), *past.list_api_outages(moment)]
        for moment in reversed(moments)
    )
    outages = next((faults for faults in candidates if faults), [])
    ends = [
        step
        for outage in outages
        for step in [step for step in past.list_faults(outage.actor) if step > outage][:1]
    ]
    return outages + ends


def _list_node_facts(node: Frozen) -> Iterator[str | Words]:
    if node.ready != "True":
        yield "NotReady"
    elif node.has_power and node.is_reachable and node.kubelet:
        yield "Ready"
    else:
        yield Words("still listed as Ready", "仍显示为 Ready")
    yield from (fact for field, fact in NODE_FAULTS.items() if not node[field])
    if node.unschedulable:
        yield NODE_LOOKS["cordoned"].words
    yield from node.get("pressure", ())
    for taint in node.taints:
        yield say("taint {x}", "污点 {x}", x=taint.removeprefix("node.kubernetes.io/"))
    count = sum(map(bool, node.slots))
    yield Words(f"{plural(count, 'Pod')} assigned", f"分配了 {count} 个 Pod")


def list_components(frame: Frozen) -> list[str]:
    """Return the names of the processes in a frame, and `etcd` for all its members."""
    on_nodes = (f"{process}/{node}" for node in frame.nodes for process in NODE_PROCESSES)
    members = (ETCD, *frame.etcd.members) if frame.etcd.members else ()
    return [*frame.components, *members, *on_nodes, *CONTROLLERS]


def explain_component(past: Past, name: str) -> Answer:
    """Explain one of `list_components`."""
    if name == ETCD or name in past.frame.etcd.members:
        return _explain_etcd(past, name)
    process = MANAGER if name in CONTROLLERS else name
    _, _, node = name.partition("/")
    targets = name, process, node
    outages = past.list_outages(*targets)
    if node:
        works = not past.list_outages(*targets, kinds=("stop",))
    else:
        works = past.frame.components[process].works
    facts = [RUNNING if works else STOPPED]
    if works and outages:
        facts.append(CUT_OFF)
    if works and (api_outages := past.list_api_outages()):
        facts.append(Words("but no object can be written", "但无法写入任何对象"))
        outages += api_outages
    actors = CONTROLLERS if name == MANAGER else (name,)
    work = [step for step in past.steps if step.actor in actors and step.kind != "fault"]
    history = describe_history(past, past.list_faults(*targets)) + describe_history(past, work)[-3:]
    return Answer(write_state(name, *facts), describe_chain(past, *outages), history)


def _explain_etcd(past: Past, name: str) -> Answer:
    etcd = past.frame.etcd
    members = tuple(etcd.members) if name == ETCD else (name,)
    history = describe_history(past, past.list_faults(*members))
    if not etcd.members.get(name, True):
        state = STOPPED if past.list_outages(name, kinds=("stop",)) else CUT_OFF
        return Answer(
            write_state(name, state), describe_chain(past, *past.list_outages(name)), history
        )
    forms = "{n} of {size} members available", "{size} 个成员中 {n} 个可用"
    size = say(*forms, n=sum(etcd.members.values()), size=len(etcd.members))
    steps = past.list_outages(*etcd.members)
    leader = Words("no leader", "没有领导者")
    if etcd.leader:
        leader = say("{leader} leads in term {term}", "{leader} 是任期 {term} 的领导者", **etcd)
        for election in past.list_steps("elected")[-1:]:
            steps += [election, *past.list_outages(*etcd.members, at=election)]
    state = write_state(name, None if name == ETCD else RUNNING, leader, size)
    return Answer(state, describe_chain(past, *steps), history, targets=members)
