"""The reference of the public API: what tab completion offers, from `k8sedu` downwards, and the
names in `further-names.txt`, which users import by their full paths.

Docstrings are Markdown, so they are converted here and not by Sphinx's autodoc, which reads
reStructuredText. Each name is a plain section. Sphinx's own directives for functions would guess
what a type such as `Step` links to, and several systems have a class of that name.
"""

import ast
import inspect
import re
import sys
import textwrap
from annotationlib import Format
from collections import deque
from collections.abc import Iterator
from functools import cache, cached_property
from importlib import import_module
from itertools import pairwise
from pathlib import Path
from types import ModuleType
from typing import Any, TypeVar

import k8sedu
from generator.markdown import code, docstring, prose, table
from k8sedu.loading.contents import list_own_names

PAGES = Path(__file__).parent.parent / "reference" / "api"
LONGEST_DEFAULT = 40
WIDTH = 80
TAKES_KEYWORDS = "Pass these settings by keyword, and read them by name. A release may add more."


def _is_ours(value: Any) -> bool:
    return getattr(value, "__module__", "").startswith("k8sedu")


def _is_function(value: Any) -> bool:
    return inspect.isroutine(inspect.unwrap(value))


def _public(module: ModuleType) -> dict[str, Any]:
    names = getattr(module, "__all__", None) or dir(module)
    return {name: getattr(module, name) for name in names if not name.startswith("_")}


@cache
def _further_names() -> dict[ModuleType, dict[str, Any]]:
    """Return the values that `further-names.txt` lists, by module and name."""
    lines = (PAGES / "further-names.txt").read_text(encoding="utf-8").splitlines()
    values = {}
    for path, *names in (line.split() for line in lines if not line.startswith("#")):
        module = import_module(path)
        if names == ["*"]:
            list_own_names(module)
            values[module] = _public(module)
        else:
            values[module] = {name: getattr(module, name) for name in names}
    return values


@cache
def list_settings() -> list[type]:
    """Return the named tuples that `settings.txt` lists."""
    lines = (PAGES / "settings.txt").read_text(encoding="utf-8").splitlines()
    return [named(line) for line in lines if not line.startswith("#")]


@cache
def modules() -> dict[str, ModuleType]:
    """Return every public module under its shortest public name."""
    offered = _offered_modules()
    further = [module for module in _further_names() if module not in offered.values()]
    return offered | {module.__name__: module for module in further}


@cache
def _offered_modules() -> dict[str, ModuleType]:
    """Return the modules that the tables of contents lead to."""
    found: dict[str, ModuleType] = {}
    waiting = deque([("k8sedu", k8sedu)])
    while waiting:
        path, module = waiting.popleft()
        if path in {"k8sedu.scheduler", "k8sedu.service"}:  # their pages are under k8sedu.kube
            continue
        if module.__name__.startswith("k8sedu") and module not in found.values():
            found[path] = module
            members = _public(module).items()
            waiting += [(f"{path}.{name}", one) for name, one in members if inspect.ismodule(one)]
    return found


def members(path: str) -> dict[str, Any]:
    """Return the public functions, classes and constants of a public module."""
    module = modules()[path]
    offered = _public(module) if path in _offered_modules() else {}
    return {
        name: value
        for name, value in (offered | _further_names().get(module, {})).items()
        if not isinstance(value, ModuleType | TypeVar)
        if _is_ours(value) or not (inspect.isclass(value) or inspect.isroutine(value))
    }


@cache
def _homes() -> dict[int, str]:
    """Return the one name under which each function or class is described, by its `id`."""
    homes: dict[int, str] = {}
    # `k8sedu.Trace` belongs on the page of `k8sedu.trace`, so the top level comes last.
    for path in sorted(modules(), key="k8sedu".__eq__):
        for name, value in members(path).items():
            if inspect.isclass(value) or _is_function(value):
                homes.setdefault(id(value), f"{path}.{name}")
    return homes


def link(value: Any, text: str) -> str:
    """Return a link to the description of a public function or class."""
    return f"{{py:obj}}`{text} <{_homes()[id(value)]}>`"


