"""Read `uses.txt`, and define the names that its lines use. Programs 06 to 08 share this file."""

from pathlib import Path

import yaml

from k8sedu import borg, etcd, kube, raft, scheduler, service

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
    for fact in dict.fromkeys(fact for _, fact in lines if not fact.startswith("changed(")):
        print(f"  {fact} =>", evaluate(fact, opened_lab))
    opened_lab.close()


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


def extend():
    """Ask for more of the run, as the browser does while the reader watches."""
    press("extend")


def go(seconds=None):
    """Move the playhead to a time, or to the end."""
    lab.stand_at(lab.film.last_us if seconds is None else round(seconds * 1_000_000))


# Facts


def changed(value):
    """Mark a value that may differ between releases. Only whether the actions change it is printed."""
    return value


def end():
    return lab.trace[-1].frame


def settings():
    return lab.trace.parameters


def script():
    """Return the kind, the targets and the outcome of each line."""
    return [" ".join([line.kind, *line.targets, f"({line.outcome})"]) for line in lab.trace.script]


def probes():
    (manifest,) = (control.value for control in lab.film.controls if control.id == "manifest")
    container = yaml.safe_load(manifest)["spec"]["containers"][0]
    return {
        name: (probe.get("periodSeconds"), probe.get("failureThreshold"))
        for name, probe in sorted(container.items())
        if name.endswith("Probe") and probe
    }
