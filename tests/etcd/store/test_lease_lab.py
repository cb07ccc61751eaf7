import pytest
from support.picture_laws import broken, said

from k8sedu import etcd
from k8sedu.etcd.commands import CommandError
from k8sedu.etcd.lab import LeaseLaboratory
from k8sedu.etcd.lab.lease_plans import SCENES
from k8sedu.etcd.lab.leases import LaboratoryError, leader_at
from k8sedu.language import Words
from k8sedu.sim.faults import FaultError
from k8sedu.stage.animation.document import Frame
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.widgets.explore import Event


def do(
    laboratory: LeaseLaboratory,
    *,
    control: str | None = None,
    value: object = None,
    action: str | None = None,
    shape: str = "",
) -> None:
    """Perform a user's action at the current time."""
    event = Event(
        round(laboratory.now_ms * 1000), laboratory.step, action, shape or None, control, value
    )  # type: ignore[arg-type]  # any
    laboratory.act(event)


def kinds(laboratory: LeaseLaboratory) -> list[str]:
    """Return the kinds of all events in order."""
    return [frame.kind for frame in laboratory.film.frames]


def test_a_lease_runs_out_and_its_keys_go() -> None:
    """The lease has two keys and is kept alive for a while; a TTL after the last keep-alive, both
    keys are deleted in one revision.
    """
    laboratory = etcd.lease_lab()
    laboratory.grant(7, ttl_s=3)
    laboratory.wait(1)
    laboratory.attach("/nodes/a", 7)
    laboratory.attach("/nodes/a/ip", 7)
    laboratory.keep(7)
    laboratory.wait(6)
    assert not laboratory.trace.where("lease_revoke")
    laboratory.leave(7)
    laboratory.wait(6)
    ended, *_ = laboratory.trace.where("lease_revoke")
    last = max(step.time_us for step in laboratory.trace.where("keep_alive"))
    assert 3_000_000 < ended.time_us - last < 3_700_000
    assert ended.frame["nodes"][ended.actor]["kvs"] == ()
    assert ended.detail["revision"] == 4


def test_doing_in_the_past_replaces_the_future() -> None:
    """An action in the past replaces what followed it, and all earlier steps stay the same."""
    laboratory = etcd.lease_lab(scene="silence")
    old = laboratory.trace
    laboratory.step = kinds(laboratory).index("client_crash") - 1
    here = laboratory.now_ms
    laboratory.crash()
    assert laboratory.now_ms == here
    new = laboratory.trace
    assert old[: old.at_ms(here - 1).index] == new[: old.at_ms(here - 1).index]
    assert not new.where("client_crash")
    assert new.where("crash")[0].actor == leader_at(old, here)


def test_the_leader_goes_and_the_lease_lives_longer() -> None:
    """After the leader crashes, the next one restarts the countdown, so the lease ends later than
    without the crash.
    """

    def end_ms(*, crash: bool) -> float:
        laboratory = etcd.lease_lab()
        laboratory.grant(8, ttl_s=4)
        laboratory.wait(2)
        if crash:
            laboratory.crash()
        laboratory.wait(8)
        return laboratory.trace.where("lease_revoke")[0].time_ms

    assert end_ms(crash=True) > end_ms(crash=False) + 1_000


def test_stored_choices_and_buttons_become_lines() -> None:
    """They belong to an empty cluster, on which the lab opened when it had these controls."""
    laboratory = etcd.lease_lab()
    actions = [("client", "c2"), ("lease", "8"), ("ttl_s", 4), ("key", "/svc/web")]
    actions += [(button, None) for button in ("grant", "attach", "keep", "crash_leader")]
    laboratory.resume([[1_000_000, 0, None, None, control, value] for control, value in actions])
    assert [line.text for line in laboratory.trace.script[1:]] == [
        "c2: grant 8 4",
        "c2: put /svc/web up lease 8",
        "c2: keep 8",
        "crash n1",
    ]


def test_menus_of_clocks_clients_and_members() -> None:
    """The actions in the menu of a clock, a client or a member apply to that object."""
    laboratory = etcd.lease_lab(scene="silence")
    laboratory.step = kinds(laboratory).index("client_crash") - 1
    scene = laboratory.film.frames[laboratory.step].scene
    assert {scene.find(name).menu for name in ("lease/7", "client/c1", "member/n2")} == {
        "lease",
        "up",
    }
    do(laboratory, action="stop_renewing", shape="lease/7")
    assert laboratory.scenario.faults[-1].arguments == {"data": "leave 7", "node": "c1"}
    do(laboratory, action="crash", shape="member/n2")
    assert laboratory.trace.where("crash")[-1].actor == "n2"
    laboratory.wait(1)
    assert laboratory.film.frames[laboratory.step].scene.find("member/n2").menu == "stopped"
    do(laboratory, action="restart", shape="member/n2")
    assert laboratory.trace.where("restart")[-1].actor == "n2"


