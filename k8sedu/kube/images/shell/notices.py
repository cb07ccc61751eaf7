"""Notices about commands whose result may differ in a real container.

The shell model is small, and an image has only the files that tutorials read. Where this can change
a result, the user gets one sentence about it, which no redirection or pipe can hide.

Source: the Dockerfiles of the official images, for the programs that they lack; BusyBox,
networking/nslookup.c (add_query_with_search).
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import dropwhile, pairwise

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.file_modes import may_run, mode_of
from k8sedu.kube.images.inside import PARTLY_KNOWN, Inside, Output
from k8sedu.kube.images.installed import lacks
from k8sedu.kube.images.known_images.entrypoints import process_title
from k8sedu.kube.images.known_images.systems import system_of
from k8sedu.kube.images.shell.entries import entry_of
from k8sedu.kube.images.shell.ignored_options import ignored_options
from k8sedu.kube.images.shell.text_tools import options
from k8sedu.kube.images.shell.unknown_programs import NOT_FOUND
from k8sedu.kube.images.web_clients import further_urls
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.registry import SYSTEMS, knows_image, short_name
from k8sedu.kube.kubelet.volumes import locate_container_path

WRAPPER = re.compile(r"command|env|exec|nohup|time|timeout|\w+=.*|[\d.]+[sm]?")
"""The words that can precede a program, as in `env A=1 timeout 2 curl`."""
INSTALLS = "installs no packages, and makes up the output of"
SIMPLIFIED: Mapping[str, str] = {
    **dict.fromkeys(("apk", "apt", "apt-get"), INSTALLS),
    **dict.fromkeys(("df", "free", "uptime"), "makes up the numbers of"),
    "mysql": "checks no password and runs no statements for",
    "ping": "applies no NetworkPolicies to",
}
"""Program → how it differs from the real one, as the words before its name."""
NOT_IN_DEBIAN = {"apk", "dig", "ifconfig", "ip", "killall", "nc", "nslookup", "ping", "wget"}
PROCPS = {"free", "ps", "sysctl", "uptime"}
ABSENT: Mapping[str, set[str]] = {
    "alpine": {"apt", "apt-get", "curl", "dig"},
    "busybox": {"apk", "apt", "apt-get", "curl", "dig", "getent"},
    "debian": {*NOT_IN_DEBIAN, *PROCPS, "curl"},
}
"""System → the programs that the simulation runs, although the official images lack them."""
ADDED: Mapping[str, set[str]] = {"nginx": {"curl"}, "ubuntu": PROCPS}
"""Image → the programs that it adds to its system."""
WITHOUT_PACKAGES = {"alpine", "busybox", "debian", "httpd", "nginx", "redis", "ubuntu"}
"""The official images to which `ABSENT` applies."""
NEW_NSLOOKUP = {"alpine": (3, 11), "busybox": (1, 29)}
"""Image → its first version whose `nslookup` applies the search domains in its own way."""
CLIENT_CALL = re.compile(
    r"(?:^|[;&|(!]|-\w*c |\b(?:do|if|then|until|while) )\s*(curl|dig|getent|nc|nslookup|ping|wget) ",
    re.MULTILINE,
)
"""Captures a network client at the start of a command, as in `until nc …` or `sh -c curl …`."""
PACKAGE_MANAGER = re.compile(r"\b(apk|apt|apt-get) ")
LOOKUP = re.compile(r"\bnslookup (?:-\S+ )*([a-z][\w.-]*)(?=$|[\s;&|>)])")
"""Matches a lookup whose name is written out, without a variable."""
UNCHECKED = "this simulation does not check file permissions"
MODE_TESTS = {"-O", "-S", "-b", "-c", "-p"}
"""The conditions of `test` that every existing file meets here."""
EXECUTABLE = 0o111
WEB_ROOTS = ("/usr/local/apache2/htdocs/", "/usr/share/nginx/html/")
"""The folders of images whose copies lack nothing that matters."""
TOKEN_FOLDERS = ("/run/secrets/", "/var/run/secrets/")
"""No known image has these folders, so a token that is missing here is really missing."""


def report_shell_differences(
    words: list[str], redirections: Sequence[tuple[str, str]], output: Output, inside: Inside
) -> None:
    """Report how the result of a command may differ in a real container.

    Args:
        words: the command.
        redirections: its operators, such as `>`, each with its file.
        output: its result.
        inside: the container.
    """
    if inside.tell is None:
        return
    command = list(dropwhile(WRAPPER.fullmatch, words)) or words
    paths = [word for word in command[1:] if "/" in word and "://" not in word]
    paths = [] if command[0] in {"echo", "printf"} else paths
    redirected = [path for operator, path in redirections if path and not operator.startswith("<<")]
    written = [path for operator, path in redirections if path and ">" in operator]
    command_notices = (
        *_warn_about_program(command, output, inside.site.container),
        *_warn_about_processes(command, output, inside),
        *_warn_about_lookup(command, output, inside),
        *_warn_about_options(command),
    )
    all_paths = [*paths, *redirected]
    file_notices = (
        *_warn_about_missing_files(command[0], paths, output, inside),
        *_warn_about_copies(command, inside),
        *_warn_about_node_folders(all_paths, inside),
        *_warn_about_claims(all_paths, inside),
        *_warn_about_modes(command, inside),
        *_warn_about_writing(command, paths, written, inside),
    )
    for notice in (*output.notices, *command_notices, *file_notices):
        inside.tell(notice)


def script_guesses(container: Container) -> Iterator[str]:
    """Yield the guesses about a script's network clients that its text reveals before it runs."""
    image = container.image
    script = " ".join((*container.command, *container.args))
    if not PACKAGE_MANAGER.search(script):
        for name in dict.fromkeys(CLIENT_CALL.findall(script)):
            if is_absent(container, name):
                yield f'runs "{name}", although the real image "{image}" comes without it'
    if not _has_new_nslookup(image):
        return
    for name in LOOKUP.findall(script):
        if not name.endswith((".", ".cluster.local")):
            yield (
                f'looks up "{name}" as busybox:1.28 does; nslookup in the real "{image}" can fail'
                " unless that is a full name"
            )


