# The checks: each one compares an answer with the simulator.
import warnings
from functools import lru_cache, partial

from k8sedu import Words, borg, etcd, raft, scheduler, set_defaults, workload
from k8sedu import service as services
from k8sedu.etcd.commands import parse as parse_command
from k8sedu.homework import Exam, Outcome, Rule, any_order, check, comparison, earned, judged_by, picture
from k8sedu.sim.faults import read_faults

set_defaults("0.8.0")

SIMULATOR = Words("What the simulator does with this input", "模拟器对这个输入的处理")
YOUR_RUN = Words("The end of your run", "你的运行结束时")
NONE = Words("none", "无")


def join_script(script):
    return "\n".join(map(str, script)) if isinstance(script, list) else str(script)


def split_at_end(script, system, end_s):
    # The part of a script up to this time, and the time of its first later line, if any
    planned = read_faults(script, system)
    late_us = [fault.at_us for fault in planned if fault.at_us > 1e6 * end_s]
    if not late_us:
        return script, None
    return [fault for fault in planned if fault.at_us <= 1e6 * end_s], min(late_us) / 1e6


def compare_choices(yours, correct, labels, chosen, other):
    # A row for each item that an answer can choose, unless the answer is no list of such items
    if not isinstance(yours, list) or any(item not in list(labels) or yours.count(item) > 1 for item in yours):
        return [Outcome(Words("returns", "返回值"), repr(yours), repr(correct))]
    return [Outcome(label, chosen if item in yours else other, chosen if item in correct else other)
            for item, label in labels.items()]


# Leader election
def run_election(size, sides):
    names = iter(f"n{number}" for number in range(1, size + 1))
    groups = [[next(names) for _ in range(count)] for count in sides]
    lines = [f"at 0 crash {name}" for name in names]
    if len(groups) > 1:
        lines.append("at 0 partition " + " | ".join(map(" ".join, groups)))
    lines += [f"at 1ms timeout {group[0]}" for group in groups]
    return raft.simulate(lines, size=size, duration="60ms"), groups


def simulate_election(size, sides):
    run, groups = run_election(size, sides)
    winners = [step.actor for step in run.where("become_leader")]
    return next((at for at, group in enumerate(groups) if group[0] in winners), None)


def draw_election(yours, size, sides):
    run, groups = run_election(size, sides)
    winner = simulate_election(size, sides)
    rows = [Outcome(Words("returns", "返回值"), repr(yours), repr(winner))]
    if yours in [None, *range(len(sides))]:
        verdicts = {True: Words("elects a leader", "选出领导者"), False: Words("no leader", "没有领导者")}
        rows += [Outcome(" ".join(group), verdicts[at == yours], verdicts[at == winner]) for at, group in enumerate(groups)]
    return comparison(rows, run.play(parts="servers, partitions, votes", title=SIMULATOR))


def random_sides(sizes, crashes, random):
    size = random.choice(sizes)
    running = size - random.choice(crashes)
    cuts = sorted(random.sample(range(1, running), random.randint(0, min(2, running - 1))))
    return size, [end - start for start, end in zip([0, *cuts], [*cuts, running])]


def with_largest_last(size, sides):
    return [(size, sorted(sides))] if sides != sorted(sides) else []


ELECTION = Exam(simulate_election, {
    "majority": Rule(
        ("a partition", "网络分区"), partial(random_sides, [3, 5, 7], [0]),
        ("the largest side is not always large enough", "最大的一侧不一定够大"), 2),
    "even": Rule(
        ("an even number of servers", "服务器数为偶数"), partial(random_sides, [4, 6], [0]),
        ("is half a majority?", "一半算多数吗？"),
        exercises=lambda size, sides: size % 2 == 0),
    "crashed": Rule(
        ("crashed servers", "崩溃的服务器"), partial(random_sides, [3, 5, 7], [1, 2]),
        ("can a server tell a crash from a partition?", "服务器能分清崩溃和分区吗？"),
        exercises=lambda size, sides: sum(sides) < size),
}, draw_election, with_largest_last, count=20)


def run_faults(faults):
    return raft.simulate(f"at 0 timeout {given['old']}\n{join_script(faults)}", size=5, duration="2s")


def describe_role(name, leader):
    if leader == name:
        return Words("leader", "领导者")
    return Words(f"follows {leader}", f"跟随 {leader}") if leader else Words("has no leader", "没有领导者")


