"""Tests for the documentation of settings classes."""

import dataclasses
import pickle
import pydoc
import re
from collections.abc import Iterator
from inspect import isfunction, signature, unwrap
from types import ModuleType
from typing import Any

import pytest

import k8sedu
from k8sedu import raft
from k8sedu.loading.settings_classes import field_docs

NAMED_LIKE_SETTINGS = re.compile(r"(Config|Settings|Parameters|Clients|Delays|Profile)$")


def fields(cls: Any) -> list[str]:
    """Return the fields of a named tuple or a dataclass."""
    if dataclasses.is_dataclass(cls):
        return [field.name for field in dataclasses.fields(cls)]
    return list(getattr(cls, "_fields", ()))


def public_values(module: ModuleType) -> Iterator[Any]:
    """Yield the public classes and functions of the systems, and the functions' default values."""
    for name in getattr(module, "__all__", ()):
        if name in {"views", "stage", "course", "objects"}:  # pictures, and Kubernetes' own fields
            continue
        value = getattr(module, name)
        if isinstance(value, ModuleType):
            yield from public_values(value)
        elif isfunction(unwrap(value)):
            yield from (type(each.default) for each in signature(value).parameters.values())
        else:
            yield value


def is_settings(cls: Any) -> bool:
    """Return whether a class has such a name, or a default for each of its fields."""
    if not isinstance(cls, type) or not fields(cls) or cls.__name__ == "Result":
        return False
    has_defaults = all(
        each.default is not each.empty for each in signature(cls).parameters.values()
    )
    return has_defaults or bool(NAMED_LIKE_SETTINGS.search(cls.__name__) or field_docs(cls))


def test_every_field_of_a_public_settings_class_is_documented() -> None:
    """The docstring describes exactly the fields of the class, in their order."""
    classes = {value for value in public_values(k8sedu) if is_settings(value)}
    assert {raft.Config, k8sedu.sim.Network, k8sedu.borg.Weights, k8sedu.swarm.Spec} <= classes
    assert [cls for cls in classes if list(field_docs(cls)) != fields(cls)] == []
    assert all(text.endswith(".") for cls in classes for text in field_docs(cls).values())


def test_help_explains_the_fields() -> None:
    """`help` shows each description, also that of a single field."""
    assert "Alias for field" not in pydoc.render_doc(raft.Config)
    assert "election timeout" in pydoc.render_doc(raft.Config.election_ticks_min)


def test_settings_stay_plain_values() -> None:
    """A settings class can still be copied and sent to another process."""
    config = raft.Config(pre_vote=True)
    assert pickle.loads(pickle.dumps(config)) == raft.Config()._replace(pre_vote=True)


@pytest.mark.parametrize("model", ["raft", "etcd", "borg", "scheduler", "service", "kube"])
def test_help_explains_every_parameter_of_simulate(model: str) -> None:
    """Each parameter has exactly one entry, from which the reference is generated, too."""
    simulate = getattr(k8sedu, model).simulate
    text = pydoc.plain(pydoc.render_doc(simulate))
    arguments = re.split(r"\n\s*\n", text.partition("Args:\n")[2])[0]
    entries = re.findall(r"^ {8}(\w+): \S", arguments, re.MULTILINE)
    assert sorted(entries) == sorted(signature(simulate).parameters)