def _warn_about_program(words: list[str], output: Output, container: Container) -> Iterator[str]:
    name = words[0].rpartition("/")[2]
    image = container.image
    if name in SIMPLIFIED:
        yield f'this simulation {SIMPLIFIED[name]} "{name}"'
    if is_absent(container, name):
        yield f'the real image "{image}" comes without "{name}"; this simulation runs it anyway'
    is_missing = output.code == NOT_FOUND and words[0] in output.error and "/" not in words[0]
    if is_missing and knows_image(image) and not lacks(container, name):
        yield f'this simulation does not have "{name}", but the real image "{image}" may have it'


def _warn_about_processes(words: list[str], output: Output, inside: Inside) -> Iterator[str]:
    pod, container, _ = inside.site
    if words[0] == "ps" and pod.spec.document().get("hostPID"):
        yield "this simulation does not show the processes of the node, although hostPID is set"
    if words[0] == "ps" and "nginx: master" in output.text:
        yield "this simulation does not show the worker processes of nginx"
    if words[0] == "ps":
        if "sh -c " in output.text:
            yield (
                'this simulation shows "sh -c" as one process; a real shell starts a process for'
                " each program, and the last program may replace the shell"
            )
        if not set("".join(words[1:])) <= set("-Aaefuwx"):
            yield 'this simulation ignores the options of "ps"'
        containers = (container, *(site.container for site in inside.neighbours.values()))
        for image in dict.fromkeys(spec.image for spec in containers if not process_title(spec)):
            yield f'this simulation does not know the processes of "{image}", and shows its name'
    # With an operand, `hostname` sets the name.
    if words[0] == "hostname" and options(words[1:])[1]:
        yield "this simulation does not change the hostname; a real container needs SYS_ADMIN"
    if output.killed and words[-1] == "1" and short_name(container.image) in SYSTEMS:
        yield "this simulation ends process 1; a real one ignores signals that it does not handle"


def _warn_about_lookup(words: list[str], output: Output, inside: Inside) -> Iterator[str]:
    """Yield a notice if `nslookup` has found a name only with the help of a search domain."""
    if words[0].rpartition("/")[2] != "nslookup" or output.code or inside.fetch is None:
        return
    image = inside.site.container.image
    name = next((word for word in words[1:] if not word.startswith("-")), ".")
    if name.endswith((".", ".cluster.local")) or not _has_new_nslookup(image):
        return
    if name.replace(".", "").isdecimal():
        yield f'this simulation prints a reverse lookup as busybox:1.28 does, not as "{image}" does'
        return
    if not inside.fetch(["nslookup", f"{name}."], "").code:  # the name is complete as it is
        return
    real_behavior = "also prints NXDOMAIN for the other search domains, and may exit with 1"
    if "." in name:
        real_behavior = "applies no search domains to a name with a dot, and fails with NXDOMAIN"
    yield (
        f'this simulation finds "{name}" as busybox:1.28 does; without the full name, nslookup in'
        f' the real "{image}" {real_behavior}'
    )


def _has_new_nslookup(image: str) -> bool:
    """Return whether an image has the `nslookup` that came with BusyBox 1.29.

    >>> [_has_new_nslookup(image) for image in ("busybox:1.28.4", "busybox:1", "nginx:1.27-alpine")]
    [False, True, True]
    """
    version = re.search(r":(\d+)\.(\d+)", image.rpartition("/")[2])
    first_version = NEW_NSLOOKUP.get(short_name(image))
    if version is None or first_version is None:
        return system_of(image) in NEW_NSLOOKUP
    return (int(version[1]), int(version[2])) >= first_version


def is_absent(container: Container, program: str) -> bool:
    """Return whether the simulation runs a program that the real image does not have.

    >>> [is_absent(Container(image=image), "curl") for image in ("busybox", "nginx", "alpine/curl")]
    [True, False, False]
    """
    name = short_name(container.image)
    if name not in WITHOUT_PACKAGES or not is_official(container.image):
        return False
    return program in ABSENT[system_of(container.image)] and program not in ADDED.get(name, ())


