"""A word of one model, used in another, gets that model's line, and each suggested line works."""

import pickle
import re
import subprocess
import sys
from functools import cache
from itertools import permutations

import pytest

from k8sedu import K8sEduError, borg, etcd, kube, raft, scheduler, service
from k8sedu.kube.lab.pods import pod_lab
from k8sedu.language import using_language
from k8sedu.sim.faults import FaultError, read_faults
from k8sedu.sim.other_models import CLUSTER, MODELS, list_calls_with
from k8sedu.sim.purposes import Purpose

POD = """
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers: [{name: app, image: "web:1", readinessProbe: {httpGet: {port: 80}, periodSeconds: 1}}]
"""
SHOP = (
    "create deployment shop --image=web:1; expose deployment shop --port=80; run web --image=web:1"
)
SIMULATE = {
    "raft": lambda script: raft.simulate(script, size=3, spares=1, duration="4s", frames=False),
    "etcd": lambda script: etcd.simulate(script, spares=1, duration="4s", frames=False),
    "borg": lambda script: borg.simulate(f"submit web; {script}", duration="4s", frames=False),
    "kube.scheduler": lambda script: scheduler.simulate(
        f"create web; {script}", duration="4s", frames=False
    ),
    "kube.proxy": lambda script: service.simulate(script, duration="9s", frames=False),
    "kube.kubelet": lambda script: kube.kubelet.simulate(POD, "", script, duration="4s"),
    "kube": lambda script: kube.simulate(f"{SHOP}; {script}", duration="9s", frames=False),
}
NODES = {"raft": "n1", "etcd": "n1", "borg": "m1", "kube.scheduler": "m1", "kube": "node-1"}
VALUES = {
    "JOB": "web",
    "POD": "web",
    "CONTAINER": "app",
    "SERVICE": "shop",
    "IMAGE": "web:1",
    "MEMBER": "etcd-1",
    "KEY": "a",
    "VALUE": "b",
    "EFFECT": "NoSchedule",
    "FIELD": "cpu",
    "TIME": "50ms",
    "AMOUNT": "10Mi",
    "NUMBER": "2",
}
UNDOES = {
    Purpose.RECONNECT: Purpose.CUT_OFF,
    Purpose.FAST_DISK: Purpose.SLOW_DISK,
    Purpose.PASS_READINESS: Purpose.FAIL_READINESS,
    Purpose.UNTAINT: Purpose.TAINT,
    Purpose.UNLABEL: Purpose.LABEL,
}
"""A purpose → the one whose line must come first, so that there is something to do."""
BY_SYSTEM = {model.system: model for model in MODELS}
OFFERS = [(model.system, purpose) for model in MODELS for purpose in model.lines.purposes]


def fill_in(system, purpose):
    """Return the suggested line as a user would complete it."""
    node = NODES.get(system)
    values = VALUES | {"NAME": node, "NODE": node}
    if system == "kube.proxy":
        values["POD"] = "web-9" if purpose is Purpose.ADD_WORK else "web-1"
    elif purpose is Purpose.ADD_WORK and system != "kube.kubelet":
        values |= dict.fromkeys(("NAME", "POD", "JOB"), "new") | {"VALUE": "1"}
    elif purpose in {Purpose.SCALE, Purpose.ROLL_OUT}:
        values["NAME"] = "shop"
    elif purpose is Purpose.ADD_NODE:
        values["NAME"] = "n4"
    line = re.sub(r"\[| …]", "", BY_SYSTEM[system].lines.purposes[purpose][0])
    return re.sub(r"[A-Z]{3,}", lambda match: values[match[0]], line)


@pytest.mark.parametrize(("system", "purpose"), OFFERS)
def test_a_suggested_line_is_done(system, purpose):
    """With real names in place of the capitals, the line has an effect."""
    earlier = UNDOES.get(purpose)
    if purpose is Purpose.RESTART and system != "kube.kubelet":
        earlier = Purpose.CRASH
    setup = f"at 2.5s {fill_in(system, earlier)}; " if earlier else ""
    run = SIMULATE[system](f"{setup}at 3s {fill_in(system, purpose)}")
    assert run.script[-1].outcome == "done"


def list_foreign_texts(owner):
    """Return a text for each line and phrase of a model, with any word for each argument."""
    usages = (re.sub(r"\[.*?]|…", "", usage) for usage in owner.lines.list_lines())
    texts = [" ".join(re.sub(r"\b[A-Z][A-Z_]+\b", "x=1", usage).split()) for usage in usages]
    if owner is CLUSTER:
        texts += [f"{verb} x" for verb in kube.kubectl.verbs.TOP_LEVEL_COMMANDS]
    return [text for text in texts if owner.lines.name_line(text)]


