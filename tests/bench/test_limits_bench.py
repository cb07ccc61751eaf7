"""Measure how soon input beyond a limit is refused."""

import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest
from timing.clocks import in_units, wall_s
from timing.goals import Expect

from k8sedu.kube.api.manifest import MAX_OBJECTS, ManifestError, load

pytestmark = pytest.mark.bench

IN_SMALL = None
"""`tests/package/test_limits.py` and `test_manifest_limits.py` refuse the same input."""
HUGE = 2_000_000_000
DEEP = "[" * 100_000 + "]" * 100_000
SCENARIOS = {
    "duration": f"system raft\nduration_ms {HUGE}\n",
    "clients": f"system raft\nclients {HUGE}\n",
    "lines": "system raft\n" + "at 1 heal\n" * 50_000,
    "machines": f"machines {HUGE} m cpu=4\njob a cpu=1\n",
    "tasks": f"machine m cpu=4\njob a cpu=1 tasks={HUGE}\n",
}
MANIFESTS = [
    f"kind: Thing\nspec: {DEEP}",
    f'{{"kind": "Thing", "spec": {DEEP}}}',
    "kind: Thing\n---\n" * (MAX_OBJECTS + 1),
    '{"kind": "List", "items": [' + "{}," * MAX_OBJECTS + "{}]}",
    "kind: Thing\na0: &a0 [x, x]\n"
    + "".join(f"a{level + 1}: &a{level + 1} [*a{level}, *a{level}]\n" for level in range(99)),
]


def play(folder: Path, scenario: str, *, is_refused: bool) -> None:
    """Run `k8sedu play` on a scenario."""
    (folder / "run.scenario").write_text(scenario, encoding="utf-8")
    words = [sys.executable, "-m", "k8sedu", "play", "run.scenario", "-o", "run.html"]
    done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False)
    assert (done.returncode != 0, "limit" in done.stderr) == (is_refused, is_refused), done.stderr


def test_a_refusal_takes_no_longer_than_a_short_run(expect: Expect, tmp_path: Path) -> None:
    """The baseline is the same command with a run of one simulated second."""

    def measure() -> list[float]:
        short_s = wall_s(play, tmp_path, "system raft\nduration_ms 1000\n", is_refused=False)
        refused = (wall_s(play, tmp_path, text, is_refused=True) for text in SCENARIOS.values())
        return [refused_s / short_s for refused_s in refused]

    names = (f"k8sedu play beyond the limit on {name} / a short run" for name in SCENARIOS)
    expect(measure, dict.fromkeys(names, 1), turns=3)


def refuse(manifest: str) -> None:
    """Try to read a manifest that is too large."""
    with pytest.raises(ManifestError, match=r"limit|nest"):
        load(manifest)


def test_a_manifest_is_refused_before_it_is_expanded(expect: Expect) -> None:
    """The manifests are too deep, have too many objects, or multiply their anchors."""
    expect(
        lambda: max(in_units(partial(refuse, text)) for text in MANIFESTS) / 1e6,
        {"the slowest refusal of a manifest / 1M SimPy timeouts": 0.33},
        turns=3,
    )
