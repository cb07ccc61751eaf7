"""Tests for starting the student's own shell, in a terminal and with piped input."""

import os
import re
import select
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest
from support.needs import case_needing, path_of

from k8sedu.course.practice import shells

PATIENCE_S = 120
PRACTICE = [sys.executable, "-m", "k8sedu", "practice", "undo", "--seed", "1"]
POSIX_SETTINGS = (
    "export KUBECONFIG=mine HELM_KUBEAPISERVER=mine\nalias kubectl=false\nMINE=read\nPS1='mine> '\n"
)
SETTINGS = {
    "bash": (".bashrc", POSIX_SETTINGS),
    "zsh": (".zshrc", POSIX_SETTINGS),
    "dash": (".shrc", POSIX_SETTINGS),
    "fish": (
        ".config/fish/config.fish",
        "set -x KUBECONFIG mine\nset -x HELM_KUBEAPISERVER mine\nset MINE read\n"
        "function fish_prompt; echo 'mine> '; end\n",
    ),
    "pwsh": (
        ".config/powershell/profile.ps1",
        "$Env:KUBECONFIG = $Env:HELM_KUBEAPISERVER = 'mine'\n$MINE = 'read'\nfunction prompt { 'mine> ' }\n",
    ),
}
"""Shell → a student's own startup file, and its text."""


@pytest.mark.parametrize(
    ("environment", "is_windows", "kind"),
    [
        ({"SHELL": "/bin/zsh"}, False, "zsh"),
        ({"SHELL": "/bin/tcsh"}, False, "bash"),
        ({}, False, "bash"),
        ({}, True, "powershell"),
        ({"PROMPT": "$P$G"}, True, "cmd"),
    ],
)
def test_the_students_shell_is_chosen(
    monkeypatch: pytest.MonkeyPatch, environment: dict[str, str], is_windows: bool, kind: str
) -> None:
    """An unknown shell is replaced by the system's usual one."""
    monkeypatch.setattr("shutil.which", lambda name: name)
    monkeypatch.setattr(shells, "is_windows", lambda: is_windows)
    assert shells.own_shell(environment).kind == kind


def environment_of(shell: str, home: Path) -> dict[str, str]:
    """Return the environment of a student who uses a shell, and has no kubectl."""
    program = path_of(shell)
    tools = home / "tools"
    tools.mkdir()
    for tool in ("cat", "uname", "mkdir", "dirname"):
        (tools / tool).symlink_to(shutil.which(tool) or tool)
    own = {"SHELL": program, "HOME": str(home), "PATH": str(tools), "ENV": str(home / ".shrc")}
    own |= {"POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off"}
    kept = {name: value for name, value in os.environ.items() if name.startswith("PYTHON")}
    return {**kept, **own, "TERM": "dumb", "LANG": "C.UTF-8", "K8SEDU_HOME": str(home)}


def read_some(terminal: int, *, wait_s: float) -> bytes:
    """Return the next output of a terminal, or nothing if there is none in time."""
    new = os.read(terminal, 4096) if select.select([terminal], [], [], wait_s)[0] else b""
    # PowerShell asks for the cursor's position, and waits for the answer.
    os.write(terminal, b"\x1b[1;1R" * new.count(b"\x1b[6n"))
    return new


def read_until(terminal: int, *texts: str) -> None:
    """Read from a terminal until some texts have appeared in this order."""
    pattern = b".*".join(re.escape(text.encode()) for text in texts)
    deadline_s = time.monotonic() + PATIENCE_S
    seen = b""
    while not re.search(pattern, seen, re.DOTALL):
        assert time.monotonic() < deadline_s, seen
        seen += read_some(terminal, wait_s=1)


@pytest.mark.parametrize("shell", [case_needing(shell) for shell in SETTINGS])
def test_a_shell_in_a_terminal(shell: str, home: Path) -> None:
    """The student's startup file is read and stays as it is, but it cannot redirect a client."""
    environment = environment_of(shell, home)
    name, text = SETTINGS[shell]
    (home / name).parent.mkdir(parents=True, exist_ok=True)
    (home / name).write_text(text, encoding="utf-8")
    scope = "Env:" if shell == "pwsh" else ""
    terminal, inner = os.openpty()
    termios = pytest.importorskip("termios")
    termios.tcsetwinsize(inner, (50, 200))  # PowerShell cannot edit a line of width 0
    login = "import os, sys; os.login_tty(0); os.execv(sys.argv[1], sys.argv[1:])"
    with subprocess.Popen(
        [sys.executable, "-c", login, *PRACTICE], stdin=inner, env=environment
    ) as process:
        try:
            read_until(terminal, "(undo) mine>")
            for line, expected in (
                ("echo $MINE-it", "read-it"),
                (f"echo ${scope}KUBECONFIG", "/kubeconfig"),
                (f'echo "helm=${scope}HELM_KUBEAPISERVER,"', "helm=,"),
                ("k get deployments -o name", "deployment.apps/shop"),
                ("hint", "rollout undo"),
            ):
                os.write(terminal, f"{line}\r".encode())
                read_until(terminal, expected, "(undo) mine>")
            os.write(terminal, b"quit\r")
            deadline_s = time.monotonic() + PATIENCE_S
            while process.poll() is None and time.monotonic() < deadline_s:
                read_some(terminal, wait_s=0.1)
            assert process.poll() == 0
        finally:
            process.terminate()
            os.close(terminal)
            os.close(inner)
    assert (home / name).read_text(encoding="utf-8") == text


@pytest.mark.needs("bash")
def test_piped_lines_share_one_shell(home: Path) -> None:
    """Variables, here-documents and pipes work, so a dry run creates nothing."""
    session = """\
export do="--dry-run=client -o yaml"
kubectl run draft --image=nginx $do > draft.yaml
cat draft.yaml
k exec nobody -- wget -O - shop
k get pod draft || echo missing
cat <<EOF | k apply -f -
{apiVersion: v1, kind: ConfigMap, metadata: {name: piped}}
EOF
quit
echo too late
"""
    environment = environment_of("bash", home)
    done = subprocess.run(
        PRACTICE, input=session, env=environment, capture_output=True, encoding="utf-8", check=True
    )
    assert "kind: Pod" in done.stdout
    assert done.stdout.splitlines()[-2:] == ["missing", "configmap/piped created"]
