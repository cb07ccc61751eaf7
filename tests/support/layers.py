"""The direction of imports: they only go down, and simulations and views never import each other.

The path of a file determines its layer. `sim`, `views` and `lab` are reserved names, and
`practice` counts as a lab; every other file of a system is a core.
"""

import sys
from collections.abc import Mapping

from k8sedu.loading.library import TEACHING_TOOLS
from support.source import SYSTEMS, Import, Module, resolve

TOP = {*TEACHING_TOOLS, "__main__"}
RESERVED = {"sim": "sim", "views": "views", "lab": "lab", "practice": "lab"}

MAY_IMPORT = {
    "pure": {"pure"},
    "core": {"pure", "core"},
    "sim": {"pure", "core", "sim"},
    "views": {"pure", "core", "views"},
    "lab": {"pure", "core", "sim", "views", "lab"},
    "top": {"pure", "core", "sim", "views", "lab", "top"},
}
"""Layer → the layers that it may import."""

PACKAGES = {
    "pure": set(),
    "core": set(),
    "sim": {"simpy"},
    "views": {
        "IPython",
        "PIL",
        "anywidget",
        "av",
        "ipywidgets",
        "matplotlib",
        "fontTools",
        "mpl_toolkits",
        "networkx",
        "numpy",
        "pandas",
        "traitlets",
    },
    "lab": set(),
}
"""Layer → the third-party packages that it may import; the top layer may import every package in
pyproject.toml.
"""

PARSERS = {
    "k8sedu.kube.api.yaml.form": "yaml",
    "k8sedu.kube.api.yaml.lines": "yaml",
    "k8sedu.kube.api.yaml.values": "yaml",
    "k8sedu.etcd.serving.grpc_server": "grpc",
    "k8sedu.kube.sim.serving.upgrades": "wsproto",
    "k8sedu.kube.apiserver.cel.syntax": "celpy",
    "k8sedu.kube.validation.patterns": "re2",
    "k8sedu.kube.rest.certificates": "cryptography",
    "k8sedu.kube.scheduler.explain.text": "wcwidth",
    "k8sedu.text.decoding": "chardet",
    "k8sedu.host.operating_system": "filelock",
    "k8sedu.host.progress": "tqdm",
    "k8sedu.trace.data_frame": "pandas",
    "k8sedu.stage.export.presentation": "pptx",
    "k8sedu.stage.export.template": "pptx",
    "k8sedu.kube.sim.custom.routine": "greenlet",
}
"""Files that read a format, speak a protocol or do other work that no lesson is about, each with
the package that it loads on first use.
"""

PLANS = {
    f"k8sedu.sim.{name}"
    for name in (
        "durations",
        "faults",
        "grammar",
        "kinds",
        "line_search",
        "network",
        "network_faults",
        "other_models",
        "outcomes",
        "phrases",
        "pins",
        "purposes",
        "scenario",
        "script_runner",
        "seeds",
        "settings",
        "shared_faults",
        "cluster_lines",
        "shrinking",
        "vocabulary",
        "wrong_lines",
        "wrong_lines.diagnosis",
        "wrong_lines.mistakes",
        "wrong_lines.repairs",
        "wrong_lines.samples",
    )
}
"""Files of `sim/` that describe an experiment but do not run it: cores and views may use these
values.
"""

EXPERIMENTS = {
    f"k8sedu.kube.sim.{name}"
    for name in (
        "autoscaling_frames",
        "container_faults",
        "errors",
        "fault_targets",
        "faults",
        "frame_groups",
        "invariant_scopes",
        "invariants",
        "load",
        "places",
        "proxy_release",
        "reconciliation",
        "settings",
        "start_stop",
    )
}
"""The same for one system: these files use its cores, and views may use them."""

COLUMNS = ("k8sedu.borg", "k8sedu.kube.scheduler", "k8sedu.workload.packing")
"""Cores that compute with thousands of nodes at once: these may use NumPy."""


def layer(module: Module) -> str:
    """Return the layer of a file."""
    first = module.parts[0] if module.parts else "__init__"
    if first in TOP:
        return "top"
    if module.name in PLANS:
        return "pure"
    if module.name in EXPERIMENTS:
        return "core"
    if first in {"sim", "stage"}:
        return "sim" if first == "sim" else "views"
    if module.system is None:
        return "pure"
    return next((RESERVED[part] for part in module.parts[1:] if part in RESERVED), "core")


def crossing_imports(modules: Mapping[str, Module]) -> list[str]:
    """Return imports of k8sedu's own modules that do not go down."""
    return [
        f"{module.name}, line {found.line}: a {layer(module)} file imports {found.target}; {why}"
        for module in modules.values()
        for found in module.imports
        if found.target.split(".")[0] == "k8sedu" and not _contents(module, found)
        for why in [_objection(module, resolve(found.target, modules), modules)]
        if why
    ]


