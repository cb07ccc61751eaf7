"""The manifests that the commands of a scenario use: files in the scenario's folder."""

import re
from collections.abc import Iterable
from pathlib import Path

from k8sedu.host.files import read_text
from k8sedu.kube.sim.errors import ClusterError
from k8sedu.sim.faults import Fault
from k8sedu.sim.scenario import Scenario
from k8sedu.text.decoding import TextInputError

_FILE_ARGUMENT = re.compile(
    r"(?:-f[ =]?|--filename[ =]|\bapply )\s*([^\s=-]\S*\.(?:ya?ml|json))", re.IGNORECASE
)
"""The name of a manifest in a command: `-f web.yaml`, `--filename=web.yml` or `apply web.json`."""
_FILE_NAME = re.compile(r"(?:(?!: )[^\n{])+\.(?:ya?ml|json)", re.IGNORECASE)
"""The name of a manifest. Unlike its text, a name has no line break, no `{` and no `: `."""
_LISTED_NAME = re.compile(r".+?(?:\.(?:ya?ml|json)(?=\s)|$)", re.IGNORECASE)
"""One of several names, which may contain spaces and be separated by spaces."""


def manifests_of(lines: Iterable[Fault], folder: Path) -> dict[str, str]:
    """Return file name → text of every manifest that a command uses.

    Raises:
        ClusterError: a file does not exist or is not a text file.
    """
    names = [name for line in lines for name in names_in(line)]
    return {name: _read_manifest(folder, name) for name in dict.fromkeys(names)}


def names_in(line: Fault) -> list[str]:
    """Return the names of the manifests that a line uses."""
    return _FILE_ARGUMENT.findall(line.arguments.text) if line.kind == "command" else []


def locate_manifests(value: object, scenario: Scenario | str | Path) -> list[Path | str]:
    """Return the files that a setting of this scenario names, or the manifests that it holds.

    >>> locate_manifests("my nodes.yaml web.yml", "a.scenario") == [
    ...     Path("my nodes.yaml"),
    ...     Path("web.yml"),
    ... ]
    True
    """
    folder = Path() if isinstance(scenario, Scenario) else Path(scenario).parent
    sources: list[Path | str] = []
    items = value if isinstance(value, tuple) else [value]
    for item in map(str, items):
        if ":" in item and not _FILE_NAME.fullmatch(item):
            sources.append(item)
        else:
            sources += [folder / name.strip() for name in _LISTED_NAME.findall(item)]
    return sources


def read_manifests(sources: Iterable[Path | str]) -> str:
    """Return files and texts as one manifest.

    Raises:
        ClusterError: a file does not exist or is not a text file.
    """
    texts = (
        _read_manifest(source.parent, source.name) if isinstance(source, Path) else source
        for source in sources
    )
    return "\n---\n".join(texts)


def _read_manifest(folder: Path, name: str) -> str:
    try:
        return read_text(folder / name)
    except (OSError, TextInputError) as error:
        which = "scenario's" if folder.parts else "current"
        raise ClusterError(
            f"{name} is not in the {which} folder or cannot be read, expected a manifest ({error})"
        ) from None
