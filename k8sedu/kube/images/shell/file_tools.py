"""The commands that create, copy and remove files, and that change their modes and owners.

    mkdir -p /data/logs        cp /config/* /data        chown -R 1000 /data

Each command reports the files that it cannot change, and continues with the others.

`ReadOnlyError` stands for every refused change, and its `why` holds the reason. `letters` are the
options of a command, such as "rf". `inside.content` returns None for a folder or a missing file;
`inside.read` also does so for a file that the user may not read.

Source: what BusyBox 1.37 and the GNU coreutils print.
Left out: the umask, which is always 022.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from itertools import accumulate

from k8sedu.kube.images.file_modes import (
    OPEN,
    STICKY,
    WRITE,
    changed_mode,
    is_allowed,
    is_known,
)
from k8sedu.kube.images.inside import MISSING, Inside, Output, check_write
from k8sedu.kube.images.known_images.users import account_of
from k8sedu.kube.images.shell.entries import Entry, entry_of, link_target
from k8sedu.kube.images.shell.listing_tools import output_from_lines
from k8sedu.kube.images.shell.text_tools import options
from k8sedu.kube.images.shell.user_tools import GROUPS, USERS, number_of
from k8sedu.kube.kubelet.volumes import (
    DeniedError,
    FolderError,
    ReadOnlyError,
    check_mount,
    locate_container_path,
)

REFUSALS: Mapping[str, tuple[str, str]] = {
    "chmod": ("{}", "changing permissions of '{}'"),
    "chown": ("{}", "changing ownership of '{}'"),
    "cp": ("can't create '{}'", "cannot create regular file '{}'"),
    "mkdir": ("can't create directory '{}'", "cannot create directory '{}'"),
    "mv": ("can't rename '{}'", "cannot move '{}'"),
    "rm": ("can't remove '{}'", "cannot remove '{}'"),
    "sed": ("can't create temp file '{}XXXXXX'", "couldn't open temporary file {}XXXXXX"),
    "sort": ("can't open '{}'", "open failed: {}"),
    "tar": ("can't open '{}'", "{}: Cannot open"),
    "touch": ("{}", "cannot touch '{}'"),
}
"""Program → how BusyBox and GNU name a file that it may not change. Others print only the path."""
UMASK = 0o022
FORBIDDEN = "Operation not permitted"


def refusal(name: str, inside: Inside, words: Iterable[str], error: ReadOnlyError) -> str:
    """Return the message of a program that cannot change a file."""
    busybox_form, gnu_form = REFUSALS.get(name, ("{}", "{}"))
    form = gnu_form if inside.is_gnu else busybox_form
    return f"{name}: {form.format(inside.as_typed(error.path, words))}: {error.why}"


def _change_each_path(
    name: str, inside: Inside, paths: list[str], change: Callable[[str], str | None]
) -> Output:
    """Change each file. `change` raises an error, or returns a complaint in its own words."""
    errors = [] if paths else [f"{name}: missing operand"]
    for path in paths:
        try:
            if complaint := change(path):
                errors.append(f"{name}: {complaint}")
        except ReadOnlyError as error:
            errors.append(refusal(name, inside, paths, error))
    return output_from_lines([], errors)


def _write_file(inside: Inside, word: str, text: str) -> None:
    if inside.content(word) is None and (word.endswith("/") or inside.has_folder(word)):
        raise FolderError(path=word)
    check_write(inside, word)
    inside.files.write(inside.site, inside.path(word), text)


def _make_folder(inside: Inside, word: str) -> None:
    if inside.content(word.rstrip("/")) is not None:
        raise ReadOnlyError(path=word, why="Not a directory")
    if not inside.has_folder(word):
        check_write(inside, word)
        # An empty folder is stored as a path that ends with a slash.
        inside.files.write(inside.site, f"{inside.path(word).rstrip('/')}/", "")


def _set_attributes(
    inside: Inside, word: str, mode: int, owner: tuple[int, int] | None = None
) -> None:
    location = locate_container_path(inside.site, inside.path(word).rstrip("/"))
    inside.files.modes[location.place, location.path] = mode
    if owner is not None:
        inside.files.owners[location.place, location.path] = owner


def _acts_as_owner(inside: Inside, entry: Entry) -> bool:
    pod, container, _ = inside.site
    return entry.user == account_of(pod, container).user or is_allowed(inside.site, "FOWNER")


# -- creating and removing -------------------------------------------------------------------------


def _run_touch(inside: Inside, words: list[str]) -> Output:
    def touch(path: str) -> None:
        if inside.content(path) is not None or not inside.has_folder(path):
            _write_file(inside, path, inside.content(path) or "")

    _, paths = options(words)
    return _change_each_path("touch", inside, paths, touch)


def _run_tee(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)

    def save(path: str) -> None:
        existing = (inside.content(path) or "") if "a" in letters else ""
        _write_file(inside, path, existing + inside.given)

    output = _change_each_path("tee", inside, paths, save) if paths else Output()
    return output._replace(text=inside.given)


def _run_mkdir(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)
    # `options` knows no values, so the 700 of `-m 700` is the first of the paths.
    has_mode = len(paths) > 1 and any(word[:1] == "-" and word[-1] == "m" for word in words)
    mode = changed_mode(OPEN, paths[0]) if has_mode else None

    def make(path: str) -> None:
        if inside.content(path) is not None or ("p" not in letters and inside.has_folder(path)):
            raise ReadOnlyError(path=path, why="File exists")
        if "p" in letters:
            # "a/b/c" has the parents "a/" and "a/b/".
            parents = accumulate(f"{name}/" for name in path.rstrip("/").split("/")[:-1])
            for parent in parents:
                # GNU's error messages name a parent without the trailing slash.
                trimmed = parent.rstrip("/")
                _make_folder(inside, trimmed if inside.is_gnu and trimmed else parent)
        _make_folder(inside, path)
        if mode is not None:
            _set_attributes(inside, path, mode)

    return _change_each_path("mkdir", inside, paths if mode is None else paths[1:], make)


def _run_rm(inside: Inside, words: list[str]) -> Output:
    letters, paths = options(words)

    def remove(path: str) -> str | None:
        # The root folder counts as missing, so that it is never removed.
        entry = entry_of(inside, path) if inside.path(path).strip("/") else None
        if entry is None:
            if "f" not in letters:
                raise ReadOnlyError(path=path, why=MISSING)
        elif entry.kind != "d" or "r" in letters.lower():
            _remove_tree(inside, path)
        elif inside.is_gnu:
            raise FolderError(path=path)
        else:
            return f"'{path}' is a directory"
        return None

    return (
        _change_each_path("rm", inside, paths, remove) if paths or "f" not in letters else Output()
    )


def _remove_tree(inside: Inside, word: str) -> None:
    for path in reversed(list(inside.walk(inside.path(word).rstrip("/")))):
        _check_removal(inside, path)
        is_folder = inside.content(path) is None
        inside.files.remove(inside.site, f"{path}/" if is_folder else path)


def _check_removal(inside: Inside, word: str) -> None:
    """Raise an error unless the user may remove an entry. This depends on its folder's mode."""
    path = inside.path(word).rstrip("/")
    mount_points = (mount.mount_path.rstrip("/") for mount in inside.site.container.volume_mounts)
    if inside.files.is_detailed and path in mount_points:
        raise ReadOnlyError(path=path, why="Device or resource busy")
    check_mount(inside.site, path)
    if not inside.may(f"{path}/..", WRITE):
        raise DeniedError(path=path)
    entry = entry_of(inside, path)
    folder = entry_of(inside, f"{path}/..")
    # In a sticky folder such as /tmp, only the owner of the folder or of the entry may remove it.
    is_guarded = folder and folder.mode & STICKY and not _acts_as_owner(inside, folder)
    if is_guarded and entry and not _acts_as_owner(inside, entry):
        _refuse_change(inside, path)


