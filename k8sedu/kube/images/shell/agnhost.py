r"""`agnhost`, the test image of Kubernetes, which has a program for each task: `mounttest` shows
what a volume looks like from inside, `netexec` is a web server, and `pause` does nothing.

    args: [mounttest, --fs_type=/cache, --file_mode=/etc/key/password]

Source: kubernetes, test/images/agnhost/README.md.
Left out: the programs that are not in `COMMANDS` or `SERVERS`.
"""

from collections.abc import Callable, Mapping

from k8sedu.kube.api.times import TimeError, duration_ms
from k8sedu.kube.images.file_modes import mode_of, owner_of, text_of
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.builtin_commands import Interpreter
from k8sedu.kube.kubelet.volumes import ReadOnlyError, locate_container_path

type Options = Mapping[str, str]
PORTS = {
    "guestbook": 80,
    "netexec": 8080,
    "nettest": 8080,
    "serve-hostname": 9376,
    "test-webserver": 80,
}
"""Web server → its usual port."""
SERVERS = {*PORTS, "pause", "porter"}
NEW_FILE = "mount-tester new file\n"
RETRY_INTERVAL_S = 2
"""The interval at which `--file_content_in_loop` reads the file."""
DEFAULT_RETRY_TIME_S = 180
"""For how long `--file_content_in_loop` reads the file, unless `--retry_time` is given."""
DEFAULT_LOG_LINES = 10
DEFAULT_LOG_DURATION_S = 1


def options_of(words: list[str]) -> dict[str, str]:
    """Map the name of each option to its value.

    >>> options_of(["--file_mode=/a", "--retry_time", "3", "--quiet"])
    {'file_mode': '/a', 'retry_time': '3', 'quiet': ''}
    """
    options = dict[str, str]()
    name = ""
    for word in words:
        if word.startswith("--"):
            name, _, value = word[2:].partition("=")
            options[name] = value
        elif name and not options[name]:
            options[name] = word
    return {name: value for name, value in options.items() if name}


# -- mounttest -------------------------------------------------------------------------------------


def _describe_mount_type(inside: Inside, path: str) -> str:
    location = locate_container_path(inside.site, inside.path(path).rstrip("/"))
    in_memory = location.place.in_memory or location.place.scope == "object"
    # 61267 is 0xEF53, the magic number of ext4.
    return f'mount type of "{path}": {"tmpfs" if in_memory else "61267"}'


def _describe_mode(inside: Inside, path: str, *, includes_type: bool) -> str | None:
    is_folder = inside.read(path) is None
    if is_folder and not inside.has_folder(path):
        return None
    mode = mode_of(inside.files, inside.site, inside.path(path), is_folder=is_folder)
    if not includes_type:
        return f'perms of file "{path}": {text_of(mode & 0o777)}'
    kind = "d" if is_folder else ""
    if mode & 0o2000:  # setgid
        kind += "g"
    if mode & 0o1000:  # sticky
        kind += "t"
    return f'mode of file "{path}": {text_of(mode & 0o777, kind or "-")}'


def _describe_owner(inside: Inside, path: str) -> str | None:
    user, group = owner_of(inside.site, inside.path(path))
    return f'owner UID of "{path}": {user}\nowner GID of "{path}": {group}'


def _describe_content(inside: Inside, path: str) -> str | None:
    text = inside.read(path)
    return None if text is None else f'content of file "{path}": {text}'


def _create_test_file(inside: Inside, path: str, mode: int) -> str | None:
    absolute_path = inside.path(path)
    try:
        inside.files.write(inside.site, absolute_path, NEW_FILE)
    except ReadOnlyError:
        return None
    location = locate_container_path(inside.site, absolute_path)
    inside.files.modes[location.place, location.path] = mode
    return _describe_content(inside, path)


CHECKS: Mapping[str, Callable[[Inside, str], str | None]] = {
    "fs_type": _describe_mount_type,
    "new_file_0644": lambda inside, path: _create_test_file(inside, path, 0o644),
    "new_file_0666": lambda inside, path: _create_test_file(inside, path, 0o666),
    "new_file_0660": lambda inside, path: _create_test_file(inside, path, 0o660),
    "new_file_0777": lambda inside, path: _create_test_file(inside, path, 0o777),
    "file_mode": lambda inside, path: _describe_mode(inside, path, includes_type=True),
    "file_perm": lambda inside, path: _describe_mode(inside, path, includes_type=False),
    "file_owner": _describe_owner,
    "file_content": _describe_content,
}
"""Option → the function that returns its output, or None if the file cannot be accessed. mounttest
runs them in this order.
"""


