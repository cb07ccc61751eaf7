"""A lab turns into its predecessor when a program or a stored session needs that one."""

import pytest
from support.running_labs import Reader

from k8sedu import defaults, mesos, raft
from k8sedu.raft.lab import Laboratory
from k8sedu.stage.widgets import explore
from k8sedu.stage.widgets.successor_lab import SuccessorLab


class Successor(SuccessorLab, Laboratory):
    """Raft's lab, as if it had replaced that of Mesos."""

    older_attributes = ("answer",)
    older_events = ("A/cpu",)


def open_older():
    """Return a lab with an attribute of its own."""
    lab = mesos.lab()
    lab.answer = 42
    return lab


@explore.opens("example.lab")
def open_lab():
    """Open the lab as a subject's function does."""
    if defaults.get_defaults() == defaults.ORIGINAL:
        return open_older()
    lab = Successor(raft.simulate(size=3, duration="100ms"))
    lab.open_older = open_older
    return lab


def test_an_older_control_reaches_the_older_lab_in_the_same_widget():
    """The picture in the notebook keeps working after a later cell has used such a control."""
    lab = open_lab()
    older = open_older()
    key = lab.model_id
    for twin in (lab, older):
        twin.press("A/cpu", value=3)
        assert not Reader(twin).send(control="B/cpu", value=2)
    assert (lab.trace, lab.events, lab.model_id) == (older.trace, older.events, key)
    assert lab.comm is not None
    assert not lab.document.get("script")


def test_an_older_attribute_never_costs_a_script():
    """The older lab could not repeat typed lines."""
    assert open_lab().answer == 42
    lab = open_lab()
    lab.type("crash n1")
    assert not hasattr(lab, "answer")
    assert lab.trace.where("crash")


@pytest.mark.parametrize("chosen", [None, defaults.FIRST_CORRECTED])
def test_a_stored_session_gets_its_run_back_unless_the_notebook_chooses(
    chosen, tmp_path, monkeypatch, capsys
):
    """A lesson's new edition chooses its defaults, because its tasks need the new lab."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(explore, "cell_id", lambda: "one")
    with defaults.use_defaults("0.7.0"):
        released = open_lab()
        released._ipython_display_()
        Reader(released).send(control="A/cpu", value=3)
    monkeypatch.setattr(defaults, "_chosen", None)
    if chosen:
        defaults.require_defaults(chosen)
    lab = open_lab()
    lab._ipython_display_()
    assert ("not the run" in capsys.readouterr().err) == bool(chosen)
    assert lab.trace == (open_lab() if chosen else released).trace
    lab.start_afresh()
    assert not lab.events