def _refuse_change(inside: Inside, word: str) -> None:
    """Refuse a change, unless the owner of the file or the container's user is only a guess."""
    if is_known(inside.files, inside.site, inside.path(word)):
        raise ReadOnlyError(path=word, why=FORBIDDEN)
    inside.tell_unchecked(word)


# -- copying ---------------------------------------------------------------------------------------


def _copy_or_move(name: str, inside: Inside, words: list[str]) -> Output:
    """Run `cp` or `mv`."""
    letters, paths = options(words)
    if len(paths) < 2:
        return Output(error=f"{name}: missing file operand\n", code=1)
    *sources, destination = paths
    if name == "mv":
        letters += "a"  # `mv` is `cp -a`, followed by the removal of the source
    is_folder = len(sources) > 1 or (
        inside.content(destination) is None and inside.has_folder(destination)
    )

    def transfer(source: str) -> str | None:
        base_name = source.rstrip("/").rpartition("/")[2]
        target = f"{destination.rstrip('/')}/{base_name}" if is_folder else destination
        if complaint := _find_copy_error(name, inside, (source, target), letters):
            return complaint
        if name == "mv":
            _check_removal(inside, source)
        _copy_tree(inside, (source, target), letters)
        if name == "mv":
            _remove_tree(inside, source)
        return None

    return _change_each_path(name, inside, sources, transfer)