def draw_faults(faults):
    run = run_faults(faults)
    servers = run[-1].frame.nodes
    leaders = {given["old"]: given["old"], given["loyal"]: given["old"], given["new"]: given["new"]}
    rows = [Outcome(name, describe_role(name, servers[name].leader), describe_role(name, leader))
            for name, leader in leaders.items()]
    rows.append(Outcome(Words("leaders", "领导者个数"), [server.role for server in servers.values()].count("leader"), 2))
    rows.append(Outcome(Words("crashes, pauses", "崩溃或暂停"), len(run.where("crash")) + len(run.where("pause")), 0))
    return comparison(rows, run.play(parts="servers, partitions, terms, timeline", title=YOUR_RUN))


def find_missing_leader(faults):
    run = run_faults(faults)
    if run.where("crash") or run.where("pause"):
        return "stops a server, but all five must keep running", "停掉了服务器，但五台服务器都必须保持运行"
    leaders = [server.id for server in run[-1].frame.nodes.values() if server.role == "leader"]
    if given["old"] not in leaders or len(leaders) != 2:
        return (f"ends with the leaders {leaders}, expected {given['old']} and one more",
                f"结束时的领导者是 {leaders}，应为 {given['old']} 和另一台服务器")


def find_wrong_role(faults):
    if find_missing_leader(faults):
        return "needs two leaders first", "先要有两个领导者"
    servers = run_faults(faults)[-1].frame.nodes
    old, new, loyal = (servers[given[role]] for role in ("old", "new", "loyal"))
    if new.role != "leader":
        return (f"elects another server, expected {new.id}, whose timer must expire first",
                f"当选的是别的服务器，应为 {new.id}，它的定时器必须最先到期")
    if (loyal.leader, loyal.term) != (old.id, old.term):
        return f"ends without {loyal.id} following {old.id}", f"结束时 {loyal.id} 没有跟随 {old.id}"


# Terms and revisions
TERMS_END_S = 30
TOLERANCE = 2
IDEAS_FIRST = ("must first do both: skip at least two terms, and cut a member off from the new leader",
               "先要做到两点：跳过至少两个任期，并切断一个成员与新领导者的联系")


@lru_cache(maxsize=1)
def run_terms(script):
    lines, _ = split_at_end(f"at 0 timeout n1\n{script}", "etcd", TERMS_END_S)
    return etcd.simulate(lines, pre_vote=False, duration=f"{TERMS_END_S}s")


def read_terms(history):
    # The next member to win (as it was then), the leader at the end, and the stale member
    run = run_terms(join_script(history))
    members = run[-1].frame.nodes
    winners = [step.frame.nodes[step.actor] for step in run.where("become_leader") if step.detail.term > 1]
    leaders = [member for member in members.values() if (member.role, member.status) == ("leader", "up")]
    winner = min(winners, key=lambda member: member.term, default=None)
    return winner, max(leaders, key=lambda member: member.term, default=None), members[given["stale"]]


def shows_both_ideas(history):
    # The numbers count only then, so that counting writes never earns more than understanding terms.
    winner, leader, _ = read_terms(history)
    if not winner or winner.term < 4:  # a split vote can skip one term by chance
        return False
    run = run_terms(join_script(history))
    elected_ms = next(step.time_ms for step in run.where("become_leader") if step.detail.term > 1)
    # A cut at the wrong time leaves no member behind, but it shows the idea.
    if any(step.time_ms > elected_ms for step in run.where("partition")):
        return True
    members = run[-1].frame.nodes.values()
    return bool(leader) and any(member.status == "up" and member.revision < leader.revision for member in members)


def find_missing_straggler(history):
    _, leader, stale = read_terms(history)
    if not leader:
        return "ends without a leader", "结束时没有领导者"
    if stale.term <= leader.term:
        return (f"ends with {stale.id} in term {stale.term}, expected more than the leader's term {leader.term}",
                f"结束时 {stale.id} 的任期是 {stale.term}，应高于领导者的任期 {leader.term}")
    if stale.revision >= leader.revision:
        return (f"ends with {stale.id} at revision {stale.revision}, expected less than the leader's revision {leader.revision}",
                f"结束时 {stale.id} 的修订版本是 {stale.revision}，应低于领导者的修订版本 {leader.revision}")


def find_unskipped_term(history):
    winner, _, _ = read_terms(history)
    if not winner:
        return "elects no leader after term 1", "任期 1 之后没有成员当选"
    if winner.term == 2:
        return compare_term(winner)
    # Every classmate's script skips terms, so the stale member or the revision must fit, too.
    if find_missing_straggler(history):
        return compare_winner(winner)


