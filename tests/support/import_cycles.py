"""Find modules that import each other in a circle, if imports for type checkers count, too.

Such a circle does no harm when the code runs. But to understand one of its files, you must read all
of them. To break a circle, describe the few members that a file uses in a Protocol beside it.
"""

from collections.abc import Mapping

from support.source import Module, resolve


def read_together(modules: Mapping[str, Module]) -> list[str]:
    """Return a sentence for each circle."""
    return [f"these import each other: {', '.join(circle)}" for circle in circles(modules)]


def circles(modules: Mapping[str, Module]) -> list[list[str]]:
    """Return groups of modules in which every module leads to every other by imports.

    A package's `__init__` is left out: it lists the contents of the package, and may import
    upwards.
    """
    graph = {
        name: {
            target
            for found in module.imports
            for target in [resolve(found.target, modules)]
            if target in modules and target != name and not modules[target].package
        }
        for name, module in modules.items()
        if not module.package
    }
    graph = _without_ends(graph)
    reached = {name: _reachable(name, graph) for name in graph}
    groups = {
        tuple(sorted(other for other in reached[name] if name in reached[other]))
        for name in graph
        if name in reached[name]
    }
    return [list(group) for group in sorted(groups)]


def _without_ends(graph: Mapping[str, set[str]]) -> dict[str, set[str]]:
    """Return the modules that both import another module and are imported by one: only these can be
    in a circle.
    """
    imported = {target for targets in graph.values() for target in targets}
    kept = {name for name, targets in graph.items() if targets and name in imported}
    inner = {name: graph[name] & kept for name in kept}
    return inner if len(inner) == len(graph) else _without_ends(inner)


def _reachable(start: str, graph: Mapping[str, set[str]]) -> set[str]:
    """Return every module that you reach by following the imports of one module, which may include
    itself.
    """
    reached: set[str] = set()
    waiting = [*graph[start]]
    while waiting:
        name = waiting.pop()
        if name not in reached:
            reached.add(name)
            waiting += graph[name]
    return reached
