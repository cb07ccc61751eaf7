"""The order of the folders inside a package, and the systems that the grader may import.

`layers.py` separates cores, simulations and views. The folders of `kube` have an order, too;
docs/architecture.md lists them in this order.
"""

from collections.abc import Iterator, Mapping

from k8sedu.loading.library import TEACHING_TOOLS
from support.layers import RESERVED
from support.source import SYSTEMS, Import, Module, resolve

KUBE = (
    {"api"},
    {"validation"},
    {"apiserver"},
    {"controllers"},
    {"kubelet", "images"},
    {"customers"},
    {"proxy", "scheduler"},
    {"rest", "kubectl"},
    {"faults", "sim"},
    {"views"},
    {"lab", "practice"},
)
"""The folders of `kube`. A file imports from its own row and from the rows above it."""

ORDERS = {
    "k8sedu.kube.images": ("known_images", "shell", "image_servers"),
    "k8sedu.raft": (
        "algorithm",
        "papers",
        "situations",
        "safety",
        "drivers",
        "counterexamples",
    ),
    "k8sedu.etcd": ("wire", "store", "disk", "etcdserver", "inspection", "serving"),
    "k8sedu.borg": ("cluster_state", "scheduling", "machine", "master"),
    "k8sedu": TEACHING_TOOLS,
    "k8sedu.stage": (
        "scenes",
        "layout",
        "animation",
        "sequence",
        "walkthroughs",
        "rendering",
        "plots",
        "browser",
        "export",
        "widgets",
    ),
    "k8sedu.kube.controllers": (
        "runtime",
        "nodes",
        "services",
        "deployments",
        "statefulsets",
        "daemonsets",
        "jobs",
        "autoscaling",
        "storage",
        "custom",
    ),
}
"""Other packages whose folders have an order. A folder imports only from those before it."""

GRADER = "k8sedu.homework"
JUDGES = f"{GRADER}.judges"
"""The only folder of the grader that may import systems: a judge runs a student's answer in a
model.
"""


def upward_imports(modules: Mapping[str, Module]) -> list[str]:
    """Return imports inside `kube` that violate the order of its folders."""
    return [
        f"{module.name}, line {line}: {folder(module.name)}/ comes before {folder(target)}/, which"
        f" it imports ({target})"
        for module in modules.values()
        if folder(module.name) and not module.package
        for line, target in _imported(module, modules)
        if folder(target) and row(target) > row(module.name)
    ]


def upward_imports_in_packages(modules: Mapping[str, Module]) -> list[str]:
    """Return imports that violate one of the `ORDERS`."""
    return [
        f"{module.name}, line {line}: it comes before {target}, which it imports"
        for package in ORDERS
        for module in modules.values()
        if _place(module.name, package) >= 0
        for line, target in _imported(module, modules)
        if _place(target, package) > _place(module.name, package)
    ]


def _place(name: str, package: str) -> int:
    """Return the position of a module's folder in a package's order, or -1 if it has none."""
    for place, part in enumerate(ORDERS[package]):
        if f"{name}.".startswith(f"{package}.{part}."):
            return place
    return -1


def folder(name: str) -> str:
    """Return the folder of `kube` that contains a module; an empty string for the table of contents
    and for other systems.

    A simulation, view or laboratory inside another folder counts as part of `kube/sim`,
    `kube/views` or `kube/lab`.
    """
    parts = name.split(".")
    if parts[:2] != ["k8sedu", "kube"] or len(parts) < 3:
        return ""
    return next((part for part in parts[2:] if part in RESERVED), parts[2])


def row(name: str) -> int:
    """Return the position of a module's folder in the order."""
    return next((place for place, folders in enumerate(KUBE) if folder(name) in folders), len(KUBE))


def systems_in_the_grader(modules: Mapping[str, Module]) -> list[str]:
    """Return imports of a system by parts of the grader other than judges."""
    return [
        f"{module.name}, line {line}: the grader imports {target}, expected judges/ to be the only"
        " folder that imports systems"
        for module in modules.values()
        if f"{module.name}.".startswith(f"{GRADER}.")
        and not f"{module.name}.".startswith(f"{JUDGES}.")
        for line, target in _imported(module, modules)
        if target.split(".")[1:2] and target.split(".")[1] in SYSTEMS
    ]


def _imported(module: Module, modules: Mapping[str, Module]) -> Iterator[tuple[int, str]]:
    """Yield the line and module of each import that runs, without those for type checkers."""
    running: list[Import] = [found for found in module.imports if not found.typing_only]
    return ((found.line, resolve(found.target, modules)) for found in running)
