"""Your own controller: a function, and the kinds of objects that it works with.

    def reconcile(shop, api):
        if api.get("Pod", "web") is None:
            api.create(pod, owner=shop)

The cluster calls the function whenever an object of your kind, or an object that it owns, has
changed. The function receives the object of your kind as a dict, with the same structure as in a
manifest. The function compares the desired state with the actual state and removes the difference.
It may return the number of seconds until the next call.

The same controller runs in the simulated cluster (`kube.simulate`), in the search that tries to
break it (`kube.find_violation`), and against a real API server (`k8sedu kube run`).
"""

import inspect
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from pathlib import Path
from types import CodeType
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_text
from k8sedu.kube.api import manifest
from k8sedu.kube.controllers.custom.fresh_function import copy_with_variables
from k8sedu.kube.validation.custom_resources import DEFINITION
from k8sedu.loading.settings_classes import settings_class
from k8sedu.text.decoding import TextInputError

type Reconcile = Callable[[dict[str, Any], Any], float | None]
"""A function of an object and the API. It may return the seconds until the next call."""
ARGUMENTS = "reconcile(object, api)"


class ControllerError(K8sEduError, ValueError):
    """Raised if a controller could not run in any cluster."""


@settings_class
@dataclass(frozen=True)
class Controller:
    """A function that the cluster runs as a controller.

    Attributes:
        reconcile: The function, which takes an object and the API.
        definition: The CustomResourceDefinition of the controller's kind, as YAML text or as the
            path of a file. Other objects may follow it.
        watches: The kinds of objects that an object of the controller's kind can own. When one of
            them changes, the function is called with its owner.
        name: The name of the controller's process; by default, it is derived from the kind, such as
            `shop-controller`.
        kind: The kind of object that the function is called with; by default, the kind in
            `definition`.
        file: The Python file that the controller was loaded from, or "" if there is none.
        source: The content of that file.
        defined: The objects in the definition, as plain data.

    >>> def reconcile(shop, api):
    ...     api.status(shop, pods=len(api.list("Pod", owner=shop)))
    >>> Controller(reconcile, kind="Shop", watches=["Pod"])
    Controller(name='shop-controller', kind='Shop', watches=('Pod',))

    Raises:
        ControllerError: the function does not take two arguments, or its kind is unknown.
        ManifestError: the definition is not valid YAML.
    """

    reconcile: Reconcile = field(repr=False)
    definition: str | Path = field(default="", repr=False)
    watches: Sequence[str] = field(default=("Pod",), repr=False)
    name: str = ""
    kind: str = ""
    file: str = field(default="", repr=False)
    source: str = field(default="", repr=False)
    defined: tuple[Any, ...] = field(default=(), init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        _check_reconcile_function(self.reconcile)
        watches = (self.watches,) if isinstance(self.watches, str) else tuple(self.watches)
        definition = _read_definition(self.definition)
        documents = tuple(part.value for part in manifest.parts(definition, "the definition"))
        kind = self.kind or _defined_kind(documents)
        values: dict[str, Any] = {
            "definition": definition,
            "defined": documents,
            "watches": watches,
            "kind": kind,
            "name": self.name or f"{kind.lower()}-controller",
        }
        if not self.source:  # the variables may change before the controller starts
            values["reconcile"] = copy_with_variables(self.reconcile)
        for name, value in values.items():
            object.__setattr__(self, name, value)

    def __repr__(self) -> str:
        return (
            f"Controller(name={self.name!r}, kind={self.kind!r}, watches={tuple(self.watches)!r})"
        )

    @classmethod
    def load(cls, path: str | Path, **settings: Any) -> Controller:
        """Load a controller from a Python file. The file must define the function `reconcile`, and
        may define the variables `DEFINITION` and `WATCHES`.

        Args:
            path: the file, such as `shop.py`.
            settings: fields of this class, which take precedence over the variables in the file.

        Raises:
            ControllerError: the file cannot be read or run, or has no function `reconcile`.
        """
        file = Path(path)
        try:
            source = read_text(file)
        except (OSError, TextInputError) as error:
            raise ControllerError(f"cannot read {path}, expected a Python file ({error})") from None
        variables = _execute_source(source, str(file))
        if "reconcile" not in variables:
            raise ControllerError(f"{path} has no function {ARGUMENTS}")
        file_settings = {
            "definition": variables.get("DEFINITION", ""),
            "watches": variables.get("WATCHES", variables.get("WATCH", ("Pod",))),
        }
        overrides = {name: value for name, value in settings.items() if value is not None}
        if not (
            overrides.get("kind") or overrides.get("definition") or file_settings["definition"]
        ):
            raise ControllerError(
                f"{path} has no DEFINITION, expected the text or the file of a {DEFINITION}"
            )
        return cls(
            variables["reconcile"], **{**file_settings, **overrides}, file=str(file), source=source
        )

    def start(self) -> Reconcile:
        """Return the function as it is right after its process has started: with its variables
        reset to their initial values.
        """
        if not self.source:
            return copy_with_variables(self.reconcile)
        function: Reconcile = _execute_source(self.source, self.file)["reconcile"]
        return function

    def replaced(self, **settings: Any) -> Controller:
        """Return a copy of the controller with different settings, such as a different name."""
        return replace(self, **settings)


def controllers_of(given: Any) -> tuple[Controller, ...]:
    """Return one controller or several as a tuple.

    Raises:
        ControllerError: one of the values is not a `Controller`.
    """
    controllers = (given,) if isinstance(given, Controller) or callable(given) else tuple(given)
    for controller in controllers:
        if not isinstance(controller, Controller):
            name = getattr(controller, "__name__", repr(controller))
            raise ControllerError(
                f"got {name}, expected a controller: kube.Controller({name}, definition=…)"
            )
    return controllers


def _check_reconcile_function(function: Any) -> None:
    """Raise an error unless this is a function with two arguments, the object and the API."""
    if not callable(function):
        raise ControllerError(f"got {function!r}, expected a function {ARGUMENTS}")
    name = getattr(function, "__name__", "the controller")
    if inspect.isgeneratorfunction(function) or inspect.iscoroutinefunction(function):
        raise ControllerError(f"{name} contains yield or async, expected a plain function")
    try:
        inspect.signature(function).bind(None, None)
    except TypeError:
        raise ControllerError(
            f"{name} cannot be called with two arguments, expected {ARGUMENTS}"
        ) from None
    except ValueError:  # Python cannot inspect the arguments of a function written in C
        return


def _read_definition(definition: str | Path) -> str:
    """Return the text of a definition, which may be in a file."""
    if isinstance(definition, str):
        text = definition.strip()
        if not text or "\n" in definition or text.startswith("{"):
            return definition
    try:
        return read_text(Path(definition))
    except (OSError, TextInputError) as error:
        raise ControllerError(
            f"cannot read the definition {str(definition)[:60]!r}, expected the text or the file of"
            f" a {DEFINITION} ({error})"
        ) from None


def _defined_kind(documents: Sequence[Any]) -> str:
    """Return the first kind that these objects define."""
    for document in documents:
        if isinstance(document, dict) and document.get("kind") == DEFINITION:
            names = (document.get("spec") or {}).get("names") or {}
            return str(names.get("kind", ""))
    if documents:
        raise ControllerError(f"the definition contains no {DEFINITION}")
    raise ControllerError(
        f"the controller has neither a definition nor a kind, expected a {DEFINITION}, or"
        ' kind="ConfigMap" for a kind of Kubernetes'
    )


@lru_cache(maxsize=64)
def _compile_source(source: str, file: str) -> CodeType:
    return compile(source, file, "exec")


@lru_cache(maxsize=64)
def _folder_of(file: Path) -> str:
    return str(file.resolve().parent)


def _execute_source(source: str, file: str) -> dict[str, Any]:
    """Run the code of a file and return its variables."""
    folder = _folder_of(Path(file).absolute())
    if folder not in sys.path:
        sys.path.append(folder)  # the controller may import other files of its folder
    variables: dict[str, Any] = {"__name__": Path(file).stem, "__file__": file}
    try:
        exec(_compile_source(source, file), variables)
    except SyntaxError as error:
        raise ControllerError(f"{file}, line {error.lineno}: {error.msg}") from None
    except (Exception, SystemExit) as error:
        raise ControllerError(
            f"{file} stops before it defines reconcile: {type(error).__name__}: {error}"
        ) from error
    return variables
