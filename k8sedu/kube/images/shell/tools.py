r"""The BusyBox commands that are useful for inspecting a container.

    ls /data          cat /data/page       echo hello > /data/page      rm /data/page
    env               hostname             ps                           kill 7

Each command is a function of the container's state and the arguments, and returns exactly what the
real command prints. `text_tools` has the commands that only process text.

Source: what BusyBox prints; POSIX, "Utilities".
Left out: most options, which are ignored.
"""

from collections.abc import Callable, Mapping
from functools import partial

from k8sedu.kube.images.file_modes import READ, RUN, WRITE, may_run
from k8sedu.kube.images.inside import Inside, Output, Process
from k8sedu.kube.images.known_images.systems import user_of
from k8sedu.kube.images.shell import redis
from k8sedu.kube.images.shell.archives import tar
from k8sedu.kube.images.shell.entries import entry_of, link_target
from k8sedu.kube.images.shell.file_tools import FILE_TOOLS, refusal
from k8sedu.kube.images.shell.listing_tools import LISTING_TOOLS
from k8sedu.kube.images.shell.script_dialects import Dialect
from k8sedu.kube.images.shell.system_tools import SYSTEM_TOOLS
from k8sedu.kube.images.shell.text_conditions import Condition, expr
from k8sedu.kube.images.shell.text_filters import FILTERS
from k8sedu.kube.images.shell.text_times import date, sleep
from k8sedu.kube.images.shell.text_tools import TEXT_TOOLS, options
from k8sedu.kube.images.shell.user_tools import USERS, name_of, show_id, whoami
from k8sedu.kube.kubelet.volumes import ReadOnlyError, check_mount

type Tool = Callable[[Inside, list[str]], Output]
RELOADED = {"httpd", "httpd-foreground", "nginx"}
"""Servers that read their configuration again after SIGHUP."""


def run_tool(name: str, inside: Inside, words: list[str]) -> Output:
    """Run one of the `TOOLS`. If it may not change a file, its error message names that file."""
    try:
        return TOOLS[name](inside, words)
    except ReadOnlyError as error:
        return Output(error=f"{refusal(name, inside, words, error)}\n", code=1)


# -- conditions ------------------------------------------------------------------------------------


def condition(name: str, dialect: Dialect, inside: Inside, words: list[str]) -> Output:
    """Evaluate `test`, `[ … ]` or `[[ … ]]` as a certain shell does."""
    return Condition(name, dialect, partial(_evaluate_unary_test, inside)).run(words)


def _evaluate_unary_test(inside: Inside, operator: str, word: str) -> bool:
    """Evaluate a test of one word, which is a string or a file name."""
    if operator in {"-n", "-z"}:
        return bool(word) if operator == "-n" else not word
    entry = entry_of(inside, word)
    if entry is None:
        return False
    is_file = entry.kind == "-"
    match operator:
        case "-r":
            return inside.may(word, READ)
        case "-w":
            return _is_writable(inside, word)
        case "-x" if is_file:
            return may_run(inside.files, inside.site, inside.path(word))
        case "-x":
            return inside.may(word, RUN)
        case "-L" | "-h":
            return bool(link_target(inside, word))
    # Every other test, such as `-e`, holds because the file exists.
    return {"-d": not is_file, "-f": is_file, "-s": entry.size_bytes > 0}.get(operator, True)


def _is_writable(inside: Inside, word: str) -> bool:
    try:
        check_mount(inside.site, inside.path(word))
    except ReadOnlyError:
        return False
    return inside.may(word, WRITE)


# -- time, processes, names ------------------------------------------------------------------------


def list_variables(inside: Inside) -> Output:
    """Print all environment variables."""
    return Output(_join_lines([f"{name}={text}" for name, text in inside.environment.items()]))


def _run_printenv(inside: Inside, words: list[str]) -> Output:
    """Print the values of the given environment variables. Missing ones are skipped."""
    if not words:
        return list_variables(inside)
    values = [inside.environment[name] for name in words if name in inside.environment]
    return Output(_join_lines(values), code=int(len(values) < len(words)))