def compare_term(winner):
    if winner.term < given["term"]:
        return (f"elects a leader in term {winner.term}, expected none before term {given['term']}",
                f"任期 {winner.term} 就有成员当选，应不早于任期 {given['term']}")


def compare_winner(winner, tolerance=0):
    if abs(winner.revision - given["behind"]) > tolerance:
        return (f"elects {winner.id} while it is at revision {winner.revision}, expected {given['behind']}",
                f"选出 {winner.id} 时，它的修订版本是 {winner.revision}，应为 {given['behind']}")


def compare_revision(member, expected, tolerance=0):
    if not member:
        return "ends without a leader", "结束时没有领导者"
    if abs(member.revision - expected) > tolerance:
        return (f"ends with {member.id} at revision {member.revision}, expected {expected}",
                f"结束时 {member.id} 的修订版本是 {member.revision}，应为 {expected}")


def find_distant_revision(history):
    if not shows_both_ideas(history):
        return IDEAS_FIRST
    winner, leader, stale = read_terms(history)
    return (compare_winner(winner, TOLERANCE)
            or compare_revision(leader, given["revision"], TOLERANCE)
            or compare_revision(stale, given["behind"], TOLERANCE))


def find_wrong_winner(history):
    if not shows_both_ideas(history):
        return IDEAS_FIRST
    winner, _, _ = read_terms(history)
    return compare_term(winner) or compare_winner(winner)


def find_wrong_revision(history):
    if not shows_both_ideas(history):
        return IDEAS_FIRST
    _, leader, _ = read_terms(history)
    return compare_revision(leader, given["revision"])


def find_wrong_straggler(history):
    if not shows_both_ideas(history):
        return IDEAS_FIRST
    _, _, stale = read_terms(history)
    return compare_revision(stale, given["behind"])


def judge_terms(find):
    def find_with_cause(history):
        fault = find(history)
        _, late_s = split_at_end(join_script(history), "etcd", TERMS_END_S)
        if not fault or not late_s or fault == IDEAS_FIRST:
            return fault
        english, chinese = fault
        return (f"{english}; what you planned for {late_s:g} s never happens, so move it before the end at {TERMS_END_S} s",
                f"{chinese}；安排在第 {late_s:g} 秒的操作不会发生，请把它移到第 {TERMS_END_S} 秒运行结束之前")

    return judged_by(find_with_cause, draw=draw_terms)


def draw_terms(history):
    winner, leader, stale = read_terms(history)
    won_term = winner.term if winner else 0
    rows = [Outcome(Words("next term won", "下次当选的任期"), won_term or NONE, f"≥ {given['term']}", won_term >= given["term"]),
            Outcome(Words("revision at that win", "当选时的修订版本"), winner.revision if winner else NONE, given["behind"]),
            Outcome(Words("leader's revision", "领导者的修订版本"), leader.revision if leader else NONE, given["revision"]),
            Outcome(Words(f"{stale.id}'s revision", f"{stale.id} 的修订版本"), stale.revision, given["behind"])]
    if leader:
        rows.append(Outcome(Words(f"{stale.id}'s term", f"{stale.id} 的任期"), stale.term, f"> {leader.term}", stale.term > leader.term))
    return comparison(rows, run_terms(join_script(history)).play("terms", hide="log, notes, caption", title=YOUR_RUN))


# The two trees
def draw_records(yours, lines, compacted):
    run = etcd.run_commands([*lines, f"compact {compacted}"])
    labels = {revision: f"{revision}: {line}" for revision, line in enumerate(lines, 2)}
    rows = compare_choices(yours, simulate_compaction(lines, compacted).expected, labels, Words("kept", "留下"), Words("removed", "清除"))
    return comparison(rows, run.play("trees", parts="index, generations, backend", title=SIMULATOR))


def random_writes(values, deletes, random):
    keys = random.choices(["cart", "db", "web"], k=7)
    return ([f"delete {key}" if random.random() < deletes else f"put {key} {random.choice(values)}"
             for key in keys],)


def effects_of(lines):
    last, effects = {}, set()
    for line in lines:
        verb, key = line.split()[:2]
        before = last.get(key, "delete")
        if verb == "put":
            effects.add("put")
        else:
            effects.add("no key" if before.startswith("delete") else "delete")
        last[key] = line
    return effects


