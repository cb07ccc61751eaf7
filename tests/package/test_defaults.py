"""A program can choose the default releases of an earlier version of k8sedu."""

import re
from pathlib import Path

import pytest

import k8sedu
from k8sedu import etcd, kube, service
from k8sedu.corrections import Correction
from k8sedu.defaults import (
    CURRENT,
    FIRST_CORRECTED,
    NEWEST_FIRST,
    ORIGINAL,
    DefaultsError,
    find_defaults,
    get_defaults,
)
from k8sedu.host.processes import pool
from k8sedu.kube.proxy.sim import RunSettings
from k8sedu.kube.sim import Settings
from k8sedu.sim.scenario import parse


def test_each_version_has_the_defaults_that_it_shipped_with():
    """The numbers are compared as numbers."""
    assert {find_defaults(version) for version in ("0.1.0", "0.7", "0.7.9")} == {ORIGINAL}
    assert {find_defaults(version) for version in ("0.8", "0.8.1")} == {FIRST_CORRECTED}
    assert {find_defaults(version) for version in (k8sedu.__version__, "0.10.0")} == {CURRENT}


@pytest.mark.parametrize("version", ["3.5.1", "1.30", "", 0.7, None])
def test_a_release_of_another_program_is_refused(version):
    """It would otherwise select the current defaults without a word."""
    with pytest.raises(DefaultsError, match="expected a version of k8sedu"):
        k8sedu.set_defaults(version)


def test_a_block_undoes_the_choices_inside_it():
    """The grader runs an assignment's own call in such a block."""
    with k8sedu.use_defaults("0.7.0"):
        with k8sedu.use_defaults("0.7.0"):
            k8sedu.set_defaults("0.8.0")
        assert get_defaults() == ORIGINAL
    assert get_defaults() == CURRENT


def test_the_workers_of_a_sweep_get_the_defaults_of_their_caller():
    """They were started before the choice."""
    with pool(1, fork=True) as executor:
        for version, release in (("0.7.0", "3.5.1"), ("0.8.0", "3.6.6")):
            with k8sedu.use_defaults(version):
                table = k8sedu.sweep(lambda **_: get_defaults().etcd, seed=[1], executor=executor)
            assert list(table["result"]) == [release]


def test_every_correction_belongs_to_a_release_and_is_used():
    """No model knows a release by its number."""
    package = Path(k8sedu.__file__).parent
    files = [file for file in package.rglob("*.py") if file.name != "corrections.py"]
    source = "".join(file.read_text(encoding="utf-8") for file in files)
    assert set(re.findall(r"has\(Correction\.(\w+)", source)) == set(Correction.__members__)
    assert {correction.since for correction in Correction} == {
        defaults.numbers for defaults in NEWEST_FIRST[:-1]
    }


MODELS = {"etcd": etcd, "service": service, "kube": kube}


@pytest.mark.parametrize("system", MODELS)
@pytest.mark.parametrize("version", [defaults.version for defaults in NEWEST_FIRST])
def test_a_run_follows_one_version(system, version, tmp_path):
    """A block and a scenario choose alike, and a saved run forks with its own version."""
    model = MODELS[system]
    text = f"system {system}\nduration 2s\n"
    with k8sedu.use_defaults(version):
        run = model.run_scenario(parse(text))
    assert model.run_scenario(parse(f"{text}defaults {version}")).digest() == run.digest()
    run.save(tmp_path / "run.json")
    with k8sedu.use_defaults("0.7.0" if version == CURRENT.version else CURRENT.version):
        assert k8sedu.Trace.load(tmp_path / "run.json").fork("").digest() == run.digest()


@pytest.mark.filterwarnings("ignore:the argument is_corrected")
@pytest.mark.parametrize(("switch", "version"), [(True, "0.8.0"), (False, "0.7.0")])
def test_the_switch_of_0_8_0_still_chooses(switch, version):
    """It works as an argument, as a line of a scenario, and as an attribute."""
    for system, model in MODELS.items():
        text = f"system {system}\nduration 2s\n"
        run = model.run_scenario(parse(f"{text}is_corrected {str(switch).lower()}"))
        assert run.digest() == model.run_scenario(parse(f"{text}defaults {version}")).digest()
    for model in (service, kube):
        run = model.simulate("", duration="2s", is_corrected=switch)
        assert run.digest() == model.simulate("", duration="2s", defaults=version).digest()
    rerun = etcd.rerun(etcd.simulate(duration="1s"), is_corrected=switch)
    assert etcd.sim.Parameters.thaw(rerun.parameters).defaults == version
    for kind in (etcd.Server, etcd.Lessor, etcd.sim.Parameters, Settings, RunSettings):
        assert kind(is_corrected=switch).is_corrected is switch
    assert Settings()._replace(is_corrected=switch).fill_in_defaults().defaults == version
    assert kube.lab("", is_corrected=switch).trace.parameters.get("is_corrected", False) is switch


@pytest.mark.parametrize("system", MODELS)
def test_a_scenario_with_another_program_s_release_is_refused(system):
    """The sentence names the setting."""
    with pytest.raises(k8sedu.K8sEduError, match=r"defaults is .*expected a version of k8sedu"):
        MODELS[system].run_scenario(parse(f"system {system}\ndefaults 3.5.1"))