def _find_copy_error(name: str, inside: Inside, route: tuple[str, str], letters: str) -> str:
    """Return why a file cannot be copied or moved at all, or an empty string."""
    source, target = route
    entry = entry_of(inside, source)
    source_prefix, target_prefix = (f"{inside.path(word).rstrip('/')}/" for word in route)
    if entry is None:
        verb = "can't stat" if name == "cp" else "can't rename"
        verb = "cannot stat" if inside.is_gnu else verb
        return f"{verb} '{source}': {MISSING}"
    if entry.kind == "d" and not set("rRa") & set(letters):
        hint = "-r not specified; " if inside.is_gnu else ""
        return f"{hint}omitting directory '{source}'"
    if source_prefix == target_prefix:
        return f"'{source}' and '{target}' are the same file"
    if target_prefix.startswith(source_prefix):
        return f"cannot put '{source}' into itself"
    for path in inside.walk(source) if name == "cp" else ():
        is_unreadable = inside.read(path) != inside.content(path)
        if is_unreadable:
            problem = (
                f"cannot open '{path}' for reading" if inside.is_gnu else f"can't open '{path}'"
            )
            return f"{problem}: Permission denied"
    return ""


def _copy_tree(inside: Inside, route: tuple[str, str], letters: str) -> None:
    source, destination = route
    keeps_links = bool(set("rRa") & set(letters)) and "L" not in letters
    if keeps_links and inside.tell is not None and link_target(inside, source):
        inside.tell(
            'this simulation copies the files of a ConfigMap or Secret; without -L, a real "cp -r"'
            " copies only the links to them, which then lead nowhere"
        )
    copies = []
    root = inside.path(source).rstrip("/")
    for path in list(inside.walk(root)):
        target = destination + path[len(root) :]
        if entry := entry_of(inside, path):
            is_new = entry_of(inside, target) is None
            copies.append((target, entry, is_new))
        if (text := inside.content(path)) is None:
            _make_folder(inside, target)
        else:
            # BusyBox, like `mv` and `cp -f`, replaces a file that it may not write.
            replaces = not inside.is_gnu or bool(set("af") & set(letters))
            if replaces and inside.content(target) is not None and not inside.may(target, WRITE):
                _remove_tree(inside, target)
            _write_file(inside, target, text)
    # Modes come last, because the mode of a folder may forbid writing to it.
    for target, entry, is_new in copies:
        if set("ap") & set(letters):
            _preserve_attributes(inside, target, entry, is_new=is_new)
        elif is_new:
            _set_attributes(inside, target, entry.mode & OPEN & ~UMASK)