def has_effect(effect, lines, *_):
    return effect in effects_of(lines)


def simulate_compaction(lines, compacted):
    records = etcd.run_commands([*lines, f"compact {compacted}"]).to_dataframe("trees")
    return any_order(records.revision.tolist())


def can_compact(deletes, lines, compacted):
    effects = effects_of(lines)
    if compacted > len(lines) + 1 or "no key" in effects or ("delete" in effects) != deletes:
        return False
    return lines[compacted - 2].startswith("put")  # releases of etcd differ for a deletion here


def random_history(deletes, random):
    return *random_writes(range(10), deletes, random), random.randint(2, 8)


RECORDS = Exam(simulate_compaction, {
    "puts": Rule(
        ("keys that were never deleted", "从未删除过的键"), partial(random_history, 0),
        ("which record answers a read at the compacted revision?", "在压缩点上读取，要用到哪条记录？"),
        3, applies=partial(can_compact, False)),
    "tombstones": Rule(
        ("tombstones", "墓碑"), partial(random_history, 0.3),
        ("does a read that is still possible need this record?", "仍然允许的读取还需要这条记录吗？"),
        3, applies=partial(can_compact, True), exercises=partial(has_effect, "delete")),
}, draw_records, count=12)


# Leases
def simulate_leases(lines):
    server, now_ms = etcd.Server(), 0
    for line in lines:
        if line.startswith("wait"):
            now_ms += 1000 * int(line.split()[1])
            server.expire(now_ms=now_ms)
        else:
            server.do(parse_command(line), now_ms=now_ms)
    return any_order([key for key in "abcd" if server.store.get(key)])


def draw_leases(yours, lines):
    script, now_ms = [], 0
    for line in lines:
        if line.startswith("wait"):
            now_ms += 1000 * int(line.split()[1])
        else:
            script.append(f"at {now_ms + 10}ms {line}")
    run = etcd.simulate(["at 0 timeout n1", *script], size=1, duration=f"{now_ms + 200}ms")
    keys = [line.split()[1] for line in lines if line.startswith("put")]
    labels = {key: Words(f"key {key}", f"键 {key}") for key in keys}
    rows = compare_choices(yours, simulate_leases(lines).expected, labels, Words("exists", "存在"), Words("deleted", "已删除"))
    return comparison(rows, run.play("leases", parts="leases, keys, keepalives, timeline", title=SIMULATOR))


def random_leases(extras, random):
    # With odd TTLs and even waits, no command comes at the very moment when a lease expires.
    lines = [f"grant 7 {random.choice([3, 5, 7])}", "put a 1 lease 7", "grant 8 9", "put b 1 lease 8"]
    lines.insert(random.randrange(4), "wait 2")
    for form in random.choices(["wait 2", "wait 2", "wait 4", *extras], k=5):
        lines.append(form.format(lease=random.choice([7, 8])))
    return ([*lines, random.choice(["put c 1", "put d 1", "wait 2"])],)


def has_command(verb, lines):
    words = [line.split() for line in lines]
    granted = [own[1] for own in words if own[0] == "grant"]
    is_valid = all(own[1] in granted for own in words if own[0] in ("keep_alive", "revoke"))
    return is_valid and any(own[0] == verb for own in words)


LEASES = Exam(simulate_leases, {
    "expiry": Rule(
        ("a lease expires with its keys", "租约到期，它的键随之删除"), partial(random_leases, []),
        ("the TTL counts from the grant, and a key without a lease stays", "TTL 从发放时算起；没有租约的键一直保留"),
        3, applies=partial(has_command, "put")),
    "keep_alive": Rule(
        ("keep_alive restarts the countdown", "keep_alive 重新开始倒计时"), partial(random_leases, ["keep_alive {lease}"] * 3),
        ("the new deadline is one TTL from now, unless the lease has ended", "只要租约还没结束，新的到期时间就是现在加一个 TTL"),
        3, applies=partial(has_command, "keep_alive"), exercises=partial(has_command, "keep_alive")),
    "revoke": Rule(
        ("revoke ends a lease at once", "revoke 立即结束租约"), partial(random_leases, ["revoke {lease}"] * 3 + ["keep_alive {lease}"]),
        ("it deletes only the keys of this lease, and they never return", "它只删除这个租约上的键，而且删除后不会恢复"),
        applies=partial(has_command, "revoke"), exercises=partial(has_command, "revoke")),
}, draw_leases, count=30)


