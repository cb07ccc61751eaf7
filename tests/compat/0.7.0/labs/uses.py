"""Read `uses.txt`, and define the names that its lines use. Programs 08 and 09 share this file."""

from pathlib import Path

from k8sedu import borg, docker, etcd, kube, mesos, protocol, raft, scheduler, service, swarm
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.workload import Job, Machine, Resources, Workload

POD = """\
apiVersion: v1
kind: Pod
metadata: {name: cart}
spec:
  containers:
  - {name: main, image: "app:1"}
"""
WORKLOAD = Workload.of([Machine("m1", Resources.of(cpu="8", memory="32Gi"))], [Job("web", "ann", Resources.of(cpu="1"))])
lab = None


def read_uses():
    """Yield each use's name, its opening code, and its pairs of actions and fact."""
    text = Path(__file__).with_name("uses.txt").read_text(encoding="utf-8")
    for paragraph in text.split("\n\n")[1:]:
        name, opening, *lines = paragraph.splitlines()
        yield name, opening, [line.split(" => ") for line in lines]


def execute(code):
    exec(code, globals())
    return lab


def evaluate(fact, opened_lab):
    global lab
    lab = opened_lab
    return eval(fact, globals())


# Actions


def press(control, value=None):
    lab.press(control, value=value)


def click(shape, action):
    lab.click(shape, action)


def go(seconds=None):
    """Move the playhead to a time, or to the end."""
    lab.stand_at(lab.film.last_us if seconds is None else round(seconds * 1_000_000))


def message(index):
    return f"message/{list(lab.trace.at(lab.now_us).frame.messages)[index]}"


def shape(menu):
    return next(shape.id for shape in lab.film.frames[lab.step].scene.shapes if shape.menu == menu)


# Facts


def changed(value):
    """Mark a value that may differ between releases. Only whether the actions change it is printed."""
    return value


def picture():
    return lab.film.frames[lab.pause_step].scene, lab.film.controls


def end():
    return lab.trace[-1].frame


def settings():
    return lab.trace.parameters


def actors(kind):
    return sorted({step.actor for step in lab.trace if step.kind == kind})


def scripted(kind):
    return sum(line.kind == kind for line in lab.scenario.faults)


def stopped():
    return [name for name, server in end().nodes.items() if server.status == "stopped"]


def isolated():
    names = list(end().nodes)
    return [name for name in names if all((name, peer) in end().blocked for peer in names if peer != name)]


def newest_member():
    return max((member for member in end().nodes.values() if member.status == "up"), key=lambda member: member.last_applied)


def keys():
    return sorted(newest_member().machine)


def leases():
    """Return each lease's TTL and number of keys."""
    return {name: (lease.ttl_s, len(lease["keys"])) for name, lease in sorted(newest_member().leases.items())}


def spec():
    return lab.state.pod.document()["spec"]


def bound():
    return {pod.name: pod.spec.node_name for pod in lab.state.running}


def taints(name):
    return [taint.effect for node in lab.state.nodes if node.name == name for taint in node.spec.taints]


def ready():
    return sorted(name for name, pod in end().pods.items() if pod.state == "running" and pod.is_ready)


def first_pod():
    return next(iter(end().pods))


def container(name):
    return end().pods.web.containers[name]


def deployment():
    return end().deployments["default/web"]


def host(number):
    return end().nodes[f"node-{number}"]


def boxes():
    return {name: box.status for name, box in end().containers.items()}