def _run_mounttest(script: Interpreter, inside: Inside, words: list[str]) -> Output:
    options = options_of(words)
    text = ""
    failures = 0
    for name, check in CHECKS.items():
        if options.get(name):  # the value of each option is a path
            line = check(inside, options[name])
            if line is None:
                failures += 1
                line = f'error from Stat("{options[name]}"): no such file or directory'
            text += f"{line}\n"
    if path := options.get("file_content_in_loop"):
        _read_in_loop(script, path, options)
    return Output(text, code=1 if failures else 0)


def _read_in_loop(script: Interpreter, path: str, options: Options) -> None:
    """Read a file repeatedly, for as long as the options specify.

    Only a script can pause, so this inserts a shell loop around the helper command `agnhost read`.
    """
    retry_time = options.get("retry_time", "")
    retry_s = int(retry_time) if retry_time.isdecimal() else DEFAULT_RETRY_TIME_S
    rounds = retry_s // RETRY_INTERVAL_S
    stops_on_match = options.get("break_on_expected_content", "true") != "false"
    on_success = " && exit 0" if stops_on_match else ""
    script.stack.insert(
        f"for round in $(seq {rounds}); do agnhost read {path}{on_success};"
        f" sleep {RETRY_INTERVAL_S}; done; exit {1 if stops_on_match else 0}"
    )


def _read_test_file(_: Interpreter, inside: Inside, words: list[str]) -> Output:
    """Read a file once. The command succeeds only if mounttest has written the file."""
    if not words:
        return Output(error='Error: "read" needs the path of a file\n', code=1)
    line = _describe_content(inside, words[0])
    if line is None:
        problem = f"open {words[0]}: no such file or directory"
        return Output(f"Error reading file {words[0]}: {problem}, retrying\n", code=1)
    return Output(f"{line}\n", code=int(inside.read(words[0]) != NEW_FILE))


# -- other programs --------------------------------------------------------------------------------


def _generate_logs(script: Interpreter, _: Inside, words: list[str]) -> Output:
    """Print a number of lines about requests that never happened."""
    options = options_of(words)
    try:
        lines = max(1, int(options.get("log-lines-total") or DEFAULT_LOG_LINES))
        seconds = duration_ms(options.get("run-duration") or f"{DEFAULT_LOG_DURATION_S}s") / 1000
    except TimeError, ValueError:
        return Output(error="Error: invalid argument for a flag\n", code=1)
    script.stack.insert(
        f"for line in $(seq 0 {lines - 1}); do agnhost log $line; sleep {seconds / lines:.3f}; done"
    )
    return Output()


def _print_log_line(_: Interpreter, __: Inside, words: list[str]) -> Output:
    """Print one line of `logs-generator`. The arithmetic only makes the lines look random."""
    number = int(words[0]) if words and words[0].isdecimal() else 0
    method = ("GET", "PUT", "POST")[number % 3]
    pod = f"{number * 7919 % 46656:04x}"
    return Output(
        f"logs_generator.go:76] {number} {method} /api/v1/namespaces/default/pods/{pod}"
        f" {200 + number * 31 % 400}\n"
    )


def _run_nonewprivs(_: Interpreter, inside: Inside, __: list[str]) -> Output:
    """Print the ID of the user that a program with the setuid bit runs as."""
    pod_context = inside.site.pod.spec.security_context
    container_context = inside.site.container.security_context
    context = {**(pod_context or {}), **(container_context or {})}
    user = context.get("runAsUser") or 0
    return Output(
        f"Effective uid: {user if context.get('allowPrivilegeEscalation') is False else 0}\n"
    )


COMMANDS: Mapping[str, Callable[[Interpreter, Inside, list[str]], Output]] = {
    "etc-hosts": lambda _, inside, __: Output(inside.read("/etc/hosts") or ""),
    "log": _print_log_line,
    "logs-generator": _generate_logs,
    "mounttest": _run_mounttest,
    "nonewprivs": _run_nonewprivs,
    "read": _read_test_file,
}
"""Program → its function. `log` and `read` are helpers for the shell loops that others insert."""


def run_agnhost(script: Interpreter, inside: Inside, words: list[str]) -> Output | None:
    """Run `agnhost`, with its name as the first word. Return None for a server, which runs until it
    is stopped.
    """
    command = words[1] if len(words) > 1 else "pause"
    if command == "entrypoint-tester":
        return Output(f"[{' '.join(words)}]\n")
    if command in SERVERS:
        return None
    run = COMMANDS.get(command)
    if run is None:
        return Output(error=f'Error: unknown command "{command}" for "app"\n', code=1)
    return run(script, inside, words[2:])
