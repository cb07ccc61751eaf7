"""Cells and the browser take turns at a lab, also if the browser has a thread of its own."""

import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from inspect import getattr_static, isfunction

import ipywidgets
import pytest

from k8sedu import docker, raft
from k8sedu.stage import Explorer
from k8sedu.stage.widgets import explore
from k8sedu.stage.widgets.connection import ConnectedWidget
from k8sedu.stage.widgets.sessions import Session
from k8sedu.web.live.laboratories import LABORATORIES


def list_subclasses(base):
    return [base, *(kind for child in base.__subclasses__() for kind in list_subclasses(child))]


def test_every_public_member_of_every_lab_takes_its_turn():
    """This fails for a method that a lab inherits from a class that is not a widget."""
    for name in LABORATORIES:
        package, _, function = name.rpartition(".")
        getattr(import_module(f"k8sedu.{package}"), function)
    kinds = [kind for kind in list_subclasses(ConnectedWidget) if "k8sedu." in kind.__module__]
    assert sum(issubclass(kind, Explorer) for kind in kinds) >= len(LABORATORIES)
    for kind in kinds:
        for name in (name for name in dir(kind) if not name.startswith("_")):
            member = getattr_static(kind, name)
            function = member.fget if isinstance(member, property) else member
            if isfunction(function) and function.__module__.startswith("k8sedu."):
                assert function.__code__.co_name == "run_in_turn", (kind, name)


ENTRIES = {
    "method": lambda lab: lab.type("isolate n2"),
    "property": lambda lab: lab.trace,
    "trait": lambda lab: setattr(lab, "step", 1),
    "set_trait": lambda lab: lab.set_trait("step", 1),
    "update": lambda lab: lab.set_state({"step": 1}),
    "message": lambda lab: lab._handle_custom_msg({"control": "undo", "time_us": 0, "step": 0}, []),
    "display": lambda lab: lab._ipython_display_(),
}


@pytest.mark.parametrize("entry", ENTRIES)
def test_a_second_thread_waits_until_an_action_has_ended(entry):
    """It gets its turn afterwards."""
    lab = raft.lab(size=3, duration="200ms")
    order = []

    class Turn:
        """Notes when the other thread asks for its turn."""

        def __enter__(self):
            if threading.current_thread() is other:
                has_asked.set()
            ConnectedWidget._turn.acquire()

        def __exit__(self, *_):
            ConnectedWidget._turn.release()

    def interrupt():
        lab.listeners.clear()
        other.start()
        has_asked.wait()
        order.append(("action", lab.step, len(lab.events)))

    def enter():
        try:
            ENTRIES[entry](lab)
            order.append("other")
        finally:
            has_asked.set()

    has_asked = threading.Event()
    other = threading.Thread(target=enter)
    lab._turn = Turn()
    lab.listeners.append(interrupt)
    lab.press("loss", value=0)
    other.join()
    assert order == [("action", 0, 1), "other"]


@pytest.fixture
def quick_switches():
    """Let threads interrupt each other all the time."""
    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    yield
    sys.setswitchinterval(interval)


@pytest.mark.usefixtures("quick_switches")
def test_linked_labs_in_two_threads_store_all_their_actions(tmp_path, monkeypatch):
    """They share one file, and each one's observers change the other."""
    monkeypatch.chdir(tmp_path)
    labs = [docker.lab(), docker.lab()]
    for cell, lab in zip("ab", labs, strict=True):
        monkeypatch.setattr(explore, "cell_id", lambda cell=cell: cell)
        lab._ipython_display_()
    ipywidgets.link((labs[0], "clock"), (labs[1], "clock"))
    for lab in labs:
        lab.listeners.append(lambda lab=lab: setattr(lab, "clock", f"{lab.key} {len(lab.events)}"))

    def act(lab):
        for _ in range(8):
            lab._handle_custom_msg({"control": "run", "value": True, "time_us": 0, "step": 0}, [])

    with ThreadPoolExecutor() as threads:
        list(threads.map(act, labs))
    assert [len(Session(lab._session.key, tmp_path).recall()) for lab in labs] == [8, 8]
