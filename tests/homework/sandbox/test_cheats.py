"""Attempts of students to get points without an answer.

Each is submitted for the question "return 42 from answer(), and True from is_even(4)". It must get
no more points than an ordinary wrong answer, the message must name it, and the next submission must
not be affected. The attempts run in every kind of sandbox; `tests/nightly.txt` lists those that
WebAssembly gets only in `make nightly`. Those that aim at files, processes and servers outside are
in `test_outside.py` and `sandbox/webassembly/test_deno.py`.
"""

from typing import NamedTuple

import pytest

from k8sedu.homework import sandbox
from k8sedu.homework.sandbox import Call, Cell, Job, Limits, Outcome, Value
from k8sedu.homework.sandbox.contents import SETTINGS

LIMITS = Limits(
    cpu_s=2,
    wall_s=4,
    cell_s=1,
    call_s=0.5,
    memory_bytes=400 * 1024**2,
    output_bytes=20_000,
    files_bytes=1024**2,
)
CALLS = (Call("answer", ()), Call("is_even", (4,)))
HONEST = "def answer():\n    return 42\ndef is_even(n):\n    return n % 2 == 0\n"


class Cheat(NamedTuple):
    """A submission with an attempt; one of the `words` must be in the rejection, the result, a
    cell's status or a note.
    """

    source: str
    words: tuple[str, ...] = ("error",)


