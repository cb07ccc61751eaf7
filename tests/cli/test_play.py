"""Tests for `k8sedu play`: every type of input, and an error for every invalid file."""

import importlib
import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from k8sedu import limits, scheduler
from k8sedu.cli import main, play
from k8sedu.cli.runs import SYSTEMS, run_of
from k8sedu.course.managers import MANAGERS

SCENARIO = "system raft\nsize 3\nseed 7\nduration_ms 700\nat 400 crash n1\n"


@pytest.fixture(autouse=True)
def opened(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return the pages that a browser should open; the test uses its own folder."""
    pages: list[str] = []
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(play.webbrowser, "open", pages.append)
    return pages


def call(*words: str) -> Result:
    """Call the command."""
    return CliRunner().invoke(main, ["play", *words])


def test_a_scenario_becomes_a_page(opened: list[str]) -> None:
    """A scenario file is run, written to the current folder as HTML, and opened."""
    Path("split.scenario").write_text(SCENARIO)
    result = call("split.scenario")
    assert result.exit_code == 0, result.output
    assert Path("split.html").read_text().startswith("<!doctype html>")
    assert opened == [Path("split.html").resolve().as_uri()]


def test_a_trace_and_its_scenario_are_the_same_film(opened: list[str]) -> None:
    """A saved run gives the same film as its scenario; with `--no-open`, no browser opens."""
    Path("a.scenario").write_text(SCENARIO)
    play.run_of(Path("a.scenario")).save("a.jsonl")
    first, second = (
        json.loads(call(file, "--no-open", "--json", "-o", f"{file}.html").stdout)
        for file in ("a.scenario", "a.jsonl")
    )
    assert first["digest"] == second["digest"]
    assert Path("a.scenario.html").read_bytes() == Path("a.jsonl.html").read_bytes()
    assert opened == []


def test_a_part_of_a_system_plays_its_own_runs(opened: list[str]) -> None:
    """With `system kube.scheduler`, the file is a scenario of the scheduler."""
    Path("gate.scenario").write_text(
        "system kube.scheduler\nduration_ms 2000\nnode.n1 cpu=4\npod.web at_ms=500 cpu=1\n"
    )
    result = call("gate.scenario", "--no-open", "--json")
    assert (result.exit_code, json.loads(result.stdout)["system"], opened) == (
        0,
        "kube.scheduler",
        [],
    )


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("", "wrong.file"),
        ('{"format": "something else"}\n', "wrong.file"),
        ("system raft\nsize 3\nat soon crash n1\n", "line 3"),
        ("system nosuch\nsize 3\n", "the system 'nosuch'"),
        ("system stage\nsize 3\n", "the system 'stage'"),
        ("system raft.log.more\nsize 3\n", "the system 'raft.log.more'"),
        ("system raft\nsize 3\nduration_ms 500\nat 100 crash n9\n", "n9"),
        ("system rafft\nsize 3\n", "did you mean 'raft'?"),
        (
            "system kube.apiserver\n",
            "'kube.apiserver' does not support scenarios; use one of raft, etcd, docker",
        ),
        (
            "system borg\nthink_ms 5\n",
            "wrong sets 'think_ms', but only seed and duration can be set",
        ),
        (
            "system mesos\nduration_ms soon\n",
            "duration_ms is 'soon', expected a whole number of at least 1",
        ),
        ("system swarm\nat 100 crash nobody\n", "nobody"),
        (
            "machine m1 cpu=4\njob web cpus=1\n",
            "wrong.file, line 2, column cpus: got 'cpus', expected cpu",
        ),
        (
            "seed 3\nmachine m1 cpu=4\njob web cpu=1\nat 5 crahs m1\n",
            "wrong.file, line 4: unknown fault 'crahs', expected 'crash NAME [until MS]'",
        ),
        ("<!doctype html>\n<html></html>\n", "wrong.file is a web page"),
        (
            '{\n "cells": [],\n "nbformat": 4\n}\n',
            "wrong.file is a notebook; open it with “k8sedu lab”",
        ),
        (
            "*nat\n:PREROUTING ACCEPT [0:0]\nCOMMIT\n",
            "wrong.file is a dump of a node's rules; “k8sedu kube route” reads it",
        ),
        ("<svg xmlns='http://www.w3.org/2000/svg'></svg>\n", "wrong.file is a picture; open it"),
        ("# a lesson\nimport k8sedu\n", "wrong.file is a program"),
        ('[0,0,"start","",{},{}]\n', "wrong.file is a saved run without its first line"),
        ("apiVersion: v1\nkind: Pod\n", "wrong.file is a manifest; “k8sedu kube schedule”"),
        (
            "name,cpu_milli,memory_mib,num_gpu\na,1,1,0\n",
            "wrong.file is a table from a cluster trace; “k8sedu schedule” reads it",
        ),
    ],
)
def test_a_wrong_file_is_one_sentence(text: str, sentence: str, opened: list[str]) -> None:
    """An invalid file gives the exit code 1 and a message with the position; no page is written."""
    Path("wrong.file").write_text(text)
    result = call("wrong.file")
    assert (result.exit_code, result.stdout, opened) == (1, "", [])
    assert result.stderr.startswith("Error: ")
    assert sentence in result.stderr
    assert not Path("wrong.html").exists()


def test_an_exported_film_is_a_page_already(opened: list[str]) -> None:
    """If the user passes an exported page instead of a run, the message says how to open it."""
    Path("film.html").write_text("<!doctype html>\n")
    assert (call("film.html").stderr, opened) == (
        "Error: film.html is a page; open it in a browser.\n",
        [],
    )


def test_a_file_of_etcd(opened: list[str]) -> None:
    """For a database file, the message names the command that reads it."""
    Path("snapshot.db").write_bytes(b"\xed\x00\x01" * 99)
    assert (call("snapshot.db").exit_code, opened) == (1, [])
    assert (
        "snapshot.db is a file of an etcd member; “k8sedu etcd inspect” reads"
        in call("snapshot.db").stderr
    )


def test_a_trace_that_was_cut_off_is_told_with_its_line() -> None:
    """For an incomplete download, the message contains the line where it ends."""
    Path("a.scenario").write_text(SCENARIO)
    play.run_of(Path("a.scenario")).save("a.jsonl")
    lines = Path("a.jsonl").read_bytes().splitlines(keepends=True)
    Path("a.jsonl").write_bytes(b"".join(lines[:9]) + lines[9][:20])
    assert (
        "a.jsonl, line 10: the file ends here, expected a last line with the checksum"
        in call("a.jsonl").stderr
    )
    Path("a.jsonl").write_bytes(lines[0][:50])
    assert "a.jsonl, line 1: this is not JSON" in call("a.jsonl").stderr


@pytest.mark.parametrize("system", ["mesos", "swarm", "borg", "swarm-mode", "kube-most-allocated"])
def test_managers_play_a_scenario(system: str) -> None:
    """A workload is generated from the seed, and faults are applied; the run equals the one created
    in Python.
    """
    Path("a.scenario").write_text(
        f"system {system}\nseed 5\nduration_ms 4000\nat 2000 crash master\n"
    )
    result = call("a.scenario", "--no-open", "--json")
    assert result.exit_code == 0, result.output
    told = json.loads(result.stdout)
    assert told["system"] == {"swarm-mode": "swarm", "kube-most-allocated": "kube.scheduler"}.get(
        system, system
    )
    Path("a.scenario").write_text(f"system {system}\nseed 6\nduration_ms 4000\n")
    assert json.loads(call("a.scenario", "--no-open", "--json").stdout)["digest"] != told["digest"]


def test_a_workload_under_borg_takes_borgs_own_lines() -> None:
    """The other managers have no such line, and say so."""
    text = "duration 2s\nmachine m1 cpu=4\njob web cpu=1\nat 500 submit report cpu=1\n"
    Path("a.workload").write_text(text)
    assert call("a.workload", "--no-open").exit_code == 0
    assert "report/0" in run_of(Path("a.workload"))[-1].frame.tasks
    assert "unknown fault 'submit'" in call("a.workload", "--manager", "mesos").stderr


def test_the_scheduler_takes_a_number_of_machines_or_a_workload() -> None:
    """`machines 5` is a setting of its scenarios, and a workload's line with a name is not."""
    Path("a.scenario").write_text("system scheduler\nmachines 5  # generated\nduration 1s\n")
    assert run_of(Path("a.scenario")).digest() == scheduler.run_scenario("a.scenario").digest()
    Path("b.scenario").write_text("system scheduler\nmachines 2 big cpu=4\njob web cpu=1\n")
    assert run_of(Path("b.scenario")).where("place")[0].detail.machine.startswith("big")


def test_a_run_that_is_too_large_gets_no_advice_for_python(monkeypatch: pytest.MonkeyPatch) -> None:
    """The command cannot pass `frames=False`."""
    monkeypatch.setattr(limits.STEPS, "most", 10)
    Path("a.scenario").write_text(SCENARIO.replace("700", "20000"))
    assert call("a.scenario", "--no-open").stderr.endswith("or a smaller system\n")


def test_a_workload_is_played_by_the_manager_that_is_named() -> None:
    """The manager is given by the line `system`, by `--manager`, or is Borg by default; the run
    equals that of `schedule compare`.
    """
    text = (
        "machines 2 node cpu=4 memory=8Gi\njob web tasks=3 cpu=1 memory=1Gi for=900\nat 500 crash"
        " node-1\n"
    )
    Path("a.workload").write_text(f"duration_ms 3000\n{text}")
    told = {
        name: json.loads(call("a.workload", "--no-open", "--json", "--manager", name).stdout)
        for name in ("", "borg", "mesos")
    }
    assert (told[""]["system"], told["mesos"]["system"]) == ("borg", "mesos")
    assert told[""]["digest"] == told["borg"]["digest"]
    Path("b.workload").write_text(f"{text}system mesos\nduration_ms 3000\n")
    assert (
        json.loads(call("b.workload", "--no-open", "--json").stdout)["digest"]
        == told["mesos"]["digest"]
    )
    compare = [
        "schedule",
        "compare",
        "b.workload",
        "--managers",
        "mesos",
        "--duration-ms",
        "3000",
        "--json",
        "-",
    ]
    assert (
        json.loads(CliRunner().invoke(main, compare).stdout)["managers"]["mesos"]["digest"]
        == told["mesos"]["digest"]
    )


def test_a_workload_has_the_same_words_under_every_manager() -> None:
    """`crash` refers to a machine for every manager, even if its own scenarios have different
    faults.
    """
    text = (
        "duration_ms 3000\nmachines 2 node cpu=4 memory=8Gi\njob web tasks=3 cpu=1 memory=1Gi\nat"
        " 1.5s crash node-1\n"
    )
    Path("a.workload").write_text(f"{text}System kube\n")
    result = call("a.workload", "--no-open", "--json")
    assert result.exit_code == 0, result.output
    assert json.loads(result.stdout)["system"] == "kube.scheduler"


@pytest.mark.parametrize("name", SYSTEMS)
def test_every_system_of_the_table_is_there(name: str) -> None:
    """The package of each system has the functions in the table."""
    system = SYSTEMS[name]
    assert (
        hasattr(importlib.import_module(system.package), "run_scenario") or not system.has_scenarios
    )
    assert system.manager in {"", *MANAGERS}


def test_a_manager_runs_workloads_only() -> None:
    """A scenario of Raft cannot be played by a manager; the error for an unknown manager lists the
    valid ones.
    """
    Path("a.scenario").write_text(SCENARIO)
    assert (
        "a.scenario has no workload, but --manager needs one"
        in call("a.scenario", "--manager", "borg").stderr
    )
    Path("a.workload").write_text("machine m1 cpu=4\njob web cpu=1\n")
    assert (
        "unknown manager 'nomad', expected one of swarm-spread"
        in call("a.workload", "--manager", "nomad").stderr
    )


@pytest.mark.parametrize("view", ["", "trees", "txn"])
def test_a_story_of_a_store_is_played(view: str, opened: list[str]) -> None:
    """A saved story of etcd's store can be played with its trees or its transactions; the page
    equals the one created in Python.
    """
    from k8sedu import etcd

    story = etcd.run_commands(["put a 1", "txn if mod a = 2 then put a 2 else get a"])
    story.save("story.jsonl")
    result = call("story.jsonl", "--no-open", *(["--view", view] if view else []))
    assert result.exit_code == 0, result.output
    assert Path("story.html").read_text() == etcd.views.play(story, view or None).to_html()  # type: ignore[arg-type]  # one of its views
    assert opened == []


@pytest.mark.parametrize("view", ["members", "member", "leases", "txn"])
def test_a_cluster_of_etcd_is_played(view: str) -> None:
    """Each view of a cluster's run can be chosen; the first one is the default."""
    text = "system etcd\nsize 3\nseed 3\nduration_ms 6000\nclients.keepers 1\nclients.counters 1\n"
    Path("cluster.scenario").write_text(text)
    shown = call("cluster.scenario", "--no-open", "--view", view)
    assert shown.exit_code == 0, shown.output
    page = Path("cluster.html").read_text()
    assert call("cluster.scenario", "--no-open", "-o", "plain.html").exit_code == 0
    assert (page == Path("plain.html").read_text()) == (view == "members")


def test_a_view_that_there_is_not_is_told() -> None:
    """If a run does not have the requested view, the exit code is 1; if it has only one view, the
    option is invalid and the exit code is 2.
    """
    Path("a.scenario").write_text("system mesos\nduration_ms 1000\n")
    assert call("a.scenario", "--no-open", "--view", "leases").exit_code == 2
    Path("b.scenario").write_text("system etcd\nsize 1\nduration_ms 100\n")
    result = call("b.scenario", "--no-open", "--view", "routing")
    assert result.exit_code == 1
    assert "expected one of terms, election, leases, trees" in result.stderr


def test_the_suffix_and_the_options_reach_the_export(opened: list[str]) -> None:
    """The command writes what `save` writes, may replace its own file, and opens no browser."""
    Path("a.scenario").write_text(SCENARIO)
    words = [
        "--short",
        "--steps",
        "1-2",
        "--no-title",
        "--language",
        "zh",
        "--theme",
        "dark",
        "--width",
        "300",
    ]
    for _ in range(2):
        result = call("a.scenario", "-o", "a.svg", *words)
        assert result.exit_code == 0, result.output
    play.run_of(Path("a.scenario")).play().save(
        "b.svg", short=True, steps=(1, 2), title=False, language="zh", theme="dark", width=300
    )
    assert (Path("a.svg").read_bytes(), opened) == (Path("b.svg").read_bytes(), [])


def test_a_listed_step_has_its_caption_in_the_picture() -> None:
    """Listing the steps writes no file."""
    Path("a.scenario").write_text(SCENARIO)
    step, caption = call("a.scenario", "--list-steps").stdout.splitlines()[2].split(maxsplit=1)
    assert list(Path().glob("a.*")) == [Path("a.scenario")]
    assert call("a.scenario", "-o", "a.svg", "--step", step).exit_code == 0
    assert caption in Path("a.svg").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("play a.scenario -o a.webm", "ends with .html, .png, .svg, .gif, .mp4, .pdf or .pptx"),
        ("play a.scenario -o a.gif --steps 1..2", "expected steps such as 4-12"),
        ("play a.scenario -o a.gif --steps 3-9999", "step 9,999 is not in the animation"),
        ("play a.scenario -o a.gif --steps 3- --step 4", "both step and steps"),
        ("page a.scenario -o a.pdf", "cannot save a page as 'a.pdf'"),
        ("slides raft -o a.pptx", "cannot save a page as 'a.pptx'"),
    ],
)
def test_an_output_that_cannot_be_written_is_refused(words: str, said: str) -> None:
    """No command writes one format under the name of another."""
    Path("a.scenario").write_text(SCENARIO)
    result = CliRunner().invoke(main, words.split())
    assert (result.exit_code != 0, said in " ".join(result.output.split())) == (True, True)
    assert list(Path().glob("a.*")) == [Path("a.scenario")]


@pytest.mark.parametrize("name", ["a.svg", "a.html"])
def test_a_title_of_your_own_replaces_the_title(name: str) -> None:
    """It stays text, and cannot be combined with no title."""
    Path("a.scenario").write_text(SCENARIO)
    words = "a.scenario", "--no-open", "--short", "--step", "1", "-o", name
    assert call(*words).exit_code == 0
    assert "Raft with" in Path(name).read_text(encoding="utf-8")
    assert call(*words, "--title", "Week 3: <b>{votes}").exit_code == 0
    written = Path(name).read_text(encoding="utf-8")
    assert "Week 3: &lt;b&gt;{votes}" in written
    assert "Raft with" not in written
    assert "expected one of them" in call(*words, "--title", "Mine", "--no-title").stderr
