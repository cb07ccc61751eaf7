"""Read `uses.txt`, and define the names that its lines use. Programs 07 to 09 share this file."""

from pathlib import Path

import yaml

from k8sedu import etcd, kube, raft, service

MANIFEST = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 5
      containers: [{name: web, image: "web:1"}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
"""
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


def print_facts(title, opened_lab, lines):
    """Print each fact after all the actions, and close the lab."""
    print(title)
    for fact in dict.fromkeys(fact for _, fact in lines):
        print(f"  {fact} =>", evaluate(fact, opened_lab))
    opened_lab.close()


def shop():
    script = "create deployment web --image=web:1; expose deployment web --port=80; at 3s customers to web: 4/s, each takes 100ms"
    return kube.simulate(script, nodes=1, requests_per_s=0, duration="4s")


# Actions. They arrive as a browser's messages, because a notebook saves only those.


def send(**message):
    lab._handle_custom_msg({"time_us": lab.now_us, "step": lab.step, **message}, [])


def press(control, value=None):
    send(control=control, value=value)


def click(shape, action):
    send(shape=shape, action=action)


def enter(line):
    press("script", line)


def drag(control, first_value, last_value):
    press(control, first_value)
    send(control=control, value=last_value, is_same_drag=True)


def edit(old, new):
    """Use "Edit the manifest"."""
    assert old in value_of("edit")
    press("edit", value_of("edit").replace(old, new))


def go(seconds=None):
    """Move the playhead to a time, or to the end."""
    lab.stand_at(lab.film.last_us if seconds is None else round(seconds * 1_000_000))


def pod(number):
    """Return the shape of one of a cluster's Pods."""
    return sorted(end().pods)[number].replace("default/", "pod/")


# Facts


def end():
    return lab.trace[-1].frame


def script():
    """Return the kind and the outcome of each line."""
    return [f"{line.kind} ({line.outcome})" for line in lab.trace.script]


def value_of(control_id):
    (value,) = (control.value for control in lab.film.controls if control.id == control_id)
    return value


def rate():
    """Return the customers per second."""
    return float(value_of("customers"))


def spec_of(kind):
    """Return the spec of an object, as "Edit the manifest" shows it."""
    (spec,) = (found["spec"] for found in yaml.safe_load_all(value_of("edit")) if found["kind"] == kind)
    return spec


def template():
    return spec_of("Deployment")["template"]["spec"]


def container():
    return template()["containers"][0]
