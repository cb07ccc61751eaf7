"""Tests for the search with typical mistakes: it blames each for its true cause in the shortest
run, and accepts the five controllers from which they are made.
"""

import secrets
from contextlib import nullcontext
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from k8sedu import kube
from k8sedu.host import progress
from k8sedu.kube.controllers.custom.controller import Controller
from k8sedu.kube.sim.custom.search.controller_search import ControllerSearch
from k8sedu.kube.sim.custom.search.entry import prepare_users, select_built_in_promises
from k8sedu.kube.sim.custom.search.plans import Story, faults_in
from k8sedu.kube.sim.custom.search.sentences import explain_breach

FOLDER = Path(__file__).parents[3] / "custom_controllers"
SITE = (FOLDER / "site.yaml").read_text(encoding="utf-8")
NAMES = sorted(file.stem for file in (FOLDER / "sites").glob("*.py"))


class Mistake(NamedTuple):
    """A change to a correct controller, and what the search must report."""

    right: str
    wrong: str
    promise: str
    says: str
    lines: int
    faults: int = 0
    without: tuple[str, ...] = ()


DIFFERS = 'found["data"] != data'
BOTH = '    keep(site, api, name, data)\n    keep(site, api, f"{name}-copy", data)'
COPY_IF_CHANGED = (
    '    if keep(site, api, name, data) or not api.get("ConfigMap", f"{name}-copy"):\n'
    '        keep(site, api, f"{name}-copy", data)'
)
MISTAKES = {
    "config: creates, never updates": Mistake(
        DIFFERS, "False", "follows", "`data.version` of ConfigMap web is still '1', but for", 2
    ),
    "config: needs an optional field": Mistake(
        'spec.get("settings", {})',
        'spec["settings"]',
        "settles",
        "`spec.settings` is not set, which the schema allows. Every call for Site web fails in line"
        " 10: KeyError: 'settings'.",
        1,
    ),
    "config: needs an item in a list": Mistake(
        '",".join(spec.get("hosts", []))', 'spec["hosts"][0]', "settles", "IndexError", 1
    ),
    "config: keeps a removed key": Mistake(
        DIFFERS,
        'found["data"] != (data := found["data"] | data)',
        "follows",
        "A person removed `spec.settings.a`, and the controller did not follow. `data.a` of",
        2,
    ),
    "config: compares only some fields": Mistake(
        DIFFERS,
        '{**found["data"], "hosts": ""} != {**data, "hosts": ""}',
        "follows",
        "`data.hosts` of ConfigMap web is still ''",
        2,
    ),
    "config: divides by the replicas": Mistake(
        '    data |= spec.get("settings", {})',
        '    data["share"] = str(100 // spec["replicas"])',
        "settles",
        "`spec.replicas` is 0, which the schema allows. Every call for Site web fails",
        1,
    ),
    "config: writes the status once": Mistake(
        'site.get("status", {}).get("version") != spec["version"]',
        '"status" not in site',
        "follows",
        "`status.version` of Site web is still '1'",
        2,
    ),
    "config: trusts its status": Mistake(
        DIFFERS,
        'site.get("status", {}).get("version") != site["spec"]["version"] and ' + DIFFERS,
        "repairs",
        "A person changed `data.version` of ConfigMap web to '2', and it was never set back",
        2,
        without=("follows", "undoes"),
    ),
    "config: updates the copy only after a change": Mistake(
        BOTH, COPY_IF_CHANGED, "repairs", "changed `data.version` of ConfigMap web-copy", 2
    ),
    "config: is interrupted before the copy": Mistake(
        BOTH,
        COPY_IF_CHANGED,
        "ends alike",
        "It restarted after it had changed ConfigMap web. In the end, `data.version` of ConfigMap"
        " web-copy is '1', but without faults it is '2'.",
        3,
        faults=1,
        without=("repairs",),
    ),
    "config: does not watch": Mistake(
        '["ConfigMap"]', "[]", "repairs", "The controller does not watch ConfigMaps.", 2
    ),
    "config: forgets the owner": Mistake(
        ", owner=site", "", "cleans up", "ConfigMap web is left, although Site web has been", 2
    ),
    "service: deletes a namesake": Mistake(
        " and is_mine(site, found)",
        "",
        "spares others",
        "it deleted Service web-public, which belongs to a person",
        2,
    ),
    "service: is never closed": Mistake(
        "is_mine(site, found):\n        api",
        "False:\n        api",
        "follows",
        "Service web-public is still there, but a new Site with the same spec does not get it.",
        2,
    ),
    "service: makes a long name longer": Mistake(
        "len(name) <= 50", "True", "settles", "The name has 63 characters, which the schema", 1
    ),
    "pods: takes 0 for unset": Mistake(
        'range(site["spec"]["replicas"])',
        'range(site["spec"]["replicas"] or 1)',
        "follows",
        "`spec.replicas` is 0, and the controller did not follow. The Site has 1 Pod, expected 0.",
        1,
    ),
    "pods: never scales down": Mistake(
        "name not in self.wanted or is_old", "is_old", "follows", "Pod web-1 is still there", 2
    ),
    "pods: keeps the old image": Mistake(
        " or is_old", "", "follows", "`spec.containers[0].image` of Pod web-0 is still 'site:1'", 2
    ),
    "pods: makes a label too long": Mistake(
        '{"site": self.name}', '{"pod": name}', "settles", "The name has 63 characters", 1
    ),
    "pods: cuts names off": Mistake(
        "{self.name}-{number}", "{self.name[:50]}-{number}", "settles", "already exists", 2
    ),
    "pods: compares with defaults": Mistake(
        'pod["spec"]["containers"][0]["image"] != self.image',
        'pod["spec"]["containers"] != [{"name": "site", "image": self.image}]',
        "settles",
        "It deletes Pod web-0 and creates it again.",
        1,
    ),
    "job: runs again after an hour": Mistake(
        'site.get("status", {}).get("installed")',
        "False",
        "settles",
        "is deleted after its TTL, and the controller creates it again.",
        2,
    ),
    "deployment: takes 0 for unset": Mistake(
        '= spec["replicas"]',
        '= spec["replicas"] or 1',
        "follows",
        "`spec.replicas` is 0, and the controller did not follow. `spec.replicas` of Deployment",
        1,
    ),
    "deployment: never reports 0": Mistake(
        'if site.get("status") != status',
        'if status["ready"] and site.get("status") != status',
        "follows",
        "`status.ready` of Site web is 1, expected 0.",
        2,
    ),
}
"""The name of a controller and its mistake → the mistake."""