def test_undo_and_running_on() -> None:
    """Undo restores the run; "continue" keeps everything and adds time."""
    laboratory = etcd.lease_lab(scene="leader")
    before = laboratory.trace
    laboratory.crash("c2")
    laboratory.undo()
    assert laboratory.trace is before
    do(laboratory, control="kill_client")
    do(laboratory, control="undo")
    assert laboratory.trace is before
    do(laboratory, control="longer")
    assert laboratory.trace.duration_us > before.duration_us
    assert laboratory.trace[: len(before) - 1] == before[: len(before) - 1]


@pytest.mark.parametrize("scene", sorted(SCENES))
def test_every_ready_plan_runs(scene: str) -> None:
    """Every packaged plan runs, selected by name or with the control, and contains the events that
    its name describes.
    """
    laboratory = etcd.lease_lab(scene=scene)
    expected = {
        "own": "lessor_promoted",
        "renewed": "keep_alive",
        "reset": "old_deadline",
        "silence": "lease_revoke",
        "leader": "lessor_promoted",
        "move": "lease_revoke",
        "cut": "renewal_ends",
    }
    assert expected[scene] in kinds(laboratory)
    place = laboratory.film.frames[laboratory.step].kind
    assert place == ("lessor_promoted" if scene == "own" else "end")
    other = etcd.lease_lab()
    do(other, control="scene", value=scene)
    assert other.trace.digest() == laboratory.trace.digest()
    assert [control.value for control in laboratory.film.controls if control.id == "scene"] == [
        scene
    ]  # type: ignore[union-attr]  # a choice
    do(laboratory, action="crash", shape="client/c2")
    assert [control.value for control in laboratory.film.controls if control.id == "scene"] == [
        "own"
    ]  # type: ignore[union-attr]


def test_what_cannot_be_done_is_told() -> None:
    """An invalid command, an unknown name, a stopped client and a missing leader each have
    an error of one sentence.
    """
    laboratory = etcd.lease_lab()
    before = laboratory.trace
    with pytest.raises(CommandError):
        laboratory.ask("dance")
    with pytest.raises(FaultError):
        laboratory.crash("n9")
    with pytest.raises(LaboratoryError, match="unknown plan"):
        etcd.lease_lab(scene="nothing")
    assert laboratory.trace is before
    laboratory.crash("c1")
    with pytest.raises(LaboratoryError, match="c1 is down"):
        laboratory.grant(7)
    laboratory.crash()
    with pytest.raises(LaboratoryError, match="there is no leader"):
        laboratory.crash()


def play(lab: LeaseLaboratory, control: str = "", *, shape: str = "", action: str = "") -> Frame:
    """Press a button or choose a menu item, and return the frame at which the lab pauses."""
    before = lab.trace
    do(lab, control=control or None, action=action or None, shape=shape)
    assert lab.trace is not before
    assert lab.film.plays
    lab.step = lab.pause_step
    return lab.film.frames[lab.step]


def test_the_lab_opens_on_living_leases_and_plays_to_the_expiry() -> None:
    """The first picture has two leases. Killing a client plays on until its keys are deleted, and
    restarting it brings them back.
    """
    lab = etcd.lease_lab()
    assert (lab.film.start, lab.film.plays) == (len(lab.film.frames) - 1, False)
    assert {"Lease 1", "Lease 2", "/a/lock"} <= set(said(lab.film.frames[lab.step]).values())
    frame = play(lab, "kill_client")
    assert frame.kind == "lease_revoke"
    assert frame.scene.find("client/c1").menu == "stopped"
    renewed = play(lab, shape="client/c1", action="restart_client")
    assert renewed.kind == "keep_alive"
    assert renewed.time_us >= frame.time_us + 3_000_000
    assert lab.trace[-1].frame.nodes.n1.leases["1"]["keys"] == ("/a/addr", "/a/load", "/a/lock")
    assert broken(lab.film, most=4) == []


