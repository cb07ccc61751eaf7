"""Tests for the trusted side of the sandbox: all output is treated as hostile, and there is always
a result.
"""

import errno
import json
import os
import signal
import struct
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.needs import case_needing

import k8sedu
from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Cage, Call, Cell, Job, Limits, Refusal, SandboxError, Value
from k8sedu.homework.sandbox.inside import seccomp, worker
from k8sedu.homework.sandbox.reply import read

JOB = Job((Cell("a", ""), Cell("b", "")), (Call("f", ()), Call("g")))
PLAIN = st.recursive(
    st.none()
    | st.booleans()
    | st.integers()
    | st.floats(allow_nan=False, allow_infinity=False)
    | st.text(),
    lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    max_leaves=20,
)


def line(**found: object) -> bytes:
    """Return a line in the form of the worker, with some values replaced."""
    return (json.dumps({"word": "w", **found}) + "\n").encode()


@pytest.fixture(scope="module")
def cage() -> Iterator[Cage]:
    """Return a sandbox that imports nothing in advance, so that it starts quickly."""
    made = Cage(preload=("json",))
    yield made
    made.close()


@given(st.binary(max_size=400))
def test_no_bytes_make_the_reader_fail(text: bytes) -> None:
    """Any bytes can be read, and without the secret word nothing in them counts."""
    reply = read(text, JOB, "w")
    assert (reply.answers, reply.cells, reply.is_whole) == ({}, {}, False)


@given(PLAIN)
def test_a_plain_value_comes_through_as_it_is(value: object) -> None:
    """Values written by the worker are read back with the same type."""
    text = line(kind="call", index=1, value=worker.plain(value))
    assert read(text, JOB, "w").answers == {1: Value(value)}


@pytest.mark.parametrize(
    "text",
    [
        line(kind="call", index=2, value=1),
        line(kind="call", index=True, value=1),
        line(kind="call", index=0),
        line(kind="call", index=0, reason="because"),
        line(kind="call", index=0, reason="error", says=1),
        line(kind="cell", index=0, status="great"),
        line(kind="grade", index=0, value=100),
        line(word="other", kind="call", index=0, value=42),
        b'{"word": "w", "kind": "call", "index": 0, "value": NaN}\n',
        b'{"word": "w", "kind": "call", "index": 0, "value": 1, "value": 42}\n',
        b"[" * 100_000 + b"\n",
        line(kind="call", index=0, value=json.loads("[" * 150 + "]" * 150)),
        b"\xff\xfe\n",
    ],
)
def test_a_line_that_no_honest_writer_writes_is_told_and_not_believed(text: bytes) -> None:
    """A note reports the forged line, and the real one after it counts."""
    reply = read(text + line(kind="call", index=1, value=7), JOB, "w")
    assert reply.notes == ("forged result",)
    assert reply.answers == {1: Value(7)}


def test_two_answers_to_one_call_are_none() -> None:
    """If a call has two answers, at least one is forged, so neither counts."""
    reply = read(
        line(kind="call", index=0, value=41) + line(kind="call", index=0, value=42), JOB, "w"
    )
    assert isinstance(reply.answers[0], Refusal)
    assert reply.answers[0].reason == "forged"


@pytest.mark.parametrize(
    "value", [object(), {1: 2}, float("nan"), float("inf"), b"x", [[object()]], Path("x")]
)
def test_what_is_no_plain_value_is_refused_in_the_worker(value: object) -> None:
    """An unsupported value raises an error, at any depth."""
    with pytest.raises(worker.PlainValueError):
        worker.plain(value)


def test_tuples_come_out_as_lists() -> None:
    """JSON has no tuples, so lists count as equal."""
    assert worker.plain((1, (2, "x"))) == [1, [2, "x"]]


def test_a_job_that_json_cannot_carry_is_the_instructors_fault() -> None:
    """If a job cannot be converted to JSON, an error is raised before anything runs."""
    with pytest.raises(SandboxError, match="JSON cannot represent"):
        sandbox.run(Job((), (), {"x": object()}), unsandboxed=True)


