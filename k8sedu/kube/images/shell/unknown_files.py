"""The handling of files in an image that this simulation does not know.

    command: [cp, /usr/local/bin/tool, /shared/tool]

The real image probably has this file, so the command does nothing and succeeds, and an event says
so. A file that is missing from a ConfigMap, a Secret, a persistent volume or `/tmp` is really
missing.
"""

from itertools import pairwise

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.builtin_commands import SHELLS
from k8sedu.kube.images.shell.unknown_programs import NOT_FOUND, UnknownPrograms
from k8sedu.kube.kubelet.volumes import locate_container_path

FILE_TESTS = {"-d", "-e", "-f", "-r", "-s", "-w", "-x"}


def tolerate_missing_image_files(
    output: Output, words: list[str], inside: Inside, unknown: UnknownPrograms
) -> Output:
    """Return the result of a command in a container's own script. If the command has failed only
    for lack of the image's files, it succeeds.
    """
    if inside.guesses is None:
        return output
    if words[0] in {"test", "[", "[["}:
        for operator, path in pairwise(words):
            if operator in FILE_TESTS and _is_missing(inside, path) and _may_exist(inside, path):
                _report_guess(inside, path, "assumes that it does not exist")
        return output
    is_shell = words[0].rpartition("/")[2] in SHELLS
    if output.code == NOT_FOUND and f"{words[0]}: " in output.error and not is_shell:
        _report_guess(inside, words[0], "cannot run it for its output")
    # The phrase is the real programs' text for ENOENT, which has no exit code of its own.
    if not output.code or "no such file" not in output.error.lower():
        return output
    paths = [word for word in words[1:] if _is_named(word, output) and _is_missing(inside, word)]
    if not paths or not all(_may_exist(inside, path) for path in paths):
        return output
    if not unknown.is_main:
        # Only the container's own program is kept going. Any other script sees the failure.
        _report_guess(inside, paths[0], "assumes that it does not exist")
        return output
    program_path = words[1] if words[0] == "exec" else words[0]
    program = program_path.rpartition("/")[2]
    if program in SHELLS:
        # In `sh /app/start.sh`, the missing file is the script: treat it as an unknown program.
        return unknown.run(f'"{paths[0]}"', in_shell=True)
    _report_guess(
        inside, paths[0], f'assumes that it exists; "{program}" does nothing and succeeds'
    )
    return Output(output.text)


def _is_named(word: str, output: Output) -> bool:
    """Return whether an error message is about this argument."""
    return f"'{word}'" in output.error or f" {word}: " in output.error


def _is_missing(inside: Inside, path: str) -> bool:
    return bool(path) and inside.read(path) is None and not inside.has_folder(path)


def _may_exist(inside: Inside, path: str) -> bool:
    """Return whether a real container may have a file: it is in the image, or in an `emptyDir` to
    which an earlier command should have copied files of the image.
    """
    absolute_path = inside.path(path)
    location = locate_container_path(inside.site, absolute_path)
    if location.volume is None:
        return not absolute_path.startswith("/tmp/")
    return (
        location.place.scope == "pod"
        and inside.guesses is not None
        and inside.guesses.lacks_files()
    )


def _report_guess(inside: Inside, path: str, guess: str) -> None:
    container = inside.site.container
    if inside.guesses is not None:
        problem = f'does not know "{path}" in the image "{container.image}"'
        inside.guesses.tell(container.name, "file", f"{problem}, and {guess}")