def hunt(file: Path, without: tuple[str, ...] = (), definition: str = SITE) -> ControllerSearch:
    """Return the search for the controller in a file."""
    controller = Controller.load(file, definition=definition)
    return ControllerSearch(
        controller,
        select_built_in_promises(without),
        *prepare_users(controller, ""),
        without=without,
    )


def planted(name: str, folder: Path) -> Path:
    """Return the file of a controller with a mistake."""
    mistake = MISTAKES[name]
    file = f"{name.partition(':')[0]}.py"
    source = (FOLDER / "sites" / file).read_text(encoding="utf-8")
    assert source.count(mistake.right) == 1
    (folder / file).write_text(source.replace(mistake.right, mistake.wrong), encoding="utf-8")
    return folder / file


def is_calm(search: ControllerSearch) -> bool:
    """Return whether no run without faults breaks a promise."""
    plans = (lines for lines in search.plans(seed=0, tries=0) if not faults_in(lines))
    return all(search.judge(search.run_baseline(lines)) is None for lines in plans)


@pytest.mark.parametrize("name", MISTAKES)
def test_a_mistake_is_blamed_for_its_cause(name: str, tmp_path: Path) -> None:
    """The run has no line, and above all no fault, that the mistake does not need."""
    mistake = MISTAKES[name]
    search = hunt(planted(name, tmp_path), mistake.without)
    found = search.find(seed=0, tries=0)
    assert found is not None
    lines = found.outcome.lines
    said = explain_breach(*found, search.variants.cause_in(lines))
    assert mistake.says in said.en.replace("**", "")
    assert said.zh.endswith("。")
    assert found.breach.promise == mistake.promise
    assert (len(lines), len(faults_in(lines))) == (mistake.lines, mistake.faults)


@pytest.mark.parametrize("name", NAMES)
def test_a_correct_controller_passes_without_faults(name: str) -> None:
    """Nothing that users do raises a false alarm."""
    assert is_calm(hunt(FOLDER / "sites" / f"{name}.py"))


