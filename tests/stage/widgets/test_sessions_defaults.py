"""A lab that 0.8.0 has saved gets its run back, although today's defaults would give another."""

import pytest
from support.running_labs import Reader

from k8sedu import defaults, etcd, kube
from k8sedu.stage.widgets import explore
from k8sedu.web.live.laboratories import open_from_recipe

pytestmark = pytest.mark.filterwarnings("ignore::k8sedu.ViolationWarning")

LABS = {
    "watch": (
        etcd.request_lab,
        ["c3: use n3", "c3: watch a", "isolate n3", "c1: get a", "c1: get a"],
    ),
    "account": (kube.lab, ["create sa a", "delete sa a", "set serviceaccount deploy/web a"]),
}


def act(lab, lines):
    """Type lines as a reader does, and let the lab run on."""
    reader = Reader(lab)
    for line in lines:
        reader.watch(4)
        assert not reader.type(line)


@pytest.mark.parametrize("name", LABS)
@pytest.mark.parametrize("is_lesson", [False, True])
def test_a_stored_session_keeps_its_run(name, is_lesson, tmp_path, monkeypatch, capsys):
    """A lesson rules out only the defaults of 0.7.0."""
    open_lab, lines = LABS[name]
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(explore, "cell_id", lambda: "one")
    with defaults.use_defaults("0.8.0"):
        released = open_lab()
        released._ipython_display_()
        act(released, lines)
    monkeypatch.setattr(defaults, "_chosen", None)
    if is_lesson:
        defaults.require_defaults(defaults.FIRST_CORRECTED)
    lab = open_lab()
    lab._ipython_display_()
    assert "not the run" not in capsys.readouterr().err
    assert lab.trace.digest() == released.trace.digest()
    assert defaults.get_defaults() == defaults.CURRENT


@pytest.mark.parametrize("name", LABS)
def test_an_address_keeps_its_run(name, monkeypatch):
    """The recipe is what the address of a live page holds."""
    open_lab, lines = LABS[name]
    with defaults.use_defaults("0.8.0"):
        released = open_lab()
        act(released, lines)
    monkeypatch.setattr(defaults, "_chosen", None)
    assert open_from_recipe(released.recipe).trace.digest() == released.trace.digest()
