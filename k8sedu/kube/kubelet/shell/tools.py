r"""The BusyBox commands that are useful for inspecting a container.

    ls /data          cat /data/page       echo hello > /data/page      rm /data/page
    env               hostname             ps                           kill 7

Each command is a function of the container's state and the arguments, and returns exactly what the
real command prints. `text_tools` has the commands that only process text.

Source: what BusyBox prints; POSIX, "Utilities".
Left out: most options, which are ignored.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from typing import TypeAlias

from k8sedu.kube.api.times import TimeError, as_date_form, as_date_prints, duration_ms, to_ms
from k8sedu.kube.kubelet.file_modes import mode_of, owner_of, text_of
from k8sedu.kube.kubelet.known_images.systems import security_of
from k8sedu.kube.kubelet.shell import redis
from k8sedu.kube.kubelet.shell.archives import tar
from k8sedu.kube.kubelet.shell.expansion import Scope, calculate
from k8sedu.kube.kubelet.shell.script import ScriptError
from k8sedu.kube.kubelet.shell.shell import Inside, Output, Process, tell_missing_folder
from k8sedu.kube.kubelet.shell.system_tools import SYSTEM_TOOLS
from k8sedu.kube.kubelet.shell.text_filters import FILTERS
from k8sedu.kube.kubelet.shell.text_tools import TEXT_TOOLS, options, pattern
from k8sedu.kube.kubelet.volumes import ReadOnlyError, spot_of

Tool: TypeAlias = Callable[[Inside, list[str]], Output]
TERMINAL_WIDTH = 80
RELOADED = {"httpd", "httpd-foreground", "nginx"}
"""Servers that read their configuration again after SIGHUP."""
FOR_EVER, DAY_MS = {"infinity", "inf"}, 86_400_000
REFUSALS: Mapping[str, str] = {
    "cp": "can't create '{}'",
    "mkdir": "can't create directory '{}'",
    "mv": "can't rename '{}'",
    "rm": "can't remove '{}'",
    "sed": "can't create temp file '{}XXXXXX'",
    "sort": "can't open '{}'",
    "tar": "can't open '{}'",
}
"""Program → how it names a file that it may not change. The others print only the path."""


def run_tool(name: str, inside: Inside, words: list[str]) -> Output:
    """Run one of the `TOOLS`. If it may not change a file, its error message names that file."""
    try:
        return TOOLS[name](inside, words)
    except ReadOnlyError as error:
        culprit = REFUSALS.get(name, "{}").format(inside.as_typed(error.path, words))
        return Output(error=f"{name}: {culprit}: {error.why}\n", code=1)


# -- files -----------------------------------------------------------------------------------------


def _ls(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    texts, errors = list[str](), list[str]()
    if "R" in letters:
        inner = (each for path in paths or ["."] for each in inside.walk(path))
        paths = [path for path in inner if path in paths or inside.has_folder(path)]
    for path in paths or ["."]:
        if inside.has_folder(path):
            is_listed = "l" in letters
            names = [
                name for name in inside.names(path) if "a" in letters or not name.startswith("..")
            ]
            names = [".", ".."] * ("a" in letters and has_times(inside)) + names
            texts += [""] * (bool(texts) and has_times(inside))
            texts += [f"{path}:"] if len(paths) > 1 or "R" in letters else []
            if is_listed:
                texts += [f"total {4 * len(names)}"] if has_times(inside) else []
                texts += [_long(inside, f"{path}/{name}", name) for name in names]
                texts += _versions(inside, path) if "a" in letters else []
            elif inside.is_terminal and "TERM" in inside.environment and "1" not in letters:
                texts += in_columns(names)
            else:
                texts += names
        elif inside.read(path) is not None:
            texts.append(_long(inside, path, path) if "l" in letters else path)
        else:
            errors.append(f"ls: {path}: No such file or directory")
    return Output(_lines(texts), _lines(errors), int(bool(errors)))


def in_columns(names: list[str]) -> list[str]:
    """Return the lines in which `ls` shows names on a terminal, sorted from top to bottom.

    >>> in_columns(["bin", "dev", "etc"]), len(in_columns(["a" * 30] * 3))
    (['bin  dev  etc'], 2)
    """
    width = max(map(len, names), default=0) + 2
    count = -(-len(names) // max(TERMINAL_WIDTH // width, 1))
    rows = (names[place::count] for place in range(count))
    return ["".join(name.ljust(width) for name in row).rstrip() for row in rows]


def has_times(inside: Inside) -> bool:
    """Return whether files have modification times, as they do in a served cluster."""
    return inside.files.now_ms is not None


def _versions(inside: Inside, path: str) -> list[str]:
    """Return the lines of `ls -l` for two hidden entries of a volume from API objects: the folder
    with the current version of the files, and the link to that folder.
    """
    spot = spot_of(inside.site, inside.path(path).rstrip("/"))
    if not has_times(inside) or spot.place.scope != "object" or spot.path.strip("/"):
        return []
    since_ms = _written_ms(inside, path)
    folder = as_date_form("..%Y_%m_%d_%H_%M_%S.1234567890", since_ms)
    when = as_date_form("%b %e %H:%M", since_ms)
    return [
        f"drwxr-xr-x    2 root     root          4096 {when} {folder}",
        f"lrwxrwxrwx    1 root     root     {len(folder):9} {when} ..data -> {folder}",
    ]


def _written_ms(inside: Inside, path: str) -> int:
    """Return the time when a file was last written. If that is not known, return the time when the
    Pod was created.
    """
    spot = spot_of(inside.site, inside.path(path).rstrip("/"))
    since = inside.site.pod.metadata.creation_timestamp
    times = inside.files.times
    folder_ms = times.get((spot.place, f"{spot.path}/"), to_ms(since) if since else 0)
    return times.get((spot.place, spot.path), folder_ms)


def _long(inside: Inside, path: str, name: str) -> str:
    """Return the line of `ls -l`."""
    text, whole = inside.read(path), inside.path(path)
    mode = mode_of(inside.files, inside.site, whole, is_folder=text is None)
    form = f"{text_of(mode)}    1" if text is not None else f"{text_of(mode, 'd')}    2"
    size = 4096 if text is None else len(text.encode(errors="surrogateescape"))
    if not has_times(inside):
        return f"{form} {_owners(inside, path)} {size:9} {name}"
    when = as_date_form("%b %e %H:%M", _written_ms(inside, path))
    spot = spot_of(inside.site, whole.rstrip("/") or "/")
    if spot.place.scope == "object" and text is not None and "/" not in spot.path.strip("/"):
        target = f"..data/{name}"
        return f"lrwxrwxrwx    1 root     root     {len(target):9} {when} {name} -> {target}"
    user, group = owner_of(inside.site, whole)
    if spot.volume is not None and not spot.path.strip("/"):
        user = 0  # the kubelet has created the folder of the volume
    return f"{form} {user or 'root':<8} {group or 'root':<8} {size:9} {when} {name}"


def _owners(inside: Inside, path: str) -> str:
    """Return the user and group of a file in a cluster that is not served. The format must not
    change, because recorded runs contain it.
    """
    place = spot_of(inside.site, inside.path(path)).place.scope
    user, group, _ = _users(inside) if place in {"container", "pod"} else ("root", "root", ())
    group = (
        str((inside.site.pod.spec.security_context or {}).get("fsGroup") or group)
        if place == "pod"
        else group
    )
    return f"{user:<8} {group:<8}"


def _rm(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    errors = []
    for path in paths:
        if inside.read(path) is not None:
            inside.files.remove(inside.site, inside.path(path))
        elif not inside.has_folder(path) or not inside.path(path).strip("/"):
            errors += (
                [] if "f" in letters else [f"rm: can't remove '{path}': No such file or directory"]
            )
        elif "r" in letters.lower():
            for file in list(_all_in(inside, path)):
                inside.files.remove(inside.site, file)
        else:
            errors.append(f"rm: '{path}' is a directory")
    return Output(error=_lines(errors), code=int(bool(errors)))


def _all_in(inside: Inside, path: str) -> Iterator[str]:
    """Return all files in a folder and its subfolders."""
    whole = inside.path(path).rstrip("/")
    for name in inside.names(whole):
        inner = f"{whole}/{name}"
        if inside.files.read(inside.site, inner) is None:
            yield from _all_in(inside, inner)
        else:
            yield inner
    yield f"{whole}/"


def _touch(inside: Inside, words: list[str]) -> Output:
    for path in options(words)[1]:
        tell_missing_folder(inside, path)
        inside.files.write(inside.site, inside.path(path), inside.read(path) or "")
    return Output()


def _mkdir(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    there = [
        path
        for path in paths
        if "p" not in letters and (inside.has_folder(path) or inside.read(path) is not None)
    ]
    for path in paths:
        if "p" not in letters:
            tell_missing_folder(inside, path)
        if not inside.has_folder(path):
            inside.files.write(inside.site, f"{inside.path(path).rstrip('/')}/", "")
    return Output(
        error=_lines([f"mkdir: can't create directory '{path}': File exists" for path in there]),
        code=int(bool(there)),
    )


def _cp(inside: Inside, words: list[str]) -> Output:
    """Copy a file. `mv` also calls this, and then removes the original."""
    letters, paths = options(words)
    if len(paths) < 2:
        return Output(error="cp: missing file operand\n", code=1)
    errors, into, is_whole = list[str](), paths[-1], bool(set("ra") & set(letters.lower()))
    for path in paths[:-1]:
        whole = inside.path(path).rstrip("/")
        sources = (
            [whole]
            if inside.read(path) is not None
            else list(_all_in(inside, path))
            if is_whole and inside.has_folder(path)
            else []
        )
        to = f"{into.rstrip('/')}/{whole.rpartition('/')[2]}" if inside.has_folder(into) else into
        errors += [] if sources else [f"cp: can't stat '{path}': No such file or directory"]
        if sources:
            tell_missing_folder(inside, to)
        for source in sources:
            inside.files.write(
                inside.site, inside.path(to + source[len(whole) :]), inside.read(source) or ""
            )
    return Output(error=_lines(errors), code=int(bool(errors)))


def _mv(inside: Inside, words: list[str]) -> Output:
    result = _cp(inside, ["-r", *words])
    if result.code:
        return result._replace(error=result.error.replace("cp: can't stat", "mv: can't rename"))
    return _rm(inside, ["-rf", *options(words)[1][:-1]])


def _tee(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    for path in paths:
        tell_missing_folder(inside, path)
        before = (inside.read(path) or "") if "a" in letters else ""
        inside.files.write(inside.site, inside.path(path), before + inside.given)
    return Output(inside.given)


def _expr(_: Inside, words: list[str]) -> Output:
    """Evaluate an expression such as `expr $i + 1`, which scripts used before `$((…))` existed."""
    try:
        value = calculate(" ".join(words), Scope({}, run=str))
    except ScriptError:
        return Output(error="expr: syntax error\n", code=2)
    return Output(f"{value}\n", code=int(not value))


# -- conditions ------------------------------------------------------------------------------------


def _test(inside: Inside, words: list[str]) -> Output:
    """Evaluate `test`, `[ … ]` and `[[ … ]]`."""
    asked = words[:-1] if words[-1:] in (["]"], ["]]"]) else words
    return Output(code=int(not _holds(inside, asked)))


def _holds(inside: Inside, words: list[str]) -> bool:
    for signs, joins in ((("-o", "||"), any), (("-a", "&&"), all)):
        if (
            place := next((place for place in range(1, len(words) - 1) if words[place] in signs), 0)
        ) > 0:
            return joins([_holds(inside, words[:place]), _holds(inside, words[place + 1 :])])
    if words[:1] == ["!"]:
        return not _holds(inside, words[1:])
    if len(words) == 3:
        return _compares(words[0], words[1], words[2])
    return _is(inside, words[0], words[1]) if len(words) == 2 else words not in ([], [""])


def _is(inside: Inside, sign: str, word: str) -> bool:
    """Evaluate a test of one word, which is a string or a file name."""
    if sign in {"-n", "-z"}:
        return (word != "") is (sign == "-n")
    text = inside.read(word)
    return {
        "-d": inside.has_folder(word) and text is None,
        "-f": text is not None,
        "-s": bool(text),
    }.get(sign, text is not None or inside.has_folder(word))


def _compares(left: str, sign: str, right: str) -> bool:
    if sign == "=~":
        return pattern(right).search(left) is not None
    if sign in {"=", "==", "!=", "<", ">"}:
        return {"!=": left != right, "<": left < right, ">": left > right}.get(sign, left == right)
    first, second = (
        int(operand) if re.fullmatch(r"\s*-?\d{1,18}\s*", operand) else 0
        for operand in (left, right)
    )
    return {
        "-eq": first == second,
        "-ne": first != second,
        "-lt": first < second,
        "-le": first <= second,
        "-gt": first > second,
        "-ge": first >= second,
    }.get(sign, False)


# -- time, processes, names ------------------------------------------------------------------------


def sleeps_ms(word: str) -> int | None:
    """Return how long `sleep` takes. A number without a unit means seconds.

    >>> sleeps_ms("1.5"), sleeps_ms("2m"), sleeps_ms("1d"), sleeps_ms("infinity")
    (1500, 120000, 86400000, None)

    Raises:
        TimeError: the word is not a valid time.
    """
    if re.fullmatch(r"\d{1,5}d", word):
        return int(word[:-1]) * DAY_MS
    return None if word in FOR_EVER else duration_ms(word + "s" * word.replace(".", "").isdecimal())


def _sleep(_: Inside, words: list[str]) -> Output:
    if not words:
        return Output(error="sleep: missing operand\n", code=1)
    durations: list[int | None] = []
    for word in words:
        try:
            durations.append(sleeps_ms(word))
        except TimeError:
            return Output(error=f"sleep: invalid number '{word}'\n", code=1)
    return Output(takes_ms=None if None in durations else sum(filter(None, durations)))


def _date(inside: Inside, words: list[str]) -> Output:
    form = next((word[1:] for word in words if word.startswith("+")), "")
    form = (
        "%Y-%m-%dT%H:%M:%S+00:00"
        if any(word.startswith(("-I", "--iso")) for word in words)
        else form
    )
    if form:  # a served cluster recognizes only the usual format, and shifts it on its way out
        return Output(f"{as_date_form(form, inside.now_ms + inside.files.clock_ms)}\n")
    return Output(f"{as_date_prints(inside.now_ms)}\n")


def list_variables(inside: Inside) -> Output:
    """Print all environment variables."""
    return Output(_lines([f"{name}={text}" for name, text in inside.environment.items()]))


def _printenv(inside: Inside, words: list[str]) -> Output:
    """Print the values of the given environment variables. Missing ones are skipped."""
    if not words:
        return list_variables(inside)
    values = [inside.environment[name] for name in words if name in inside.environment]
    return Output(_lines(values), code=int(len(values) < len(words)))


def _hostname(inside: Inside, words: list[str]) -> Output:
    is_address = "i" in options(words)[0].lower()
    return Output(
        f"{inside.address if is_address else inside.environment.get('HOSTNAME', inside.site.pod.name)}\n"
    )


def _ps(inside: Inside, words: list[str]) -> Output:
    """List the processes. The last one is `ps` itself, unless it is the container's own command."""
    user = _users(inside)[0]
    is_listed = any(
        process.container == inside.site.container.name and _program_of(process) == "ps"
        for process in inside.processes
    )
    own = Process(
        1 + max((process.pid for process in inside.processes), default=0), " ".join(["ps", *words])
    )
    listed = inside.processes if is_listed else (*inside.processes, own)
    return Output(
        _lines(
            [
                "PID   USER     TIME  COMMAND",
                *(f"{process.pid:>5} {user:<8}  0:00 {process.command}" for process in listed),
            ]
        )
    )


