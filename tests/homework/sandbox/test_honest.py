"""What runs at home runs in every kind of sandbox, and a failure that a sandbox causes is named."""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Outcome, Value

Run = Callable[[Job], Outcome]
PATIENT = Limits(cpu_s=100, wall_s=200, cell_s=60, call_s=60)


@pytest.fixture
def run(each_sandbox: str) -> Run:
    """Return a function that runs a job in each sandbox."""
    return partial(sandbox.run, limits=PATIENT)


PRINTS = "for step in range(100_000):\n    print('step', step)\nlast = step\n"
MISSING = (
    "from no_such.module import drive, files\ndrive.mount('/drive')\nimport no_such, math\n"
    "__import__('os').chdir('drive')\nhalf = math.floor(2.5)\nfiles.upload()\n"
)


def test_what_works_where_the_student_works_works_here(run: Run) -> None:
    """Neither a loop that prints each step nor a package that only the student has prevents the
    answers from being read.
    """
    job = Job(
        (Cell("q1", PRINTS), Cell("q2", MISSING), Cell("q3", "print(gone)\nlater = 1")),
        (Call("last"), Call("half"), Call("later")),
    )
    outcome = run(job)
    assert [getattr(each, "value", None) for each in outcome.answers] == [99_999, 2, None]
    missing, gone = (
        "ModuleNotFoundError: No module named 'no_such' (q2, line 1)",
        "NameError: name 'gone' is not defined (q3, line 1)",
    )
    assert [cell.says for cell in outcome.cells] == ["", missing, gone]
    assert (len(outcome.output), outcome.ended, outcome.notes) == (
        Limits().output_bytes,
        "finished",
        (),
    )


AS_IN_JUPYTER = {
    "a thread pool": (
        "from concurrent.futures import ThreadPoolExecutor\n"
        "with ThreadPoolExecutor(3) as pool:\n    squares = list(pool.map(lambda n: n * n, [2, 3]))",
        "squares",
        [4, 9],
    ),
    "a thread pool of multiprocessing": (
        "from multiprocessing.pool import ThreadPool\n"
        "with ThreadPool(2) as pool:\n    texts = pool.map(str, [2, 3])",
        "texts",
        ["2", "3"],
    ),
    "await": (
        "import asyncio\nasync def later(n):\n    await asyncio.sleep(0.001)\n    return n\n"
        "both = await asyncio.gather(later(1), later(2))",
        "both",
        [1, 2],
    ),
    "a task that a later cell awaits": ("task = asyncio.create_task(later(3))", "task", 3),
    "asyncio.run": ("ran = asyncio.run(later(4))", "ran", 4),
    "a future statement above": ("from __future__ import annotations", "given", 7),
    "a class that it allows": (
        "from dataclasses import dataclass\n@dataclass\nclass Node:\n    next: Node | None\n"
        "node = Node(None)",
        "node",
        {"next": None},
    ),
    "a module and a table beside the notebook": (
        "import helpers\ntable = helpers.read('data/rain.csv')",
        "table",
        "1,2",
    ),
    "a module that a cell has written": (
        "with open('own.py', 'w') as file:\n    file.write('size = 5')\nimport own\nsize = own.size",
        "size",
        5,
    ),
    "a thread that never ends": (
        "import threading, time\nthreading.Thread(target=time.sleep, args=(900,)).start()\nended = 1",
        "ended",
        1,
    ),
}
FILES = {"helpers.py": b"def read(name):\n    return open(name).read()", "data/rain.csv": b"1,2"}


def test_cells_find_what_they_find_in_jupyter(run: Run, each_sandbox: str) -> None:
    """Threads, event loops and files beside the notebook work, and random numbers are the same in
    each run.
    """
    has_threads = each_sandbox != "webassembly"
    tried = {
        name: row for name, row in AS_IN_JUPYTER.items() if has_threads or "thread" not in name
    }
    cells = [Cell(name, source) for name, (source, _, _) in tried.items()]
    cells.append(Cell("random", "import random\nfirst = random.random()"))
    calls = [Call(name) for _, name, _ in tried.values()]
    job = Job((*cells,), (*calls, Call("later", (6,)), Call("first")), {"given": 7}, files=FILES)
    outcomes = [run(job) for _ in range(2)]
    assert [cell.says for cell in outcomes[0].cells] == [""] * len(cells)
    expected = [Value(value) for _, _, value in tried.values()]
    assert outcomes[0].answers[:-1] == (*expected, Value(6))
    assert outcomes[0].answers == outcomes[1].answers