def test_every_button_and_menu_item_plays_to_its_consequence() -> None:
    """Each action pauses at the step that shows what came of it, and each has its reverse."""
    lab = etcd.lease_lab()
    expected = (
        ("stop_leader", "", "lessor_promoted"),
        ("restart_members", "", "keep_alive"),
        ("stop_member", "member/n1", "end"),
        ("grant_lease", "", "keep_alive"),
        ("attach_key", "", "put"),
        ("detach_key", "lease/3", "put"),
        ("revoke_lease", "", "lease_revoke"),
        ("start_renewing", "lease/2", "keep_alive"),
        ("stop_renewing", "lease/2", "lease_revoke"),
    )
    for action, shape, kind in expected:
        frame = play(lab, shape=shape, action=action) if shape else play(lab, action)
        assert frame.kind == kind, action
    for form in ("frames", "phone"):
        whole = lab.draw_run(lab.trace, None).document
        assert tuple(getattr(lab.film, form)) == tuple(getattr(whole, form))
    before = lab.film
    play(lab, "kill_client")
    assert count_shared_frames(before.frames, lab.film.frames) > 0


def test_a_cross_can_be_moved() -> None:
    """Moving the leader's crash moves the expiry, and keeps the other faults. A crash cannot pass
    its restart.
    """
    lab = etcd.lease_lab(scene="reset")
    scene = lab.film.frames[-1].scene
    client, leader = scene.handles
    assert [scene.find(handle.shape).name for handle in scene.handles] == ["cross", "cross"]
    assert (client.value, leader.value, leader.stops[-1][1]) == (9_500, 13_500, 19_500)
    end_ms = lab.trace.where("lease_revoke")[0].time_ms
    do(lab, control=leader.control, value=16_500)
    assert [step.time_ms for step in lab.trace if "crash" in step.kind] == [9_500, 16_500]
    assert lab.trace.where("restart")
    assert lab.film.frames[lab.film.until].time_us / 1000 > end_ms + 2_000
    assert lab.film.frames[lab.film.until].kind == "lease_revoke"
    assert lab.film.frames[-1].scene.handles[1].control == leader.control
    moved = lab.trace
    do(lab, control=leader.control, value=21_000)
    assert lab.trace is moved


def test_dropped_actions_are_announced() -> None:
    """An action before other ones says how many it has replaced."""
    lab = etcd.lease_lab(scene="reset")
    lab.stand_at(12_000_000)
    do(lab, control="stop_leader")
    assert lab.film.notice.en.startswith("This replaced 2 later actions (crash n1, …).")
    do(lab, control="scene", value="cut")
    assert lab.film.notice
    do(lab, control="scene", value="move")
    assert not lab.film.notice


def test_a_script_gets_an_empty_cluster() -> None:
    """A script that grants a lease has the same run with and without the opening example, also if
    it waits first. Its recorded calls give this run again, whatever their step numbers are.
    """
    labs = [etcd.lease_lab(), etcd.lease_lab(scene="own")]
    for lab in labs:
        lab.wait(1.5)
        lab.grant(8, ttl_s=3)
        lab.wait(1)
        lab.crash()
    assert labs[0].trace.digest() == labs[1].trace.digest()
    for recorded in labs:
        again = etcd.lease_lab()
        for event in recorded.events:
            again.act(event._replace(step=99))
        assert again.trace.digest() == recorded.trace.digest()


def test_the_lab_offers_its_scenario_in_both_languages() -> None:
    """The text from "copy scenario" gives the same trace; the title has both languages."""
    laboratory = etcd.lease_lab(scene="cut")
    assert etcd.run_scenario(laboratory.scenario).digest() == laboratory.trace.digest()
    assert laboratory.film.source.strip() == laboratory.scenario.format().strip()
    assert laboratory.film.title == Words("Lease lab", "租约实验")
    assert etcd.lease_lab(trace=laboratory.trace).trace is laboratory.trace


def test_a_second_grant_is_named_and_counts_as_one_action() -> None:
    """A restarted client asks for its expired lease again, with several requests."""
    laboratory = etcd.lease_lab()
    early = laboratory.step
    for control in ("kill_client", "restart_client"):
        laboratory.press(control)
        laboratory.step = laboratory.film.until
    assert len(laboratory.trace.where("lease_grant", lease=1)) > 1
    assert "new grant" in said(laboratory.film.frames[laboratory.step]).values()
    assert broken(laboratory.film, most=12) == []
    laboratory.step = early + 2
    laboratory.press("stop_leader")
    assert laboratory.film.notice.en.startswith("This replaced 1 later action (restart c1).")
