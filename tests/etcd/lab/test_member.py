"""Tests for the buttons of the member's lab. `test_cluster.py` covers what all views share."""

from support.picture_laws import said
from support.running_labs import Reader, check_program

from k8sedu import etcd


def press(lab, control: str) -> dict[str, str]:
    """Press a button, and return the texts at its consequence."""
    assert not Reader(lab).send(control=control)
    lab.step = lab.pause_step
    return said(lab.film.frames[lab.step])


def test_the_buttons_lead_through_a_replay():
    """Each action pauses where the next one matters."""
    lab = etcd.member_lab()
    assert press(lab, "write")["client/pill/text"] == "c1: put sold 42 · OK"
    assert press(lab, "power_failure")["replay/note"] == "a restart replays 4"
    assert "down already" in Reader(lab).send(control="power_failure")
    assert press(lab, "restart_members")["store/text"] == "applied up to entry 5: sold = 42"
    assert press(lab, "snapshot")["snapshot/text"] == "up to entry 5"


def test_a_write_after_a_timeout_reaches_the_member_again():
    """The client has turned to another member, and the lost write keeps its number."""
    lab = etcd.member_lab()
    press(lab, "write")
    lab.stand_at("1005ms")
    press(lab, "power_failure")
    assert press(lab, "restart_members")["store/text"].endswith("sold = 41")
    assert press(lab, "write")["client/pill/text"] == "c1: put sold 43 · OK"


def test_the_lab_opens_on_any_member():
    """The copied program shows the same one."""
    lab = etcd.simulate("at 0 timeout n1", duration="1s").lab("member", member="n2")
    assert press(lab, "write")["memory/name"] == "n2’s memory"
    assert 'member="n2"' in lab.program
    check_program(lab)
