from pathlib import Path
from typing import Any

import pytest

from k8sedu import kube
from k8sedu.kube.controllers.custom.controller import (
    Controller,
    ControllerError,
    controllers_of,
)

SHOP = """apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.example.com}
spec: {group: example.com, names: {kind: Shop, plural: shops}}
"""
FILE = """
from names import POD
WATCH = ("Job",)
saved = []

def reconcile(shop, api):
    saved.append(POD)
    return len(saved)
"""


def reconcile(_shop: Any, _api: Any) -> None:
    """A controller that does nothing."""


def test_a_controller_is_called_for_the_kind_that_its_definition_defines(tmp_path: Path) -> None:
    """The definition is a text or a file; the name of the process comes from the kind."""
    (tmp_path / "shop.yaml").write_text(SHOP, encoding="utf-8")
    for definition in (SHOP, tmp_path / "shop.yaml", str(tmp_path / "shop.yaml")):
        found = kube.Controller(reconcile, definition=definition, watches=["Pod", "Job"])
        assert (found.kind, found.name, found.watches) == (
            "Shop",
            "shop-controller",
            ("Pod", "Job"),
        )
        assert found.definition == SHOP
    assert Controller(reconcile, kind="ConfigMap").name == "configmap-controller"


def test_the_variables_of_a_file_are_empty_after_each_start(tmp_path: Path) -> None:
    """The file is executed again. It may import its neighbours."""
    (tmp_path / "names.py").write_text("POD = 'web'\n", encoding="utf-8")
    (tmp_path / "shop.py").write_text(FILE, encoding="utf-8")
    found = Controller.load(tmp_path / "shop.py", definition=SHOP)
    assert found.watches == ("Job",)
    assert Controller.load(tmp_path / "shop.py", definition=SHOP, watches=["Pod"]).watches == (
        "Pod",
    )
    first = found.start()
    assert [first({}, None), first({}, None), found.start()({}, None)] == [1, 2, 1]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("def reconcile(shop, api): pass", "has no DEFINITION"),
        ("def reconciles(shop, api): pass", "has no function reconcile"),
        ("def reconcile(shop, api)", "shop.py, line 1: expected ':'"),
        ("import nothing_like_this", "ModuleNotFoundError"),
        ("exit(3)", "SystemExit"),
    ],
)
def test_a_wrong_file_is_explained(text: str, message: str, tmp_path: Path) -> None:
    """The error says in one sentence what is wrong with the file."""
    (tmp_path / "shop.py").write_text(text, encoding="utf-8")
    with pytest.raises(ControllerError, match=message):
        Controller.load(tmp_path / "shop.py")


def test_a_run_takes_one_controller_or_several() -> None:
    """A function alone is not enough, because its kind is unknown."""
    one = Controller(reconcile, definition=SHOP)
    assert controllers_of(one) == controllers_of([one]) == (one,)
    with pytest.raises(ControllerError, match=r"expected a controller: kube.Controller\(reconcile"):
        kube.simulate(controllers=reconcile)  # type: ignore[arg-type]  # what a student may try


def test_a_wrong_function_or_definition_is_explained() -> None:
    """The error names what was expected."""
    wrong: list[tuple[Any, dict[str, Any], str]] = [
        (None, {"kind": "Shop"}, "got None, expected a function"),
        (lambda shop: None, {"kind": "Shop"}, "two arguments"),
        (lambda shop, api: (yield), {"kind": "Shop"}, "yield or async"),
        (reconcile, {}, "neither a definition nor a kind"),
        (reconcile, {"definition": "kind: Pod\n"}, "contains no CustomResourceDefinition"),
        (reconcile, {"definition": "shop.yml"}, "cannot read the definition 'shop.yml'"),
    ]
    for function, settings, message in wrong:
        with pytest.raises(ControllerError, match=message):
            Controller(function, **settings)
