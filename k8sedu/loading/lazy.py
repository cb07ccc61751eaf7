"""Names that load their module on first use.

`import k8sedu` and `import k8sedu.raft` must be fast and must not need matplotlib, pandas or SimPy,
because the core of each system uses only the standard library. So a package's `__init__.py` is a
table of contents. It imports its public names in a block that only type checkers and editors run:

    if TYPE_CHECKING:
        from k8sedu.raft.sim import simulate as simulate

    attach(__name__)

Python skips this block. `attach` reads its imports with `ast`, and runs each one when its name is
first used (PEP 562). Scientific Python's `lazy_loader` reads a stub file in the same way, but cores
import only the standard library. An `__init__.py` must therefore be shipped as source, even where
all other modules are bytecode.

The repeated name, `as simulate`, marks the name as public for type checkers. `__all__` is derived
from the block. The modules from which the block imports are also attributes of the package
(`k8sedu.errors`). To offer a module under another name, import it under a private name and assign
it in the block: `paper = _figures`.

A function may share its module's name (`raft.lab(...)` is defined in `k8sedu/raft/lab.py`).
Regardless of the order of imports, `raft.lab` is the function.

The table of contents also decides what users see. `dir`, and so the Tab key, lists only the public
names, and a misspelled name or keyword gets a suggestion (`k8sedu/loading/contents.py`).

Left out: importing in the background. The first use of a name waits for the import.
"""

import importlib
import sys
from functools import cache
from types import ModuleType

from k8sedu.loading import contents


def attach(package: str, *own: str) -> None:
    """Load the public names of a package on first use. The package calls this in its last line.

    Args:
        package: the package's `__name__`.
        own: public names that the package defines itself.

    >>> from k8sedu import raft
    >>> raft.simulate.__module__
    'k8sedu.raft.sim'
    >>> raft.simulat
    Traceback (most recent call last):
        ...
    AttributeError: module 'k8sedu.raft' has no attribute 'simulat'; did you mean 'simulate'?
    """
    module = sys.modules[package]
    defined_names = frozenset(vars(module))

    @cache
    def sources() -> dict[str, tuple[str, str]]:
        return {
            name: source
            for name, source in _read_table_of_contents(module).items()
            if name not in defined_names and not name.startswith("_")
        }

    def load(name: str) -> object:
        if name == "__all__":
            return sorted([*sources(), *own], key=_reading_order)
        path = f"{package}.{name}"
        if name in sources():
            value = _import_name(package, *sources()[name])
            if isinstance(value, ModuleType):
                contents.list_own_names(value)
        elif path in {source for source, _ in sources().values()}:
            value = importlib.import_module(path)
        else:
            raise contents.missing(package, name)
        setattr(module, name, value)
        return value

    def list_names() -> list[str]:
        return sorted({*contents.special_names(package), *sources(), *own})

    vars(module).update(__getattr__=load, __dir__=list_names, _sources=sources)
    module.__class__ = _Package


def public_names(package: ModuleType) -> list[str]:
    """Return the `__all__` of a package, which type checkers do not see.

    >>> import k8sedu.mesos
    >>> public_names(k8sedu.mesos)[:4]
    ['Master', 'Offer', 'delay', 'drf']
    """
    return list(package.__all__)


def _read_table_of_contents(package: ModuleType) -> dict[str, tuple[str, str]]:
    """Return the names that the `__init__.py` of a package imports, each with its origin."""
    source = contents.source_of(package)
    if source is None:
        raise ImportError(f"got only the bytecode of {package.__name__}, expected its __init__.py")
    return contents.imported_names(source)


def _import_name(package: str, module: str, name: str) -> object:
    """Return the object that `from module import name` imports. The module may be the package
    itself.
    """
    if module == package:
        return importlib.import_module(f"{package}.{name}")
    return getattr(__import__(module, fromlist=[name]), name)


def _reading_order(name: str) -> tuple[bool, bool, str]:
    """Return a sort key: constants first, then classes, then functions and modules."""
    return not name.isupper(), not name[0].isupper(), name


class _Importable(ModuleType):
    """A module that is pickled by name. cloudpickle does that only for `ModuleType` itself."""

    def __reduce__(self) -> tuple[object, ...]:
        return importlib.import_module, (self.__name__,)


class _Package(_Importable):
    """A package whose public names take precedence over modules with the same name.

    After an import, Python sets the module as an attribute of its package. This package ignores the
    attribute if the name is public and means something else, and loads that object on first use.
    """

    def __setattr__(self, name: str, value: object) -> None:
        path = f"{self.__name__}.{name}"
        if isinstance(value, ModuleType) and value.__name__ == path:
            self._prepare_submodule(name, value)
            module, original = self._sources().get(name, (self.__name__, name))
            if f"{module}.{original}" != path:
                return
        super().__setattr__(name, value)

    def _prepare_submodule(self, name: str, submodule: ModuleType) -> None:
        """Prepare the public parts of a module that has just been loaded. The importer has not yet
        taken names from the module, so all paths to a function lead to the same object.
        """
        sources = self._sources()
        names = [original for source, original in sources.values() if source == submodule.__name__]
        if sources.get(name) == (submodule.__name__.rpartition(".")[0], name):
            contents.list_own_names(submodule)
            contents.suggest_names(submodule)
            names += vars(submodule).get("__all__", ())
        contents.suggest_keywords(submodule, names)
        is_plain_folder = type(submodule) is ModuleType and "__path__" in vars(submodule)
        if is_plain_folder and submodule.__name__.endswith((f".views.{name}", f".stage.{name}")):
            submodule.__class__ = _PictureFolder


class _PictureFolder(_Importable):
    """A folder inside `views` or `stage`. Its public names are listed by its parent."""

    def __setattr__(self, name: str, value: object) -> None:
        if isinstance(value, ModuleType) and value.__name__ == f"{self.__name__}.{name}":
            parent = sys.modules[self.__name__.rpartition(".")[0]]
            parent._prepare_submodule(name, value)
        super().__setattr__(name, value)