def _warn_about_options(words: list[str]) -> Iterator[str]:
    name = words[0].rpartition("/")[2]
    if ignored := ", ".join(ignored_options(words)):
        yield f'this simulation ignores {ignored} in "{name}"'
    elif further_urls(words):  # otherwise, the word may be the value of an ignored option
        yield f'this simulation requests only the first URL of "{name}"'


def _warn_about_missing_files(
    program: str, paths: list[str], output: Output, inside: Inside
) -> Iterator[str]:
    """Yield a notice if a command lists a folder of the image or the node, or misses a file there.
    Unknown images have their own notices.
    """
    # The phrase is the real programs' text for ENOENT, which has no exit code of its own.
    reports_missing_file = "no such file" in output.error.lower()
    for word in paths:
        is_listed = program in {"find", "ls"} and inside.content(word) is None
        is_skipped = program == "chown" and entry_of(inside, word) is None
        if not (is_listed or is_skipped or (reports_missing_file and word in output.error)):
            continue
        path = inside.path(word)
        location = locate_container_path(inside.site, path)
        image = inside.site.container.image
        if location.place.scope == "node":
            yield f'this simulation models few files; a real node may have more at "{path}"'
        elif location.volume is None and knows_image(image) and _is_partly_known(f"{path}/"):
            yield f'this simulation models few files; the real "{image}" may have more at "{path}"'


def _is_partly_known(folder: str) -> bool:
    return folder.startswith(PARTLY_KNOWN) and not folder.startswith(TOKEN_FOLDERS)


def _warn_about_copies(words: list[str], inside: Inside) -> Iterator[str]:
    """Yield a notice if `cp` copies a folder that has more files in the real image."""
    image = inside.site.container.image
    if words[0].rpartition("/")[2] != "cp":
        return
    _, operands = options(words[1:])
    for word in operands[:-1]:  # the last one is the destination
        path = f"{inside.path(word).rstrip('/')}/"
        is_partial = path.startswith(PARTLY_KNOWN) and not path.startswith(WEB_ROOTS)
        if (
            is_partial
            and inside.has_folder(word)
            and locate_container_path(inside.site, path).volume is None
        ):
            yield f'this simulation models few files; in the real "{image}", "cp" may copy more'
            return


def _warn_about_writing(
    words: list[str], paths: list[str], written: list[str], inside: Inside
) -> Iterator[str]:
    """Yield notices about the files that a command edits, and those to which its output goes."""
    is_edit = words[0] == "sed" and "i" in options(words[1:])[0]
    changed = [*written, *paths] if is_edit else written
    if any(inside.path(path).startswith("/etc/nginx/") for path in changed):
        yield "this simulation applies the configuration of nginx at once, without a reload"


def _warn_about_claims(paths: list[str], inside: Inside) -> Iterator[str]:
    """Yield a notice for each volume whose files would stay on one node in a real cluster."""
    places = (locate_container_path(inside.site, inside.path(path)).place for path in paths)
    for claim in dict.fromkeys(place.owner for place in places if place.scope == "claim"):
        namespace, _, name = claim.partition("/")
        if folder := (inside.files.known("HostPath", namespace, name) or {}).get("path"):
            yield (
                f'this simulation shares the hostPath "{folder}" of a PersistentVolume among all'
                " nodes; in a real cluster, a Pod on another node does not see these files"
            )


def _warn_about_node_folders(paths: list[str], inside: Inside) -> Iterator[str]:
    """Yield a notice for each volume whose `hostPath` overlaps with that of another volume."""
    files = inside.files
    for place in dict.fromkeys(
        locate_container_path(inside.site, inside.path(path)).place for path in paths
    ):
        host_path = files.node_folder(place)
        if not host_path:
            continue
        for other in files.places():
            is_elsewhere = other.scope == "node" and other.owner != inside.site.pod.spec.node_name
            other_path = "" if other == place or is_elsewhere else files.node_folder(other)
            # If one folder contains the other, its path sorts first.
            outer, inner = sorted(f"{path.rstrip('/')}/" for path in (host_path, other_path))
            if other_path and inner.startswith(outer):
                yield (
                    f'this simulation keeps the volumes with the hostPaths "{host_path}" and "{other_path}"'
                    " apart; on a real node, they share files"
                )


def _warn_about_modes(words: list[str], inside: Inside) -> Iterator[str]:
    if words[0] in {"[", "[[", "test"}:
        for operator, word in pairwise(words):
            is_guess = operator in {"-L", "-h", "-x"} and inside.may_have(word)
            if is_guess or operator in MODE_TESTS:
                yield f'{UNCHECKED} or links in "{words[0]}", only whether the file exists'
    path = inside.path(words[0])
    is_script = "/" in words[0] and inside.read(path) is not None
    is_unchecked = is_script and may_run(inside.files, inside.site, path)
    if is_unchecked and not mode_of(inside.files, inside.site, path, is_folder=False) & EXECUTABLE:
        yield f'{UNCHECKED}; a real container runs "{path}" only after chmod +x'
