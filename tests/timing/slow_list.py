"""Generate tests/slow.txt from the times of the last `make test` and `make slow`.

The tests in tests/fast.txt always stay in `make test`. The rest of its time budget goes to the
fastest other tests, with a preference for the README's six subjects and four uses. Tests that share
a fixture share its cost.
"""

import sys
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path

from timing.durations import Duration, read_durations
from timing.tiers import FAST, NIGHTLY, SLOW, is_listed

ROOT = Path(__file__).parents[2]
HEADER = """\
# The files and functions that `make test` leaves to `make slow`; `.ci/run` runs both.
# `make test slow slow-list` generates this list from measured times.
"""
BUDGET_S = 320
"""Of four minutes on two cores, the collection of the tests leaves this much CPU time."""
WAITING_SHARE = 0.25
"""A sleeping test blocks its worker. It counts only in part, as a busy machine makes all wait."""
CENTER = {
    "leader election": (
        "tests/raft/algorithm/",
        "tests/raft/drivers/",
        "tests/raft/faults/",
        "tests/raft/sim/",
        "tests/raft/views/election/",
    ),
    "term and revision": (
        "tests/etcd/etcdserver/",
        "tests/etcd/sim/",
        "tests/etcd/views/term_revision/",
    ),
    "etcd's two trees": ("tests/etcd/store/", "tests/etcd/views/trees/"),
    "lease expiry": ("tests/etcd/store/test_lease.py", "tests/etcd/views/lease/"),
    "scheduling": ("tests/borg/", "tests/kube/scheduler/", "tests/workload/views/"),
    "Service routing": ("tests/kube/proxy/",),
    "notebooks": ("tests/course/steps/", "tests/documentation/test_notebooks.py"),
    "animations": ("tests/pictures/", "tests/stage/", "tests/trace/"),
    "slides": ("tests/slides/",),
    "homework": ("tests/homework/assignment/", "tests/homework/marking/", "tests/homework/record/"),
}
"""The tests of the six subjects and the four uses."""
CENTER_WEIGHT = 5
"""These may cost this many times as much as other tests."""


def own_cost_s(duration: Duration) -> float:
    """Return how much of the budget a function takes without its shared fixtures."""
    total_s = max(duration.cpu_s, WAITING_SHARE * duration.wall_s)
    return total_s - sum(duration.fixtures_s.values())


def fixture_costs_s(durations: Mapping[str, Duration]) -> dict[str, float]:
    """Return what it takes to build each shared fixture once."""
    costs_s: dict[str, float] = {}
    for duration in durations.values():
        for fixture, cpu_s in duration.fixtures_s.items():
            costs_s[fixture] = max(cpu_s, costs_s.get(fixture, 0))
    return costs_s


def choose_slow(durations: Mapping[str, Duration], budget_s: float) -> set[str]:
    """Return the functions that are left when fast.txt and the cheapest have used up the budget."""
    unpaid_s = fixture_costs_s(durations)
    users = Counter(fixture for duration in durations.values() for fixture in duration.fixtures_s)

    def pay_for(function: str) -> float:
        duration = durations[function]
        fixtures_s = sum(unpaid_s.pop(fixture, 0) for fixture in duration.fixtures_s)
        return own_cost_s(duration) + fixtures_s

    def rank(function: str) -> tuple[float, str]:
        duration = durations[function]
        share_s = sum(unpaid_s.get(fixture, 0) / users[fixture] for fixture in duration.fixtures_s)
        # Many cases are worth more than one, but less than as many different tests.
        price = (own_cost_s(duration) + share_s) / duration.cases**0.5
        if any(map(function.startswith, CENTER.values())):
            price /= CENTER_WEIGHT
        return price, function

    always_fast = [function for function in durations if is_listed(function, FAST)]
    budget_s -= sum(map(pay_for, always_fast))
    slow = set()
    for function in sorted(durations.keys() - always_fast, key=rank):
        budget_s -= pay_for(function)
        if budget_s < 0:
            slow.add(function)
    return slow


def list_slow(durations: Mapping[str, Duration], budget_s: float = BUDGET_S) -> Iterator[str]:
    """Yield the lines of the list: functions, and files in which every function is slow."""
    slow = choose_slow(durations, budget_s)
    files = defaultdict(list)
    for function in sorted(durations):
        files[function.partition("::")[0]].append(function)
    for file, functions in files.items():
        listed = [function for function in functions if function in slow]
        yield from [file] if listed == functions else listed


def list_nightly() -> set[str]:
    """Return the slow tests of nightly.txt. They have no time, and would otherwise become fast."""
    functions = {line.partition("[")[0] for line in NIGHTLY if "::" in line}
    return functions | {line for line in SLOW if line.startswith(NIGHTLY)}


def main() -> str | None:
    """Write the list, or return what is missing."""
    durations: dict[str, Duration] = {}
    for tier in ("test", "slow"):
        path = ROOT / "build" / "times" / f"{tier}.json"
        if not path.exists():
            return f"There are no times of a whole `make {tier}`; run `make test slow slow-list`."
        durations |= read_durations(path)
    lines = [f"{line}\n" for line in sorted({*list_slow(durations), *list_nightly()})]
    (ROOT / "tests/slow.txt").write_text(HEADER + "".join(lines), encoding="utf-8", newline="\n")
    sys.stdout.write(f"tests/slow.txt lists {len(lines)} files and functions.\n")
    return None


if __name__ == "__main__":
    sys.exit(main())
