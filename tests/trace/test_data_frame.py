"""Tests for a trace as a DataFrame."""

from k8sedu.trace import Frozen, Step, Trace


def test_each_key_of_a_detail_is_a_column() -> None:
    """Integers stay integers beside missing values, and no key replaces a column."""
    details = [Frozen(term=3, kind="Pod", id=2**70), Frozen(votes=("n1", "n2"), pre=True)]
    steps = tuple(Step(at, at * 1_500, "vote", "n1", each, None) for at, each in enumerate(details))
    table = Trace("demo", 0, Frozen(), steps).to_dataframe()
    assert " ".join(table) == "time_ms kind actor term detail_kind id votes pre"
    assert table.time_ms.tolist() == [0, 1.5]
    assert (str(table.term.dtype), table.term.isna().tolist()) == ("Int64", [False, True])
    assert (table.kind[0], table.detail_kind[0], table.id[0]) == ("vote", "Pod", 2**70)
    assert table.votes[1] == ("n1", "n2")


def test_an_empty_trace_has_columns() -> None:
    """Code that reads the columns also works without steps."""
    assert list(Trace("demo", 0, Frozen(), ()).to_dataframe()) == ["time_ms", "kind", "actor"]


def test_a_filter_keeps_the_rows_without_a_value() -> None:
    """A missing text or fraction differs from every value, as in pandas' default types."""
    details = [Frozen(why="old", loss=0.5), Frozen()]
    steps = tuple(Step(at, at, "vote", "n1", detail, None) for at, detail in enumerate(details))
    table = Trace("demo", 0, Frozen(), steps).to_dataframe()
    assert list(table[table.why != "old"].index) == list(table[table.loss != 0.5].index) == [1]
