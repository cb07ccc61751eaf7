"""Tests for `k8sedu schedule`: its output has the documented form, and invalid input is reported
with its position.
"""

import gzip
import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from support.needs import DRAWN_LANGUAGES

from k8sedu.cli import main
from k8sedu.kube.scheduler.packing import PACKERS
from k8sedu.workload import specimens
from k8sedu.workload.packing import POLICIES

NODES, PODS = (str(path) for path in specimens.paths(specimens.OPENB))


def call(*arguments: str) -> Result:
    """Run the command line in this process."""
    return CliRunner().invoke(main, ["schedule", *arguments])


def openb(*arguments: str) -> Result:
    """Pack the sample trace."""
    return call("openb", "--nodes", NODES, "--pods", PODS, *arguments)


@pytest.mark.parametrize("policy", [*POLICIES, *PACKERS])
def test_the_json_has_the_promised_form(policy: str, tmp_path: Path) -> None:
    """The JSON contains the GPU allocation by arrived load, both in percent, with a key for every
    ten percent.
    """
    result = openb(
        "--policy", policy, "--load", "130", "--seed", "42", "--json", str(tmp_path / "out.json")
    )
    assert result.exit_code == 0, result.output
    told = json.loads((tmp_path / "out.json").read_text())
    assert list(told["allocation"]) == [str(percent) for percent in range(10, 131, 10)]
    assert all(0 <= given <= 100 for given in told["allocation"].values())
    assert (told["policy"], told["load"], told["seeds"], told["bad_rows"]) == (policy, 130, [42], 0)


def test_several_seeds_and_policies() -> None:
    """The values are means over the seeds; each policy has its name, and `all` selects all
    policies.
    """
    told = json.loads(openb("--seeds", "42-44", "--json", "-", "--workers", "1").stdout)
    runs = [run["allocation"]["130"] for run in told["runs"]]
    assert told["allocation"]["130"] == pytest.approx(sum(runs) / 3, abs=0.001)
    told = json.loads(
        openb("--policy", "all", "--seeds", "1,2", "--json", "-", "--workers", "1").stdout
    )
    assert list(told["policies"]) == list(POLICIES)


@pytest.mark.parametrize("language", DRAWN_LANGUAGES)
def test_the_table_and_the_chart_stand_beside_the_published_means(
    tmp_path: Path, language: str
) -> None:
    """The table contains the difference at each point, and the chart has rings for the published
    means.
    """
    run = {"runs": 10, "gpu_allocation_ratio_pct": {"100": {"mean": 50.0, "sd": 0.1}}}
    (tmp_path / "published.json").write_text(
        json.dumps({"data": {"openb_pod_list_default": {"05-BestFit": run}}})
    )
    result = openb(
        "--published",
        str(tmp_path / "published.json"),
        "--chart",
        str(tmp_path / "curve.svg"),
        "--language",
        language,
    )
    assert result.exit_code == 0, result.output
    assert "100 % gap" in result.stdout
    assert (tmp_path / "curve.svg").read_text().startswith("<?xml")


def test_bad_rows_are_told_and_counted(tmp_path: Path) -> None:
    """Invalid rows are reported on standard error with file, line and column; the run continues
    without them, and the exit code is 1.
    """
    (tmp_path / "pods.csv").write_text(
        Path(PODS).read_text().replace("pod-03,8000", "pod-03,eight")
    )
    result = call(
        "openb",
        "--nodes",
        NODES,
        "--pods",
        str(tmp_path / "pods.csv"),
        "--json",
        str(tmp_path / "out.json"),
    )
    assert result.exit_code == 1
    assert (
        "pods.csv, line 5, column cpu_milli: got 'eight', expected a whole number of 0 or more"
        in result.stderr
    )
    assert "1 of 26 rows was skipped:" in result.stderr
    told = json.loads((tmp_path / "out.json").read_text())
    assert (told["bad_rows"], told["rows"]) == (1, 26)