def _contents(module: Module, found: Import) -> bool:
    """Return whether an import is allowed because it only lists names: a package's table of
    contents may show type checkers what it loads on first use, and a system's faults may name their
    targets. The verbs of a trace may name the types that they return.
    """
    is_trace = module.name == "k8sedu.trace.run"
    serves_faults = module.name in {
        f"k8sedu.kube.sim.{name}" for name in ("start_stop", "fault_targets", "container_faults")
    }
    applies_faults = "faults" in module.parts[1:] or serves_faults
    return found.typing_only and (module.package or is_trace or applies_faults)


def _objection(module: Module, target: str, modules: Mapping[str, Module]) -> str | None:
    """Return why this import is not allowed, or None if it is."""
    here = layer(module)
    if target == "k8sedu":
        return None if here == "top" else "only the top layer imports the package's root"
    there = layer(modules[target]) if target in modules else "missing"
    if there not in MAY_IMPORT[here]:
        return f"that is a {there} file, expected one of {', '.join(sorted(MAY_IMPORT[here]))}"
    return None if here == "top" else _between_systems(module, modules[target])


def _between_systems(module: Module, target: Module) -> str | None:
    if target.system is None or target.system == module.system:
        return None
    if module.system is None:
        return f"{module.parts[0]} serves every system, so it must not import one"
    if SYSTEMS.index(target.system) > SYSTEMS.index(module.system):
        return f"{target.system} comes after {module.system} in the order of systems"
    return "a lab imports its own system" if layer(module) == "lab" else None


def foreign_imports(modules: Mapping[str, Module], *, declared: set[str]) -> list[str]:
    """Return imports of third-party packages that the layer may not use.

    Args:
        modules: the package.
        declared: the import names of the packages in pyproject.toml.
    """
    return [
        f"{module.name}, line {found.line}: a {layer(module)} file imports {package}"
        for module in modules.values()
        for found in module.imports
        for package in [found.target.split(".")[0]]
        if package not in sys.stdlib_module_names and package != "k8sedu"
        if not _contents(module, found)
        if package not in _allowed(module, declared)
    ]


def _allowed(module: Module, declared: set[str]) -> set[str]:
    here = layer(module)
    columns = {"numpy"} if module.name.startswith(COLUMNS) and here in {"core", "sim"} else set()
    parser = {PARSERS[module.name]} if module.name in PARSERS else set()
    workers = {"cloudpickle", "loky"} if module.name == "k8sedu.host.processes" else set()
    tokens = {"jwt"} if module.name == "k8sedu.kube.rest.certificates" else set()
    return (declared if here == "top" else PACKAGES[here]) | columns | parser | workers | tokens


def unused_packages(modules: Mapping[str, Module], *, declared: set[str]) -> list[str]:
    """Return packages that pyproject.toml requires although no file imports them."""
    used = {found.target.split(".")[0] for module in modules.values() for found in module.imports}
    return [
        f"pyproject.toml requires {package}, which no file imports"
        for package in sorted(declared - used)
    ]


def undeclared_packages(modules: Mapping[str, Module], *, declared: set[str]) -> list[str]:
    """Return packages that a file imports although pyproject.toml does not list them: they are
    installed only because another package needs them.
    """
    return [
        f"{module.name}, line {found.line}: {package} is not among the packages in pyproject.toml"
        for module in modules.values()
        for found in module.imports
        for package in [found.target.split(".")[0]]
        if package not in {*sys.stdlib_module_names, "k8sedu", "mpl_toolkits", *declared}
    ]


def import_cycles(modules: Mapping[str, Module]) -> list[str]:
    """Return modules that import each other in a circle. Imports inside functions count, imports
    for type checkers do not.
    """
    graph = {name: _imported(module, modules) for name, module in modules.items()}
    done: set[str] = set()
    return [
        cycle for name in graph for cycle in [_circle_from(name, graph, done, path=[])] if cycle
    ]


def _imported(module: Module, modules: Mapping[str, Module]) -> list[str]:
    targets = (resolve(found.target, modules) for found in module.imports if not found.typing_only)
    return sorted({target for target in targets if target in modules and target != module.name})


def _circle_from(
    name: str, graph: Mapping[str, list[str]], done: set[str], *, path: list[str]
) -> str | None:
    """Return the first circle on a walk that starts at this module, as "a -> b -> a"."""
    if name in path:
        return " -> ".join([*path[path.index(name) :], name])
    if name in done:
        return None
    circles = [_circle_from(target, graph, done, path=[*path, name]) for target in graph[name]]
    done.add(name)
    return next((circle for circle in circles if circle), None)