def run_lease(script, **options):
    return etcd.simulate(script, size=1, duration="50s", **options)


def lines_with(process, granted_s):
    # The script of the run, with the lines that the process has added to it
    script = f"at {granted_s}s grant 7 {given['ttl']}; put /workers/c1 up lease 7"
    return list(run_lease(script, processes=[process], frames=False).parameters.faults)


def measure_lease(run):
    # When the lease was granted, and for how many seconds it lasted
    granted_ms = run.where("lease_grant")[0].time_ms
    # The deadline counts, although etcd notices it up to half a second later.
    renewed_ms = max([granted_ms, *(step.time_ms for step in run.where("keep_alive") if step.detail.ttl_s)])
    return granted_ms, (renewed_ms - granted_ms) // 100 / 10 + given["ttl"]


def draw_lease(lines):
    run = run_lease(lines)
    _, lasted = measure_lease(run)
    needed = 3 * given["ttl"]
    others = [line for line in lines[2:] if "keep_alive 7" not in line]
    rows = [Outcome(Words("the lease lasts", "租约持续"), f"{lasted:.1f} s", f"≥ {needed} s", lasted >= needed),
            Outcome(Words("KeepAlives", "KeepAlive 次数"), len(lines[2:]), "≤ 3", len(lines[2:]) <= 3)]
    if others:  # they may have ended the lease before its deadline
        rows = [Outcome(Words("other commands", "其他命令"), len(others), 0)]
    return comparison(rows, run.plot("leases", title=Words("The lease with your process", "运行你的进程时的租约")))


def find_early_end(lines):
    if any("keep_alive 7" not in line for line in lines[2:]):
        return "sends other commands than keep_alive 7", "发送了 keep_alive 7 以外的命令"
    run = run_lease(lines, frames=False)
    needed = 3 * given["ttl"]
    granted_ms, lasted = measure_lease(run)
    sent = [round(step.time_ms / 1000, 1) for step in run.where("client_request")[2:6]]
    if lasted < needed:
        start = round(granted_ms / 1000, 1)  # all times count from the start of the run, as in the picture
        return (f"lets the lease expire at {start + lasted:.1f} s, but the backup runs from {start} s to {start + needed:.1f} s; it sent KeepAlives at {sent} s",
                f"租约在第 {start + lasted:.1f} 秒到期，但备份从第 {start} 秒持续到第 {start + needed:.1f} 秒；KeepAlive 是在第 {sent} 秒发出的")


def find_waste(lines):
    if find_early_end(lines):
        return "must first keep the lease long enough", "先要让租约维持足够长的时间"
    if len(lines) - 2 > 3:
        return (f"sends {len(lines) - 2} KeepAlives, expected at most 3",
                f"发送了 {len(lines) - 2} 次 KeepAlive，应至多 3 次")


# Scheduling
def run_scheduler(pod, nodes):
    build = scheduler.builders
    objects = []
    for one in nodes:
        taints = [f"{key}:NoSchedule" for key in one["taints"]]
        objects.append(build.node(one["name"], cpu=f"{one['allocatable']}m", labels=one["labels"],
                                  taints=taints, unschedulable=one["cordoned"]))
        objects.append(build.pod(f"old-{one['name']}", cpu=f"{one['requested']}m", node=one["name"]))
    return build.pod("web", cpu=f"{pod['request']}m", tolerations=pod["tolerations"],
                     nodeSelector=pod["nodeSelector"]), objects


def simulate_filters(pod, nodes):
    web, objects = run_scheduler(pod, nodes)
    return any_order(list(scheduler.explain(web, scheduler.Cluster(objects)).feasible))


def play_filters(pod, nodes, **options):
    web, objects = run_scheduler(pod, nodes)
    return scheduler.simulate(objects=[*objects, web], duration="50ms").play(**options)


def draw_filters(yours, pod, nodes):
    labels = {node["name"]: node["name"] for node in nodes}
    rows = compare_choices(yours, simulate_filters(pod, nodes).expected, labels, Words("feasible", "可行"), Words("filtered out", "被过滤掉"))
    return comparison(rows, picture(play_filters(pod, nodes, parts="nodes, request, filter", title=SIMULATOR), at="5ms"))