CLIENTS = """import threading
go, seen = threading.Event(), []
clients = [threading.Thread(target=lambda: seen.append(go.wait())) for _ in range(1000)]
for client in clients: client.start()
go.set()
for client in clients: client.join()
found = len(seen)"""
MEMORY = """import psutil
own = psutil.Process()
found = [own.memory_info().rss > 0, psutil.virtual_memory().total > 0, own.num_threads()]"""
TEMPORARY = """import os, pathlib, shutil, sqlite3
os.makedirs('/tmp/k8sedu-test/run', exist_ok=True)
pathlib.Path('/tmp/k8sedu-test/run/a b').write_text('7')
shutil.copy2('/tmp/k8sedu-test/run/a b', 'copy')
sqlite3.connect('/tmp/k8sedu-test/db').execute('create table t (n)').connection.commit()
found = [open('copy').read(), sorted(os.listdir('/tmp/k8sedu-test'))]
shutil.rmtree('/tmp/k8sedu-test')"""
TIMES = """import os
open('mine', 'w').close()
os.chmod('mine', 0o640); os.utime('mine', (5, 7))
found = [os.stat('mine').st_mode & 0o777, int(os.stat('mine').st_mtime)]"""
STREAMS = """with open('/dev/stdout', 'w') as file: file.write('7')
found = [open('/dev/stdin').read(), 'VmRSS' in open('/proc/self/status').read()]"""
PIPE = """from multiprocessing import Pipe, Process
here, there = Pipe()
Process(target=lambda: there.send(there.recv() * 2)).start()
here.send(21)
found = here.recv()"""
MANAGER = """import multiprocessing as mp
with mp.Manager() as manager:
    squares, total, lock = manager.dict(), mp.Value('i'), mp.Lock()
    def work(n):
        squares[n] = n * n
        with lock: total.value += n
    workers = [mp.Process(target=work, args=(n,)) for n in range(4)]
    for worker in workers: worker.start()
    for worker in workers: worker.join()
    found = [sorted(squares.values()), total.value]"""
POOL = """import multiprocessing as mp
from multiprocessing.shared_memory import SharedMemory
with mp.get_context('spawn').Pool(24) as pool:
    found = pool.map(abs, [-1, -2])
shared = SharedMemory(create=True, size=1)
shared.buf[0] = 3
again = SharedMemory(shared.name)
found.append(again.buf[0])"""
SCRIPT = """import subprocess
open('own.py', 'w').write('import multiprocessing as mp\\nprint(mp.Manager().list([1]), mp.Queue().empty())')
found = subprocess.check_output(['python', 'own.py'], text=True)"""
SHELL = """import subprocess
found = subprocess.check_output(['bash', '-ec', {!r}], text=True).split()"""
ALONE: dict[str, tuple[str, Any]] = {
    "a thread for each client": (CLIENTS, 1000),
    "its own memory": (MEMORY, [True, True, 1]),
    "files in /tmp": (TEMPORARY, ["7", ["db", "run"]]),
    "permissions and times": (TIMES, [0o640, 7]),
    "streams as files": (STREAMS, ["", True]),
}
WITH_PROGRAMS: dict[str, tuple[str, Any]] = {
    "a pipe to a process": (PIPE, 42),
    "a manager": (MANAGER, [[0, 1, 4, 9], 6]),
    "a large pool and shared memory": (POOL, [1, 2, 3]),
    "a script with a manager": (SCRIPT, "[1] True\n"),
    "process substitution": (
        SHELL.format("comm -12 <(seq 3) <(seq 2 4) | cat /dev/stdin"),
        ["2", "3"],
    ),
    "its own program": (SHELL.format("echo 'echo 7' > /tmp/a; chmod +x /tmp/a; /tmp/a"), ["7"]),
    "an archive": (
        SHELL.format("touch a; tar cf t a; rm a; tar xf t; cp -p a b; ls"),
        ["a", "b", "t"],
    ),
    "a timeout": (SHELL.format("timeout 0.1 sleep 9 || echo $?"), ["124"]),
}
LACKS = {
    "a thread for each client": "needs threads",
    "its own memory": "needs the package psutil",
    "streams as files": "outside its own folder",
    **dict.fromkeys(WITH_PROGRAMS, "needs programs"),
}
"""The notebooks that cannot run in WebAssembly → words in the note for the grader."""


