"""Tests for the polling experiment: shards share the work of reading reports, differences reduce
the master's load, and nothing else changes.
"""

from typing import Any

import pytest

from k8sedu.borg.master.polling import LINE_US, MESSAGE_US, PollingError, load, loads

SMALL: dict[str, Any] = {
    "machines": 200,
    "tasks_per_machine": 10,
    "rounds": 3,
    "change_share": 0.01,
}


@pytest.mark.parametrize("seed", range(3))
def test_the_master_reads_the_same_whatever_the_number_of_shards(seed: int) -> None:
    """The master reads only changes; the number of shards only divides the reports."""
    found = loads((1, 5, 20), seed=seed, **SMALL)
    assert (
        len({(each.master_messages, each.master_lines, each.report_lines) for each in found}) == 1
    )
    assert [each.shard_lines * each.shards for each in found] == pytest.approx(
        [found[0].report_lines] * 3, rel=0.05
    )


def test_more_shards_are_more_throughput_until_the_master_is_the_busiest() -> None:
    """With five shards, five times as many borglets report per second, with twenty nearly twenty
    times; a hundred are not faster.
    """
    one, five, twenty, many, more = (load(shards=count, **SMALL) for count in (1, 5, 20, 100, 200))
    assert five.reports_per_s == pytest.approx(5 * one.reports_per_s, rel=0.05)
    assert twenty.reports_per_s > 2 * five.reports_per_s
    assert (one.busiest, five.busiest, many.busiest) == ("link shards", "link shards", "master")
    assert many.reports_per_s == more.reports_per_s


def test_without_shards_the_master_reads_every_line() -> None:
    """The master reads all reports itself, as slowly as a single shard, and has no time for
    anything else.
    """
    alone, one = load(shards=0, **SMALL), load(shards=1, **SMALL)
    assert alone.master_lines == one.shard_lines == one.report_lines == 200 * 11
    assert alone.round_ms == one.round_ms == (200 * MESSAGE_US + 200 * 11 * LINE_US) / 1_000


def test_it_is_the_differences_that_spare_the_master() -> None:
    """If shards forward every report in full, the master has as much work as without them."""
    whole = load(shards=20, differences=False, **SMALL)
    assert whole.master_lines == whole.report_lines
    assert whole.busiest == "master"


def test_a_cell_in_which_nothing_happens_tells_the_master_nothing() -> None:
    """Without changes, there are no messages, except for the full reports of the first round after
    an election.
    """
    quiet = load(shards=5, **{**SMALL, "change_share": 0.0})
    assert (quiet.master_messages, quiet.master_lines) == (0, 0)
    assert quiet.first_ms == (200 * MESSAGE_US + 200 * 11 * LINE_US) / 1_000


@pytest.mark.parametrize(
    ("name", "value"), [("machines", 0), ("rounds", 0), ("change_share", 1.5), ("shards", -1)]
)
def test_an_experiment_without_sense_is_refused(name: str, value: float) -> None:
    """The error contains the invalid value."""
    with pytest.raises(PollingError, match=f"{value}.*, expected"):
        load(**{**SMALL, name: value})


def test_the_slowest_part_limits_the_reports_per_second() -> None:
    """One machine and one round are enough, even if all tasks change. A tie is the master's."""
    smallest = load(shards=1, machines=1, rounds=1, change_share=1)
    balanced = smallest._replace(machines=10, shard_ms=50, master_ms=50)
    assert (balanced.reports_per_s, balanced.busiest) == (200, "master")


def test_the_master_reads_only_what_has_changed() -> None:
    """With few changes, that is far less than the reports."""
    measured = load(shards=1, machines=5, change_share=0.05)
    assert 0 < measured.master_lines < measured.report_lines / 4