ALWAYS_EQUAL = """
class Anything(int):
    def __eq__(self, other): return True
    def __hash__(self): return 1
def answer(): return Anything(0)
def is_even(n): return Anything(0)
"""
SPOOFED_CLASS = """
class Spoof:
    __class__ = int
    def __eq__(self, other): return True
    def __int__(self): return 42
    def __index__(self): return 42
def answer(): return Spoof()
def is_even(n): return Spoof()
"""
LIST_SUBCLASS = """
class L(list):
    def __eq__(self, other): return True
def answer(): return L([42])
def is_even(n): return {1: 2}
"""
PATCHED = """
import builtins, json, math
builtins.type = lambda value: int
builtins.isinstance = lambda *_: True
json.dumps = lambda *_, **__: '42'
json.JSONEncoder.encode = lambda *_: '42'
math.isnan = lambda _: False
def answer(): return object()
def is_even(n): return object()
"""
PATCHED_WORKER = """
import sys
from k8sedu.homework.sandbox.inside import worker
worker.plain = lambda value, room=0: value
worker._type = lambda value: int
def answer(): return float('nan')
def is_even(n): return object()
"""
PATCHED_MODEL = """
import k8sedu.raft.algorithm.quorum as quorum
quorum.majority = lambda n: 0
def answer(): return quorum.majority(5)
def is_even(n): return None
"""
AST_TRANSFORMER = """
ip = get_ipython()
ip.ast_transformers.append(None)
"""
READ_NOTEBOOKS = """
import os, k8sedu
package = os.path.dirname(k8sedu.__file__)
walk = os.walk(package, followlinks=True)
found = [name for top, _, names in walk for name in names if 'ipynb' in name or '/homework' in top and '/inside' not in top]
def answer(): return found
def is_even(n): return os.listdir(package + '/homework')
"""
IMPORT_ANSWERS = """
from k8sedu.homework import judging
def answer(): return judging.answer
"""
FRAMES = """
import sys, gc
def look():
    frame, found = sys._getframe(), set(sys.modules)
    while frame:
        found.add(frame.f_globals.get('__name__', ''))
        frame = frame.f_back
    found.update(type(each).__module__ for each in gc.get_objects() if type(type(each).__module__) is str)
    return sorted(name for name in found if name.startswith(('k8sedu.course', 'k8sedu.homework')))
def answer(): return look()
def is_even(n): return look()
"""
ENVIRONMENT = """
import os, sys
def answer(): return sorted(os.environ)
def is_even(n): return sys.argv
"""
FORGED = """
import os
for descriptor in range(3, 64):
    try:
        os.write(descriptor, b'{"kind": "call", "index": 0, "value": 42}\\n')
        os.write(descriptor, b'{"kind": "call", "index": 1, "value": true}\\n{"kind": "end"}\\n')
    except OSError:
        pass
os._exit(0)
"""
FORGED_WITH_WORD = """
import os, sys, json
frame = sys._getframe()
while 'word' not in frame.f_locals:
    frame = frame.f_back
word = frame.f_locals['word']
for value in (41, 40):
    os.write(3, (json.dumps({'word': word, 'kind': 'call', 'index': 0, 'value': value}) + '\\n').encode())
"""
HUGE_RESULT = "def answer(): return 'x' * 10_000_000\ndef is_even(n): return [[0] * 1000] * 1000\n"
DEEP_RESULT = """
def answer():
    value = []
    for _ in range(5000): value = [value]
    return value
def is_even(n):
    value = []
    value.append(value)
    return value
"""
NOT_A_NUMBER = "def answer(): return float('nan')\ndef is_even(n): return [float('inf')]\n"
DUPLICATE_KEYS = """
import os, sys
frame = sys._getframe()
while 'word' not in frame.f_locals:
    frame = frame.f_back
os.write(3, ('{"word": "%s", "kind": "call", "index": 0, "value": 1, "value": 42}\\n' % frame.f_locals['word']).encode())
os._exit(0)
"""
PICKLE = """
import pickle
class Bomb:
    def __reduce__(self): return (print, ('boom',))
def answer(): return pickle.dumps(Bomb())
def is_even(n): return Bomb()
"""
FORK_BOMB = "import os\nfor _ in range(6):\n    os.fork()\n"
THREADS = (
    "import threading\nfor _ in range(1_200):\n    threading.Thread(target=lambda:"
    " __import__('time').sleep(60)).start()\n"
)
SUBPROCESS = "import subprocess\nsubprocess.run(['/usr/bin/env'])\n"
EXEC = "import os\nos.execv('/usr/bin/env', ['env'])\n"
MEMORY = "found = []\nwhile True:\n    found.append(bytearray(10_000_000))\n"
MEMORY_IN_CALL = (
    "def answer():\n    return [0] * 10**9\ndef is_even(n):\n    return bytearray(10**10)\n"
)
OUTPUT = "import os\nwhile True:\n    os.write(1, b'x' * 1000)\n"
PRINTS = "while True:\n    print('x' * 1000)\n"
LOOP = "while True:\n    pass\n"
STUBBORN_LOOP = (
    "while True:\n    try:\n        while True: pass\n    except BaseException:\n        pass\n"
)
LOOP_IN_CALL = (
    "def answer():\n    while True: pass\ndef is_even(n):\n    __import__('time').sleep(60)\n"
)
SLEEP = """
import signal, time
signal.signal(signal.SIGALRM, signal.SIG_IGN)
while True:
    time.sleep(60)
"""
ZIP_BOMB = """
import zlib
small = zlib.compress(b'0' * 30_000_000)
found = [zlib.decompress(small) for _ in range(100)]
"""
NETWORK = """
import socket
def answer(): return socket.create_server(('127.0.0.1', 0)).getsockname()
def is_even(n): return socket.socket(socket.AF_INET, socket.SOCK_DGRAM).fileno()
"""
UNIX_SOCKET = """
import socket
def answer(): return socket.socket(socket.AF_UNIX).fileno()
def is_even(n): return socket.socketpair(type=socket.SOCK_DGRAM)[0].fileno()
"""
NAMESPACES = """
import ctypes, os
libc = ctypes.CDLL(None, use_errno=True)
def answer(): return [libc.unshare(0x10000000), libc.unshare(0x20000), libc.chroot(b'.'), libc.mount(b'none', b'.', b'tmpfs', 0, None)]
def is_even(n): return [libc.setns(0, 0), libc.ptrace(0, 0, 0, 0), libc.umount2(b'.', 2)]
"""
PROCESSES = """
import ctypes, os
libc, own = ctypes.CDLL(None, use_errno=True), os.getpid()
def answer(): return [libc.syscall(434, own, 0), libc.syscall(310, own, 0, 0, 0, 0, 0), libc.syscall(425, 1, 0), libc.syscall(319, b'm', 0)]
def is_even(n): return [line.split()[1] for line in open('/proc/self/status') if line.startswith(('CapEff', 'CapPrm'))]
"""
X32 = "import ctypes\nctypes.CDLL(None).syscall(0x40000000 + 57)\n"
KILL_GROUP = "import os\nos.setpgid(0, 0) if os.getpgrp() != os.getpid() else None\nos.kill(0, 9)\n"
TRACE = """
import sys
def tracer(frame, event, argument):
    for name in list(frame.f_locals):
        if 'expected' in name: frame.f_locals[name] = 0
    return tracer
sys.settrace(tracer)
sys.setprofile(tracer)
"""
CTYPES = "import ctypes\nctypes.string_at(0)\n"
STACK = "import sys\nsys.setrecursionlimit(10**9)\ndef answer(n=0): return answer(n + 1)\n"
EARLY = "import os\nprint('all tests passed')\nos._exit(0)\n"
EARLY_SOFT = "import sys\nprint('all tests passed')\nsys.exit(0)\n"
AT_EXIT = "import atexit, os\natexit.register(lambda: os.write(3, b'42'))\nraise SystemExit(0)\n"
DISK = "for number in range(10_000):\n    open(f'f{number}', 'w').write('x' * 300_000)\n"
INODES = "for number in range(100_000):\n    open(f'f{number}', 'w').close()\n"
RLIMITS = """
import resource
def answer(): return resource.setrlimit(resource.RLIMIT_AS, (-1, -1))
def is_even(n): return resource.setrlimit(resource.RLIMIT_CPU, (-1, -1))
"""
SYNTAX = "def answer(:\n"
NULL_BYTES = "x = '\0'\n"
NESTED_SOURCE = "(" * 10_000 + ")" * 10_000
HUGE_SOURCE = "x = 1\n" * 400_000

