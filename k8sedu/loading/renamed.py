"""Redirect the modules and names of earlier releases, so that older programs, notebooks and pickles
keep working.

`k8sedu/loading/older_paths.py` has the table: older dotted path → today's. A finder on
`sys.meta_path` imports today's module for an older path, so no module is loaded twice and
`isinstance` works with both paths. If a name has moved out of a module, the module gets a
`__getattr__` that finds it in its new place. If arguments or members have been renamed,
`k8sedu/loading/renamed_calls.py` adds the older ones from the tables in
`k8sedu/loading/older_calls.py`. If a function was renamed together with its parameters, its older
name accepts the older keywords in `k8sedu/loading/older_parameters.py`.

The `DeprecationWarning` names the line that uses the older path, but is attributed to this module.
So Python's default filters hide it in a notebook, while `python -X dev` and pytest show it.

>>> import k8sedu.course.redress
>>> k8sedu.course.redress.__name__
'k8sedu.stage.rendering.dark_theme'

Left out: older names of the root package `k8sedu` itself, which `k8sedu/__init__.py` lists.
"""

import importlib
import sys
import warnings
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType
from typing import TYPE_CHECKING

from k8sedu.loading.contents import missing
from k8sedu.loading.older_calls import COMPUTED_MEMBERS, KEYWORDS, MEMBERS, REWRITTEN
from k8sedu.loading.older_paths import RENAMED

if TYPE_CHECKING:
    from importlib.abc import Loader


def current(path: str) -> str:
    """Return the current path of a module or name.

    >>> current("k8sedu.course.redress.COLOUR")
    'k8sedu.stage.rendering.dark_theme.COLOUR'
    >>> current("k8sedu.raft.algorithm.node")
    'k8sedu.raft.algorithm.node'
    """
    prefix = path
    suffix = ""
    while prefix:
        if prefix in RENAMED:
            return current(RENAMED[prefix] + suffix)
        prefix, dot, last = prefix.rpartition(".")
        suffix = dot + last + suffix
    return path


def _group_older_names() -> dict[str, dict[str, str]]:
    """Return a mapping from each module to the names that have moved out of the module, each with
    the path to which it has moved.
    """
    by_module: dict[str, dict[str, str]] = {}
    for old, new in RENAMED.items():
        module, _, name = old.rpartition(".")
        by_module.setdefault(module, {})[name] = new
    names: dict[str, dict[str, str]] = {}
    for module, moved_names in by_module.items():
        names.setdefault(current(module), {}).update(moved_names)
    return names


OLDER_NAMES = _group_older_names()
_WITH_OLDER_CALLS = {*KEYWORDS, *MEMBERS, *COMPUTED_MEMBERS, *REWRITTEN}


class Finder:
    """Finds modules by their older paths, and makes names available in the modules from which they
    have moved.
    """

    @staticmethod
    def find_spec(
        name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return the spec for an import, or None to let Python handle it."""
        if not name.startswith("k8sedu."):
            return None
        if (new := current(name)) != name:
            return _make_alias_spec(name, new)
        if name not in OLDER_NAMES and name not in _WITH_OLDER_CALLS:
            return None
        spec = PathFinder.find_spec(name, path, target)
        if spec is not None and spec.loader is not None:
            _add_older_names(spec.loader)
        return spec


def _make_alias_spec(name: str, new: str) -> ModuleSpec | None:
    """Return a spec for an older path with the file of today's module, so that `python -m` works,
    too.
    """
    from importlib.util import find_spec

    spec = find_spec(new)
    if spec is None or spec.origin is None:
        return None
    is_package = spec.submodule_search_locations is not None
    return ModuleSpec(
        name, _AliasLoader(name, spec.origin), origin=spec.origin, is_package=is_package
    )


class _AliasLoader(SourceFileLoader):
    """Loads an older path: replaces the empty module that Python has created with today's
    module.
    """

    def exec_module(self, module: ModuleType) -> None:
        name = module.__name__
        warn_about(name, current(name))
        sys.modules[name] = importlib.import_module(current(name))


def _add_older_names(loader: Loader) -> None:
    """Extend a loader so that it adds older names and calls after it has loaded its module."""
    load = loader.exec_module

    def exec_module(module: ModuleType) -> None:
        load(module)
        if module.__name__ in _WITH_OLDER_CALLS:
            importlib.import_module("k8sedu.loading.renamed_calls").adapt(module)
        if module.__name__ in OLDER_NAMES:
            module.__getattr__ = _make_getattr(module.__name__, vars(module).get("__getattr__"))  # type: ignore[method-assign] # PEP 562

    loader.exec_module = exec_module  # type: ignore[method-assign] # a loader belongs to one module


def _make_getattr(
    module: str, original_getattr: Callable[[str], object] | None
) -> Callable[[str], object]:
    """Return a `__getattr__` that first calls the module's own, then looks up older names."""

    def find(name: str) -> object:
        try:
            if original_getattr is not None:
                return original_getattr(name)
        except AttributeError:
            if name not in OLDER_NAMES[module]:
                raise
        if name not in OLDER_NAMES[module]:
            raise missing(module, name)
        new = current(OLDER_NAMES[module][name])
        # A module that has moved along with its package is also listed under today's name.
        if new != f"{module}.{name}":
            warn_about(f"{module}.{name}", new)
        return importlib.import_module("k8sedu.loading.renamed_calls").resolve_for_older_name(new)

    return find


def warn_about(old: str, new: str) -> None:
    """Warn developers about the line that uses an older name."""
    frame = sys._getframe(1)
    machinery = (__name__, "k8sedu.loading.renamed_calls", "importlib", "_frozen_importlib")
    while frame.f_back is not None and frame.f_globals.get("__name__", "").startswith(machinery):
        frame = frame.f_back
    message = f"{old} is called {new}"
    warnings.warn_explicit(
        message, DeprecationWarning, frame.f_code.co_filename, frame.f_lineno, module=__name__
    )


def install() -> None:
    """Add the finder to the front of `sys.meta_path`, once per process."""
    if Finder not in sys.meta_path:
        sys.meta_path.insert(0, Finder)
