"""The built-in kubectl says where its commands and flags differ from those of the real one."""

import re
import subprocess
from random import Random

import pytest
from support.needs import path_of

from k8sedu.kube.apiserver import ApiServer
from k8sedu.kube.kubectl import Kubectl
from k8sedu.kube.kubectl.creating import SUBTYPES_BY_KIND
from k8sedu.kube.kubectl.real_flags import FLAGS, GLOBAL
from k8sedu.kube.kubectl.verbs import VERBS

HIDDEN = {"cpu-percent", "record"}


def problem(line):
    """Return what a command prints to stderr."""
    return Kubectl(ApiServer(Random(0))).run(line, now_ms=0).problem


def real_help(command):
    """Return a help page of the real kubectl."""
    return subprocess.check_output(
        [path_of("kubectl"), *command.split(), "--help"], encoding="utf-8"
    )


@pytest.mark.needs("kubectl")
@pytest.mark.parametrize("command", VERBS)
def test_the_table_has_the_real_flags(command):
    """The table equals the help page, apart from the flags that the page hides."""
    types = SUBTYPES_BY_KIND.get(command.removeprefix("create "), [""])
    page = "".join(real_help(f"{command} {each}") for each in types)
    found = re.findall(r"^    (?:-(\w), )?--([\w-]+)=.*:$", page, re.MULTILINE)
    real = {f"{name},{letter}".rstrip(",") for letter, name in found}
    assert set(FLAGS[command].split()) - HIDDEN == real


@pytest.mark.needs("kubectl")
@pytest.mark.parametrize(
    "group", ["", "apply", "auth", "config", "create", "rollout", "set", "top"]
)
def test_no_real_command_is_called_unknown(group):
    """A command that the real kubectl lists never looks like a typo."""
    commands = re.findall(r"^  ([a-z-]+)   ", real_help(group), re.MULTILINE)
    assert commands
    for command in commands:
        assert not re.search("unknown command .*\n|for .kubectl", problem(f"{group} {command}"))


@pytest.mark.parametrize("command", VERBS)
def test_no_real_flag_is_called_unknown(command):
    """A real flag works or is called unsupported; only a typo is unknown."""
    kubectl = Kubectl(ApiServer(Random(0)))
    for name in re.findall(r"[\w-]+", f"{GLOBAL} {FLAGS[command]}"):
        flag = f"--{name}" if len(name) > 1 else f"-{name}"
        said = kubectl.run(f"{command} {flag}=true --typo", now_ms=0).problem
        assert re.search(f"unknown flag: --typo|does not support {flag},|invalid argument", said)


@pytest.mark.parametrize(
    ("line", "notice"),
    [
        ("rollout restart deployment --all", "the real kubectl rollout restart has no --all"),
        ("describe pods -o yaml", "the real kubectl describe has no --output"),
        ("run app --image=busybox -it --rm", "the built-in kubectl does not delete the Pod"),
        ("run app --image=busybox --attach", "the built-in kubectl does not attach"),
    ],
)
def test_a_flag_that_differs_has_a_notice(line, notice):
    """A habit that would fail in the exam, or do more there, does not go unremarked."""
    assert f"k8sedu: {notice}" in problem(line)