@pytest.mark.parametrize(
    ("arguments", "code", "told"),
    [
        (["--seed", "x"], 2, "expected seeds such as 42, 42-51 or 1,2,7"),
        (["--seeds", "51-42"], 2, "expected seeds such as"),
        (["--load", "0"], 2, "0 is not in the range"),
        (["--policy", "worst"], 2, "'worst' is not one of"),
        (["--json", "/nowhere/out.json"], 2, "the folder '/nowhere' does not exist"),
        (["--published", PODS], 1, "openb_pods.csv: got"),
    ],
)
def test_a_wrong_call_is_a_sentence(arguments: list[str], code: int, told: str) -> None:
    """The exit code is 2 for an invalid call and 1 for an invalid file, and there is never a
    traceback.
    """
    result = openb(*arguments)
    assert (result.exit_code, told in result.stderr) == (code, True), result.stderr


def five_columns(text: str) -> str:
    """Return a list of Pods in the format of the trace's variants with more multi-GPU Pods."""
    return "\n".join(",".join(line.split(",")[:5]) for line in text.splitlines())


@pytest.mark.parametrize(
    "save",
    [
        five_columns,
        lambda text: re.sub(r"(?<=,)([0-9]+)(?=,|$)", r"\1.0", text, flags=re.MULTILINE),
        lambda text: text.replace(",", ";").replace("cpu_milli", "CPU Milli"),
        lambda text: f"Pods of May,,\n\n{text}Total,177000,673792,28,12410,,,,,,\n",
        lambda text: text.encode("utf-16"),
    ],
    ids=["five columns", "floats", "semicolons", "title and sum", "UTF-16"],
)
def test_a_trace_is_packed_alike_however_it_was_saved(
    save: Callable[[str], str | bytes], tmp_path: Path
) -> None:
    """Published variants have fewer columns, pandas writes 4000.0, and spreadsheets use other
    separators; the Pods are the same.
    """
    saved = save(
        Path(PODS).read_text().replace("|P100", "").replace("G2", "").replace(",T4,", ",,")
    )
    (tmp_path / "pods.csv").write_bytes(saved if isinstance(saved, bytes) else saved.encode())
    plain = five_columns(Path(PODS).read_text())
    (tmp_path / "plain.csv").write_text(plain)
    results = [
        call("openb", "--nodes", NODES, "--pods", str(tmp_path / name), "--json", "-")
        for name in ("pods.csv", "plain.csv")
    ]
    assert [result.exit_code for result in results] == [0, 0], results[0].stderr
    assert (
        json.loads(results[0].stdout)["allocation"] == json.loads(results[1].stdout)["allocation"]
    )


@pytest.mark.parametrize(
    ("pods", "told"),
    [
        (
            "name,cpu_milli,memory_mib,num_gpu\n",
            "pods.csv: the table has only a header; at least one pod is required",
        ),
        (
            "name,cpu_milli,memory_mib,num_gpu\na,x,1,1\n",
            "column cpu_milli: got 'x', expected a whole number of 0 or more",
        ),
        (
            "",
            (
                "pods.csv is empty, expected a table with the columns name, cpu_milli, memory_mib,"
                " num_gpu"
            ),
        ),
        (
            "<!DOCTYPE html>\n<html>",
            (
                "pods.csv is a web page; save the text itself, for example with GitHub's “Download"
                " raw file”"
            ),
        ),
    ],
)
def test_a_trace_without_pods_is_a_sentence(pods: str, told: str, tmp_path: Path) -> None:
    """This includes a file with only a header, only invalid rows, no content, or the web page
    around the file.
    """
    (tmp_path / "pods.csv").write_text(pods)
    result = call("openb", "--nodes", NODES, "--pods", str(tmp_path / "pods.csv"))
    assert (result.exit_code, told in result.stderr) == (1, True), result.stderr


def test_swapped_files_are_a_sentence() -> None:
    """If machines are passed instead of Pods, the message names the missing column."""
    result = call("openb", "--nodes", PODS, "--pods", NODES)
    assert result.exit_code == 1
    assert "openb_pods.csv, line 1: the column" in result.stderr