def test_without_any_sandbox_it_refuses(monkeypatch: pytest.MonkeyPatch) -> None:
    """The error says what is missing, how to install it, and the risk of the alternative."""
    monkeypatch.setenv("PATH", "")
    monkeypatch.setattr(sandbox.choice, "KINDS", {"bubblewrap": sandbox.choice.KINDS["bubblewrap"]})
    with pytest.raises(
        SandboxError, match=r"bwrap.*not installed.*--unsandboxed, which marks every result"
    ):
        sandbox.require_sandbox()


def verdict(code: bytes, number: int, architecture: int, *arguments: int) -> int:
    """Return the kernel's decision about a system call, by running the filter as documented."""
    at, loaded = 0, 0
    while True:
        step, yes, no, operand = struct.unpack_from("<HBBI", code, 8 * at)
        if step == seccomp.RETURN:
            return int(operand)
        if step == seccomp.LOAD_WORD:
            words = {seccomp.FLAGS_AT + 8 * at: word for at, word in enumerate(arguments)}
            words |= {seccomp.NUMBER_AT: number, seccomp.ARCHITECTURE_AT: architecture}
            loaded = words.get(operand, 0)
        elif step == seccomp.MASK:
            loaded &= operand
        else:
            holds = {
                seccomp.JUMP_EQUAL: loaded == operand,
                seccomp.JUMP_AT_LEAST: loaded >= operand,
            }[step]
            at += yes if holds else no
        at += 1


@pytest.mark.parametrize("machine", seccomp.ARCHITECTURES)
def test_the_filter_refuses_the_requests_of_its_list_and_no_others(machine: str) -> None:
    """The filter rejects exactly the listed system calls, and ends a process that uses those of a
    different architecture.
    """
    code, (column, architecture) = seccomp.program(machine), seccomp.ARCHITECTURES[machine]
    assert code is not None
    refused = {found[column]: seccomp.NOT_PERMITTED for found in seccomp.REFUSED.values()}
    refused[seccomp.REFUSED["socket"][column]] = seccomp.fails(errno.EACCES)
    for number in (seccomp.REFUSED["clone3"][column], *range(seccomp.UNKNOWN_FROM, 600)):
        refused[number] = seccomp.NOT_KNOWN
    for number in range(600):
        assert verdict(code, number, architecture) == refused.get(number, seccomp.ALLOW), number
    clone = seccomp.REFUSED["clone"][column]
    assert clone is not None
    assert verdict(code, clone, architecture, seccomp.CLONE_THREAD | 0x100) == seccomp.ALLOW
    assert {verdict(code, 0, architecture + 1), verdict(code, seccomp.X32_BIT, architecture)} == {
        seccomp.KILL
    }


@pytest.mark.parametrize("machine", seccomp.ARCHITECTURES)
def test_the_filter_for_programs_allows_only_what_they_need(machine: str) -> None:
    """`clone` passes unless it asks for a namespace."""
    column, architecture = seccomp.ARCHITECTURES[machine]
    usual, wider = seccomp.program(machine), seccomp.program(machine, starts_programs=True)
    assert usual is not None
    assert wider is not None
    more = {
        number
        for number in range(600)
        if verdict(usual, number, architecture) != verdict(wider, number, architecture)
    }
    names = ("clone", *seccomp.FOR_PROGRAMS)
    assert more == {seccomp.REFUSED[name][column] for name in names} - {None}
    clone = seccomp.REFUSED["clone"][column]
    assert clone is not None
    for bit in (17, 25, 26, 27, 28, 29, 30):
        assert verdict(wider, clone, architecture, 1 << bit) == seccomp.NOT_PERMITTED


SUBMISSION = Job(
    (
        Cell("q1", "print('hello', start)\ndef twice(n): return 2 * n\n"),
        Cell("q2", "def broken(): return 1 / 0\nx = broken()\n"),
    ),
    (Call("twice", (4,)), Call("broken", ()), Call("start"), Call("gone"), Call("start", ())),
    {"start": [1, 2]},
)


