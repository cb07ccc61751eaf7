"""What users see of a public module: the names that the Tab key lists, and suggestions after a
typo. `k8sedu/loading/lazy.py` applies these functions to the names in a package's table of
contents.

All other names can still be imported; they are only not listed.
"""

import sys
from collections.abc import Iterable, Iterator
from importlib import import_module
from types import FunctionType, ModuleType

from k8sedu.loading.suggestions import did_you_mean, no_attribute, suggests_keywords

NOT_WRAPPED = ("k8sedu.stage", "k8sedu.homework", "k8sedu.kube.validation")
"""Packages whose functions run for each shape, check or object, where an extra call would count."""
RUN_VERBS = ("play", "plot", "fork")
"""Methods of a run that users tend to look for in its package."""
TAKES_ANY_KEYWORD = 0x08
"""The flag of a function with `**keywords`, which `inspect` calls CO_VARKEYWORDS."""


def source_of(module: ModuleType) -> str | None:
    """Return the source code of a module, or None if it is installed only as bytecode."""
    get_source = getattr(getattr(module.__spec__, "loader", None), "get_source", None)
    return get_source(module.__name__) if get_source else None


def imported_names(source: str) -> dict[str, tuple[str, str]]:
    """Map each global name that `from module import name` binds to the module and the name inside
    that module. A name that is assigned a private imported name has the same origin.

    >>> imported_names("from papers import figures as _figures; paper = _figures")["paper"]
    ('papers', 'figures')
    """
    import ast  # `import k8sedu` alone does not need it

    origins: dict[str, tuple[str, str]] = {}

    def collect(statements: list[ast.stmt]) -> None:
        for statement in statements:
            match statement:
                case ast.ImportFrom(module=str(module), names=aliases):
                    for alias in aliases:
                        origins[alias.asname or alias.name] = (module, alias.name)
                case ast.Assign(targets=[ast.Name(name)], value=ast.Name(private)):
                    if private.startswith("_") and private in origins:
                        origins[name] = origins[private]
                case ast.If() | ast.Try():
                    collect([*statement.body, *statement.orelse])

    collect(ast.parse(source).body)
    return origins


def special_names(module: str) -> list[str]:
    """Return the names that Python itself gives a module, such as `__doc__`."""
    return [name for name in vars(import_module(module)) if name.startswith("__")]


def list_own_names(module: ModuleType) -> None:
    """Make `dir` list the `__all__` of a module, or without one the names that the module does not
    import.
    """
    name = module.__name__
    vars(module).setdefault(
        "__dir__",
        lambda: sorted({*special_names(name), *_find_own_names(module)}),
    )


def _find_own_names(module: ModuleType) -> list[str]:
    names = vars(module)
    if "__all__" in names:
        return list(names["__all__"])
    if source := source_of(module):
        imported = set(imported_names(source))
    else:  # a live page has bytecode, but classes and functions know where they were defined
        module_name = module.__name__
        imported = {
            name for name in names if getattr(names[name], "__module__", module_name) != module_name
        }
    return [
        name
        for name, value in names.items()
        if not (name.startswith("_") or name in imported or isinstance(value, ModuleType))
    ]


def suggest_names(module: ModuleType) -> None:
    """Make a module suggest a name after a misspelled one, unless it has its own `__getattr__`."""

    def fail(name: str) -> object:
        raise missing(module.__name__, name)

    vars(module).setdefault("__getattr__", fail)


def suggest_keywords(module: ModuleType, names: Iterable[str]) -> None:
    """Make those of these functions that have optional arguments suggest the right keyword."""
    if module.__name__.startswith(NOT_WRAPPED):
        return
    for name in dict.fromkeys(names):
        function = vars(module).get(name)
        # A function from another module stays as it is, because pickle looks it up there.
        if not isinstance(function, FunctionType) or function.__module__ != module.__name__:
            continue
        takes_any = function.__code__.co_flags & TAKES_ANY_KEYWORD
        if function.__defaults__ or function.__kwdefaults__ or takes_any:
            vars(module)[name] = suggests_keywords(function)


def missing(module: str, name: str) -> AttributeError:
    """Return the error about a name that a module does not have.

    >>> print(missing("k8sedu.raft", "log_table"))
    module 'k8sedu.raft' has no attribute 'log_table'; did you mean raft.views.log_table?
    """
    return no_attribute(
        f"module {module!r}", name, lambda: _suggest_fix(import_module(module), name)
    )


def _suggest_fix(module: ModuleType, name: str) -> str:
    """Return where the name is, if it is in a neighboring module, or else a similar name."""
    if name in RUN_VERBS:
        return f"; did you mean run.{name}(), where run is the result of simulate()?"
    owners = [
        neighbor for neighbor in _list_neighbors(module) if name in _list_public_names(neighbor)
    ]
    paths = [f"{neighbor.__name__.removeprefix('k8sedu.')}.{name}" for neighbor in owners[:3]]
    if paths:
        return f"; did you mean {' or '.join(paths)}?"
    if _is_submodule(module, name):
        return f"; import {module.__name__}.{name} first"
    return did_you_mean(name, _list_public_names(module))


def _list_neighbors(module: ModuleType) -> Iterator[ModuleType]:
    """Yield the modules in which a user may have seen a name: the system's package, and its public
    modules.
    """
    parent = sys.modules.get(module.__name__.rpartition(".")[0])
    if parent is not None:
        yield parent
    # Only a package that has called `lazy.attach` has this function.
    list_sources = vars(module).get("_sources")
    sources = list_sources() if list_sources else {}
    submodules = [name for name, (source, _) in sources.items() if source == module.__name__]
    for name in sorted(submodules, key=lambda name: name not in {"views", "raft"}):
        try:
            yield getattr(module, name)
        except ImportError:  # in a browser, matplotlib may be missing
            continue


def _is_submodule(module: ModuleType, name: str) -> bool:
    from pkgutil import iter_modules

    return any(
        submodule.name == name for submodule in iter_modules(vars(module).get("__path__", []))
    )


def _list_public_names(module: ModuleType) -> list[str]:
    return [name for name in dir(module) if not name.startswith("_")]
