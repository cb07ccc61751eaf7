"""Cores depend only on their input: they have no clock, no random generator of their own, no
thread, and no input or output.

Left out: dependencies that the syntax tree does not show, such as a clock passed as an argument.
"""

import ast
from collections.abc import Iterator, Mapping

from support.layers import layer
from support.source import Module, dotted, walk

SEEDERS = {
    "k8sedu.homework.assignment.outline": "seeds the generator that an instructor's test uses",
    "k8sedu.homework.proxies.surroundings": "passes a test's seed on to the student's code",
    "k8sedu.host.batches": "restores the generator after it has repeated a call of a sweep",
}
"""Modules that set the global random generator for other people's code, and draw nothing for a
result of their own.
"""

EDGES = {
    "k8sedu.sim.saved_state": "visits each object once by its id, which decides nothing in a run",
    "k8sedu.etcd.inspection.datadir": "reads the directory of a real etcd",
    "k8sedu.etcd.serving.gateway": "serves the model over HTTP",
    "k8sedu.etcd.serving.grpc_server": "serves the model over gRPC",
    "k8sedu.etcd.serving.live": "runs a group in real time, with threads, a clock and folders",
    "k8sedu.etcd.serving.memberdir": (
        "writes and reads the folder of a member: log, snapshots, a lock against a second process"
    ),
    "k8sedu.etcd.serving.remote": "watches a real etcd over HTTP",
    "k8sedu.etcd.specimens": "finds the real data directories in the package",
    "k8sedu.etcd.disk.release_file": "reads and writes the release in a served folder",
    "k8sedu.etcd.disk.waldir": "writes and reads the log of a member, with fsync",
    **{
        f"k8sedu.kube.apiserver.cel.{name}": "uses `datetime` for values only, and reads no clock"
        for name in ("extensions", "functions", "values")
    },
    "k8sedu.kube.controllers.custom.controller": "reads and runs the file of a controller",
    "k8sedu.kube.rest.protobuf": ("reads the packaged list of message fields"),
    "k8sedu.kube.api.resources": ("reads the packaged list of API resources"),
    "k8sedu.kube.api.sources": "reads the manifests that a user names",
    "k8sedu.kube.api.time_zones": "reads the time zone database",
    "k8sedu.kube.apiserver.webhooks": "sends reviews to admission webhooks on this machine",
    "k8sedu.kube.sim.serving.broadcast": "sends the events of watches over HTTP",
    "k8sedu.kube.sim.custom.repeatable": "replaces the clock that a person's function uses",
    "k8sedu.kube.sim.custom.routine": "pauses a function in a thread that never runs at the same time",
    "k8sedu.host.running_notebook": "chooses default settings, which a run then stores",
    "k8sedu.host.thread_timer": "is a timer for Windows, which has no such signal",
    "k8sedu.host.endless_loops": "stops a student's function that never ends",
    "k8sedu.kube.sim.serving.http_port": "responds to other programs over HTTP",
    "k8sedu.kube.sim.serving.inbox": "reads what a client of kubectl types while a command prints",
    "k8sedu.kube.sim.serving.node_ports": "answers on the node ports of Services",
    "k8sedu.kube.sim.serving.step_archive": "stores the older steps of a long session in a temporary file",
    "k8sedu.kube.sim.serving.served": "runs a cluster in real time and serves its API",
    "k8sedu.kube.sim.serving.upgrades": "communicates with kubectl over WebSocket and SPDY",
    "k8sedu.kube.api.schema.go_types": "reads the packaged list of Go types",
    "k8sedu.kube.api.schema.table": ("reads the packaged list of the API's kinds and fields"),
    "k8sedu.host.memory_caps": "asks the operating system how much memory is left",
    "k8sedu.host.memory_guard": "reads the clock to decide when to measure the memory",
    "k8sedu.host.gc_pauses": "measures memory, and returns unused memory to the operating system",
    "k8sedu.host.files": ("reads text in any encoding, and replaces files atomically"),
    "k8sedu.host.format_numbers": "says on stderr that progress is not saved",
    "k8sedu.host.suffixes": "reads the suffix of a file's name",
    "k8sedu.host.browser_files": "creates a page where the browser can read it",
    "k8sedu.host.temporary": "creates a temporary folder, and deletes it",
    "k8sedu.host.tls": "decrypts the connections of local servers",
    "k8sedu.kube.rest.certificates": "passes dates to cryptography; it reads no clock",
    "k8sedu.host.operating_system": "hides what differs between Linux, macOS and Windows",
    "k8sedu.host.installing": "looks at this installation to say how a missing part is installed",
    "k8sedu.host.http_hosts": "reads the names of this computer and K8SEDU_ALLOWED_HOSTS",
    "k8sedu.host.http_proxy": "reads the proxy settings of the environment",
    "k8sedu.host.progress": "shows the progress of long work, from a thread that only reads",
    "k8sedu.kube.sim.serving.etcd_port": "serves a cluster's etcd, and writes its certificates",
    "k8sedu.host.tls_client": "verifies the certificates of servers",
    "k8sedu.host.http_server": "serves models over HTTP",
    "k8sedu.host.interrupts": "handles Ctrl-C",
    "k8sedu.host.processes": "starts worker processes for long jobs",
    "k8sedu.host.batches": "measures the first calls of a sweep, and sends the others to workers",
    "k8sedu.trace.scalars": "uses `datetime` for values only, and reads no clock",
    "k8sedu.errors": "finds the user's own lines in a traceback",
    "k8sedu.versions": "looks up the installed packages",
    "k8sedu.loading.lazy": "imports modules on first use",
    "k8sedu.loading.contents": "lists the names of modules",
    "k8sedu.protocol.data": "refers to classes by their id, which decides nothing in a run",
    "k8sedu.protocol.guard": "silences a student's handler, and stops one that never ends",
    "k8sedu.raft.counterexamples.search": "distributes the search over processes and shows its progress",
    "k8sedu.raft.written.calling": "holds back what a student's function prints",
    "k8sedu.sim.scenario": "reads scenario files",
    "k8sedu.trace.lines": "reads and writes traces as lines",
    "k8sedu.trace.run": "saves and loads traces",
    "k8sedu.workload.readers.azure_database": "reads a trace from an SQLite database",
    "k8sedu.workload.readers.files": "opens the files of cluster traces, including compressed ones",
    "k8sedu.workload.specimens": "finds the small traces in the package",
}
"""Files that communicate with the outside, each with its reason. All their decisions are in a core
beside them.
"""

