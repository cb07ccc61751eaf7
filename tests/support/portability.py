"""What differs between operating systems is in `k8sedu.host.operating_system`, and text files name
their encoding, because the default on Windows is a code page.

Left out: waits without a timeout, which only a run shows (`tests/cli/test_serving_on_windows.py`).
"""

import ast
from collections.abc import Mapping

from support.source import Module, dotted
from support.windows import MISSING, MISSING_MODULES

MAY_DIFFER = {
    "k8sedu.host.operating_system": "the one place",
    "k8sedu.homework.sandbox": "built from the features of Linux; `plain` checks for each",
    "k8sedu.host.endless_loops": "chooses the system's timer for processor time",
    "k8sedu.host.gc_pauses": "measures and frees memory, and must load quickly",
    "k8sedu.host.memory_caps": "reads the memory caps of Linux",
    "k8sedu.host.files": "keeps the group of a file, which is the same for all files on Windows",
}
"""Modules and packages that may depend on the system, each with its reason."""
NAMES = {
    *("sys.platform", "os.name", "platform.system", "socket.SO_REUSEADDR", "socket.AF_UNIX"),
    *(f"{module}.{name}" for module, names in MISSING.items() for name in names),
}
MODULES = {*MISSING_MODULES, "msvcrt", "winreg"}


def system_differences(modules: Mapping[str, Module]) -> list[str]:
    """Return uses of something that one system lacks, outside the modules of `MAY_DIFFER`."""
    found = []
    for module in modules.values():
        if module.name.startswith(tuple(MAY_DIFFER)):
            continue
        holders = module.nodes_of(ast.arguments, ast.Compare)
        harmless = {id(node) for holder in holders for node in _harmless(holder)}
        attributes = module.nodes_of(ast.Attribute)
        names = [dotted(node) for node in attributes if id(node) not in harmless]
        used = {*names, *(line.target for line in module.imports)} & NAMES
        used |= {line.target.partition(".")[0] for line in module.imports} & MODULES
        found += [
            f"{module.name}: {name} belongs in k8sedu.host.operating_system"
            for name in sorted(used)
        ]
    return found


def _harmless(node: ast.AST) -> list[ast.expr]:
    """Return the places where `sys.platform` may appear: as the default of an argument, which a
    test can replace, and in the question whether Python runs in a browser.
    """
    if isinstance(node, ast.arguments):
        return node.defaults
    if isinstance(node, ast.Compare) and getattr(node.comparators[0], "value", "") == "emscripten":
        return [node.left]
    return []


def default_encodings(modules: Mapping[str, Module]) -> list[str]:
    """Return calls that read or write text in the system's default encoding."""
    return [
        f"{module.at(node)}: {ast.unparse(node.func)}(…) needs an encoding"
        for module in modules.values()
        for node in module.nodes_of(ast.Call)
        if _uses_default_encoding(node)
    ]


def _uses_default_encoding(call: ast.Call) -> bool:
    keywords = {keyword.arg for keyword in call.keywords}
    if "encoding" in keywords:
        return False
    if dotted(call.func).startswith("subprocess."):
        return "text" in keywords
    method = call.func.attr if isinstance(call.func, ast.Attribute) else ""
    if (method, len(call.args)) in {("read_text", 0), ("write_text", 1)}:
        return True
    if dotted(call.func) == "open":
        return len(call.args) == 1 or _is_text_mode(call.args[1])
    return method == "open" and len(call.args) == 1 and _is_text_mode(call.args[0])


def _is_text_mode(mode: ast.expr) -> bool:
    return isinstance(mode, ast.Constant) and mode.value in {"r", "w", "a", "x", "r+", "w+"}