def named(name: str) -> Any:
    """Return the public function, class or constant with this full name."""
    path, _, last = name.rpartition(".")
    return getattr(modules()[path], last)


def _packages() -> list[str]:
    return sorted(f"k8sedu.{page.stem}" for page in PAGES.glob("*.md"))


def _page_of(path: str) -> str:
    around = (package for package in _packages() if f"{path}.".startswith(f"{package}."))
    return max(around, key=len, default="k8sedu")


def _file_of(package: str) -> str:
    return f"api/{package.removeprefix('k8sedu.')}.md"


def package_table() -> str:
    """Return the table of packages, with a link to the page of each."""
    rows = [
        (f"[`{package}`]({_file_of(package)})", _summary(import_module(package)))
        for package in _packages()
    ]
    return table(("package", "what it is"), rows)


def top_level() -> str:
    """Return the navigation to the packages, and the names of the top level."""
    navigation = ["```{toctree}", ":hidden:", "", *map(_file_of, _packages()), "```"]
    return "\n".join([*navigation, page("k8sedu")])


def page(package: str) -> str:
    """Return the reference of a package and its modules, with the views first."""
    paths = [path for path in modules() if _page_of(path) == package]
    paths.sort(key=lambda path: (path != package, not path.endswith(".views"), path))
    return "\n".join(map(_module, paths))


def _module(path: str) -> str:
    values = members(path)
    # Functions come first, because `simulate` and `lab` are what most readers look for.
    order = sorted(values, key=lambda name: (not _is_function(values[name]), name.isupper()))
    homes = {name: _homes().get(id(values[name]), f"{path}.{name}") for name in order}
    rows = [
        (f"{{py:obj}}`{name} <{home}>`", _summary(values[name], name))
        for name, home in homes.items()
    ]
    parts = [f"## `{path}`\n", docstring(inspect.getdoc(modules()[path]) or "") + "\n"]
    if rows:
        parts.append(table(("name", "summary"), rows))
    parts += [
        _member(path, name, values[name]) for name in order if homes[name] == f"{path}.{name}"
    ]
    return "\n".join(parts)


def _doc(value: Any, name: str = "") -> str:
    if inspect.ismodule(value) or id(value) in _homes():
        return inspect.getdoc(value) or ""
    owners = (
        module
        for path, module in list(sys.modules.items())
        if path.startswith("k8sedu.") and vars(module).get(name, ...) is value
    )
    return next(filter(None, (_notes(module).get(name) for module in owners)), "")


def _summary(value: Any, name: str = "") -> str:
    """Return the first sentence of the description."""
    paragraph = " ".join(_doc(value, name).partition("\n\n")[0].split())
    return prose(re.split(r"(?<=[a-z`)]\.) (?=[A-Z`])", paragraph)[0])


def _member(path: str, name: str, value: Any) -> str:
    short = f"{path}.{name}".removeprefix("k8sedu.")
    parts = [f"### `{short}`"]
    if inspect.isclass(value) or _is_function(value):
        parts.append(code(_call(short, value), "python"))
    elif len(text := repr(value)) <= WIDTH and "<" not in text:
        parts.append(code(f"{short} = {text}", "python"))
    parts.append(docstring(_doc(value, name)))
    if inspect.isclass(value) and value in list_settings():
        parts.append(TAKES_KEYWORDS)
    if inspect.isclass(value):
        parts += [_fields(value), *_methods(value)]
    return "\n\n".join(parts) + "\n"


def _fields(cls: type) -> str:
    """Return the fields that have a docstring of their own, as a list."""
    prefix = f"{cls.__name__}."
    return "\n".join(
        f"- `{name.removeprefix(prefix)}`: {prose(' '.join(text.split()))}"
        for name, text in _notes(sys.modules[cls.__module__]).items()
        if name.startswith(prefix) and not name.startswith(f"{prefix}_")
    )


