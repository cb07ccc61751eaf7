"""A fault that is declared in one source file works everywhere.

Each case runs this file in a new process, which adds the declaration to the text of one module as
Python loads it. No table is patched, so a list that must be kept by hand makes the test fail.
"""

import importlib
import subprocess
import sys
import warnings
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import CodeType
from typing import Any, NamedTuple

import pytest

from k8sedu.raft.views.election.film import film as raft_film

DOCS = Path(__file__).parents[2] / "docs"
DECLARATION = '''
from k8sedu.language import Words
from k8sedu.sim.grammar import NODE
from k8sedu.sim.kinds import Kind

@Kind("unplug", ({part},), Words("{{n}} is unplugged", "{{n}} 被拔掉"), icon="key").does
def unplug(world, *, {argument}):
    """Pull the plug."""
    {effect}
'''
OF_NODE = DECLARATION.format(part="NODE", argument="node", effect='world.record("unplug", node)')
OF_CONTAINER = DECLARATION.format(part="CONTAINER", argument="container", effect="pass")
OF_COMPONENT = DECLARATION.format(
    part="TARGET", argument="target", effect='world.recording.fault(target, f"unplug {target}")'
)


class Case(NamedTuple):
    """A system, the module that gets the declaration, and the system's section in the manual."""

    system: str
    module: str
    section: str
    declaration: str = OF_NODE
    target: str = "n2"


CASES = {
    "raft": Case("raft", "raft.faults.servers", "Raft"),
    "network": Case("raft", "sim.network_faults", "Raft"),
    "raft-in-etcd": Case("etcd", "raft.faults.servers", "Raft"),
    "etcd": Case("etcd", "etcd.faults", "etcd"),
    "protocol": Case("protocol", "protocol.faults", "Your own protocol"),
    "cluster": Case("kube", "kube.sim.faults", "", OF_COMPONENT, "node-2"),
    "kubelet": Case("kube.kubelet", "kube.kubelet.faults", "One node", OF_CONTAINER, "app"),
}


@pytest.mark.parametrize("name", CASES)
def test_one_declaration_is_enough(name: str) -> None:
    """Scripts, runs, `where`, animations, slides and the manual all know the new fault."""
    call = [sys.executable, __file__, name]
    result = subprocess.run(call, capture_output=True, encoding="utf-8", check=False)
    assert result.returncode == 0, result.stderr


def test_slides_name_the_fault_that_lets_one_server_lead() -> None:
    """The fault has one slide, without the crash and the restart that it consists of."""
    from k8sedu import raft

    faults = ["at 600 crash n1", "at 600 crash n2", "at 900 force_new_cluster n3"]
    film = raft_film(raft.simulate(size=3, seed=7, duration_ms=1_500, faults=faults))
    slides = [frame for frame in film.lecture.frames if frame.time_us == 900_000]
    assert {frame.kind for frame in slides} == {"force_new_cluster"}
    assert slides[-1].scene.caption.en == "**n3 restarts as a single-server group.**"


def declare(case: Case) -> None:
    """Make Python load the module with the new fault after its other faults."""
    get_code = SourceFileLoader.get_code

    def get_edited_code(loader: SourceFileLoader, name: str) -> CodeType | None:
        if name != f"k8sedu.{case.module}":
            return get_code(loader, name)
        before, marker, after = loader.get_source(name).partition("\nFAULTS = ")
        return compile(before + case.declaration + marker + after, loader.path, "exec")

    SourceFileLoader.get_code = get_edited_code


def simulate(case: Case, *faults: Any) -> Any:
    """Return a run of three seconds."""
    package = importlib.import_module(f"k8sedu.{case.system}")
    if case.system == "protocol":
        return package.simulate("bully", faults=faults, duration_ms=3_000)
    if case.system == "kube.kubelet":
        return package.simulate(package.story.PODS, faults=faults, duration_s=3)
    if case.system == "kube":
        commands = ["at 0s create deployment web --image=web:1"]
        return package.simulate(commands=commands, faults=faults, duration_s=3)
    return package.simulate(size=3, faults=faults, duration_ms=3_000)


def check_scripts(case: Case) -> None:
    """Check that a line and a call create the same fault, and that Raft's faults are exported."""
    from k8sedu import sim

    kind = importlib.import_module(f"k8sedu.{case.module}").unplug
    scenario = sim.scenario.parse(f"system {case.system}\nat 2s unplug {case.target}")
    assert scenario.faults == (kind(case.target, at_ms=2_000),)
    assert sim.scenario.parse(scenario.format()) == scenario
    if case.section == "Raft":
        for module in (sim, sim.faults):
            assert module.unplug is kind
            assert "unplug" in dir(module)
            assert "unplug" in module.__all__


def check_steps(case: Case, trace: Any) -> None:
    """Check that `where` finds the step, and knows its kind in a run without the fault, too."""
    if case.system == "kube":
        assert trace.where("fault", text=f"unplug {case.target}")
        return
    assert [step.time_ms for step in trace.where("unplug")] == [2_000]
    calm = simulate(case)
    with warnings.catch_warnings(action="error"):
        assert calm.where("unplug") == ()
    with pytest.warns(UserWarning, match="did you mean 'unplug'"):
        calm.where("unplgu")


def check_pictures(case: Case, trace: Any) -> None:
    """Check the icon, and the caption in both languages, in the animation and on its slides."""
    package = importlib.import_module(f"k8sedu.{case.system}")
    film = trace.play().film
    if case.system == "etcd":
        assert "n2 is unplugged" in str([frame.scene.caption for frame in film.frames])
        film = trace.play("terms").film
    assert "key" in [mark.icon for mark in film.marks]
    for document in (film, film.lecture):
        scenes = str([frame.scene for frame in document.frames if frame.time_us >= 2_000_000][:3])
        assert f"{case.target} is unplugged" in scenes
        assert f"{case.target} 被拔掉" in scenes
    if case.system in {"raft", "etcd"}:
        assert trace.fork().where("unplug")
        assert package.run_scenario(package.scenario_of(trace)).digest() == trace.digest()


def check_manual(case: Case) -> None:
    """Check that the reference has the fault's line, and its step with a caption."""
    sys.path.insert(0, str(DOCS))
    from generator import api, reference, steps

    api.address = lambda *_: "api.md"  # a real link would import the whole package
    page = reference.current_text(reference.FOLDER / "faults.md")
    assert "| `at TIME unplug " in page
    assert "Pull the plug." in page
    if case.section:
        steps.SYSTEMS = [system for system in steps.SYSTEMS if system.title == case.section]
        (row,) = (row for row in steps.page().splitlines() if row.startswith("| `unplug` |"))
        assert "is unplugged" in row, row


if __name__ == "__main__":
    chosen = CASES[sys.argv[1]]
    declare(chosen)
    check_scripts(chosen)
    run = simulate(chosen, f"at 2s unplug {chosen.target}")
    check_steps(chosen, run)
    check_pictures(chosen, run)
    check_manual(chosen)
