from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.course import lessons
from k8sedu.publishing.website import build as site


def test_the_site_is_built_where_it_is_asked_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The command passes the lessons, the folder and its options on, and prints the number of
    pages.
    """
    asked: dict[str, Any] = {}

    def build(home: Path, folder: Path, **options: Any) -> list[str]:
        asked.update(options, home=home)
        options["on_progress"](1, 2)
        folder.mkdir()
        (folder / "index.html").write_text("")
        return ["one: a picture without alternative text"]

    monkeypatch.setattr(site, "build", build)
    answer = CliRunner().invoke(
        main, ["site", "-o", str(tmp_path / "out"), "--jobs", "3", "--unmeasured"]
    )
    assert answer.exit_code == 0, answer.output
    assert (asked["home"], asked["jobs"], asked["measured"]) == (lessons.home(), 3, False)
    assert "note: one: a picture without alternative text" in answer.output
    assert f"{tmp_path / 'out' / 'index.html'}: 1 page" in answer.output


@pytest.mark.parametrize(
    "options", [["--jobs", "0"], ["--address", "example.org"], ["--address", "https://"]]
)
def test_invalid_options(options: list[str]) -> None:
    """A number of jobs below 1 and an incomplete address are invalid calls."""
    assert CliRunner().invoke(main, ["site", *options]).exit_code == 2
