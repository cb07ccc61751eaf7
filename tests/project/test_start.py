"""Tests for `python start.py`, and for the check of wheels in `make lock`."""

import os
import runpy
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from support.needs import path_of

ROOT = Path(__file__).parents[2]
INSTALL = """
import pathlib, sys, sysconfig
print("installing", *sys.argv[2:])
pathlib.Path(sysconfig.get_path("purelib"), "k8sedu.py").write_text("import sys; print(*sys.argv[1:])")
"""


def test_it_installs_once_and_opens_the_course(tmp_path: Path) -> None:
    """The options reach `k8sedu lab`, and a changed lock file is installed again."""
    shutil.copy(ROOT / "start.py", tmp_path)
    (tmp_path / "requirements").mkdir()
    (tmp_path / "requirements" / "install.py").write_text(INSTALL, encoding="utf-8")
    for name in ("pyproject.toml", "requirements/lab.txt"):
        (tmp_path / name).touch()
    subprocess.check_call([sys.executable, "-m", "venv", "--without-pip", tmp_path / ".venv"])
    call = [sys.executable, tmp_path / "start.py", "--no-browser"]
    assert subprocess.check_output(call, text=True) == "installing\nlab --no-browser\n"
    assert subprocess.check_output(call, text=True) == "lab --no-browser\n"
    os.utime(tmp_path / ".venv" / ".lab", (0, 0))
    output = subprocess.check_output([*call, "--newest"], text=True)
    assert output == "installing --newest\nlab --no-browser\n"


@pytest.mark.needs("uv")
def test_a_missing_wheel_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The package has a wheel for Windows, and only its source for Macs."""
    with zipfile.ZipFile(tmp_path / "tiny-1.0-py3-none-win_amd64.whl", "w") as wheel:
        about = "Metadata-Version: 2.1\nName: tiny\nVersion: 1.0\n"
        wheel.writestr("tiny-1.0.dist-info/METADATA", about)
    (tmp_path / "tiny-1.0.tar.gz").touch()
    lock = tmp_path / "lab.txt"
    lock.write_text("--no-index\n--find-links .\ntiny==1.0\n", encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(ROOT / "requirements")
    monkeypatch.setenv("PATH", str(Path(path_of("uv")).parent), prepend=os.pathsep)
    expect_wheels = runpy.run_path(str(ROOT / "requirements" / "lock.py"))["expect_wheels"]
    expect_wheels(lock, "x86_64-pc-windows-msvc", "3.14")
    with pytest.raises(SystemExit, match=r"tiny has no wheel for Python 3\.14 on x86_64-apple"):
        expect_wheels(lock, "x86_64-apple-darwin", "3.14")
