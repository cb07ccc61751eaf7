"""Generate tests/slow.txt from the times of the last `make test` and `make slow`."""

from __future__ import annotations

import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path

from timing.durations import Duration, read_durations

ROOT = Path(__file__).parents[2]
HEADER = """\
# The files and functions that `make test` leaves to `make slow`; `.ci/run` runs both.
# `make test slow slow-list` generates this list from measured times.
"""
BUDGET_S = 170
"""Of three minutes on two cores, mypy and the collection of the tests leave this much CPU time."""
SHARED_SETUP_S = 0.5
WAITING_SHARE = 0.25
"""A sleeping test blocks its worker. It counts only in part, as a busy machine makes all wait."""
ALWAYS_FAST = (
    "tests/compat/test_api.py",
    "tests/compat/test_files.py::test_a_scenario_runs",
    "tests/documentation/test_notebooks.py::test_the_notebook_matches_its_source",
    "tests/project/test_architecture.py",
)
"""Almost any change can break these, so `make test` has them at any cost."""
CENTER = {
    "leader election": ("tests/raft/algorithm/", "tests/raft/views/election/"),
    "term and revision": ("tests/etcd/etcdserver/", "tests/etcd/views/term_revision/"),
    "etcd's two trees": ("tests/etcd/store/", "tests/etcd/views/trees/"),
    "lease expiry": ("tests/etcd/store/test_lease.py", "tests/etcd/views/lease/"),
    "scheduling": ("tests/borg/scheduling/", "tests/borg/views/", "tests/kube/scheduler/"),
    "Service routing": ("tests/kube/proxy/",),
    "notebooks": ("tests/course/steps/", "tests/documentation/test_notebooks.py"),
    "animations": ("tests/stage/",),
    "slides": ("tests/slides/",),
    "homework": ("tests/homework/marking/",),
}
"""The tests of the six subjects and the four uses."""
CENTER_WEIGHT = 3
"""These may cost this many times as much as other tests."""


def cost_s(duration: Duration) -> float:
    """Return how much of the budget a function takes."""
    return max(duration.cpu_s, WAITING_SHARE * duration.wall_s)


def choose_slow(durations: Mapping[str, Duration], budget_s: float) -> set[str]:
    """Return the functions that are left when the cheapest ones have used up the budget."""

    def rank(function: str) -> tuple[bool, float, str]:
        duration = durations[function]
        # Many cases are worth more than one, but less than as many different tests.
        price = cost_s(duration) / duration.cases**0.5
        if any(map(function.startswith, CENTER.values())):
            price /= CENTER_WEIGHT
        return not function.startswith(ALWAYS_FAST), price, function

    slow = set()
    for function in sorted(durations, key=rank):
        budget_s -= cost_s(durations[function])
        if budget_s < 0 and not function.startswith(ALWAYS_FAST):
            slow.add(function)
    return slow


def list_slow(durations: Mapping[str, Duration], budget_s: float = BUDGET_S) -> Iterator[str]:
    """Yield the lines of the list: functions, and files that are slow as a whole."""
    slow = choose_slow(durations, budget_s)
    files = defaultdict(list)
    for function in sorted(durations):
        files[function.partition("::")[0]].append(function)
    for file, functions in files.items():
        listed = [function for function in functions if function in slow]
        # The other tests may be fast only because a slow one has built what they share.
        is_shared = any(durations[function].setup_cpu_s >= SHARED_SETUP_S for function in listed)
        is_mostly_slow = 2 * len(listed) > len(functions)
        must_stay = any(function.startswith(ALWAYS_FAST) for function in functions)
        yield from [file] if (is_shared or is_mostly_slow) and not must_stay else listed


def main() -> str | None:
    """Write the list, or return what is missing."""
    durations: dict[str, Duration] = {}
    for tier in ("test", "slow"):
        path = ROOT / "build" / "times" / f"{tier}.json"
        if not path.exists():
            return f"There are no times of a whole `make {tier}`; run `make test slow slow-list`."
        durations |= read_durations(path)
    lines = [f"{line}\n" for line in list_slow(durations)]
    (ROOT / "tests/slow.txt").write_text(HEADER + "".join(lines), encoding="utf-8", newline="\n")
    sys.stdout.write(f"tests/slow.txt lists {len(lines)} files and functions.\n")
    return None


if __name__ == "__main__":
    sys.exit(main())