def random_nodes(topic, random):
    labels = [{}, {"disk": "ssd"}, {"disk": "hdd"}, {"disk": "ssd", "os": "linux"}, {"os": "linux"}]
    taints = [[], ["gpu"], ["spot"], ["gpu", "spot"]]
    pod = {"request": random.choice([500, 1000]),
           "tolerations": random.choice(taints) if topic == "taints" else [],
           "nodeSelector": random.choice(labels[1:]) if topic == "labels" else {}}
    nodes = []
    for number in (1, 2, 3):
        allocatable = random.choice([2000, 4000])
        requested = allocatable - (random.choice([400, 500, 1000, 1500]) if topic == "room" else 1500)
        nodes.append({"name": f"n{number}", "allocatable": allocatable, "requested": requested,
                      "usage": random.choice([0, allocatable]) if topic == "room" else requested,
                      "cordoned": topic == "cordon" and random.random() < 0.5,
                      "taints": random.choice(taints) if topic == "taints" else [],
                      "labels": random.choice(labels) if topic == "labels" else {}})
    return pod, nodes


def fewer_nodes(pod, nodes):
    return [(pod, [one for one in nodes if one is not gone]) for gone in nodes if nodes[1:]]


FILTERS = Exam(simulate_filters, {
    "room": Rule(
        ("resources", "资源"), partial(random_nodes, "room"),
        ("the scheduler adds up requests, and a Pod may take all that is left", "调度器只累加资源请求；剩下的可以全部用掉"), 2),
    "cordon": Rule(
        ("cordoned nodes", "不可调度的节点"), partial(random_nodes, "cordon"),
        ("such a node takes no new Pods", "这样的节点不接收新的 Pod"),
        exercises=lambda pod, nodes: any(one["cordoned"] for one in nodes)),
    "taints": Rule(
        ("taints and tolerations", "污点和容忍度"), partial(random_nodes, "taints"),
        ("each taint needs a toleration, but a toleration needs no taint", "每个污点都要被容忍，但容忍度不要求节点有污点"),
        2, exercises=lambda pod, nodes: pod["tolerations"] or any(one["taints"] for one in nodes)),
    "labels": Rule(
        ("the node selector", "节点选择算符"), partial(random_nodes, "labels"),
        ("a node needs every label of the selector, and may have more", "节点要有选择算符的全部标签，也可以有更多"),
        exercises=lambda pod, nodes: pod["nodeSelector"]),
}, draw_filters, fewer_nodes)


def run_borg(priority, cores, running):
    size = workload.Resources.of
    machine = workload.Machine("m1", size(cpu=str(len(running)), memory="8Gi"))
    jobs = [workload.Job(f"p{own}", "bob", size(cpu="1"), priority=own) for own in running]
    jobs.append(workload.Job("web", "ann", size(cpu=str(cores)), priority=priority, arrival_ms=1000))
    return borg.simulate(workload.Workload.of([machine], jobs), duration="2s")


def simulate_preemption(priority, cores, running):
    steps = run_borg(priority, cores, running).where("preempt")
    return any_order([int(step.detail.task[1:].partition("/")[0]) for step in steps])


def draw_preemption(yours, priority, cores, running):
    labels = {own: Words(f"priority {own}", f"优先级 {own}") for own in sorted(running)}
    correct = simulate_preemption(priority, cores, running).expected
    rows = compare_choices(yours, correct, labels, Words("preempted", "被抢占"), Words("keeps running", "继续运行"))
    return comparison(rows, run_borg(priority, cores, running).play(parts="nodes, queue", title=SIMULATOR))


def random_tasks(new, old, cores, random):
    return random.choice(new), random.choice(cores), random.sample(old, 3)


PREEMPTION = Exam(simulate_preemption, {
    "lowest": Rule(
        ("the lowest priority goes first", "优先级最低的先被抢占"),
        partial(random_tasks, [115, 119], [0, 25, 50, 100, 110], [1, 2, 3]),
        ("start with the lowest priority, and stop when there is enough room", "从优先级最低的开始，空间够了就停")),
    "enough": Rule(
        ("too few tasks have a lower priority", "优先级更低的任务不够多"),
        partial(random_tasks, [25, 100], [0, 25, 50, 100, 110], [1, 2]),
        ("an equal priority is not lower, and preempting too little helps no task", "优先级相同不算更低；腾不出足够的空间，就不抢占"),
        exercises=lambda *arguments: not run_borg(*arguments).where("preempt")),
    "bands": Rule(
        ("the production band", "生产优先级段"),
        partial(random_tasks, [119, 120, 300, 359, 360], [100, 119, 120, 200, 250], [1, 2]),
        ("production tasks never preempt each other, but monitoring tasks can preempt them", "生产任务之间不互相抢占，但监控任务可以抢占它们"),
        2, exercises=lambda priority, cores, running: max(priority, *running) >= 120),
}, draw_preemption, shrink=lambda *_: (), count=24)


