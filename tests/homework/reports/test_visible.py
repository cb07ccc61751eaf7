"""Tests for checking without Linux: `check` and `release` work on Windows and macOS, too."""

import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import k8sedu

WITHOUT = """
import builtins, io, os, re, shutil, signal, socket, subprocess, sys
# As on Windows. In newer Pythons, the other implementation needs O_NONBLOCK.
shutil._rmtree_impl = shutil._rmtree_unsafe
shutil._use_fd_functions = False
for name in ("resource", "fcntl", "pwd", "grp", "termios"):
    sys.modules[name] = None
for module, names in (
    (os, "O_NOFOLLOW O_NONBLOCK getuid geteuid getgid killpg setsid fork wait4 memfd_create pidfd_open sched_getaffinity uname statvfs"),
    (signal, "setitimer SIGALRM ITIMER_REAL SIGXCPU SIGHUP SIGUSR1"),
    (socket, "send_fds recv_fds"),
):
    for name in names.split():
        vars(module).pop(name, None)

def expect_name(path):
    if not isinstance(path, int) and re.search(r"(?i)(^|/)(con|prn|aux|nul)(\\.[^/]*)?(/|$)|[:*?|<>]", os.fsdecode(path)):
        raise OSError(22, "The filename, directory name, or volume label syntax is incorrect", path)
    return path

real_mkdir, real_open = os.mkdir, open
def mkdir(path, *words, **others):
    return real_mkdir(expect_name(path), *words, **others)
def text_open(file, mode="r", buffering=-1, encoding=None, *words, **others):
    encoding = "cp1252" if encoding in (None, "locale") and "b" not in mode else encoding
    return real_open(expect_name(file), mode, buffering, encoding, *words, **others)
os.mkdir, builtins.open, io.open = mkdir, text_open, text_open
"""
"""A simulated Windows: missing functions are removed, device names are rejected, and text without
an encoding uses a code page.
"""

IMITATED = (
    WITHOUT
    + """
sys.path.insert(0, {package!r})
real = subprocess.Popen
def popen(*words, preexec_fn=None, pass_fds=(), start_new_session=False, **others):
    assert not (preexec_fn or pass_fds or start_new_session), "not supported on Windows platforms"
    return real(*words, **others)
subprocess.Popen = popen
shutil.which = lambda *_, **__: None
from k8sedu.homework.sandbox import plain
plain.BOOTSTRAP_CODE = {without!r} + plain.BOOTSTRAP_CODE
from k8sedu.cli import main
import multiprocessing.reduction, sysconfig
sysconfig.get_config_vars()
sys.platform = "darwin"  # where a process is no copy of another
for words in {calls!r}:
    main(["homework", *words], standalone_mode=False)
"""
)


def call(folder: Path, *calls: str) -> subprocess.CompletedProcess[str]:
    """Calls of `k8sedu homework …` on a system without bubblewrap, with output to a file."""
    package = str(Path(k8sedu.__file__).parent.parent)
    text = IMITATED.format(package=package, without=WITHOUT, calls=[each.split() for each in calls])
    words = [sys.executable, "-c", text]
    environment = {**os.environ, "PYTHONIOENCODING": "cp1252"}
    return subprocess.run(
        words, cwd=folder, capture_output=True, text=True, timeout=300, check=False, env=environment
    )


def test_homework_works_without_linux(tmp_path: Path) -> None:
    """Notebooks are released, collected, graded and returned, with any names of students, and
    students can check theirs at home.
    """
    (tmp_path / "class.csv").write_text("id,name\naux,Nora Aux\nwang,王小明\n", encoding="utf-8")
    released = call(tmp_path, "release etcd --students class.csv")
    assert (released.returncode, "2 notebooks of etcd" in released.stdout) == (0, True), (
        released.stderr
    )
    path = tmp_path / "release" / "aux_" / "etcd.ipynb"
    data = json.loads(path.read_text(encoding="utf-8"))
    for cell in data["cells"]:
        if cell["metadata"].get("nbgrader", {}).get("grade_id") == "q5":
            cell["source"] = "watch_from = given['q5']['listed_at'] + 1\nprint('中文')"
    path.write_text(json.dumps(data), encoding="utf-8")
    with zipfile.ZipFile(tmp_path / "download.zip", "w") as archive:
        archive.write(path, "auxnora_101_9001_etcd.ipynb")
    done = call(
        tmp_path,
        "collect download.zip --students class.csv --zone Europe/Berlin",
        "grade submissions --students class.csv --unsandboxed --workers 1",
        "manual set grades.csv aux q1 8 --why asked",
        "report grades.csv",
        "feedback grades.csv",
        "export canvas grades.csv --open-as-zero",
        "export gradescope grades.csv --open-as-zero -o gradescope",
        "check release/aux_/etcd.ipynb",
    )
    assert (done.returncode, "This machine has no sandbox" in done.stdout) == (1, True), done.stderr
    assert "is not answered yet" in done.stdout
    assert "aux,Nora Aux,10.0" in (tmp_path / "grades.csv").read_text("utf-8")
    assert (tmp_path / "gradescope" / "aux_" / "results.json").is_file()