@pytest.mark.parametrize(
    ("owner", "system"), list(permutations(BY_SYSTEM, 2)), ids=lambda system: system
)
def test_every_word_gets_an_answer_in_every_other_model(owner, system):
    """The message has a declared line, or says where the word belongs. It never guesses by the
    letters, unless the model has this word, too, and shows its arguments.
    """
    lines = BY_SYSTEM[system].lines
    offers = {line for model in MODELS for line, *_ in model.lines.purposes.values()}
    texts = list_foreign_texts(BY_SYSTEM[owner])
    assert len(texts) >= len(BY_SYSTEM[owner].lines.kinds) - 1
    for text in texts:
        message = read_error(text, system)
        if not message or lines.name_line(text) or "is not a line for" not in message:
            assert not re.search("in the manual|did you mean|^unknown fault", message), text
            continue
        suggested = re.findall(r"write '(.+?)'", message)
        assert set(suggested) <= offers
        assert suggested or "there is such a line in" in message


def read_error(text, system):
    """Return the error for a line, or an empty string."""
    try:
        read_faults([text], system)
    except K8sEduError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(("system", "purpose"), OFFERS)
def test_a_line_for_a_shared_purpose_leads_to_this_models_line(system, purpose):
    """In any other model with that purpose, the line is known, or the error has the right one.
    Only a Deployment is sent to the cluster.
    """
    text = fill_in(system, purpose)
    for other in MODELS:
        if purpose in other.lines.purposes and not other.lines.name_line(text):
            message = read_error(text, other.system)
            line = other.lines.purposes[purpose][0]
            assert not message or line in message or "deployment new" in message


@cache
def open_lab(system):
    """Return a model's lab, which a refused line does not change."""
    labs = {"raft": raft.lab, "etcd": etcd.simulate(duration="1s").lab, "borg": borg.lab}
    labs |= {"kube.scheduler": scheduler.lab, "kube.proxy": service.lab, "kube": kube.lab}
    return labs.get(system, pod_lab)()


@pytest.mark.parametrize("system", [system for system in BY_SYSTEM if system != "kube"])
def test_a_prompt_answers_like_a_script(system):
    """This holds for the errors that `type` raises. A cluster's lab prints its answer instead."""
    lab = open_lab(system)
    texts = {fill_in(*offer) for offer in OFFERS}
    messages = {text: read_error(text, system) for text in sorted(texts)}
    foreign = {text: message for text, message in messages.items() if "not a line for" in message}
    assert len(foreign) > 5
    for text, message in foreign.items():
        with pytest.raises(K8sEduError) as raised:
            lab.type(text)
        assert str(raised.value) == message


@pytest.mark.parametrize(
    "text", ["delete pod nobody", "taint nodes node-9 a=b:NoSchedule", "delete deploymnt web"]
)
def test_a_mistake_in_kubectls_own_form_gets_no_advice(text):
    """The user has not taken these lines from another model."""
    assert CLUSTER.lines.advise_on_refusal(text, "error: something") is None


def test_the_message_is_in_the_chosen_language_and_survives_pickling():
    """A worker process sends its error to the notebook."""
    with pytest.raises(FaultError) as caught:
        read_faults("create web", "borg")
    assert str(pickle.loads(pickle.dumps(caught.value))) == str(caught.value)
    with using_language("zh"):
        assert "要添加作业，请写 'submit JOB" in str(caught.value)


def test_trying_a_text_loads_no_other_model():
    """A walkthrough tries its `at=` as a line, and must not wait for Kubernetes."""
    program = (
        "import sys; from k8sedu.sim.faults import *\n"
        "try: read_faults('become_leader', 'raft')\n"
        "except FaultError: print('k8sedu.kube' in sys.modules)"
    )
    assert subprocess.check_output([sys.executable, "-c", program], text=True).strip() == "False"


def test_every_model_lists_its_settings():
    """Otherwise, the error for another model's setting could not name it."""
    assert list_calls_with("duration") == [model.call for model in MODELS]


def test_the_call_for_a_profile_takes_the_clusters_manifests():
    """`kube.simulate(profile=…)` names a call in which the same arguments work."""
    with pytest.raises(K8sEduError, match=r"belongs to scheduler\.simulate"):
        kube.simulate(objects=POD, profile=None)
    with pytest.warns(UserWarning, match="assumes 3 plain nodes"):
        assert scheduler.simulate(objects=POD, profile=None, duration="1s").where("place")