# Services
ROUTING = "pods, service, endpoints, rules"
REPLACE_FIRST = "must first replace a Pod by hand in the window", "先要在维护窗口内手动替换一个 Pod"
ORDER_FIRST = "must first pass the first two checks", "先要通过前两项检查"
OVERTIME_S = 60  # the run outlasts the window, so that a late script still shows what it does
EARLY_S = 10


def read_window():
    return given["window"], given["window"] + 2 * given["startup"] + 8


@lru_cache(maxsize=1)
def run_service(script, startup_s, end_s):
    lines, _ = split_at_end(script, "kube.proxy", end_s)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # start_ms has no effect on a script that starts no Pod
        return services.simulate(lines, nodes=1, pods=2, start_ms=1000 * startup_s, requests_per_s=0, keep_open=0,
                                 duration=f"{end_s + 1}s")


def run_replacement(script):
    _, closes_s = read_window()
    return run_service(join_script(script), given["startup"], closes_s + OVERTIME_S)


def list_running(step):
    # Pods are known by their addresses, because a new one can take the name of an old one.
    return {pod.ip for pod in step.frame.pods.values() if pod.state != "dead"}


def list_routed(step):
    return {endpoint.split(":")[0] for endpoint in step.frame.nodes["node-1"].known}


def count_serving(step):
    return len(list_routed(step) & list_running(step))


def count_dead_endpoints(step):
    return len(list_routed(step) - list_running(step))


def count_pods(run, step):
    # The old Pods that are left at a step, and the new ones that get connections
    old = list_running(run[0])
    running = list_running(step)
    return len(running & old), len((running - old) & list_routed(step))


def find_fullest_step(run):
    moments = {step.time_ms: step for step in run}  # lines with the same time count together
    return max(moments.values(), key=lambda step: len(list_running(step)))


def find_step_at(run, time_us):
    return [step for step in run if step.time_us <= time_us][-1]


def find_closing_step(run):
    _, closes_s = read_window()
    return find_step_at(run, 1e6 * closes_s)


def list_deleted(run):
    return {name for step in run for name, pod in step.frame.pods.items() if pod.state == "terminating"}


def find_first_change(run):
    return next((step for step in run if step.frame.pods != run[0].frame.pods), None)


def find_early_change(run):
    first = find_first_change(run)
    return first if first and first.time_ms < 1000 * given["window"] else None


def find_line_outside_window(script):
    opens_s, closes_s = read_window()
    if early := find_early_change(run_replacement(script)):
        return (f"changes {early.actor} at {early.time_ms / 1000:g} s, before the maintenance window opens at {opens_s} s",
                f"在第 {early.time_ms / 1000:g} 秒就改动了 {early.actor}，而维护窗口在第 {opens_s} 秒才开始")
    _, late_s = split_at_end(join_script(script), "kube.proxy", closes_s)
    if late_s:
        return (f"has a line at {late_s:g} s, but the maintenance window closes at {closes_s} s; move it earlier",
                f"有一行安排在第 {late_s:g} 秒，而维护窗口在第 {closes_s} 秒就结束了；请把它提前")


def is_for_another_window(run):
    # A classmate's script is. One that starts a little early, or forgets to wait for the window, is not.
    opens_s, closes_s = read_window()
    first = find_first_change(run)
    first_s = first.time_ms / 1000 if first else 0
    return first_s >= EARLY_S and not opens_s - EARLY_S < first_s <= closes_s


def has_begun_replacement(run):
    # Doing nothing breaks no rule, and must earn nothing.
    old, new = count_pods(run, run[-1])
    return old < 2 and new > 0 and not list_deleted(run) and not is_for_another_window(run)


def compare_pods(run, step):
    old, new = count_pods(run, step)
    if old:
        return f"leaves {old} of the old Pods running", f"还有 {old} 个旧 Pod 在运行"
    if new < 2:
        return f"has rules for {new} of the 2 new Pods", f"规则只通向 {new} 个新 Pod，应为 2 个"


def find_unfinished_replacement(script):
    run = run_replacement(script)
    if list_deleted(run):
        return "shuts a Pod down gracefully, expected only start, kill, unready and ready", "删除了 Pod，应只使用 start、kill、unready 和 ready"
    unfinished = compare_pods(run, run[-1])
    if unfinished or is_for_another_window(run):
        return find_line_outside_window(script) or unfinished


