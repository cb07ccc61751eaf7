"""The manual's table "the paper says, the model gives" has the results of the default settings."""

from pathlib import Path

import pytest

from k8sedu.borg.sim import experiments
from k8sedu.borg.synthetic import Assumptions

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "accuracy.md"


def read_results(experiment: str) -> list[str]:
    """Return what the table says that the model gives."""
    lines = PAGE.read_text(encoding="utf-8").replace("−", "-").splitlines()
    cells = [line.split(" | ")[2] for line in lines if line.startswith(f"| `{experiment}` |")]
    return ", ".join(cells).split(", ")


def measure_changes(experiment: str, baseline: str, variants: list[str]) -> list[str]:
    """Return how many more machines each variant needs than the baseline."""
    needed = {result.name: result.p90 for result in getattr(experiments, experiment)()}
    return [f"{100 * needed[name] / needed[baseline] - 100:+.0f} %" for name in variants]


def test_separate_cells_need_what_the_table_says() -> None:
    """This is the paper's central result, so it is not left to the nightly tests."""
    assert read_results("segregation") == measure_changes("segregation", "shared", ["segregated"])


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("experiment", "baseline", "variants"),
    [
        ("compaction", "best_fit", ["hybrid", "epvm"]),
        ("cells", "1 cell", ["2 cells", "5 cells", "10 cells"]),
        ("bucketing", "as requested", ["powers of two"]),
    ],
)
def test_a_variant_needs_what_the_table_says(experiment, baseline, variants) -> None:
    """Results that differ from the paper's are held to the table, too."""
    assert read_results(experiment) == measure_changes(experiment, baseline, variants)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("cell", "seeds", "phrase"),
    [
        (Assumptions(), 10, "the fewest machines in"),
        (Assumptions(machines=30, jobs=30, tasks=150), 20, "does so in only"),
    ],
    ids=["default", "small"],
)
def test_the_hybrid_wins_as_often_as_the_page_says(
    cell: Assumptions, seeds: int, phrase: str
) -> None:
    """A tie is not a win."""
    wins = 0
    for seed in range(seeds):
        epvm, best_fit, hybrid = experiments.compaction(seed=seed, assumptions=cell)
        wins += hybrid.p90 < min(epvm.p90, best_fit.p90)
    text = " ".join(PAGE.read_text(encoding="utf-8").split())
    assert f"{phrase} {wins} of {seeds} cells" in text


def test_the_switches_save_what_the_table_says() -> None:
    """The checks are those of scheduling the cell from scratch."""
    checks = {result.name: result.scratch for result in experiments.switches()}
    ratio = checks["all off"] / checks["all on"]
    assert read_results("switches") == [f"{ratio:.0f} times the checks"]


@pytest.mark.nightly
@pytest.mark.parametrize("label", ["with reclamation", "without reclamation"])
def test_other_cells_need_what_their_table_says(label: str) -> None:
    """The table has a column for each of seven seeds."""
    changes = []
    for seed in range(7):
        shared, apart = experiments.segregation(seed=seed, reclamation=label == "with reclamation")
        changes.append(f"{100 * apart.p90 / shared.p90 - 100:+.0f} %")
    assert " | ".join([label, *changes]) in PAGE.read_text(encoding="utf-8")