def _program_of(process: Process) -> str:
    """Return the name of a process's program. Some servers change their command to a title such as
    `nginx: master process`.
    """
    first = next(iter(process.command.split()), "")
    return first.rstrip(":").rpartition("/")[2]


def _kill(inside: Inside, words: list[str]) -> Output:
    """Send a signal to a process. The first process of a PID namespace ignores signals that it does
    not handle; that is why `kill -9 1` has no effect in a container.
    """
    wanted = words[-1] if words else ""
    target = next((process for process in inside.processes if str(process.pid) == wanted), None)
    if target is None:
        return Output(error=f"sh: can't kill pid {wanted}: No such process\n", code=1)
    is_reload = bool({"-HUP", "-1"} & set(words)) and _program_of(target) in RELOADED
    is_ignored = is_reload or (target.pid == 1 and "-9" in words)
    return Output(killed="" if is_ignored else target.container)


def _killall(inside: Inside, words: list[str]) -> Output:
    wanted = words[-1] if words else ""
    target = next((process for process in inside.processes if _program_of(process) == wanted), None)
    if target is None:
        return Output(error=f"killall: {wanted}: no process killed\n", code=1)
    return Output() if "-0" in words else _kill(inside, [*words[:-1], str(target.pid)])


def _mysql(inside: Inside, words: list[str]) -> Output:
    """Connect to MySQL. The simulation has no SQL, so a statement succeeds without a result."""
    if "-e" in words or "TERM" not in inside.environment:
        return Output()
    return Output(error="this simulation connects to MySQL, but runs no statements\n")