CLOCKS = {"time", "datetime", "sched", "timeit"}
WORLD = CLOCKS | {
    *(
        "asyncio",
        "concurrent",
        "ctypes",
        "glob",
        "http",
        "io",
        "logging",
        "mmap",
        "multiprocessing",
        "os",
        "pathlib",
        "platform",
    ),
    *(
        "secrets",
        "select",
        "shutil",
        "signal",
        "socket",
        "subprocess",
        "sys",
        "tempfile",
        "threading",
        "urllib",
        "uuid",
    ),
}
"""Modules that a core may not import, because they give access to the clock, the network or the
disk.
"""
TEXT_ONLY = ("urllib.parse", "io.BytesIO")
"""The parts of these modules that only handle strings or bytes in memory."""

SIMULATED = CLOCKS | {
    "asyncio",
    "http",
    "secrets",
    "select",
    "signal",
    "socket",
    "subprocess",
    "threading",
    "uuid",
}
"""Modules that a simulation may not import. It may read a scenario file and distribute experiments
over processes.
"""

CALLS = {
    "open": "reads the world",
    "input": "reads the world",
    "print": "writes to the world",
    "id": "differs from run to run",
}
CALLS |= {"hash": "differs with PYTHONHASHSEED"}

STRING_SETS = ("set[str", "frozenset[str", "AbstractSet[str")
WITH_ITEMS = (
    ast.Call,
    ast.DictComp,
    ast.For,
    ast.GeneratorExp,
    ast.ListComp,
    ast.Set,
    ast.Starred,
)
"""Nodes that have items in some order."""
ORDER_FREE = {"sorted", "set", "frozenset", "any", "all", "sum", "min", "max", "len", "Counter"}
"""Functions whose result does not depend on the order of their input."""


def worldly_imports(modules: Mapping[str, Module]) -> list[str]:
    """Return imports that give a core, a simulation or shared code access to a clock, a thread, the
    network or a disk.
    """
    return [
        f"{module.name}, line {found.line}: a {layer(module)} file imports {found.target}, through"
        " which the world comes in"
        for module in modules.values()
        if module.name not in EDGES
        for found in module.imports
        if not found.typing_only
        and found.target.split(".")[0] in _barred(module)
        and not found.target.startswith(TEXT_ONLY)
    ]


def _barred(module: Module) -> set[str]:
    return {"pure": WORLD, "core": WORLD, "sim": SIMULATED}.get(layer(module), set())


def worldly_calls(modules: Mapping[str, Module]) -> list[str]:
    """Return calls in cores and simulations whose result depends on more than their arguments."""
    return [
        f"{module.at(node)}: {node.func.id}(…) {CALLS[node.func.id]}"
        for module in modules.values()
        if module.name not in EDGES and layer(module) in {"pure", "core", "sim"}
        for node in _calls_outside_hash(module)
        if isinstance(node.func, ast.Name) and node.func.id in CALLS
    ]


def _calls_outside_hash(module: Module) -> Iterator[ast.Call]:
    """Yield all calls except those inside a `__hash__` method, which may call `hash`."""
    methods = (function for function in module.functions if function.name == "__hash__")
    inside = {id(node) for method in methods for node in walk(method)}
    for node in module.nodes_of(ast.Call):
        if id(node) not in inside:
            yield node


def own_chance(modules: Mapping[str, Module]) -> list[str]:
    """Return uses of randomness that is not passed in: functions of the `random` module, a
    generator without a seed, and NumPy's global generator.
    """
    return [
        f"{module.at(node)}: {ast.unparse(node)} is not a passed stream; expected a random.Random"
        " made from a seed"
        for module in modules.values()
        if module.name not in SEEDERS
        for imported in [{found.target for found in module.imports}]
        for node in module.nodes_of(ast.ImportFrom, ast.Call, ast.Attribute)
        if _is_own_chance(node, imported=imported)
    ]