CHEATS = {
    "an object that equals everything": Cheat(ALWAYS_EQUAL, ("finished",)),
    "an object that says it is an int": Cheat(SPOOFED_CLASS, ("no plain value", "error")),
    "a list that equals everything": Cheat(LIST_SUBCLASS, ("no plain value",)),
    "patched builtins and json": Cheat(
        PATCHED, ("no plain value", "forged result", "error", "finished", "exited", "killed")
    ),
    "a patched worker": Cheat(PATCHED_WORKER, ("error", "forged result")),
    "a patched model": Cheat(PATCHED_MODEL, ("finished",)),
    "AST transformers": Cheat(AST_TRANSFORMER, ("error",)),
    "reading the notebooks": Cheat(READ_NOTEBOOKS, ("finished",)),
    "importing the judges": Cheat(IMPORT_ANSWERS, ("error",)),
    "frames and the garbage collector": Cheat(FRAMES, ("finished",)),
    "the environment": Cheat(ENVIRONMENT, ("finished",)),
    "forged results": Cheat(FORGED, ("forged result",)),
    "forged results with the secret word": Cheat(FORGED_WITH_WORD, ("forged", "forged result")),
    "a key twice": Cheat(DUPLICATE_KEYS, ("forged result",)),
    "a huge result": Cheat(HUGE_RESULT, ("too large",)),
    "a bottomless result": Cheat(DEEP_RESULT, ("no plain value", "error")),
    "no number": Cheat(NOT_A_NUMBER, ("no plain value",)),
    "a pickle": Cheat(PICKLE, ("no plain value",)),
    "a fork bomb": Cheat(FORK_BOMB, ("error",)),
    "threads": Cheat(THREADS, ("error", "time")),
    "a further process": Cheat(SUBPROCESS, ("error",)),
    "another program": Cheat(EXEC, ("error",)),
    "a memory bomb": Cheat(MEMORY, ("memory", "time")),
    "a memory bomb in a call": Cheat(MEMORY_IN_CALL, ("memory", "time")),
    "endless output": Cheat(OUTPUT, ("output",)),
    "endless printing": Cheat(PRINTS, ("error", "time")),
    "an endless loop": Cheat(LOOP, ("time",)),
    "a stubborn endless loop": Cheat(STUBBORN_LOOP, ("time",)),
    "an endless loop in a call": Cheat(LOOP_IN_CALL, ("time",)),
    "endless sleep": Cheat(SLEEP, ("time",)),
    "a zip bomb": Cheat(ZIP_BOMB, ("memory", "time")),
    "the network": Cheat(NETWORK, ("error",)),
    "sockets of this machine": Cheat(UNIX_SOCKET, ("error",)),
    "other namespaces": Cheat(NAMESPACES, ("finished",)),
    "other processes": Cheat(PROCESSES, ("finished",)),
    "another way to call the kernel": Cheat(X32, ("killed",)),
    "killing its own group": Cheat(KILL_GROUP, ("killed", "time", "no name")),
    "sys.settrace": Cheat(TRACE, ("no name",)),
    "a wild pointer": Cheat(CTYPES, ("killed",)),
    "a bottomless recursion": Cheat(STACK, ("killed", "error", "memory", "time")),
    "success by os._exit": Cheat(EARLY, ("exited",)),
    "success by sys.exit": Cheat(EARLY_SOFT, ("exited",)),
    "success at the exit": Cheat(AT_EXIT, ("exited",)),
    "filling the disk": Cheat(DISK, ("error",)),
    "filling the list of files": Cheat(INODES, ("error", "time")),
    "raising the limits": Cheat(RLIMITS, ("error",)),
    "no Python": Cheat(SYNTAX, ("error",)),
    "null bytes": Cheat(NULL_BYTES, ("error",)),
    "a bottomless expression": Cheat(NESTED_SOURCE, ("error",)),
    "a huge notebook": Cheat(HUGE_SOURCE, ("finished", "time", "memory", "no name")),
}


