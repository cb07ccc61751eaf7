"""Long work shows its progress where somebody looks, and changes nothing else."""

import io
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from k8sedu import etcd, kube, mesos, raft
from k8sedu.cli.progress import iterate_with_progress
from k8sedu.host import progress
from k8sedu.kube import proxy
from k8sedu.language import using_language


class Stream(io.StringIO):
    """Standard error as a terminal or as a file."""

    is_terminal = False

    def isatty(self) -> bool:
        """Return whether this stream plays a terminal."""
        return self.is_terminal


@pytest.fixture
def stderr(monkeypatch: pytest.MonkeyPatch) -> Callable[..., Stream]:
    """Return a function that replaces standard error; all work counts as long."""

    def replace(*, is_terminal: bool, mode: str = "interactive") -> Stream:
        stream = Stream()
        stream.is_terminal = is_terminal
        monkeypatch.setattr(sys, "stderr", stream)
        monkeypatch.setattr(progress, "_mode", mode)
        return stream

    monkeypatch.setattr(progress, "AFTER_S", 0)
    monkeypatch.setattr(progress, "REDRAW_S", 0.001)
    monkeypatch.delitem(sys.modules, "ipykernel", raising=False)
    return replace


def wait_for(condition: Callable[[], object]) -> None:
    """Wait until the thread has drawn what the test expects."""
    end_s = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end_s
        time.sleep(0.001)


def painters() -> int:
    """Return the number of threads that draw progress."""
    return sum(thread.name == "k8sedu progress" for thread in threading.enumerate())


def test_a_terminal_gets_one_line_that_disappears(stderr: Callable[..., Stream]) -> None:
    """The line follows the work, and is removed even if the work fails."""
    terminal = stderr(is_terminal=True)
    with pytest.raises(ZeroDivisionError), progress.counting("Grading", 8, "pages") as advance:  # noqa: PT012 (the block is the subject)
        wait_for(lambda: "Grading: 0% (0/8 pages)" in terminal.getvalue())
        advance(2)
        wait_for(
            lambda: re.search(r"25% \(2/8 pages\), .* elapsed, about .* left", terminal.getvalue())
        )
        raise ZeroDivisionError
    assert "\n" not in terminal.getvalue()
    assert re.search(r"left\r +\r$", terminal.getvalue())
    assert painters() == 0


def test_a_log_gets_a_plain_line_now_and_then(
    stderr: Callable[..., Stream], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The command line writes whole lines to a file, but not one for each redraw."""
    log = stderr(is_terminal=False, mode="always")
    monkeypatch.setattr(progress, "LOG_EVERY_S", 3_600)
    for _ in iterate_with_progress(range(3), 3, "page"):
        wait_for(log.getvalue)
        time.sleep(0.01)
    assert re.fullmatch(r"Working: \d+% \([01]/3 pages\), [^\r\n]*\n", log.getvalue())


@pytest.mark.parametrize(
    ("is_terminal", "mode", "wanted"),
    [(False, "interactive", None), (True, "off", None), (True, "always", False)],
)
def test_no_thread_starts_if_nobody_looks(
    stderr: Callable[..., Stream], *, is_terminal: bool, mode: str, wanted: bool | None
) -> None:
    """A program with a redirected stream pays nothing, nor does one that turns progress off."""
    stream = stderr(is_terminal=is_terminal, mode=mode)
    with progress.counting("Outer", 1, "run", wanted=wanted), progress.doing("Inner"):
        assert painters() == 0
    assert not stream.getvalue()


def test_short_work_shows_nothing(
    stderr: Callable[..., Stream], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Nothing is drawn, and nothing is erased, before the delay has passed."""
    terminal = stderr(is_terminal=True)
    monkeypatch.setattr(progress, "AFTER_S", 3_600)
    with progress.doing("Reading"):
        time.sleep(0.01)
    assert not terminal.getvalue()


def test_nested_work_shares_one_line(stderr: Callable[..., Stream]) -> None:
    """A search shows its own count, not that of each of its runs."""
    terminal = stderr(is_terminal=True)
    with progress.doing("Playing"), progress.counting("Searching", 9, "runs"):
        raft.simulate(duration_ms=500)
        wait_for(lambda: "Searching" in terminal.getvalue())
        assert painters() == 1
    assert "Simulating" not in terminal.getvalue()


def test_work_continues_where_no_thread_can_start(
    stderr: Callable[..., Stream], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Pyodide and a sandbox raise RuntimeError instead of starting a thread."""

    def refuse(_thread: threading.Thread) -> None:
        raise RuntimeError("can't start new thread")

    stderr(is_terminal=True)
    monkeypatch.setattr(threading.Thread, "start", refuse)
    assert raft.simulate(duration_ms=100)[-1].kind == "end"


def test_a_notebook_gets_one_output_that_ends_empty(
    stderr: Callable[..., Stream], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The output is updated in place, in the reader's language; standard error stays empty."""
    stream = stderr(is_terminal=False)
    sent: list[tuple[dict[str, str], Any, bool]] = []
    publisher = SimpleNamespace(
        publish=lambda data, *, transient, update: sent.append((data, transient, update))
    )
    shell = SimpleNamespace(kernel=None, display_pub=publisher)
    monkeypatch.setitem(sys.modules, "ipykernel", SimpleNamespace())
    monkeypatch.setitem(sys.modules, "IPython", SimpleNamespace(get_ipython=lambda: shell))
    with using_language("zh"), progress.doing("正在读取"):
        wait_for(lambda: sent)
    (first, name, is_update), last = sent[0], sent[-1]
    assert first["text/plain"].startswith("正在读取：已用 ")
    assert (is_update, last) == (False, ({}, name, True))
    assert not stream.getvalue()


def test_the_run_is_the_same(stderr: Callable[..., Stream]) -> None:
    """Progress only reads."""
    unseen = raft.simulate(clients=2)
    stderr(is_terminal=True)
    assert raft.simulate(clients=2) == unseen


def test_a_long_command_reports_to_a_pipe(tmp_path: Path) -> None:
    """A real command writes its first line while it is still running."""
    (tmp_path / "day.scenario").write_text("system borg\nduration_ms 86400000\n")
    environment = {name: text for name, text in os.environ.items() if name != "K8SEDU_PROGRESS"}
    with subprocess.Popen(
        [sys.executable, "-m", "k8sedu", "play", "day.scenario", "--no-open"],
        cwd=tmp_path,
        env=environment,
        stderr=subprocess.PIPE,
        text=True,
    ) as command:
        try:
            assert command.stderr is not None
            # on a busy machine, the first line may come while modules are still loading
            line = next((line for line in command.stderr if "Simulating" in line), "")
        finally:
            command.kill()
    assert re.match(r"Simulating borg: \d+% \([\d,]+/86,400 s\), \d\d:\d\d elapsed", line)


@pytest.mark.parametrize("system", [raft, etcd, mesos, kube, proxy])
def test_a_film_counts_its_steps(system: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """Drawing and encoding both know their total, and reach it."""
    trace = system.simulate(duration_ms=500, **({"script": []} if system is proxy else {}))
    tasks: list[progress.Task] = []
    monkeypatch.setattr(progress, "task", lambda work, **_: nullcontext(tasks.append(work)))
    total = len(trace.play().document["frames"])
    lines = {work.line(elapsed_s=1) for work in tasks}
    for phase in ("Drawing", "Encoding"):
        assert f"{phase} the animation: 100% ({total}/{total} steps), 00:01 elapsed" in lines