@pytest.mark.parametrize(
    "unsandboxed", [pytest.param(False, marks=pytest.mark.needs("bubblewrap")), True]
)
def test_cells_and_calls_with_and_without_walls(unsandboxed: bool) -> None:
    """The results are the same with and without a sandbox, except for the mark and the duration."""
    outcome = sandbox.run(SUBMISSION, unsandboxed=unsandboxed)
    assert [each.value if isinstance(each, Value) else each.reason for each in outcome.answers] == [
        8,
        "error",
        [1, 2],
        "no name",
        "no function",
    ]
    assert [(cell.id, cell.status) for cell in outcome.cells] == [("q1", "ok"), ("q2", "error")]
    assert "ZeroDivisionError: division by zero (q2, line 2 → q2, line 1)" in outcome.cells[1].says
    assert (outcome.output, outcome.ended, outcome.sandboxed) == (
        "hello [1, 2]\n",
        "finished",
        not unsandboxed,
    )


@pytest.mark.parametrize(
    ("source", "ended"),
    [
        (
            "while True:\n    try:\n        while True: pass\n    except BaseException: pass\n",
            "time",
        ),
        ("import os\nos._exit(0)\n", "exited"),
        ("import os\nos.kill(os.getpid(), 9)\n", "killed"),
        ("import os\nos.write(1, b'x' * 40_000)\n", "output"),
    ],
)
def test_limits_hold_without_walls_too(source: str, ended: str) -> None:
    """An endless loop also ends without a sandbox."""
    limits = Limits(cpu_s=1, wall_s=3, cell_s=1, output_bytes=10_000)
    outcome = sandbox.run(Job((Cell("q", source),)), limits=limits, unsandboxed=True)
    assert ended in {outcome.ended, outcome.cells[0].status}


@pytest.mark.parametrize(
    "unsandboxed", [pytest.param(False, marks=pytest.mark.needs("bubblewrap")), True]
)
def test_a_call_sees_the_names_as_they_were_after_its_cell(unsandboxed: bool) -> None:
    """Two answers may use the same name for a helper; names that are defined later are also
    available.
    """
    first, second = (
        f"def half(): return {number}\ndef answer{number}(): return [half(), late()]"
        for number in (1, 2)
    )
    calls = (Call("answer1", (), 0), Call("answer2", (), 1), Call("half", ()), Call("half", (), 0))
    job = Job((Cell("q1", first), Cell("q2", second), Cell("q3", "def late(): return 3")), calls)
    outcome = sandbox.run(job, unsandboxed=unsandboxed)
    assert [getattr(each, "value", None) for each in outcome.answers] == [[1, 3], [2, 3], 2, 1]


@pytest.mark.skipif(sys.platform != "linux", reason="other systems only have process groups")
def test_no_process_outlives_the_notebook_without_walls() -> None:
    """This includes processes in sessions of their own, whose parent has exited."""
    source = (
        "import subprocess\nsubprocess.Popen(['sh', '-c', 'setsid sleep 300 & echo $! > left'])\n"
        "import os, time\nwhile not os.path.exists('left') or not (text := open('left').read()):\n"
        "    time.sleep(0.01)\npid = int(text)"
    )
    outcome = sandbox.run(Job((Cell("q", source),), (Call("pid"),)), unsandboxed=True)
    assert isinstance(outcome.answers[0], Value)
    with pytest.raises(ProcessLookupError):
        os.kill(outcome.answers[0].value, 0)


def zygote_of(cage: Cage) -> subprocess.Popen[bytes]:
    """Return the process that runs the jobs without imports."""
    cage.run(JOB, Limits())
    return cage._zygotes[()].process


@pytest.mark.needs("bubblewrap")
def test_a_cage_whose_zygote_dies_is_built_anew(cage: Cage) -> None:
    """If the sandbox is killed from outside, it is started again, and no submission is lost."""
    process = zygote_of(cage)
    os.kill(process.pid, signal.SIGKILL)
    process.wait()
    assert cage.run(SUBMISSION, Limits()).answers[0] == Value(8)


