"""The real programs that a few tasks need: which are missing, and how to run one.

k8sedu does not imitate Helm, Kustomize or etcdctl, because an imitation would teach its own quirks.
"""

import os
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from importlib.util import find_spec
from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.host.installing import PROGRAMS, install_hint_for_packages, install_hint_for_program
from k8sedu.kube.practice.attempt import Output
from k8sedu.kube.practice.task import Inspection, Task, TaskError
from k8sedu.language import Words

GRPC = "grpcio"
"""The package with which the served etcd answers etcdctl."""
OVERRIDES = (
    "HELM_KUBEAPISERVER",
    "HELM_KUBECONTEXT",
    "HELM_KUBETOKEN",
    "HELM_KUBECAFILE",
    "HELM_KUBETLS_SERVER_NAME",
    "HELM_KUBEASUSER",
    "HELM_KUBEASGROUPS",
    "HELM_NAMESPACE",
    "HELM_DRIVER",
    "ETCDCTL_ENDPOINTS",
    "ETCDCTL_CACERT",
    "ETCDCTL_CERT",
    "ETCDCTL_KEY",
    "ETCDCTL_USER",
    "ETCDCTL_PASSWORD",
    "ETCDCTL_DISCOVERY_SRV",
)
"""The variables that override the kubeconfig, or that name a real etcd."""
TIMEOUT_S = 60
MAX_FOLDER_BYTES = 64 * 2**20
"""How much of a student's folder is read."""


def missing_programs(task: Task) -> list[str]:
    """Return what a task needs and this machine lacks."""
    missing = [name for name in task.programs if shutil.which(name) is None]
    if "etcdctl" in task.programs and find_spec("grpc") is None:
        missing.append(GRPC)
    return missing


def how_to_get(program: str) -> Words:
    """Return a sentence that says how to install a missing program on this machine."""
    if program == GRPC:
        advice = install_hint_for_packages(GRPC)
    elif program in PROGRAMS:
        advice = install_hint_for_program(program)
    else:
        return Words(f"{program} is not on the PATH.", f"PATH 中找不到 {program}。")
    return Words(f"To get {program}: {advice}", f"安装 {program} 的方法：{advice}")


def require_programs(task: Task) -> None:
    """Make sure that a task can run on this machine.

    Raises:
        TaskError: a program is missing.
    """
    for program in missing_programs(task):
        advice = how_to_get(program)
        refusal = Words(
            f"this task needs {program}, which is not installed. {advice.en}",
            f"这道题需要 {program}，但它还没有安装。{advice.zh}",
        )
        raise TaskError(refusal.in_())


def strip_client_settings(environment: Mapping[str, str]) -> dict[str, str]:
    """Return an environment without the variables that send helm or etcdctl to a real cluster."""
    return {name: text for name, text in environment.items() if name not in OVERRIDES}


def run_program(command: str, *, folder: Path, home: Path) -> Output:
    """Run a command in a folder, without a shell. `home` is a private folder for the program's
    caches; the file `kubeconfig` in it names the only cluster that the program can reach.
    """
    program, *arguments = shlex.split(command)
    environment = {
        **strip_client_settings(os.environ),
        "KUBECONFIG": str(home / "kubeconfig"),
        "KUBECACHEDIR": str(home / "cache"),
        "KUBERC": "off",
        "ETCDCTL_API": "3",  # etcdctl 3.3, which Ubuntu 22.04 has, defaults to the old API
    }
    try:
        process = subprocess.run(
            [shutil.which(program) or program, *arguments],
            cwd=folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=TIMEOUT_S,
            check=False,
        )
    except subprocess.TimeoutExpired:
        return Output("", f"{program} did not finish within {TIMEOUT_S} seconds")
    except OSError as error:
        return Output("", f"cannot start {program}: {error.strerror}")
    if process.returncode == 0:
        return Output(process.stdout)
    return Output(
        process.stdout, " ".join(process.stderr.split()) or f"exit code {process.returncode}"
    )


def run_inspection(inspection: Inspection, files: Mapping[str, bytes]) -> Output:
    """Run an inspection in a temporary copy of the student's files."""
    with tempfile.TemporaryDirectory(prefix="k8sedu-", ignore_cleanup_errors=True) as name:
        home = Path(name).resolve()
        folder = home / "copy"
        write_folder(folder, {**files, **inspection.files})
        output = run_program(inspection.command, folder=folder, home=home)
    return output._replace(error=output.error.replace(f"{folder}{os.sep}", ""))


def write_folder(folder: Path, files: Mapping[str, str | bytes], *, private: bool = False) -> None:
    """Write files, each at its path in a folder."""
    folder.mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(folder / name, content, private=private)


def read_folder(folder: Path) -> dict[str, bytes]:
    """Return path → content for the files in a folder. Unreadable files are left out, and so are
    the largest ones if the folder is too large.
    """
    sizes: dict[Path, int] = {}
    for path in folder.rglob("*"):
        with suppress(OSError):
            if path.is_file():
                sizes[path] = path.stat().st_size
    files: dict[str, bytes] = {}
    remaining_bytes = MAX_FOLDER_BYTES
    for path in sorted(sizes, key=sizes.__getitem__):
        remaining_bytes -= sizes[path]
        if remaining_bytes < 0:
            break
        with suppress(OSError):
            files[path.relative_to(folder).as_posix()] = path.read_bytes()
    return files