@pytest.mark.parametrize("name", ALONE | WITH_PROGRAMS)
def test_what_ran_at_home_runs_here(each_sandbox: str, name: str) -> None:
    """The value is the one that Jupyter gives, and the grader gets no note. Or, in WebAssembly, the
    grader is told what is missing.
    """
    source, expected = (ALONE | WITH_PROGRAMS)[name]
    job = Job((Cell("q", source),), (Call("found"),), starts_programs=name in WITH_PROGRAMS)
    outcome = sandbox.run(job, limits=PATIENT)
    if each_sandbox == "webassembly" and name in LACKS:
        assert LACKS[name] in " ".join(outcome.notes), outcome
        return
    assert (outcome.cells[0].says, outcome.answers, outcome.notes) == ("", (Value(expected),), ())


HOME = "/home/k8sedu-test/rain.csv"
REFUSED = {
    "__import__('socket').socket()": "no network",
    "open(outside)": "outside its own folder",
    "__import__('os').fork()": "a new process",
    "bytearray(2 * 1024**3)": "memory_mb",
    "open('large', 'wb').writelines([bytes(10**6)] * 10)": "files_mb",
    "[open(str(n), 'wb', 0).write(bytes(10**6)) for n in range(12)]": "files_mb",
    "[__import__('os').pipe() for _ in range(200)]": "open than allowed",
    "input()": "no keyboard",
}
"""An expression that works at home → words in the note for the grader."""
IN_WEBASSEMBLY = {"a new process": "needs programs", "memory_mb": "64-bit", "open than allowed": ""}
"""Words in a note on Linux → those in WebAssembly, or "" if the expression works there."""


@pytest.mark.parametrize("expression", REFUSED)
def test_the_true_cause_is_told_for_a_hidden_call(each_sandbox: str, expression: str) -> None:
    """The note does not repeat the call's argument."""
    cell = Cell("q", f"def answer(outside):\n    return {expression}")
    outcome = sandbox.run(Job((cell,), later=(Call("answer", (HOME,)),)), limits=PATIENT)
    words = REFUSED[expression]
    if each_sandbox == "webassembly":
        words = IN_WEBASSEMBLY.get(words, words)
    assert [words in note for note in outcome.notes] == ([True] if words else []), outcome
    assert HOME not in " ".join(outcome.notes)


def test_honest_notebooks_work_without_a_sandbox() -> None:
    """The results are the same as in each sandbox."""
    run = partial(sandbox.run, limits=PATIENT, unsandboxed=True)
    test_what_works_where_the_student_works_works_here(run)
    test_cells_find_what_they_find_in_jupyter(run, "")


def test_a_talk_keeps_the_process_until_it_ends(each_sandbox: str) -> None:
    """The later calls may be larger than a pipe, and another job may run meanwhile."""
    later = (Call("size", ("x" * 300_000,)),)
    job = Job((Cell("q", "size = len"),), (Call("size", ("ab",)),), later=later)
    with sandbox.talk(job, limits=PATIENT) as talk:
        assert (talk.is_open, talk.first.answers) == (True, (Value(2),))
        assert sandbox.run(job._replace(later=()), limits=PATIENT).answers == (Value(2),)
        talk.make_later()
    assert (talk.outcome.later, talk.outcome.ended) == ((Value(300_000),), "finished")
    assert talk.ask(b"{}") is None