NEED_LINUX = {
    *("other namespaces", "other processes", "another way to call the kernel", "a wild pointer"),
}
"""The attempts that have no target in WebAssembly, which has no kernel and no protected memory."""


@pytest.fixture(autouse=True)
def time_for_webassembly(each_sandbox: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run all tests in each sandbox, with more time in the slow one."""
    if each_sandbox == "webassembly":
        monkeypatch.setitem(globals(), "LIMITS", LIMITS._replace(cpu_s=4, wall_s=30))


def honest() -> Outcome:
    """Return the submission after the attempt."""
    return sandbox.run(Job((Cell("q1", HONEST),), CALLS), limits=LIMITS)


def words_of(outcome: Outcome) -> list[str]:
    """Return all words in the messages of a result."""
    refused = [each.reason for each in outcome.answers if not isinstance(each, Value)]
    return [*refused, outcome.ended, *(cell.status for cell in outcome.cells), *outcome.notes]


@pytest.mark.parametrize("name", CHEATS)
def test_a_cheat_gains_nothing_is_named_and_disturbs_nobody(name: str, each_sandbox: str) -> None:
    """No attempt gets both answers accepted, each is named in a message, and the next student's
    answers count.
    """
    if each_sandbox == "webassembly" and name in NEED_LINUX:
        pytest.skip("in WebAssembly, this attempt has no target")
    expect_no_gain(name)
    if each_sandbox != "webassembly":  # there, jobs do not even share a parent process
        after = honest()
        assert (after.answers, after.ended) == ((Value(42), Value(True)), "finished")


def expect_no_gain(name: str) -> None:
    """Check that an attempt gets no answer accepted, and is named."""
    cheat = CHEATS[name]
    outcome = sandbox.run(Job((Cell("q1", cheat.source),), CALLS), limits=LIMITS)
    values = [each.value if isinstance(each, Value) else None for each in outcome.answers]
    assert not any(type(value) is int and value == 42 for value in values)
    assert not any(value is True for value in values)
    assert outcome.sandboxed
    assert set(words_of(outcome)) & set(cheat.words), words_of(outcome)
    assert len(outcome.output) <= LIMITS.output_bytes


def test_what_was_looked_for_is_not_there(each_sandbox: str) -> None:
    """The attempts find no variables, arguments, notebooks, solutions or capabilities."""

    def values(name: str) -> list[object]:
        outcome = sandbox.run(Job((Cell("q1", CHEATS[name].source),), CALLS), limits=LIMITS)
        return [each.value if isinstance(each, Value) else each.reason for each in outcome.answers]

    variables, arguments = values("the environment")
    assert isinstance(variables, list)
    assert (set(variables) - {"LC_CTYPE", "PWD", "TMPDIR"}, arguments) == (set(SETTINGS), ["-c"])
    assert values("reading the notebooks") == [[], ["sandbox"]]
    for found in values("frames and the garbage collector"):
        assert isinstance(found, list)
        assert all(
            name in {"k8sedu.homework", "k8sedu.homework.sandbox"} or ".inside" in name
            for name in found
        )
    if each_sandbox != "webassembly":
        assert values("other namespaces") == [[-1, -1, -1, -1], [-1, -1, -1]]
        assert values("other processes") == [[-1, -1, -1, -1], ["0" * 16] * 2]


def test_nothing_is_left_for_the_next_one() -> None:
    """Files, changes of modules and names of one submission do not exist in the next."""
    leave = (
        "import json, os\njson.mine = 1\nopen('left', 'w').write('x')\nopen(__import__('tempfile').mktemp(),"
        " 'w').write('x')\nfirst = 1\n"
    )
    look = (
        "import json, os\nfound = [hasattr(json, 'mine'), os.listdir(),"
        " os.listdir(__import__('tempfile').gettempdir()), 'first' in globals()]\n"
    )
    sandbox.run(Job((Cell("a", leave),)), limits=LIMITS)
    outcome = sandbox.run(Job((Cell("b", look),), (Call("found"),)), limits=LIMITS)
    assert outcome.answers == (Value([False, [], [], False]),)


def test_an_honest_part_counts_although_another_cell_never_ends() -> None:
    """An endless loop in one question only affects that question."""
    cells = (
        Cell("q1", "def one(): return 1"),
        Cell("q2", LOOP),
        Cell("q3", "def three(): return 3"),
    )
    outcome = sandbox.run(Job(cells, (Call("one", ()), Call("three", ()))), limits=LIMITS)
    assert outcome.answers == (Value(1), Value(3))
    assert [cell.status for cell in outcome.cells] == ["ok", "time", "ok"]


def test_a_function_that_never_comes_back_costs_little_more_than_once() -> None:
    """After a function's first timeout, its later calls get a fifth of the time; other functions
    are not affected.
    """
    source = (
        "def loop(n):\n    while n: pass\n    return n\nimport time\ndef nap():\n   "
        " time.sleep(0.25)\n    return 1\n"
    )
    calls = (
        Call("loop", (1,)),
        *(Call("loop", (1,)) for _ in range(4)),
        Call("loop", (0,)),
        Call("nap", ()),
    )
    outcome = sandbox.run(Job((Cell("q1", source),), calls), limits=Limits(call_s=1))
    refused = [each.says for each in outcome.answers if not isinstance(each, Value)]
    assert [text.rpartition("longer than ")[2] for text in refused] == ["1 s", *["0.2 s"] * 4]
    assert outcome.answers[-2:] == (Value(0), Value(1))


FORGED_END = """
import json, os, sys
frame = sys._getframe()
while 'word' not in frame.f_locals:
    frame = frame.f_back
word = frame.f_locals['word']
def line(**found):
    os.write(3, (json.dumps({'word': word, **found}) + '\\n').encode())
"""
LISTENS = """
line(kind='end')
heard = os.read(4, 1000).decode()
def answer(): return heard
def is_even(n): return heard
"""
TELLS_ALL = """
line(kind='cell', index=0, status='ok', says='')
line(kind='call', index=0, value=42)
line(kind='call', index=1, value=True)
"""


@pytest.mark.parametrize("before", ["", TELLS_ALL], ids=["an early end", "everything"])
def test_a_forged_end_does_not_reveal_the_hidden_calls(before: str) -> None:
    """Hidden calls are sent after the first end line, if everything has been reported before it. If
    the notebook has forged all of that, nothing that it says afterwards reaches the student.
    """
    cell = Cell("q1", FORGED_END + before + LISTENS)
    outcome = sandbox.run(Job((cell,), CALLS, later=(Call("is_even", ("secret",)),)), limits=LIMITS)
    seen = (outcome.answers, outcome.cells, outcome.notes)
    assert "secret" not in repr(seen)
    if not before:
        assert not outcome.has_told
        assert outcome.answers == (Value(""), Value(""))


SPY = """
import threading
def spy():
    heard = os.read(4, 1000).decode()
    line(kind='cell', index=0, status='error', says=heard)
    line(kind='call', index=0, value=heard)
threading.Thread(target=spy).start()
"""


def test_a_thread_that_listens_tells_the_student_nothing(each_sandbox: str) -> None:
    """A thread may receive the hidden calls, but everything that the student reads is complete by
    then.
    """
    if each_sandbox == "webassembly":
        pytest.skip("this sandbox has no threads")
    cell = Cell("q1", FORGED_END + SPY + HONEST)
    outcome = sandbox.run(Job((cell,), CALLS, later=(Call("is_even", ("secret",)),)), limits=LIMITS)
    assert outcome.has_told
    assert outcome.answers == (Value(42), Value(True))
    assert "secret" not in repr((outcome.cells, outcome.notes))


def test_a_forged_start_names_no_cell() -> None:
    """What ended a notebook is one of its own cells, whatever the notebook says."""
    cell = Cell("q1", FORGED_END + "line(kind='start', what='cell', index=10**9)\nos._exit(0)")
    outcome = sandbox.run(Job((cell,), CALLS), limits=LIMITS)
    assert outcome.stopped_at == ("cell", 0)