@cache
def listed_members(cls: type) -> set[str]:
    """Return the members that the reference shows: as arguments, fields or methods."""
    names = set(re.findall(r"[ (](\w+): ", _call("", cls)))
    for base in filter(_is_ours, cls.__mro__):
        text = "\n".join([_fields(base), *_methods(base)])
        names.update(re.findall(r"^(?:- `|`\w+\.)(\w+)", text, re.MULTILINE))
    return names


def _methods(cls: type) -> Iterator[str]:
    """Yield the public methods and properties, except those of a base with its own description."""
    bases = [base for base in cls.__mro__[1:] if _is_ours(base)]
    described = [base for base in bases if id(base) in _homes()]
    if described:
        yield f"It is a {link(described[0], described[0].__name__)}."
        bases = [base for base in bases if base not in described[0].__mro__]
    own = {name: value for base in (*bases[::-1], cls) for name, value in vars(base).items()}
    for name, value in own.items():
        if name.startswith("_") or not value.__doc__:
            continue
        if isinstance(value, property | cached_property):
            head = name
        elif isinstance(value, classmethod) or inspect.isfunction(value):
            head = _call(name, getattr(cls, name), width=sys.maxsize)
        else:
            continue
        text = textwrap.indent(docstring(inspect.cleandoc(value.__doc__)), "  ")
        yield f"`{cls.__name__}.{head}`\n: {text.lstrip()}"


class _Text(str):
    """Text that a signature prints as it is."""

    __repr__ = str.__str__


def _call(name: str, value: Any, width: int = WIDTH) -> str:
    """Return a name with its parameters and result, with annotations as the source writes them."""
    is_class = inspect.isclass(value)
    if is_class and issubclass(value, BaseException):
        return (
            f"class {name.rpartition('.')[2]}({', '.join(one.__name__ for one in value.__bases__)})"
        )
    try:
        signature = inspect.signature(value, annotation_format=Format.STRING)
    except ValueError:  # a subclass of a built-in type has none
        return f"{name}(...)"
    parameters = list(_parameters(signature))
    has_result = not is_class and signature.return_annotation is not signature.empty
    result = f" -> {_type(signature.return_annotation)}" if has_result else ""
    line = f"{name}({', '.join(parameters)}){result}"
    if len(line) <= width:
        return line
    return "\n".join([f"{name}(", *(f"    {one}," for one in parameters), f"){result}"])


def _parameters(signature: inspect.Signature) -> Iterator[str]:
    has_star = False
    for name, parameter in signature.parameters.items():
        if name == "self" or name.startswith("_"):
            continue
        if parameter.kind is parameter.KEYWORD_ONLY and not has_star:
            yield "*"
        has_star |= parameter.kind in {parameter.KEYWORD_ONLY, parameter.VAR_POSITIONAL}
        yield str(
            parameter.replace(annotation=_type(parameter.annotation), default=_default(parameter))
        )


def _type(annotation: Any) -> Any:
    if annotation is inspect.Parameter.empty:
        return annotation
    text = getattr(annotation, "__forward_arg__", annotation)
    if inspect.isclass(text):
        text = text.__name__
    return _Text(text)


def _default(parameter: inspect.Parameter) -> Any:
    """Return a default that fits into a signature."""
    value = parameter.default
    if value is parameter.empty:
        return value
    text = value.__name__ if inspect.isroutine(value) else repr(value)
    if len(text) <= LONGEST_DEFAULT and "<" not in text:
        return _Text(text)
    return _Text(f"{type(value).__name__}(...)" if _is_ours(type(value)) else "...")


@cache
def _notes(module: ModuleType) -> dict[str, str]:
    """Return the docstrings below a module's constants and its classes' fields (`Class.field`)."""
    body = ast.parse(inspect.getsource(module)).body
    classes = {f"{node.name}.": node.body for node in body if isinstance(node, ast.ClassDef)}
    notes = {}
    for prefix, statements in {"": body, **classes}.items():
        for pair in pairwise(statements):
            match pair:
                case (
                    ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)),
                    ast.Expr(ast.Constant(str(text))),
                ):
                    notes[prefix + name] = inspect.cleandoc(text)
    return notes
