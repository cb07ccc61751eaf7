"""Tests that the type hints accept the arguments that the manual teaches."""

import re
import subprocess
import sys
import textwrap
from pathlib import Path

ROOT = Path(__file__).parents[2]
PYTHON_BLOCK = re.compile(r"^( *)```python\n(?P<code>.*?)^\1```", re.MULTILINE | re.DOTALL)
REJECTIONS = ("[arg-type]", "[call-arg]", "[call-overload]", "[dict-item]", "[list-item]")
SETTINGS = """
from datetime import timedelta
import numpy as np
from k8sedu import borg, docker, etcd, kube, mesos, raft, swarm
from k8sedu.kube import proxy, scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.sim import Network

second = timedelta(seconds=1)
raft.simulate(heartbeat_ms="0.1s", election_timeout_ms=("0.5s", second), size=np.int64(3))
raft.simulate("at 1s crash n1", loss=np.float32(0.1)).at(np.timedelta64(1, "s"))
etcd.simulate(network=Network(delay_ms=("1ms", 2)), disk_ms=np.array([1, 2]), min_ttl_s="4s")
scheduler.simulate(objects=[node("n1", cpu=4), pod("web", cpu=0.5)], start_ms=second)
proxy.simulate(endpoints_delay_ms=500, watch_delay_ms=[10, "1s"])
kube.simulate(duration_s="1m", nodes=np.int64(2))
borg.simulate(poll_every_ms=second)
docker.simulate(every_ms="2s")
mesos.simulate(refuse_ms="2s")
swarm.simulate(duration_ms="20s")
"""
"""The kinds of values that the section "Settings" of docs/reference/models.md promises."""
MISTAKE = 'from k8sedu import raft\nraft.simulate(size="five")\n'


def extract_examples(page: Path) -> str:
    """Return the Python blocks of a page as one program, with the page's line numbers."""
    text = page.read_text(encoding="utf-8")
    program = ""
    for block in PYTHON_BLOCK.finditer(text):
        lines_before = text.count("\n", 0, block.start("code"))
        program += "\n" * (lines_before - program.count("\n"))
        program += textwrap.dedent(block["code"])
    # Commands of IPython, such as `%pip`, are not Python.
    return re.sub(r"^[%!].*", "", program, flags=re.MULTILINE)


def write_programs(folder: Path) -> None:
    """Write a program for each page with examples, one for the settings, and a planted mistake."""
    programs = {"settings": SETTINGS, "mistake": MISTAKE}
    for page in [*ROOT.glob("docs/*.md"), *ROOT.glob("docs/*/*.md")]:
        name = re.sub(r"\W", "_", str(page.relative_to(ROOT)))
        programs[name] = extract_examples(page)
    for name, program in programs.items():
        if program:
            (folder / f"{name}.py").write_text(program, encoding="utf-8")


def test_mypy_rejects_no_argument_in_the_manual(tmp_path: Path) -> None:
    """Other errors do not count: pages reuse variables, and use names that lessons provide."""
    write_programs(tmp_path)
    command = [sys.executable, "-m", "mypy", *tmp_path.glob("*.py")]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    rejected = [line for line in done.stdout.splitlines() if line.endswith(REJECTIONS)]
    # For `shapes = []`, mypy guesses the type from the first item, which involves no hint of ours.
    rejected = [line for line in rejected if '"append" of "list"' not in line]
    assert any("mistake.py:" in line for line in rejected), done.stdout + done.stderr
    assert [line for line in rejected if "mistake.py:" not in line] == []
    assert str(tmp_path / "settings.py") not in done.stdout
