import json

from k8sedu.raft.papers.curves import SHARES, Curve
from k8sedu.raft.sim.experiments.results import as_json, table


def test_the_file_has_the_form_of_the_figures() -> None:
    """The file contains quantiles by share, mean, maximum and number of trials, in ms."""
    told = json.loads(as_json({"12-24": Curve.measured("12-24", [20.0, 30.0])}, seed=7))
    assert (told["experiment"], told["seed"]) == ("fig16", 7)
    assert told["curves"]["12-24"] == {
        "quantiles": {f"{share:g}": 20.0 if share <= 0.5 else 30.0 for share in SHARES},
        "mean": 25.0,
        "max": 30.0,
        "trials": 2,
    }


def test_the_file_says_which_experiment_it_was() -> None:
    """Curves with failures belong to the wide-area simulation."""
    assert (
        json.loads(as_json({"1_failed_diff": Curve.measured("1_failed_diff", [500.0])}, seed=0))[
            "experiment"
        ]
        == "wan"
    )


def test_unknown_times_are_null_and_dashes() -> None:
    """A livelock is described in words; the file contains null instead of NaN or Infinity, which
    are not valid JSON.
    """
    curves = {"150-150": Curve.measured("150-150", [], unfinished=3)}
    assert json.loads(as_json(curves, seed=0))["curves"]["150-150"]["mean"] is None
    assert "150-150: 3 of 3 trials were stopped without a leader." in table(curves)


def test_the_table_is_straight() -> None:
    """All lines of the table have the same length, and the paper's values are next to the measured
    ones.
    """
    lines = table(
        {name: Curve.measured(name, [100.0, 2_000.0]) for name in ("150-155", "150-151")}
    ).splitlines()
    assert len({len(line) for line in lines}) == 1
    assert "287.3" in lines[1]
    assert lines[2].split()[-2:] == ["-", "-"]