@pytest.mark.nightly
@pytest.mark.parametrize("name", NAMES)
def test_a_correct_controller_passes_the_whole_search(name: str) -> None:
    """Faults raise no false alarm, either."""
    assert hunt(FOLDER / "sites" / f"{name}.py").find(seed=0, tries=50) is None


def remembers(site: dict[str, Any], api: Any) -> None:
    """Note each version in the status, and keep the first password and the latest generation."""
    name = site["metadata"]["name"]
    versions = site.get("status", {}).get("versions", [])
    data = {"generation": str(site["metadata"]["generation"]), "password": secrets.token_hex(4)}
    found = api.get("ConfigMap", name)
    if found is None:
        api.create({"kind": "ConfigMap", "metadata": {"name": name}, "data": data}, owner=site)
    elif found["data"]["generation"] != data["generation"]:
        api.update({**found, "data": {**found["data"], "generation": data["generation"]}})
    if site["spec"]["version"] not in versions:
        api.status(site, versions=[*versions, site["spec"]["version"]], updates=len(versions))


def test_a_record_of_the_past_is_not_a_mistake() -> None:
    """Counters, histories and passwords may differ from those of a new object."""
    controller = Controller(remembers, definition=SITE, watches=["ConfigMap"])
    search = ControllerSearch(
        controller, select_built_in_promises(()), *prepare_users(controller, "")
    )
    for command in search.person.back_and_forth[::2]:
        assert search.judge(search.run(Story((search.person.create, command)).lines())) is None


def test_the_faults_are_not_blamed_for_a_wrong_run_without_them(tmp_path: Path) -> None:
    """With late notifications, a controller that never updates is right by accident."""
    search = hunt(planted("config: creates, never updates", tmp_path))
    lines = Story((search.person.create, search.person.patch(search.person.changes[1]))).lines()
    late = "at 0s delay notifications to site-controller about Site by 5s"
    assert search.judge(search.run((late, *lines))) is None
    assert search.judge(search.run(lines)) is not None


def test_a_schema_can_limit_the_name(tmp_path: Path) -> None:
    """A long name is as long as the schema allows, and `without` leaves it out."""
    file = planted("pods: makes a label too long", tmp_path)
    marker = "            spec:\n"
    limit = (
        "            metadata: {type: object, properties: {name: {type: string, maxLength: 40}}}\n"
    )
    limited = hunt(file, definition=SITE.replace(marker, limit + marker))
    for search, lengths in ((limited, {40}), (hunt(file, ("long names",)), set())):
        first = (lines for lines in islice(search.plans(0, 0), 20) if len(lines) == 1)
        runs = [search.run_baseline(lines) for lines in first if "long-name" in lines[0]]
        assert {len(run.writes[0].object.name) for run in runs} == lengths
        assert not any(map(search.judge, runs))
    too_long = limited.variants.create(limited.person.value["spec"], name="a" * 41)
    (answer,) = limited.run((f"at 1s {too_long}",)).trace.where("answer")
    assert "metadata.name: Too long: may not be more than 40" in answer.detail.problem


@pytest.mark.parametrize(
    "name", ["config: needs an optional field", "job: runs again after an hour"]
)
def test_a_finding_has_its_manifests(name: str, tmp_path: Path) -> None:
    """The animation ends with the sentence, and has the file that its first line applies."""
    found = kube.find_violation(controller=planted(name, tmp_path), definition=SITE)
    assert found is not None
    assert MISTAKES[name].says in found[-1].detail.message.replace("**", "")
    assert found.parameters.lines[0].split()[-1] in dict(found.parameters.files)
    assert "<" in kube.views.play(found).page_part()


def test_the_search_shows_its_progress(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each stage counts its runs up to its total, until one of them fails."""
    tasks: list[progress.Task] = []

    def task(work: progress.Task, **_: Any) -> nullcontext[None]:
        tasks.append(work)
        return nullcontext()

    monkeypatch.setattr(progress, "task", task)
    assert hunt(planted("config: does not watch", tmp_path)).find(seed=0, tries=0)
    stages = [each for each in tasks if each.unit == "runs"]
    assert [(each.what, each.done() == each.total) for each in stages] == [
        ("Trying changes", True),
        ("Editing children and waiting", False),
    ]
    assert "Shortening the failing run" in [each.what for each in tasks]
