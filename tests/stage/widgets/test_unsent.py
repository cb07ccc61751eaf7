"""An export by ipywidgets contains a player that no notebook has shown."""

import weakref
from collections.abc import Iterator
from unittest.mock import Mock

import pytest
from ipywidgets import Widget, embed

from k8sedu import limits, raft
from k8sedu.stage import Player


def open_player() -> Player:
    """Return a player whose frames are not drawn yet."""
    return raft.simulate(size=3, duration="300ms").play()


@pytest.fixture
def player() -> Iterator[Player]:
    """A player, without the widgets that other tests have left open."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("ipywidgets.widgets.widget._instances", {})
        patch.setattr("k8sedu.stage.widgets.unsent._senders", weakref.WeakKeyDictionary())
        yield open_player()


@pytest.mark.parametrize("chooses_state", [False, True])
def test_each_view_has_its_model(player: Player, chooses_state: bool) -> None:
    """A player that the program has discarded is not exported."""
    discarded_key = open_player().key
    state = embed.dependency_state(player) if chooses_state else None
    page = embed.embed_data(views=[player], state=state)
    models = page["manager_state"]["state"]
    assert models[page["view_specs"][0]["model_id"]]["state"]["document"] == player.document
    assert discarded_key not in models


def test_a_long_run_asks_no_kernel(player: Player, monkeypatch: pytest.MonkeyPatch) -> None:
    """The page has the key steps, and does not offer the others."""
    monkeypatch.setattr(limits.LONG_RUN, "most", 2)
    film = Widget.get_manager_state()["state"][player.key]["state"]["document"]
    assert player.document.keys() - film.keys() == {"outline"}


def test_reloading_a_notebook_draws_nothing(
    player: Player, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The player is sent only once an output refers to it."""
    monkeypatch.setattr(Widget, "_control_comm", Mock())
    Widget._handle_control_comm_msg({"content": {"data": {"method": "request_states"}}})
    assert player.comm is None
    assert player.get_view_spec()["model_id"] == player.comm.comm_id


def test_closing_all_widgets_closes_an_unsent_player(player: Player) -> None:
    """A later export works, and leaves the player out."""
    Widget.close_all()
    assert player.key not in Widget.get_manager_state()["state"]
