"""The script of `kube.simulate`: how it differs from a manifest, and the files that it names."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from k8sedu.errors import K8sEduError
from k8sedu.kube.sim.files import manifests_of, names_in
from k8sedu.kube.sim.lines import SYSTEM
from k8sedu.sim.faults import Fault, read_faults
from k8sedu.sim.grammar import has_time, split_script


def is_script(first: object) -> bool:
    """Return whether the first argument of `simulate` is a script, not manifests or their path.

    >>> [is_script(text) for text in ("at 9s crash node-1", "crash node-1", "kind: Pod", "a.yaml")]
    [True, True, False, False]
    """
    if isinstance(first, Fault):
        return True
    if isinstance(first, list | tuple):
        return bool(first) and is_script(first[0])
    lines = split_script(first[:10_000]) if isinstance(first, str) else []
    # A command has several words, and its first word is not a YAML key.
    if not lines or " " not in lines[0] or lines[0].split()[0].endswith(":"):
        return False
    with suppress(OSError, ValueError):  # a long script is not a valid path
        if Path(str(first)).exists():
            return False
    with suppress(K8sEduError):
        return has_time(lines[0]) or bool(read_faults(lines[:1], SYSTEM))
    return False


def read_named_files(script: Iterable[Fault | str], known: Mapping[str, str]) -> dict[str, str]:
    """Return the known files, and those that lines such as `apply -f web.yaml` name on disk.

    Raises:
        ClusterError: such a file cannot be read.
    """
    lines = [
        line
        for line in read_faults(script, SYSTEM)
        if any(name not in known for name in names_in(line))
    ]
    return {**manifests_of(lines, Path()), **known}
