"""Names, arguments and views that 0.9.0 has added, apart from those of puzzles and homework."""

from k8sedu import borg, compare, etcd, kube, scheduler, service
from k8sedu.sim.scenario import parse
from k8sedu.workload import Job, Machine, Resources, Workload

QUIET = {"nodes": 1, "requests_per_s": 0, "keep_open": 0}
LOAD = "customers to web: 25/s, each takes 100ms, timeout 1s"


def better_of_two(pods, rng):
    return min(rng.sample(pods, min(2, len(pods))), key=lambda pod: (pod.in_flight, pod.name))


def emptiest(before, after):
    return min(after.cpu, after.memory)


def describe(pod):
    return pod.namespace, pod.node, pod.owner, dict(pod.labels).get("app"), str(pod.phase), pod.is_ready, pod.is_terminating, pod.restarts, pod.in_flight


def watch_service(env, cluster):
    yield cluster.sleep("1s")
    print("service", env.now, [(pod.name, *describe(pod)) for pod in cluster.pods])
    cluster.do(f"scale {len(cluster.pods) + 1}")


def watch_cluster(env, cluster):
    yield cluster.sleep("3s")
    print("cluster", list(cluster.nodes), [describe(pod) for pod in cluster.pods])
    cluster.do(f"crash container of {cluster.pods[0].name}")


def watch_borg(env, cluster):
    step = yield cluster.wait_for("place")
    yield env.timeout(1_000_000)
    task = cluster.tasks[0]
    print("borg", step.kind, task.name, task.job, task.user, task.priority, task.request.cpu_millicores, str(task.state), task.machine)
    print(" ", len(cluster.pending), {name: free.cpu_millicores for name, free in cluster.free.items()})
    cluster.do(f"crash {task.machine}")


def watch_scheduler(env, cluster):
    yield cluster.sleep("1s")
    print("scheduler", list(cluster.nodes), [(pod.name, pod.node, pod.priority, pod.request.cpu_millicores) for pod in cluster.pods])
    print(" ", len(cluster.pending), {name: free.cpu_millicores for name, free in cluster.free.items()})
    cluster.do("delete web")


def print_last_line(run):
    line = run.script[-1]
    print(" ", line.time_us, line.kind, str(line.outcome))


default = service.simulate(LOAD, duration="2s", **QUIET)
mine = service.simulate(LOAD, duration="2s", balancer=better_of_two, **QUIET)
for run in (default, mine):
    print(run.to_dataframe("customers").pod.value_counts().sort_index().tolist(), int(run.to_dataframe("latency").lost[0]))
scenario = parse(f"system service\nduration 1s\nat 0 {LOAD}")
print(set(service.run_scenario(scenario, balancer=lambda pods, rng: pods[-1]).to_dataframe("customers").pod))
print(bool(compare({"default": default, "mine": mine}).plot("latency")), bool(mine.play("shop").captions()), bool(mine.explain("web").state))

machines = [Machine("m1", Resources.of(cpu="4", memory="8Gi")), Machine("m2", Resources.of(cpu="16", memory="32Gi"))]
cell = Workload.of(machines, [Job("web", "shop", Resources.of(cpu="1", memory="2Gi"), priority=200)])
for scorer in (emptiest, lambda before, after: before.cpu - after.cpu):
    print(borg.simulate(cell, scorer=scorer, duration="1s").to_dataframe("placements").machine.tolist())

print_last_line(service.simulate(LOAD, pods=1, processes=[watch_service], duration="2s", **QUIET))
print_last_line(kube.simulate("create deployment web --image=web:1", nodes=1, processes=[watch_cluster], duration="4s"))
print_last_line(run := borg.simulate(cell, processes=[watch_borg], duration="2s"))
print(" ", bool(run.play("messages").captions()))
script = "at 0 create web cpu=1 priority=100; at 0 create huge cpu=64"
print_last_line(scheduler.simulate(script, objects=[scheduler.builders.node("n1", cpu="4")], processes=[watch_scheduler], duration="2s"))

shop = kube.simulate(f"create deployment web --image=web:1; expose deployment web --port=80; at 3s {LOAD}", nodes=1, duration="4s")
grace = kube.FieldControl("grace period", "terminationGracePeriodSeconds", 1, 60, of="deployment/web")
lab = shop.lab("shop", controls=["replicas", kube.RateControl(high=40), grace])
lab.press("replicas", value=3)
print(grace.id, kube.RateControl().id, lab.trace[-1].frame.deployments["default/web"].replicas)
lab.close()

clients = etcd.Clients(requires_leader=True, requests_progress=False)
print(clients.requires_leader, clients.requests_progress)