@pytest.mark.needs("bubblewrap")
def test_a_cage_that_is_killed_in_the_middle_costs_nobody_points(cage: Cage) -> None:
    """If the system kills the sandbox for lack of memory, and not the notebook inside, the notebook
    runs again.
    """
    threading.Timer(0.3, zygote_of(cage).kill).start()
    slow = Job((Cell("q", "import time\ntime.sleep(0.6)\nanswer = 42"),), (Call("answer"),))
    assert cage.run(slow, Limits()).answers == (Value(42),)


@pytest.mark.needs("bubblewrap")
def test_a_cell_that_waits_for_the_processor_has_more_time(cage: Cage) -> None:
    """The limit is for the time that the cell itself needs."""
    waits = Job((Cell("q", "import time\ntime.sleep(0.3)\nanswer = 42"),), (Call("answer"),))
    assert cage.run(waits, Limits(cell_s=0.2)).answers == (Value(42),)


@pytest.mark.needs("bubblewrap")
def test_an_upload_in_colab_returns_the_files_beside_the_notebook(cage: Cage) -> None:
    """A student chose them at home, and nobody can do that here."""
    source = (
        "from google.colab import drive, files\ndrive.mount('/content/drive')\n"
        "found = files.upload()['rain.csv'].decode()"
    )
    job = Job((Cell("q", source),), (Call("found"),), files={"data/rain.csv": b"3,7"})
    assert cage.run(job, Limits()).answers == (Value("3,7"),)


@pytest.mark.needs("bubblewrap")
def test_a_model_runs_inside() -> None:
    """Students may import the models with their simulations."""
    source = (
        "from k8sedu import raft\ndef leaders(n): return len(raft.simulate(size=3, seed=n,"
        " duration_ms=600).where('become_leader'))\n"
    )
    outcome = sandbox.run(Job((Cell("q", source),), (Call("leaders", (7,)),)))
    assert outcome.answers == (Value(1),)
    sandbox.close()


@pytest.mark.needs("setpriv")
@pytest.mark.parametrize("kind", [case_needing("bubblewrap"), case_needing("landlock")])
@pytest.mark.skipif(os.getuid() != 0, reason="only root can try it as somebody else")
def test_an_ordinary_user_can_use_it(kind: str) -> None:
    """Without root privileges, the isolation is the same, and an endless loop is ended, too."""
    python = "/usr/bin/python3"
    root = Path(k8sedu.__file__).parent.parent
    become = ["setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups"]
    start = (
        "import sys; sys.version_info < (3, 14) and sys.exit(3); sys.path.insert(0,"
        f" {str(root)!r}); import k8sedu"
    )
    if (
        not Path(python).exists()
        or subprocess.run(
            [*become, python, "-c", start], check=False, capture_output=True
        ).returncode
    ):
        pytest.skip("no Python here that an ordinary user may read")
    text = f"""{start}
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, choice
cage = choice.make({kind!r})
loop = "while True:\\n    try:\\n        while True: pass\\n    except BaseException: pass\\n"
ended = cage.run(Job((Cell("a", loop),)), Limits(wall_s=1)).ended
import_os = "import os\\nx = [os.getuid(), os.listdir(), os.chmod('.', 0o700) if {kind == "landlock"} else None]"
print(ended, cage.run(Job((Cell("a", import_os),), (Call("x"),)), Limits()).answers[0])
many = "import subprocess\\nfor one in [subprocess.Popen(['sleep', '9']) for _ in range(40)]: one.wait()"
print(cage.run(Job((Cell("a", many),), starts_programs=True), Limits()).ended)
cage.close()
"""
    done = subprocess.run(
        [*become, python, "-c", text],
        check=False,
        capture_output=True,
        text=True,
        cwd="/",
        timeout=600,
    )
    if "bubblewrap cannot start" in done.stderr or "Landlock is not available" in done.stderr:
        pytest.skip("this kernel does not give ordinary users this sandbox")
    assert done.stdout == "time Value(value=[65534, [], None])\nprocesses\n", done.stderr
    assert sys.platform == "linux"