def _preserve_attributes(inside: Inside, target: str, original: Entry, *, is_new: bool) -> None:
    """Give a copy the mode and the owner of its original, as far as the user may."""
    entry = entry_of(inside, target)
    if is_new or inside.tell is None or entry is None or _acts_as_owner(inside, entry):
        owner = (original.user, original.group) if is_allowed(inside.site, "CHOWN") else None
        _set_attributes(inside, target, original.mode, owner)
    else:
        inside.tell(
            f'this simulation keeps the mode of "{inside.path(target)}", which belongs to another'
            f' user; a real "cp" with -a or -p reports "{FORBIDDEN}", and may fail'
        )


# -- modes and owners ------------------------------------------------------------------------------


def _change_entries(
    name: str, inside: Inside, words: list[str], change: Callable[[str, Entry], None]
) -> Output:
    """Change the entries that `words` name, and with `-R` everything in them."""
    letters, roots = options(words)

    def visit(path: str) -> str | None:
        entry = entry_of(inside, path)
        if entry is None and name == "chown" and inside.may_have(path):
            return None  # the real image may have this file, so the script continues
        if entry is None:
            return f"cannot access '{path}': {MISSING}" if inside.is_gnu else f"{path}: {MISSING}"
        check_mount(inside.site, inside.path(path))
        change(path, entry)
        return None

    paths = [path for root in roots for path in inside.walk(root)] if "R" in letters else roots
    return _change_each_path(name, inside, paths, visit)


def _run_chmod(inside: Inside, words: list[str]) -> Output:
    # `options` would mistake a mode such as `-x` for an option.
    mode_spec, *paths = [word for word in words if word not in {"-R", "-v", "-f"}] or [""]
    if paths and changed_mode(0, mode_spec) is None:
        return Output(error=f"chmod: invalid mode '{mode_spec}'\n", code=1)

    def change(path: str, entry: Entry) -> None:
        if not _acts_as_owner(inside, entry):
            _refuse_change(inside, path)
        _set_attributes(inside, path, changed_mode(entry.mode, mode_spec) or 0)

    flags = ["-R"] if "-R" in words else []
    return _change_entries("chmod", inside, flags + paths, change)


def _run_chown(inside: Inside, words: list[str]) -> Output:
    if not inside.files.is_detailed:
        # Files have owners only in a served cluster.
        return Output()
    letters, operands = options(words)
    owner_spec, *paths = operands or [""]
    user_name, _, group_name = owner_spec.partition(":")
    user = number_of(inside, USERS, user_name)
    group = number_of(inside, GROUPS, group_name)
    if (user_name and user is None) or (group_name and group is None):
        notice = (
            f'this simulation does not know "{owner_spec}", and skips "chown"; a real one may fail'
        )
        return Output(notices=(notice,))
    account = account_of(inside.site.pod, inside.site.container)

    def change(path: str, entry: Entry) -> None:
        new_user = entry.user if user is None else user
        new_group = entry.group if group is None else group
        # Without the capability, an owner may only move a file to one of the owner's groups.
        stays_owner = new_user == entry.user == account.user
        is_permitted = stays_owner and new_group in {entry.group, *account.groups}
        if not is_permitted and not is_allowed(inside.site, "CHOWN"):
            _refuse_change(inside, path)
        _set_attributes(inside, path, entry.mode, (new_user, new_group))

    flags = ["-R"] if "R" in letters else []
    return _change_entries("chown", inside, flags + paths, change)


FILE_TOOLS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "chmod": _run_chmod,
    "chown": _run_chown,
    "cp": partial(_copy_or_move, "cp"),
    "mkdir": _run_mkdir,
    "mv": partial(_copy_or_move, "mv"),
    "rm": _run_rm,
    "tee": _run_tee,
    "touch": _run_touch,
}
"""Name → the function that runs it."""