def _run_hostname(inside: Inside, words: list[str]) -> Output:
    letters = options(words)[0]
    pod = inside.site.pod
    name = inside.environment.get("HOSTNAME", pod.name)
    if "f" in letters and pod.spec.subdomain and "." not in name:
        name = f"{name}.{pod.spec.subdomain}.{pod.namespace or 'default'}.svc.cluster.local"
    if "s" in letters:
        name = name.partition(".")[0]
    return Output(f"{inside.address if 'i' in letters.lower() else name}\n")


def _run_ps(inside: Inside, words: list[str]) -> Output:
    """List the processes. The last one is `ps` itself, unless it is the container's own command."""
    is_listed = any(
        process.container == inside.site.container.name and _program_of(process) == "ps"
        for process in inside.processes
    )
    next_pid = 1 + max((process.pid for process in inside.processes), default=0)
    ps_process = Process(next_pid, " ".join(["ps", *words]))
    processes = inside.processes if is_listed else (*inside.processes, ps_process)
    rows = [
        f"{process.pid:>5} {_user_name(inside, process):<8}  0:00 {process.command}"
        for process in processes
    ]
    return Output(_join_lines(["PID   USER     TIME  COMMAND", *rows]))


def _user_name(inside: Inside, process: Process) -> str:
    pod, container, _ = inside.neighbours.get(process.container, inside.site)
    user = user_of(pod, container)
    return name_of(inside, USERS, user) or str(user)


def _program_of(process: Process) -> str:
    """Return the name of a process's program. Some servers change their command to a title such as
    `nginx: master process`.
    """
    first = next(iter(process.command.split()), "")
    return first.rstrip(":").rpartition("/")[2]


def _run_kill(inside: Inside, words: list[str]) -> Output:
    """Send a signal to a process. The first process of a PID namespace ignores signals that it does
    not handle; that is why `kill -9 1` has no effect in a container.
    """
    pid = words[-1] if words else ""
    target = next((process for process in inside.processes if str(process.pid) == pid), None)
    if target is None:
        return Output(error=f"sh: can't kill pid {pid}: No such process\n", code=1)
    is_reload = bool({"-HUP", "-1"} & set(words)) and _program_of(target) in RELOADED
    is_ignored = is_reload or (target.pid == 1 and "-9" in words)
    return Output(killed="" if is_ignored else target.container)


def _run_killall(inside: Inside, words: list[str]) -> Output:
    program = words[-1] if words else ""
    target = next(
        (process for process in inside.processes if _program_of(process) == program), None
    )
    if target is None:
        return Output(error=f"killall: {program}: no process killed\n", code=1)
    # Signal 0 only tests whether the process exists.
    return Output() if "-0" in words else _run_kill(inside, [*words[:-1], str(target.pid)])


def _run_mysql(inside: Inside, words: list[str]) -> Output:
    """Connect to MySQL. The simulation has no SQL, so a statement succeeds without a result."""
    if "-e" in words or "TERM" not in inside.environment:
        return Output()
    return Output(error="this simulation connects to MySQL, but runs no statements\n")


def _join_lines(texts: list[str]) -> str:
    return "".join(f"{text}\n" for text in texts)


TOOLS: Mapping[str, Tool] = {
    **TEXT_TOOLS,
    **FILTERS,
    **FILE_TOOLS,
    **LISTING_TOOLS,
    **SYSTEM_TOOLS,
    ":": lambda *_: Output(),
    "[": partial(condition, "[", Dialect()),
    "[[": partial(condition, "[[", Dialect()),
    "date": date,
    "expr": expr,
    "false": lambda *_: Output(code=1),
    "hostname": _run_hostname,
    "id": show_id,
    "kill": _run_kill,
    "killall": _run_killall,
    "printenv": _run_printenv,
    "ps": _run_ps,
    "mysql": _run_mysql,
    "redis-cli": redis.client,
    "pwd": lambda inside, _: Output(f"{inside.folder}\n"),
    "sleep": sleep,
    "tar": tar,
    "test": partial(condition, "test", Dialect()),
    "true": lambda *_: Output(),
    "whoami": whoami,
}
"""Name → the function that runs it."""
