"""A function that pauses while the simulation goes on."""

from types import SimpleNamespace
from typing import Any, cast

import pytest
from kube.sim.custom.conftest import SHOP

from k8sedu import kube
from k8sedu.kube.sim.custom import routine as module
from k8sedu.kube.sim.custom.routine import Run, routine


@pytest.mark.parametrize("changes_threads", [False, True])
def test_a_paused_function_can_be_resumed_or_stopped(changes_threads: bool) -> None:
    """A stop runs the `finally` blocks, and no handler catches it. Both kinds do the same."""
    seen: list[object] = []

    def work() -> None:
        try:
            for number in range(3):
                seen.append(number)
                call.pause()
        except Exception:
            seen.append("caught")
        finally:
            seen.append("end")

    call = routine(work, cast(Run, None), changes_threads=changes_threads)
    assert [call.resume(), call.resume(), call.resume(), call.resume()] == [False] * 3 + [True]
    call = routine(work, cast(Run, None), changes_threads=changes_threads)
    call.stop()
    call = routine(work, cast(Run, None), changes_threads=changes_threads)
    call.resume()
    call.stop()
    assert seen == [0, 1, 2, "end", 0, "end"]


def create_three(shop: Any, api: Any) -> None:
    """Give a shop three Pods."""
    for number in range(3):
        if api.get("Pod", f"web-{number}") is None:
            spec = {"containers": [{"name": "web", "image": "web:1"}]}
            api.create(
                {"kind": "Pod", "metadata": {"name": f"web-{number}"}, "spec": spec}, owner=shop
            )


def test_a_function_in_a_browser_continues_the_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without threads, a run has the same steps, also after a restart. If it ends between two
    requests, it ends with the function. Two copies at work reach the same end.
    """
    lines = ["at 1s delete pod web-0", "at 3s delete pod web-1", "at 1500ms stop first until 2s"]

    def run(*names: str, duration_s: float = 8) -> list[tuple[int, str, str]]:
        controllers = [kube.Controller(create_three, definition=SHOP, name=name) for name in names]
        manifest = (
            "{apiVersion: example.com/v1, kind: Shop, metadata: {name: web}, spec: {size: 3}}"
        )
        trace = kube.simulate(
            manifest,
            controllers=controllers,
            commands=lines if duration_s > 1 else (),
            duration_s=duration_s,
        )
        pods = trace[-1].frame.pods
        assert duration_s < 1 or set(pods) == {f"default/web-{number}" for number in range(3)}
        return [(step.time_us, step.actor, step.kind) for step in trace]

    usual = run("first"), run("first", duration_s=0.004)
    monkeypatch.setattr(module, "sys", SimpleNamespace(platform="emscripten"))
    assert run("first") == usual[0]
    assert run("first", duration_s=0.004)[: len(usual[1]) - 1] == usual[1][:-1]
    assert run("first", "second")