def test_ctrl_c_is_a_sentence(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Ctrl-C writes nothing, keeps the older file, and returns the shell's exit code."""

    def interrupt(*_: object, **__: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("k8sedu.workload.packing.curve.Experiment.run", interrupt)
    (tmp_path / "out.json").write_text("older")
    result = openb("--json", str(tmp_path / "out.json"), "--force")
    assert (result.exit_code, result.stderr.splitlines()[-1]) == (
        130,
        "Interrupted: nothing was written.",
    )
    assert (tmp_path / "out.json").read_text() == "older"


OFFICE = str(specimens.path("office_hours.workload"))


def test_compare_runs_one_workload_under_the_usual_four(tmp_path: Path) -> None:
    """There is a column per manager in the table, an object in the JSON, and a page of charts; the
    faults in the file are applied.
    """
    target, page = tmp_path / "out.json", tmp_path / "page.svg"
    result = call(
        "compare",
        OFFICE,
        "--json",
        str(target),
        "--chart",
        str(page),
        "--fault",
        "at 24000 crash master",
    )
    assert result.exit_code == 0, result.output
    told = json.loads(target.read_text())
    assert list(told["managers"]) == ["swarm-spread", "swarm-binpack", "mesos", "borg"]
    assert told["faults"] == [
        "at 18000 crash big-2",
        "at 30000 restart big-2",
        "at 24000 crash master",
    ]
    assert {
        "utilisation",
        "stranded",
        "wait_ms",
        "preemptions",
        "fairness",
        "lost",
        "recovered",
    } <= set(told["managers"]["borg"])
    assert (
        told["managers"]["borg"]["preemptions"] > 0,
        told["managers"]["mesos"]["preemptions"],
    ) == (True, 0)
    assert "Swarm, binpack" in result.stdout
    assert page.read_text().startswith("<?xml")


@pytest.mark.parametrize(
    "names", [specimens.OPENB, specimens.GOOGLE, specimens.AZURE], ids=["openb", "google", "azure"]
)
def test_compare_takes_every_format_and_squeezes_its_time(names: tuple[str, ...]) -> None:
    """Days are scaled to seconds, and the output says so."""
    files = [str(path) for path in specimens.paths(names)]
    result = call(
        "compare", *files, "--managers", "mesos,swarm-spread", "--machines", "4", "--json", "-"
    )
    assert result.exit_code == 0, result.output
    assert "so that the last job arrives at 30000 ms" in result.stderr
    assert json.loads(result.stdout)["machines"] == 4


def test_compare_makes_a_workload_where_none_is_given() -> None:
    """The generated workload depends on the seed; a file can also be given with `--workload`, and
    shortened.
    """
    one, two = (
        json.loads(call("compare", "--managers", "mesos", "--seed", "5", "--json", "-").stdout)
        for _ in range(2)
    )
    assert one == two
    result = call(
        "compare", "--workload", OFFICE, "--managers", "mesos", "--jobs", "2", "--json", "-"
    )
    assert json.loads(result.stdout)["tasks"] == 9


@pytest.mark.parametrize(
    ("arguments", "code", "told"),
    [
        (["--managers", "nomad"], 1, "unknown manager 'nomad', expected one of swarm-spread"),
        (["--managers", "mesos", "--fault", "at 3 crash nobody"], 1, "at 3 crash nobody"),
        (["--managers", "mesos", "--fault", "soon"], 1, "soon"),
        (["/nowhere.workload"], 2, "does not exist"),
        ([PODS], 1, "got 0 CSV files of machines and 1 of pods"),
    ],
)
def test_a_wrong_comparison_is_a_sentence(arguments: list[str], code: int, told: str) -> None:
    """The exit code is 2 for an invalid call, and 1 for invalid content."""
    result = call("compare", *arguments)
    assert (result.exit_code, told in result.stderr) == (code, True), result.stderr


@pytest.mark.parametrize(
    ("text", "told"),
    [
        (
            "machines 3 node cpu=4 mem=8Gi\njob web tasks=2 cpu=1 memory=1Gi\n",
            "line 1, column mem: got mem=8Gi, expected memory=8Gi",
        ),
        (
            "machine m1 cpu=4\njob web cpu=1 memory=1Gi\n",
            (
                "the job 'web' does not fit on any machine: none has any memory; no job in the"
                " workload can run"
            ),
        ),
        (
            "machine m1 cpu=4 zone=a\njob web needs.zon=a\n",
            "no machine has the attribute 'zon', did you mean 'zone'?",
        ),
        ("machine m1 cpu=4\n", "no job is left to run"),
        (
            "machine m1 cpu=4\njob web cpu=1\nat 9 crahs m1\n",
            "'at 9 crahs m1': unknown fault 'crahs', expected 'crash NAME [until MS]'",
        ),
        ("", "a.workload is empty, expected a workload"),
    ],
)
def test_a_table_of_zeros_is_no_answer(text: str, told: str, tmp_path: Path) -> None:
    """If a misspelt word would give machines without memory or jobs that cannot be placed, it is
    reported with a suggestion.
    """
    (tmp_path / "a.workload").write_text(text)
    result = call("compare", str(tmp_path / "a.workload"), "--managers", "mesos,kube")
    assert (result.exit_code, result.stdout, told in result.stderr) == (1, "", True), result.stderr


def test_a_dash_is_the_standard_input() -> None:
    """Input from a pipe may be compressed."""
    compare = [
        "schedule",
        "compare",
        "-",
        "--managers",
        "mesos",
        "--duration-ms",
        "2000",
        "--json",
        "-",
    ]
    data = Path(OFFICE).read_bytes()
    told = [
        CliRunner().invoke(main, compare, input=piped).stdout
        for piped in (data, gzip.compress(data))
    ]
    assert told[0] == told[1] == call("compare", OFFICE, *compare[3:]).stdout


def test_some_jobs_that_fit_nowhere_are_told(tmp_path: Path) -> None:
    """The other jobs run, and the message gives the reason."""
    lines = [
        "machine m1 cpu=4",
        "job web cpu=1 for=500",
        *(f"job big{number} cpu=8" for number in range(5)),
    ]
    (tmp_path / "a.workload").write_text("\n".join(lines))
    result = call(
        "compare",
        str(tmp_path / "a.workload"),
        "--managers",
        "mesos",
        "--duration-ms",
        "2000",
        "--json",
        "-",
    )
    assert (result.exit_code, json.loads(result.stdout)["managers"]["mesos"]["finished"]) == (0, 1)
    assert result.stderr.count("does not fit on any machine: none has enough cpu") == 3
    assert "2 more jobs cannot run either" in result.stderr


def test_bad_lines_of_a_workload_are_told_and_counted(tmp_path: Path) -> None:
    """The comparison continues without invalid lines, and the exit code is 1."""
    (tmp_path / "a.workload").write_text(
        "machine m1 cpu=4\njob web cpu=lots\njob ok cpu=1 for=1000\n"
    )
    result = call(
        "compare",
        str(tmp_path / "a.workload"),
        "--managers",
        "mesos",
        "--duration-ms",
        "3000",
        "--json",
        "-",
    )
    assert (result.exit_code, json.loads(result.stdout)["bad_rows"]) == (1, 1)
    assert "a.workload, line 2, column cpu: got 'lots'" in result.stderr


def test_a_model_that_no_machine_has(tmp_path: Path) -> None:
    """If no GPU can be assigned, the reason is reported instead of a table of zeros."""
    lines = Path(PODS).read_text(encoding="utf-8").splitlines()
    place = lines[0].split(",").index("gpu_spec")
    rows = [
        ",".join([*cells[:place], "H100", *cells[place + 1 :]])
        for cells in (line.split(",") for line in lines[1:])
    ]
    (tmp_path / "pods.csv").write_text("\n".join([lines[0], *rows, ""]), encoding="utf-8")
    result = call("openb", "--nodes", NODES, "--pods", str(tmp_path / "pods.csv"))
    assert result.exit_code == 1
    assert "does not fit on any machine: none has model=H100" in result.stderr
