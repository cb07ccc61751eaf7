import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu.borg.sim import experiments
from k8sedu.cli import main


def run(*arguments: str) -> Result:
    """Call the command line."""
    return CliRunner().invoke(main, ["borg", "experiment", *arguments])


def test_segregation_writes_json_and_chart(tmp_path: Path) -> None:
    """The results and their assumptions are in one file, the chart is in another, and no other file
    is written.
    """
    target, chart = tmp_path / "out.json", tmp_path / "out.svg"
    result = run(
        "segregation",
        "--trials",
        "1",
        "--machines",
        "12",
        "--json",
        str(target),
        "--chart",
        str(chart),
    )
    assert (result.exit_code, result.stdout) == (0, "")
    assert [each["name"] for each in json.loads(target.read_text())["results"]] == [
        "shared",
        "segregated",
    ]
    assert chart.read_text().startswith("<?xml")
    assert sorted(path.name for path in tmp_path.iterdir()) == ["out.json", "out.svg"]


def test_the_control_says_that_it_has_no_reclamation() -> None:
    """Its JSON cannot be mistaken for that of the experiment."""
    result = run("segregation", "--trials=1", "--machines=10", "--no-reclamation", "--json=-")
    assert json.loads(result.stdout)["reclamation"] is False


def test_switches_print_a_table() -> None:
    """The table has a header and a line for each of eight settings."""
    result = run("switches", "--machines", "10", "--passes", "1")
    assert result.exit_code == 0
    assert len(result.stdout.splitlines()) == 9


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["cells", "--parts", "2,x"], "got 'x', expected numbers of cells such as 2,5,10"),
        (["compaction", "--trials", "0"], "0 is not in the range x>=1"),
        (["compaction", "--json", "/nowhere/out.json"], "the folder '/nowhere' does not exist"),
    ],
)
def test_a_wrong_call_ends_with_2(arguments: list[str], sentence: str) -> None:
    """An invalid call ends with an error before any computation."""
    result = run(*arguments)
    assert result.exit_code == 2
    assert sentence in result.output


def test_an_interrupt_ends_with_a_sentence(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Ctrl-C writes no file and prints no traceback, and the exit code is that of shells."""

    def interrupted(**_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(experiments, "compaction", interrupted)
    result = run("compaction", "--json", str(tmp_path / "out.json"))
    assert result.exit_code == 130
    assert "Interrupted: nothing was written." in result.output
    assert list(tmp_path.iterdir()) == []
