"""Tests for the decision whether a command may replace a file."""

import os
import threading
from pathlib import Path

import pytest

from k8sedu.host.files import read_text, write_whole
from k8sedu.outputs import kinds
from k8sedu.outputs.claims import OutputError, Outputs

COMPAT = Path(__file__).parents[1] / "compat"
RUN = '{"format":"k8sedu trace"}'
posix = pytest.mark.skipif(os.name != "posix", reason="needs links, pipes and /dev")


@pytest.fixture(autouse=True)
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in an empty folder, without any checksums."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))


def write(name: str, text: str, kind: kinds.Kind = kinds.RUN, *, force: bool = False) -> None:
    """Write a file as a command does."""
    with Outputs(force=force) as outputs:
        write_whole(outputs.claim(Path(name), kind), text)


@posix
@pytest.mark.parametrize("name", ["in", "sub/../in", "soft", "hard", "alias/in"])
def test_an_input_is_kept_under_every_name(name: str) -> None:
    """Not even `force` replaces an input, whether it is read before or after the claim."""
    Path("in").write_text(RUN)
    Path("sub").mkdir()
    Path("soft").symlink_to("in")
    Path("hard").hardlink_to("in")
    Path("alias").symlink_to(".")
    with pytest.raises(OutputError, match="an input"):
        Outputs([Path("in")], force=True).claim(Path(name), kinds.RUN)
    with Outputs(force=True) as outputs:
        outputs.claim(Path(name), kinds.RUN)
        with pytest.raises(OutputError, match="an input"):
            read_text(Path("in"))


def test_only_an_unchanged_output_of_the_same_kind_is_replaced() -> None:
    """An edit is noticed although the file keeps its form, and a refusal does not forget it."""
    Path("out").touch()
    write("out", "first")
    write("out", RUN)
    with pytest.raises(OutputError, match="is not a page"):
        write("out", "page", kinds.PAGE)
    Path("out").write_text(f"{RUN} mine")
    for _ in range(2):
        with pytest.raises(OutputError, match="was changed after"):
            write("out", RUN)
    write("out", RUN, force=True)
    assert Path("out").read_text() == RUN


def test_a_forced_command_that_writes_nothing_does_not_adopt_the_file() -> None:
    """After a failed command with --force, the file is still the user's."""
    Path("out").write_text("mine")
    with Outputs(force=True) as outputs:
        outputs.claim(Path("out"), kinds.RUN)
    with pytest.raises(OutputError, match="--force"):
        write("out", RUN)


def test_a_killed_command_can_run_again() -> None:
    """A file that was written just before a kill does not count as edited."""
    write("out", RUN)
    write_whole(Outputs().claim(Path("out"), kinds.RUN), f"{RUN} 2")
    write("out", f"{RUN} 3")
    assert Path("out").read_text() == f"{RUN} 3"


def test_commands_work_without_a_data_folder() -> None:
    """If checksums cannot be stored, the form decides."""
    Path("home").write_text("not a folder")
    write("out", RUN)
    write("out", f"{RUN} 2")
    assert Path("out").read_text() == f"{RUN} 2"


def test_two_outputs_need_two_files() -> None:
    """The second would silently replace the first."""
    outputs = Outputs()
    outputs.claim(Path("out"), kinds.RESULT)
    with pytest.raises(OutputError, match="two outputs"):
        outputs.claim(Path.cwd() / "out", kinds.CHART)


@posix
def test_links_and_streams_stay_what_they_are(capfd: pytest.CaptureFixture[str]) -> None:
    """The content goes through a symbolic link, a pipe or standard output."""
    Path("link").symlink_to("real")
    write("link", RUN)
    assert (Path("link").is_symlink(), Path("real").read_text()) == (True, RUN)
    os.mkfifo("pipe")
    received: list[str] = []
    reader = threading.Thread(target=lambda: received.append(Path("pipe").read_text()), daemon=True)
    reader.start()
    write("pipe", RUN)
    reader.join(60)
    assert (received, Path("pipe").is_fifo()) == ([RUN], True)
    write("/dev/fd/1", RUN)
    assert capfd.readouterr().out == RUN


def test_files_of_older_releases_are_recognized() -> None:
    """They have no checksum. Similar files of other origin are not recognized."""
    for kind, paths in (
        (kinds.PAGE, COMPAT.glob("*/html/*.html")),
        (kinds.RUN, COMPAT.glob("*/traces/*.jsonl")),
        (kinds.FIGURE, (COMPAT.parents[1] / "figures").glob("*.svg")),
    ):
        assert {kind.has_form(path.read_bytes()) for path in paths} == {True}
    for data in (
        b'<!doctype html>\n<html><head><meta charset="utf-8"><title>My k8sedu notes</title>',
        b'<svg xmlns="http://www.w3.org/2000/svg"><text>k8sedu</text></svg>',
        b'{\n  "experiment": "mine"\n}',
        b"clusters:\n- name: k8sedu\n  server: a\n- name: production\n  server: b\n",
        b"%PDF-1.4",
        b"PK\x03\x04",
    ):
        known = [kind for kind in vars(kinds).values() if isinstance(kind, kinds.Kind)]
        assert [kind.name for kind in known if kind.has_form(data)] == []
