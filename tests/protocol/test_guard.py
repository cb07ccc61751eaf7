import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from k8sedu.protocol import CodeError, Node, System, explore, guard, search

SOURCE = """
class Server(Node):
    def __init__(self): self.ticks = 0
    def start(self): self.set_timer("tick", 1)
    def on_tick(self):
        self.ticks += 1
        self.start()
        if self.ticks == 2:
            {}
"""
ENDLESS = "a never returns from on_tick: it is still running after 200,000 lines."


def looping(loop: str = "while True: pass", **settings: Any) -> System:
    names: dict[str, Any] = {"Node": Node}
    exec(SOURCE.format(loop.replace("\n", "\n" + " " * 12)), names)
    return System({"a": names["Server"]()}, **settings)


@pytest.fixture(autouse=True)
def quick_watchdog(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(guard, "SUSPECT_S", 0.02)
    monkeypatch.setattr(guard, "WATCHDOG_POLL_S", 0.01)


def without_threads(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(_: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(threading.Thread, "start", refuse)


@pytest.mark.parametrize("find", [search, explore])
@pytest.mark.parametrize("place", ["main thread", "other thread", "browser"])
def test_an_endless_loop_gets_the_same_counterexample_everywhere(
    find: Any, place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """No signal is needed, and no thread either."""
    if place == "browser":
        without_threads(monkeypatch)
    if place == "other thread":
        with ThreadPoolExecutor(1) as pool:
            result = pool.submit(find, looping()).result()
    else:
        result = find(looping())
    assert str(result) == f" 1. a's tick timer fires 2 times\n{ENDLESS}"


def test_a_loop_that_prints_shows_only_its_first_lines(capsys: pytest.CaptureFixture[str]) -> None:
    """The search itself prints nothing."""
    text = str(explore(looping("while True: print('again')")))
    assert text.count("printed: again") == 5
    assert capsys.readouterr().out == ""


def test_a_loop_that_catches_everything_is_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    """A bare `except` catches the line limit's error, so the watchdog ends the handler."""
    monkeypatch.setattr(guard, "MAX_RUN_S", 0.4)
    loop = "while True:\n    try:\n        for _ in range(3): self.x = 1\n    except: pass"
    assert explore(looping(loop)).sentence.en == ENDLESS


def test_a_false_suspicion_does_not_change_the_verdict() -> None:
    """A handler that is slow but executes few lines passes, as on a faster machine."""
    slow = looping("for _ in range(20): sum(range(300_000))")
    assert explore(slow, states_max=5).ok


@pytest.mark.parametrize("has_threads", [True, False])
def test_an_endless_rule_is_refused(has_threads: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    """The nodes are not to blame, so there is no counterexample."""
    monkeypatch.setattr(guard, "MAX_RUN_S", 0.05)
    monkeypatch.setattr(guard, "RULE_LINES", 1_000)
    if not has_threads:
        without_threads(monkeypatch)

    def endless(world: Any) -> None:
        while world:
            pass

    with pytest.raises(CodeError, match="does not return"):
        search(System({"a": Node()}, always=[endless]))
