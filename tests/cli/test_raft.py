import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from random import Random

import psutil
import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main


def run(*arguments: str) -> Result:
    """Call the command line."""
    return CliRunner().invoke(main, ["raft", "experiment", *arguments])


def test_fig16_writes_the_promised_json(tmp_path: Path) -> None:
    """The JSON contains quantiles, mean, maximum and number of trials for each curve, and is
    written completely or not at all.
    """
    target = tmp_path / "out.json"
    result = run(
        "fig16", "--curves", "12-24,150-200", "--trials", "40", "--seed", "0", "--json", str(target)
    )
    assert (result.exit_code, result.stdout) == (0, "")
    curves = json.loads(target.read_text())["curves"]
    assert list(curves) == ["12-24", "150-200"]
    assert curves["12-24"]["trials"] == 40
    assert curves["12-24"]["quantiles"]["0.1"] < curves["12-24"]["mean"] < curves["12-24"]["max"]
    assert [path.name for path in tmp_path.iterdir()] == ["out.json"]


def test_wan_writes_to_the_standard_output() -> None:
    """`--json -` writes only JSON to standard output, for use by other programs."""
    curves = json.loads(
        run("wan", "--failed", "0,2", "--logs", "diff", "--trials", "20", "--json", "-").stdout
    )["curves"]
    assert list(curves) == ["0_failed_diff", "2_failed_diff"]


def test_split_tells_formula_and_count() -> None:
    """With a range of ten latencies, 5.23 % of the elections with four of five servers split, in
    the table and in the JSON.
    """
    arguments = ("split", "--n", "5", "--s", "4", "--l", "0.1", "--trials", "200")
    assert "5.23%" in run(*arguments).stdout
    told = json.loads(run(*arguments, "--json", "-").stdout)
    assert told["split_probability"] == pytest.approx(0.0523)
    assert told["curves"]["5-4-0.1"]["trials"] == 200


def test_without_json_there_is_a_table() -> None:
    """The table shows the measured values next to the paper's."""
    lines = run("fig16", "--curves", "12-24", "--trials", "20").stdout.splitlines()
    assert lines[0].split()[:3] == ["curve", "p10", "median"]
    assert lines[1].split()[-1] == "34.7"


def test_the_same_seed_writes_the_same_file() -> None:
    """The same seed gives the same file, byte by byte, and a different seed a different one."""
    first, again, other = (
        run("fig16", "--curves", "12-24", "--trials", "30", "--seed", seed, "--json", "-").stdout
        for seed in "112"
    )
    assert first == again != other


@pytest.mark.parametrize(
    ("arguments", "sentence", "code"),
    [
        ("fig16 --curves 24-12", "the curve is '24-12', expected LOW-HIGH", 1),
        ("fig16 --curves abc", "the curve is 'abc', expected LOW-HIGH", 1),
        ("fig16 --trials 0", "0 is not in the range x>=1", 2),
        ("fig16 --seed x", "'x' is not a valid integer", 2),
        (
            "fig16 --curves 12-24 --json no/such/folder/x.json",
            "the folder 'no/such/folder' does not exist",
            2,
        ),
        ("wan --failed 3", "3 of 5 servers fail, but the number must be from 0 to 2", 1),
        ("wan --failed two", "got 'two', expected numbers of servers such as 0,1,2", 2),
        ("wan --logs odd", "the logs are 'odd', expected 'same' or 'diff'", 1),
        ("split --l 0", "the latency is 0 times the timeout range", 1),
        ("split --s 2", "2 of 5 servers are up, but a majority (3 to 5) is required", 1),
    ],
)
def test_wrong_input_is_one_sentence(arguments: str, sentence: str, code: int) -> None:
    """Invalid content gives the exit code 1, an invalid call 2, and never a traceback."""
    result = run(*arguments.split())
    assert result.exit_code == code
    assert sentence in result.stderr
    assert "Traceback" not in result.stderr


def at_work(process: subprocess.Popen[str], workers: int) -> bool:
    """Return whether the command has this number of processes, and each has computed for a
    while.
    """
    try:
        started = psutil.Process(process.pid)
        busy = started.children() if workers > 1 else [started]
        return len(busy) == workers and all(one.cpu_times().user > 0.5 for one in busy)
    except psutil.Error:
        return False


@pytest.mark.skipif(os.name == "nt", reason="Windows has no SIGINT to send")
@pytest.mark.parametrize(
    ("workers", "moment"), [(1, "late"), (2, "late"), (1, "early"), (2, "early")]
)
def test_an_interrupted_experiment_leaves_the_old_file_alone(
    tmp_path: Path, workers: int, moment: str
) -> None:
    """After Ctrl-C, the exit code is 130 and there is a message, even if several processes are
    running or starting.
    """
    target = tmp_path / "out.json"
    old = '{\n  "experiment": "wan",\n  "seed": 1\n}\n'
    target.write_text(old)
    heeding = (  # a background job ignores the signal at its start
        "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)"
    )
    ready = (
        f"{heeding}; from k8sedu.__main__ import run; print('ready', file=sys.stderr, flush=True);"
        " run()"
    )
    call = [sys.executable, "-c", f"import sys; {ready}"]
    call += [
        "raft",
        "experiment",
        "wan",
        "--trials",
        "200000",
        "--workers",
        str(workers),
        "--json",
        str(target),
    ]
    with subprocess.Popen(
        call, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True
    ) as process:
        assert process.stderr is not None
        assert process.stderr.readline() == "ready\n"
        if moment == "early":
            time.sleep(Random().uniform(0, 1))
        while moment == "late" and not at_work(process, workers) and process.poll() is None:
            time.sleep(0.05)
        os.killpg(process.pid, signal.SIGINT)  # like a terminal, to all processes of the call
        out, err = process.communicate(timeout=600)
    assert (process.returncode, out) == (130, "")
    assert err in {"Interrupted: nothing was written.\n"} | (
        {"Interrupted.\n"} if moment == "early" else set()
    )
    assert target.read_text() == old
