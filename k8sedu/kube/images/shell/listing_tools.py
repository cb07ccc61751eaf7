"""The commands that describe files without changing them.

    ls -l /data        stat -L -c %a /etc/key/password        find /data -type f

`letters` are the options of a command, such as "la". `has_times` is true in a served cluster. Other
clusters keep a simpler format of `ls`, because their recorded runs contain it.

Source: what BusyBox 1.37 and the GNU coreutils print.
Left out: inodes and link counts. `ls -l` always has the column widths of BusyBox.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from fnmatch import fnmatchcase
from itertools import pairwise, takewhile

from k8sedu.kube.api.times import as_date_form
from k8sedu.kube.images.file_modes import READ, text_of
from k8sedu.kube.images.inside import DEPTH, MISSING, Inside, Output
from k8sedu.kube.images.known_images.systems import security_of
from k8sedu.kube.images.shell.entries import (
    BLOCK_BYTES,
    Entry,
    all_names,
    entry_of,
    has_times,
    link_target,
    real_path,
    walk_entries,
    written_ms,
)
from k8sedu.kube.images.shell.text_tools import options
from k8sedu.kube.images.shell.user_tools import GROUPS, USERS, name_of
from k8sedu.kube.kubelet.volumes import locate_container_path

TERMINAL_WIDTH = 80
KINDS = {"-": "regular file", "d": "directory", "l": "symbolic link"}
FIELD = re.compile(r"%(.)")
"""A placeholder in the format of `stat`, such as `%a`."""


def output_from_lines(lines: list[str], errors: list[str], code: int = 1) -> Output:
    """Return the result of a command that exits with `code` if it has errors."""
    text = "".join(f"{line}\n" for line in lines)
    error = "".join(f"{line}\n" for line in errors)
    return Output(text, error, code if errors else 0)


def short_size(size_bytes: int) -> str:
    """Return a size as the option `-h` shows it.

    >>> short_size(615), short_size(4096), short_size(64 * 2**20)
    ('615', '4.0K', '64.0M')
    """
    for unit, amount in (("G", 2**30), ("M", 2**20), ("K", 2**10)):
        if size_bytes >= amount:
            return f"{size_bytes / amount:.1f}{unit}"
    return str(size_bytes)


def _report_missing_paths(
    inside: Inside, busybox_template: str, gnu_template: str, paths: list[str]
) -> list[str]:
    """Return an error for each path that does not exist."""
    template = gnu_template if inside.is_gnu else busybox_template
    return [f"{template.format(path)}: {MISSING}" for path in paths if not entry_of(inside, path)]


# -- ls --------------------------------------------------------------------------------------------


def _run_ls(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    if "n" in letters:
        letters += "l"  # -n implies -l
    errors = _report_missing_paths(inside, "ls: {}", "ls: cannot access '{}'", paths)
    follows = "L" in letters or "l" not in letters
    entries = {path: entry_of(inside, path, follows=follows) for path in sorted(paths or ["."])}
    kinds = {path: entry.kind for path, entry in entries.items() if entry}
    folders = [path for path, kind in kinds.items() if kind == "d" and "d" not in letters]
    lines = _format_rows(inside, {path: path for path in kinds if path not in folders}, letters)
    for folder in _walk_listed_folders(inside, folders, letters):
        if not inside.may(folder, READ):
            verb = "cannot open directory" if inside.is_gnu else "can't open"
            errors.append(f"ls: {verb} '{folder}': Permission denied")
            continue
        if lines and has_times(inside):
            lines.append("")
        if len(paths) > 1 or "R" in letters:
            lines.append(f"{folder}:")
        lines += _list_folder(inside, folder, letters)
    return output_from_lines(lines, errors, 2 if inside.is_gnu else 1)


def _walk_listed_folders(inside: Inside, folders: list[str], letters: str) -> Iterator[str]:
    for folder in folders:
        yield folder
        if "R" not in letters:
            continue
        root = f"{folder.rstrip('/')}/"
        for path, entry in walk_entries(inside, root, follows="L" in letters):
            # Only the part below the root counts, including the slash before it.
            is_hidden = "/." in path[len(root) - 1 :]
            is_shown = "a" in letters.lower() or not is_hidden
            if entry.kind == "d" and path != root and is_shown:
                yield path


def _list_folder(inside: Inside, folder: str, letters: str) -> list[str]:
    dot_names = [".", ".."] if "a" in letters and has_times(inside) else []
    names = dot_names + all_names(inside, folder)
    paths = {name: f"{folder}/{name}" for name in names if "a" in letters.lower() or name[0] != "."}
    rows = _format_rows(inside, paths, letters)
    if "l" not in letters or not has_times(inside):
        return rows
    kib = sum(
        _disk_usage_kib(entry_of(inside, path, follows="L" in letters)) for path in paths.values()
    )
    unit = "K" if "h" in letters and kib > 0 else ""
    return [f"total {kib}{unit}", *rows]


def _format_rows(inside: Inside, paths: Mapping[str, str], letters: str) -> list[str]:
    """Return the lines for some entries. `paths` maps the name of each to its path."""
    names = list(paths)
    if "t" in letters:
        names.sort(key=lambda name: -written_ms(inside, paths[name]))
    if "r" in letters:
        names.reverse()
    if "l" in letters:
        return [
            line for name in names if (line := _format_long_row(inside, paths[name], name, letters))
        ]
    uses_columns = inside.is_terminal and "TERM" in inside.environment and "1" not in letters
    return arrange_in_columns(names) if uses_columns else names


def arrange_in_columns(names: list[str]) -> list[str]:
    """Return the lines in which `ls` shows names on a terminal, sorted from top to bottom.

    >>> arrange_in_columns(["bin", "dev", "etc"]), len(arrange_in_columns(["a" * 30] * 3))
    (['bin  dev  etc'], 2)
    """
    width = max(map(len, names), default=0) + 2
    column_count = max(TERMINAL_WIDTH // width, 1)
    row_count = -(-len(names) // column_count)  # rounds up
    rows = (names[index::row_count] for index in range(row_count))
    return ["".join(name.ljust(width) for name in row).rstrip() for row in rows]


def _format_long_row(inside: Inside, path: str, name: str, letters: str) -> str:
    """Return the line of `ls -l`."""
    entry = entry_of(inside, path, follows="L" in letters)
    if entry is None:
        return ""
    link_count = 2 if entry.kind == "d" else 1
    mode_and_links = f"{text_of(entry.mode, entry.kind)}    {link_count}"
    if not has_times(inside):
        return (
            f"{mode_and_links} {_format_unserved_owners(inside, path)} {entry.size_bytes:9} {name}"
        )
    user, group = (
        number if "n" in letters else name_of(inside, table, number) or number
        for table, number in ((USERS, entry.user), (GROUPS, entry.group))
    )
    size = short_size(entry.size_bytes) if "h" in letters else entry.size_bytes
    modified = as_date_form("%b %e %H:%M", written_ms(inside, path))
    arrow = f" -> {link_target(inside, path)}" if entry.kind == "l" else ""
    return f"{mode_and_links} {user:<8} {group:<8} {size:>9} {modified} {name}{arrow}"


def _format_unserved_owners(inside: Inside, path: str) -> str:
    """Return the user and group of a file in a cluster that is not served. The format must not
    change, because recorded runs contain it.
    """
    pod, container, _ = inside.site
    scope = locate_container_path(inside.site, inside.path(path)).place.scope
    security_context = security_of(pod, container) if scope in {"container", "pod"} else {}
    fs_group = security_context.get("fsGroup") if scope == "pod" else None
    group = fs_group or security_context.get("runAsGroup")
    return f"{security_context.get('runAsUser') or 'root':<8} {group or 'root':<8}"


# -- stat, find, du, readlink ----------------------------------------------------------------------


def _run_stat(inside: Inside, words: list[str]) -> Output:
    template, other_words = _split_stat_format(words)
    letters, paths = options(other_words)
    entries = ((path, entry_of(inside, path, follows="L" in letters)) for path in paths)
    lines = [_format_stat(inside, path, entry, template) for path, entry in entries if entry]
    errors = _report_missing_paths(
        inside, "stat: can't stat '{}'", "stat: cannot statx '{}'", paths
    )
    unknown = [letter for letter in FIELD.findall(template) if letter not in "aAnsFugUG%"]
    notices = tuple(f'this simulation ignores %{letter} in "stat"' for letter in unknown)
    return output_from_lines(lines, errors)._replace(notices=notices)


def _split_stat_format(words: list[str]) -> tuple[str, list[str]]:
    """Return the format of `stat`, and the other words."""
    template = ""
    other_words = list[str]()
    remaining = iter(words)
    for word in remaining:
        # `-c %a`, `-c%a` or `-Lc %a`
        if match := re.fullmatch(r"-(L?)c(.*)", word, re.DOTALL):
            template = match[2] or next(remaining, "")
            if match[1]:
                other_words.append("-L")
        else:
            other_words.append(word)
    return template, other_words


def _format_stat(inside: Inside, path: str, entry: Entry, template: str) -> str:
    fields = {
        "a": f"{entry.mode:o}",
        "A": text_of(entry.mode, entry.kind),
        "n": path,
        "s": str(entry.size_bytes),
        "F": KINDS[entry.kind] if entry.size_bytes else "regular empty file",
        "u": str(entry.user),
        "g": str(entry.group),
        "U": name_of(inside, USERS, entry.user) or "UNKNOWN",
        "G": name_of(inside, GROUPS, entry.group) or "UNKNOWN",
        "%": "%",
    }
    default_template = (
        f"  File: %n\n  Size: %s\t%F\nAccess: ({entry.mode:04o}/%A)  Uid: (%u)   Gid: (%g)"
    )
    return FIELD.sub(lambda match: fields.get(match[1], match[0]), template or default_template)


def _run_find(inside: Inside, words: list[str]) -> Output:
    """List files. Only `-L`, `-maxdepth`, `-name`, `-type` and `!` are supported."""
    arguments = [word for word in words if word != "-L"]
    roots = list(takewhile(lambda word: not word.startswith(("-", "!", "(")), arguments)) or ["."]
    depth = dict(pairwise(words)).get("-maxdepth", "")
    # Nine digits are enough, and `int` refuses a very long number.
    max_depth = min(int(depth[:9]), DEPTH) if depth.isdecimal() else DEPTH
    lines = [
        path
        for root in roots
        for path, entry in walk_entries(inside, root, max_depth, follows="-L" in words)
        if all(_evaluate_find_tests(path, entry, words))
    ]
    return output_from_lines(lines, _report_missing_paths(inside, "find: {}", "find: '{}'", roots))


def _evaluate_find_tests(path: str, entry: Entry, words: list[str]) -> Iterator[bool]:
    attributes = {
        "-name": path.rstrip("/").rpartition("/")[2],
        "-type": entry.kind.replace("-", "f"),
    }
    for previous, (option, value) in zip(["", *words], pairwise(words), strict=False):
        if option in attributes:
            is_negated = previous in {"!", "-not"}
            yield fnmatchcase(attributes[option], value) != is_negated


def _disk_usage_kib(entry: Entry | None) -> int:
    """Return the disk space of an entry."""
    if entry is None or entry.kind == "l":
        return 0
    blocks = -(-entry.size_bytes // BLOCK_BYTES)  # rounds up
    return blocks * BLOCK_BYTES // 1024


def _run_du(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    lines = []
    for root in paths or ["."]:
        for path, entry in reversed(
            list(walk_entries(inside, root, 0 if "s" in letters else DEPTH))
        ):
            if path == root or entry.kind == "d":
                kib = sum(_disk_usage_kib(child) for _, child in walk_entries(inside, path))
                lines.append(f"{short_size(1024 * kib) if 'h' in letters else kib}\t{path}")
    return output_from_lines(
        lines, _report_missing_paths(inside, "du: {}", "du: cannot access '{}'", paths)
    )


def _run_readlink(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    if "f" in letters:
        return output_from_lines([real_path(inside, path) for path in paths], [])
    targets = [link_target(inside, path) if entry_of(inside, path) else "" for path in paths]
    return output_from_lines(list(filter(None, targets)), [])._replace(code=int(not all(targets)))


LISTING_TOOLS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "du": _run_du,
    "find": _run_find,
    "ls": _run_ls,
    "readlink": _run_readlink,
    "realpath": lambda inside, words: _run_readlink(inside, ["-f", *words]),
    "stat": _run_stat,
}
"""Name → the function that runs it."""
