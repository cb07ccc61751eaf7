"""The election on the first screen says and repeats only what its run does."""

from typing import Any

from k8sedu.course.first_screen import election


def roles_at(time_ms: float) -> dict[str, str]:
    states: dict[str, list[dict[str, Any]]] = election.recording("en")["states"]
    return {
        name: [change["role"] for change in changes if change["at"] <= time_ms][-1]
        for name, changes in states.items()
    }


def test_the_button_always_stops_the_leader_on_screen() -> None:
    """While a reign repeats, its leader has four followers. The last reign leads into the first."""
    for reign in election.reigns(election.run()):
        roles = roles_at(reign.repeats_until)
        (leader,) = (name for name, role in roles.items() if role == "leader")
        assert list(roles.values()).count("follower") == 4
        assert roles_at(reign.repeats_from) == roles
        assert roles_at(reign.elected)[leader] == "leader"
        assert roles_at(reign.crash) == roles | {leader: "stopped"}


def test_each_election_has_one_candidate() -> None:
    """The notes say that the timer of the candidate ran out first, and that it won."""
    run = election.run()
    asked = [step.actor for step in run.where("become_candidate")]
    assert asked == [step.actor for step in run.where("become_leader")]


def test_the_notes_give_the_numbers_of_the_run() -> None:
    """The gap is the time from the crash to the third vote."""
    run = election.run()
    texts = [note["text"] for note in election.notes(run, "en") if "new leader" in note["title"]]
    pairs = zip(run.where("crash"), list(run.where("become_leader"))[1:], strict=True)
    assert texts == [
        f"It won 3 of 5 votes, {round(won.time_ms - crash.time_ms)} ms after the crash."
        for crash, won in pairs
    ]


def test_every_reset_of_a_timer_has_a_visible_cause() -> None:
    """A follower's ring refills only when a message that is drawn arrives, or when it starts."""
    data = election.recording("en")
    causes = {(message["to"], message["due"]) for message in data["messages"]}
    causes |= {(step.actor, step.time_ms) for step in election.run().where("restart")}
    for name, changes in data["states"].items():
        resets = {(name, change["at"]) for change in changes[1:] if change["role"] == "follower"}
        assert resets
        assert resets <= causes