def _users(inside: Inside) -> tuple[str, str, tuple[int, ...]]:
    """Return the user ID, the group ID and the supplementary groups from the `securityContext`."""
    asked = security_of(inside.site.pod, inside.site.container)
    more = (asked.get("fsGroup"), *(asked.get("supplementalGroups") or ()))
    return (
        str(asked.get("runAsUser") or "root"),
        str(asked.get("runAsGroup") or "root"),
        tuple(user for user in more if user),
    )


def _id(inside: Inside, words: list[str]) -> Output:
    """Print the user (`-u`), the group (`-g`), all groups (`-G`), or everything."""
    user, group, more = _users(inside)
    uid, gid = ("0" if name == "root" else name for name in (user, group))
    letters = options(words)[0]
    others = [str(number) for number in sorted({*more} - {int(gid)})]
    parts = {"u": [uid], "g": [gid], "G": [gid, *others]}
    asked = [letter for letter in parts if letter in letters]
    if len(asked) > 1 or (not asked and {"n", "r"} & set(letters)):
        return Output(error="Usage: id [-ugGnr] [USER]\n", code=1)
    if asked and "n" in letters:
        return _id_names(inside, parts[asked[0]], "/etc/passwd" if "u" in asked else "/etc/group")
    if asked:
        return Output(f"{' '.join(parts[asked[0]])}\n")
    groups = ",".join(str(number) + "(root)" * (not number) for number in sorted({int(gid), *more}))
    return Output(
        f"uid={uid}{'(root)' * (uid == '0')} gid={gid}{'(root)' * (gid == '0')} groups={groups}\n"
    )


