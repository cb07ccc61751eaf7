"""Write `k8sedu/kube/api/schema/api.txt` anew: `python .ci/list_api.py FOLDER…`, when there is a
new release of Kubernetes.

Each FOLDER holds the unpacked Python client of one release
(`pip download --no-deps kubernetes==35.*`, then `unzip`), which is made from that release's OpenAPI
document. All releases from 1.22 on are needed, since the list says when a field came and went.
"""

import ast
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

LIST = Path(__file__).parent.parent / "k8sedu/kube/api/schema/api.txt"
COLLECTION = re.compile(r"(?:list|List)\[(.*)\]|(?:dict|Dict)[([]str, (.*)[)\]]")
SIMPLE = {
    "str": "",
    "datetime": "",
    "bytes": "",
    "int": "#",
    "float": "#",
    "bool": "?",
    "object": "*",
}
REQUEST = re.compile(
    r"response_type='(\w+)'|20[01]'?: \"(\w+)\"|'(/api[^']*)',"
    r" '(\w+)'|method='(\w+)',\s*resource_path='([^']*)'"
)
PATH = re.compile(
    r"/(?:api|apis/([^/]+))/([^/]+)/(?:namespaces/\{namespace\}/)?([a-z]+)(/\{name\})?"
)

STILL_LISTED = {"flowcontrol.apiserver.k8s.io/v1beta3": 32}
"""Versions that a release's document lists although its server has stopped serving them (Deprecated
API Migration Guide).
"""

Types = dict[str, dict[int, dict[str, str]]]
"""Type → release → field → what it holds."""
Kinds = dict[tuple[str, str], set[int]]
"""(apiVersion, type) → releases."""


def gather(folders: list[Path]) -> tuple[Types, Kinds]:
    """All types and kinds of all releases."""
    types: Types = defaultdict(dict)
    kinds: Kinds = defaultdict(set)
    for folder in folders:
        client = folder / "kubernetes/client"
        release = int(re.findall(r"release-1\.(\d+)", (client / "models/v1_pod.py").read_text())[0])
        for file in client.glob("models/*.py"):
            text = file.read_text()
            for name in re.findall(r"^class (\w+)\(", text, re.MULTILINE):
                python, wire = (_table(text, each) for each in ("openapi_types", "attribute_map"))
                types[_short(name)][release] = {wire[key]: _held(python[key]) for key in wire}
        for file in client.glob("api/*.py"):
            for version, name in _served(file.read_text()):
                if release < STILL_LISTED.get(version, release + 1):
                    kinds[version, _short(name)].add(release)
    return types, kinds


def _table(text: str, name: str) -> dict[str, str]:
    """A dictionary that stands in a class."""
    found = re.findall(rf"^    {name}\b[^=]*= (\{{.*?\}})", text, re.DOTALL | re.MULTILINE)
    table: dict[str, str] = ast.literal_eval(found[0])
    return table


def _short(name: str) -> str:
    return re.sub(r"^V1(?=[A-Z])", "", name)


def _held(python: str) -> str:
    if found := COLLECTION.fullmatch(python):
        return f"[{_held(found[1])}]" if found[1] else f"{{{_held(found[2])}}}"
    return SIMPLE.get(python, _short(python))


def _served(text: str) -> Iterator[tuple[str, str]]:
    """The types that can be written to a server, with their versions. Older clients name the answer
    behind the path, newer before it.
    """
    is_told_after = "response_type='" in text
    told = version = ""
    for found in REQUEST.finditer(text):
        if found[1] or found[2]:
            told = found[1] or found[2]
            if is_told_after and version:
                yield version, told
            version = ""
            continue
        place = PATH.fullmatch(found[3] or found[6])
        if place and (found[4] or found[5], bool(place[4])) in {("POST", False), ("GET", True)}:
            version = f"{place[1]}/{place[2]}" if place[1] else place[2]
            if not is_told_after:
                yield version, told


def lines_of(types: Types, kinds: Kinds) -> Iterator[str]:
    """The kinds, an empty line, and the types that they need. Alpha versions have none: clusters
    switch them off.
    """
    releases = {release for found in types.values() for release in found}
    wanted = []
    for (version, name), having in sorted(kinds.items()):
        kind = re.sub(r"^(\w*V\d+)?((?:alpha|beta)\d+)?(?=[A-Z])", "", name)
        wanted += [] if "alpha" in version else [name]
        yield f"{version} {kind} {'*' if 'alpha' in version else name}{_span(having, releases)}"
    yield ""
    lines: dict[str, str] = {}
    while wanted:
        name = wanted.pop()
        if name not in lines:
            newest = {
                field: held
                for _, fields in sorted(types[name].items())
                for field, held in fields.items()
            }
            lines[name] = " ".join(
                [
                    name,
                    *(_field(types[name], field, held) for field, held in sorted(newest.items())),
                ]
            )
            wanted += re.findall(r"[A-Z]\w+", " ".join(newest.values()))
    yield from (lines[name] for name in sorted(lines))


def _field(releases: dict[int, dict[str, str]], name: str, held: str) -> str:
    having = {release for release, fields in releases.items() if name in fields}
    return f"{name}{_span(having, set(releases))}" + (f"={held}" if held else "")


def _span(having: set[int], releases: set[int]) -> str:
    """+26-28 for what only some releases have."""
    since = f"+{min(having)}" if min(having) > min(releases) else ""
    return since + (f"-{max(having)}" if max(having) < max(releases) else "")


if __name__ == "__main__":
    header = LIST.read_text(encoding="utf-8").partition("\n\n")[0]
    listed = "\n".join(lines_of(*gather([Path(each) for each in sys.argv[1:]])))
    LIST.write_text(f"{header}\n\n{listed}\n", encoding="utf-8")