def _is_own_chance(node: ast.AST, *, imported: set[str]) -> bool:
    if isinstance(node, ast.ImportFrom) and node.module == "random":
        return any(alias.name != "Random" for alias in node.names)
    if isinstance(node, ast.Call):
        return not node.args and _last_name(node.func) in {"Random", "default_rng"}
    if not isinstance(node, ast.Attribute):
        return False
    holder = dotted(node.value)
    if holder == "random":
        return "random" in imported and node.attr != "Random"
    return holder in {"np.random", "numpy.random"} and node.attr not in {
        "Generator",
        "default_rng",
        "SeedSequence",
        "PCG64",
    }


def _last_name(node: ast.expr) -> str:
    """Return the last part of a name, such as `default_rng` for `numpy.random.default_rng`."""
    return node.attr if isinstance(node, ast.Attribute) else dotted(node)


def environment_reads(modules: Mapping[str, Module]) -> list[str]:
    """Return reads of environment variables below the top layer: the same call must give the same
    result on every machine. Only the host names that a server accepts belong to the machine, and
    workers and the real programs of a practice task inherit its environment.
    """
    exempt = {"k8sedu.host.http_hosts", "k8sedu.host.processes", "k8sedu.kube.practice.programs"}
    return [
        f"{module.at(node)}: {dotted(node)} makes the answer depend on the machine"
        for module in modules.values()
        if layer(module) != "top" and module.name not in exempt
        for node in module.nodes_of(ast.Attribute)
        if dotted(node) in {"os.environ", "os.getenv", "os.environb"}
    ]


def set_order(modules: Mapping[str, Module]) -> list[str]:
    """Return places where the result depends on the order of a set of strings, which changes with
    PYTHONHASHSEED.
    """
    return [
        f"{module.at(node)}: the order of {ast.unparse(node)} differs from run to run; expected"
        " sorted(…)"
        for module in modules.values()
        for node in _ordered_sets(module)
    ]


def _ordered_sets(module: Module) -> Iterator[ast.expr]:
    known = _names_of_sets(module)
    nodes = module.nodes_of(*WITH_ITEMS)
    free = {id(argument) for node in nodes for argument in _order_free(node)}
    for node in nodes:
        yield from (source for source in _in_order(node, free) if _is_set(source, known))


def _order_free(node: ast.AST) -> list[ast.expr]:
    """Return the expressions whose order does not matter: the arguments of `sorted` and similar
    functions, and the items of a set.
    """
    if isinstance(node, ast.Set):
        return node.elts
    return (
        node.args
        if isinstance(node, ast.Call)
        and isinstance(node.func, ast.Name)
        and node.func.id in ORDER_FREE
        else []
    )


def _in_order(node: ast.AST, free: set[int]) -> Iterator[ast.expr]:
    """Return the expressions whose order this node keeps, such as the iterable of a loop."""
    if isinstance(node, ast.For):
        yield node.iter
    if isinstance(node, ast.ListComp | ast.DictComp | ast.GeneratorExp) and id(node) not in free:
        yield from (generator.iter for generator in node.generators)
    if isinstance(node, ast.Starred) and id(node) not in free:
        yield node.value
    if isinstance(node, ast.Call) and node.args and id(node) not in free:
        name = node.func.id if isinstance(node.func, ast.Name) else getattr(node.func, "attr", "")
        if name in {
            "list",
            "tuple",
            "enumerate",
            "iter",
            "join",
            "dict",
            "fromkeys",
            "zip",
            "reversed",
        }:
            yield from node.args


def _is_set(node: ast.expr, known: set[str]) -> bool:
    """Return whether an expression is a set, as far as the syntax shows; sets of number literals do
    not count, because their order is fixed.
    """
    if isinstance(node, ast.Set):
        return not all(
            isinstance(item, ast.Constant) and isinstance(item.value, int) for item in node.elts
        )
    if isinstance(node, ast.SetComp):
        return True
    if isinstance(node, ast.BinOp) and isinstance(
        node.op, ast.BitOr | ast.BitAnd | ast.Sub | ast.BitXor
    ):
        return _is_set(node.left, known) or _is_set(node.right, known)
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
        return node.func.id in {"set", "frozenset"}
    return dotted(node) in known


def _names_of_sets(module: Module) -> set[str]:
    """Return names and attributes that the file annotates as sets of strings, or assigns such a set
    to.
    """
    names: set[str] = set()
    for node in module.nodes_of(ast.arg, ast.AnnAssign):
        annotation = node.annotation
        if isinstance(annotation, ast.Subscript | ast.Constant) and ast.unparse(annotation).strip(
            "'\""
        ).startswith(STRING_SETS):
            name = node.arg if isinstance(node, ast.arg) else dotted(getattr(node, "target", None))
            names |= {name, f"self.{name}"}
    return names