def _id_names(inside: Inside, numbers: list[str], path: str) -> Output:
    """Print the names that a file has for these IDs. An ID without a name stays a number."""
    rows = (line.split(":") for line in (inside.read(path) or "").splitlines())
    names = {"0": "root"} | {row[2]: row[0] for row in rows if len(row) > 2}
    errors = [f"id: unknown ID {number}" for number in numbers if number not in names]
    text = " ".join(names.get(number, number) for number in numbers)
    return Output(f"{text}\n", _lines(errors), int(bool(errors)))


def _whoami(inside: Inside, _: list[str]) -> Output:
    user = _users(inside)[0]
    output = _id(inside, ["-un"])
    return Output(error=f"whoami: unknown uid {user}\n", code=1) if output.code else output


def _lines(texts: list[str]) -> str:
    return "".join(f"{text}\n" for text in texts)


TOOLS: Mapping[str, Tool] = {
    **TEXT_TOOLS,
    **FILTERS,
    **SYSTEM_TOOLS,
    ":": lambda *_: Output(),
    "[": _test,
    "[[": _test,
    "cp": _cp,
    "date": _date,
    "expr": _expr,
    "false": lambda *_: Output(code=1),
    "hostname": _hostname,
    "id": _id,
    "kill": _kill,
    "killall": _killall,
    "ls": _ls,
    "mkdir": _mkdir,
    "mv": _mv,
    "printenv": _printenv,
    "ps": _ps,
    "mysql": _mysql,
    "redis-cli": redis.client,
    "pwd": lambda inside, _: Output(f"{inside.folder}\n"),
    "rm": _rm,
    "sleep": _sleep,
    "tar": tar,
    "tee": _tee,
    "test": _test,
    "touch": _touch,
    "true": lambda *_: Output(),
    "whoami": _whoami,
}
"""Name → the function that runs it."""
