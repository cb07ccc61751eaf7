"""Redirection of a command's output with `>`, `>>`, `2>&1` and `/dev/null`. The rest goes to the
log of the container.

    echo done > /data/state          nginx -t > /dev/null 2>&1          echo "no database" >&2

`files` are a command's redirections, as pairs of an operator and a path. `2>&1` has an empty path.

Source: POSIX, "Shell Command Language", 2.7.
Left out: descriptors beyond 0, 1 and 2.
"""

import re
from collections.abc import Iterable

from k8sedu.kube.images.inside import Inside, Output, check_write
from k8sedu.kube.images.known_images.systems import system_of
from k8sedu.kube.images.shell.nslookup import nslookup
from k8sedu.kube.images.web_clients import END_OF_PAGE, find_cacert_error, not_saved, read_call
from k8sedu.kube.kubelet.volumes import FolderError, ReadOnlyError, locate_container_path
from k8sedu.limits import EXEC_INPUT, MIB

# The targets of a descriptor that are not files: standard output, standard error, and /dev/null.
OUT = "&1"
ERROR = "&2"
NOWHERE = ""
DEVICES = {
    "/dev/null": NOWHERE,
    "/dev/stdout": OUT,
    "/proc/1/fd/1": OUT,
    "/proc/self/fd/1": OUT,
    "/dev/stderr": ERROR,
    "/proc/1/fd/2": ERROR,
    "/proc/self/fd/2": ERROR,
}
CLIENT_MS = 10
"""The minimum duration of a request to another program."""
MAX_APPENDED_BYTES = 1_000_000
"""The size up to which appending makes a file grow. After that, the oldest bytes are dropped."""


def redirect_output(output: Output, files: Iterable[tuple[str, str]], inside: Inside) -> Output:
    """Write the output of a command to its files. Return the rest, which goes to the log.

    >>> from k8sedu.kube.kubelet.volumes import Files, Site
    >>> from k8sedu.kube.api.objects.pod import Container, Pod
    >>> inside = Inside(Site(Pod(), Container(), "1"), Files(), {})
    >>> (
    ...     redirect_output(Output("text", "error"), [(">", "/log"), ("2>&1", "")], inside)[:2],
    ...     inside.read("/log"),
    ... )
    (('', ''), 'texterror')
    >>> redirect_output(Output("text", "error"), [(">&2", ""), ("2>", "/dev/null")], inside)[:2]
    ('', 'text')

    Raises:
        ReadOnlyError: a file is in a read-only volume.
    """
    # First find where each descriptor points. The order of the redirections matters.
    targets = {"1": OUT, "2": ERROR}
    for operator, path in files:
        descriptors = _parse_descriptors(operator)
        if ">&" in operator:
            # `2>&1` sends descriptor 2 to wherever descriptor 1 points now.
            targets[descriptors] = targets[operator[-1]]
        elif operator[0] != "<":
            targets.update(dict.fromkeys(descriptors, DEVICES.get(path, path)))
            # Opening creates the file, and `>` empties it.
            write(inside, path, "", appends=">>" in operator)
    # Then deliver the output. The preface is error output that precedes the text.
    streams = {OUT: "", ERROR: "", NOWHERE: ""}
    keeps_stderr = targets["2"] == ERROR
    redirected_preface = "" if keeps_stderr else output.preface
    for target, text in (
        (targets["2"], redirected_preface),
        (targets["1"], output.text),
        (targets["2"], output.error),
    ):
        if target in streams:
            streams[target] += text
        else:
            write(inside, target, text, appends=True)
    return output._replace(
        text=streams[OUT], error=streams[ERROR], preface=output.preface if keeps_stderr else ""
    )


def _parse_descriptors(operator: str) -> str:
    """Return the descriptors that an operator redirects: "1", "2", or "12" for both."""
    if operator[0] == "&":
        return "12"
    return "2" if operator[0] == "2" else "1"