def has_right_order(run):
    # An old Pod is made unready after a new one has started. Other checks test the waits.
    # This reads the lines, because a Pod that is killed at the same moment has no step `unready`.
    for line in run.script:
        if line.kind == "unready" and line.reason != "gone" and line.arguments.pod in run[0].frame.pods:
            pods = find_step_at(run, line.time_us).frame.pods.values()
            if sum(pod.is_ready or pod.state == "starting" for pod in pods) >= 2:
                return True
    return False


def find_wrong_order(script):
    run = run_replacement(script)
    if not has_begun_replacement(run):
        return REPLACE_FIRST
    if not has_right_order(run):
        return ("kills each old Pod while it is ready, or takes it out of use before a new one has started",
                "每个旧 Pod 要么在就绪时被杀死，要么在新 Pod 启动之前就被停用")


def find_dead_endpoint(script):
    run = run_replacement(script)
    if not has_begun_replacement(run):
        return REPLACE_FIRST
    for step in run:
        if count_dead_endpoints(step):
            return (f"stops {step.actor} at {step.time_ms / 1000:.1f} s, while a rule still leads to it",
                    f"在第 {step.time_ms / 1000:.1f} 秒停止了 {step.actor}，此时仍有规则通向它")


def find_shortage(script):
    run = run_replacement(script)
    if not has_begun_replacement(run):
        return REPLACE_FIRST
    for step in run:
        if count_serving(step) < 2:
            return (f"has rules for {count_serving(step)} of the running Pods at {step.time_ms / 1000:.1f} s, expected at least 2",
                    f"第 {step.time_ms / 1000:.1f} 秒时，规则只通向 {count_serving(step)} 个运行中的 Pod，应至少 2 个")


def find_surplus(script):
    if find_unfinished_replacement(script) or find_wrong_order(script):
        return ORDER_FIRST
    most = len(list_running(find_fullest_step(run_replacement(script))))
    if most > 3:
        return f"runs {most} Pods at once, expected at most 3", f"同时运行了 {most} 个 Pod，应至多 3 个"


def find_missed_window(script):
    if fault := find_line_outside_window(script):
        return fault
    if find_unfinished_replacement(script) or find_wrong_order(script):
        return ORDER_FIRST
    run = run_replacement(script)
    if fault := compare_pods(run, find_closing_step(run)):
        english, chinese = fault
        return f"{english} when the window closes", f"窗口结束时{chinese}"


def draw_replacement(script):
    run = run_replacement(script)
    opens_s, closes_s = read_window()
    closing = find_closing_step(run)
    old, new = count_pods(run, closing)
    most = len(list_running(find_fullest_step(run)))
    fewest = min(map(count_serving, run))
    rows = [Outcome(Words(f"old Pods at {closes_s} s", f"第 {closes_s} 秒的旧 Pod"), old, 0),
            Outcome(Words("new Pods in use", "在用的新 Pod"), new, 2, new >= 2),
            Outcome(Words("most Pods at once", "最多同时运行"), most, "≤ 3", most <= 3),
            Outcome(Words("dead Pods in rules", "规则中已停止的 Pod"), max(map(count_dead_endpoints, run)), 0),
            Outcome(Words("fewest Pods in use", "最少同时在用"), fewest, "≥ 2", fewest >= 2)]
    if list_deleted(run):
        rows.append(Outcome(Words("graceful deletions", "删除的 Pod"), len(list_deleted(run)), 0))
    if early := find_early_change(run):
        rows.append(Outcome(Words("first change (s)", "第一次改动（秒）"), f"{early.time_ms / 1000:g}", f"≥ {opens_s}", False))
    _, late_s = split_at_end(join_script(script), "kube.proxy", closes_s)
    if late_s:
        rows.append(Outcome(Words("a late line (s)", "过晚的一行（秒）"), f"{late_s:g}", f"≤ {closes_s}", False))
    mistakes = (step for step in run if count_dead_endpoints(step) or count_serving(step) < 2 or len(list_running(step)) == most > 3)
    moment = early or next(mistakes, closing)
    title = Words(f"Your run at {moment.time_ms / 1000:.1f} s", f"你的运行，第 {moment.time_ms / 1000:.1f} 秒")
    return comparison(rows, picture(run.play(parts=ROUTING, title=title), at=moment))