def open_redirections(
    files: Iterable[tuple[str, str]], inside: Inside
) -> tuple[tuple[str, str], ...]:
    """Open the files of a loop or a function. Return the same redirections in append mode (`>>`),
    for the commands in the body.

    Raises:
        ReadOnlyError: a file is in a read-only volume.
    """
    files = [
        (operator, path and inside.path(path)) for operator, path in files if operator[0] != "<"
    ]
    redirect_output(Output(), files, inside)
    return tuple((re.sub(">+$", ">>", operator), path) for operator, path in files)


def page_file(words: list[str]) -> str:
    """Return the file to which `curl` or `wget` writes a page, or an empty string if it prints the
    page.

    >>> [
    ...     page_file(text.split())
    ...     for text in (
    ...         "wget -qO- web",
    ...         "wget -O /a web",
    ...         "wget web/b.txt -T 2",
    ...         "curl -so /c web",
    ...         "curl web",
    ...     )
    ... ]
    ['', '/a', 'b.txt', '/c', '']
    """
    if "--spider" in words:
        return ""
    output_letter = {"wget": "O", "curl": "o"}.get(words[0], "")
    if not output_letter:
        return ""
    for word, next_word in zip(words[1:], [*words[2:], ""], strict=False):
        # The file is attached (`-qO/a`, `--output=/a`) or is the next word. "-" is standard output.
        if match := re.fullmatch(
            rf"-\w*{output_letter}(.*)|--output(?:-document)?(?:=(.*))?", word
        ):
            return (match[1] or match[2] or next_word).removeprefix("-")
    uses_remote_name = words[0] == "wget" or re.search(r" -\w*O", " ".join(words))
    if uses_remote_name and (call := read_call(words)):
        return call.request.path.rpartition("/")[2] or "index.html"
    return ""


def _keeps_old_page(words: list[str], inside: Inside) -> bool:
    """Return whether a client refuses to replace its file. BusyBox's `wget` replaces only a file
    that `-O` names, and continues one with `-c`.
    """
    is_busybox = system_of(inside.site.container.image) in {"alpine", "busybox"}
    call = read_call(words) if words[0] == "wget" and is_busybox else None
    if call is None or {"output-document", "c", "continue"} & set(call.options):
        return False
    return inside.read(page_file(words)) is not None


def write(inside: Inside, path: str, text: str, *, appends: bool) -> None:
    """Write or append to a file.

    Raises:
        ReadOnlyError: the file is in a read-only volume, or the path names a folder.
    """
    if path not in DEVICES:
        # A hostPath volume can be a single file of the node.
        is_on_node = locate_container_path(inside.site, inside.path(path)).place.scope == "node"
        if not is_on_node and inside.read(path) is None and inside.has_folder(path):
            name = inside.site.container.name
            raise FolderError(f"{name} writes to the folder {path}", path=inside.path(path))
        check_write(inside, path)
        existing = (inside.read(path) or "") if appends else ""
        # A file that a user sends in one piece stays whole, and so does what they add to it.
        is_upload = max(len(existing), len(text)) > MAX_APPENDED_BYTES
        max_bytes = EXEC_INPUT.most * MIB if is_upload else MAX_APPENDED_BYTES
        inside.files.write(inside.site, inside.path(path), (existing + text)[-max_bytes:])


def run_network_client(words: list[str], inside: Inside) -> Output:
    """Send a request to another program. Return the response, or write it to a file if the
    arguments request this.
    """
    local_result = find_cacert_error(words, inside) or nslookup(words, inside)
    output = local_result or (
        inside.fetch(words, inside.given)
        if inside.fetch is not None
        else Output(error=f"{words[0]}: bad address '{words[-1]}'\n", code=1)
    )
    output = output._replace(takes_ms=max(output.takes_ms or 0, CLIENT_MS))
    path = page_file(words)
    if path and not output.code:
        if _keeps_old_page(words, inside):
            return not_saved(words[0], output, path, "File exists")
        page, _, trailer = output.text.partition(END_OF_PAGE)
        try:
            write(inside, path, page, appends=False)
        except ReadOnlyError as error:
            return not_saved(words[0], output, path, error.why)
        output = output._replace(text=trailer)
    return output
