"""The run of a lab as Python code. A scenario file could not hold its manifests and its profile."""

from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache

from k8sedu.kube.api import manifest
from k8sedu.kube.api.fields import plain
from k8sedu.kube.api.objects import ApiObject
from k8sedu.kube.scheduler.config.profiles import Profile, default_profile
from k8sedu.kube.scheduler.sim.inputs import document_of
from k8sedu.kube.scheduler.sim.live import LiveRecord, LiveSimulation
from k8sedu.kube.scheduler.sim.settings import Settings
from k8sedu.sim.grammar import write_line
from k8sedu.trace import Trace

DEFAULTS = {**Settings()._asdict(), "nodes": None}


def write_program(run: Trace) -> str:
    """Return code that gives a run of a `LiveSimulation`."""
    simulation = LiveRecord.of(run).simulation
    imports, definitions, arguments = _write_inputs(simulation)
    script = "".join(f"{write_line(line.time_us, line.text)}\n" for line in run.script)
    duration = f"duration_ms={run.parameters.duration_ms}"
    call = f"run = scheduler.simulate(script=script, {arguments}, {duration})"
    return f'{imports}\n\nscript = {_quote_text(script)}\n{definitions}{call}\nrun.play("scheduling")\n'


@lru_cache(maxsize=4)  # a lab writes its program after each action
def _write_inputs(simulation: LiveSimulation) -> tuple[str, str, str]:
    """Return the imports, the variables and the arguments that do not depend on the script."""
    keywords = simulation.keywords
    imports = ["from k8sedu import scheduler"]
    variables = {}
    if keywords["objects"]:
        imports.append("from k8sedu.kube.api import manifest")
        variables["objects"] = _write_objects(keywords["objects"])
    if keywords["arrivals"]:
        pairs = (f"({at_ms}, {_write_objects([item])})" for at_ms, item in keywords["arrivals"])
        variables["arrivals"] = _write_list(pairs)
    if workload := keywords["workload"]:
        imports.append("from k8sedu.workload import Job, Machine, Resources, Workload")
        machines = _write_list(map(_write_value, workload.machines))
        jobs = _write_list(map(_write_value, workload.jobs))
        variables["workload"] = f"Workload.of({machines}, {jobs})"
    if keywords["profile"]:
        variables["profile"] = "\n    ".join(["(", *_write_profile(keywords["profile"])]) + "\n)"
    arguments = [f"{name}={name}" for name in variables]
    for name, value in keywords.items():
        if name not in variables and value != DEFAULTS.get(name, value):
            arguments.append(f"{name}={_write_value(value)}")
    arguments.append(f"seed={simulation.seed!r}")
    definitions = "".join(f"{name} = {code}\n" for name, code in variables.items())
    return "\n".join(imports), definitions, ", ".join(arguments)


def _write_objects(objects: Iterable[ApiObject]) -> str:
    texts = []
    for item in objects:
        document = document_of(item)
        if item.KIND == "Secret":
            # A notebook saves this code, and the run depends only on the keys.
            keys = [*document.pop("data", ()), *document.pop("stringData", ())]
            document["stringData"] = dict.fromkeys(keys, "{}")
            document["metadata"].pop("annotations", None)
        texts.append(manifest.to_yaml(type(item).of(document)))
    text = "---\n".join(texts)
    return f"manifest.load({_quote_text(text)})"


def _write_profile(profile: Profile) -> Iterator[str]:
    """Yield the calls that turn the default profile into this one."""
    default = default_profile(profile.release)
    yield f"scheduler.default_profile({profile.release!r}).named({profile.name!r})"
    for name, plugin in default.plugins.items():
        if profile.plugins.get(name) is not plugin:
            yield f".without({name!r})"
    for name, plugin in profile.plugins.items():
        if default.plugins.get(name) is not plugin:
            yield f".with_plugin({plugin.__name__})  # define your plugin first"
        if arguments := plain(profile.args.get(name)):
            yield f".with_args({name!r}, {arguments!r})"
    for field in ("weights", "only", "percentage_of_nodes_to_score"):
        if getattr(profile, field) != getattr(default, field):
            yield f"._replace({field}={_write_value(getattr(profile, field))})"


def _write_value(value: object) -> str:
    if hasattr(value, "_asdict"):
        fields = (f"{name}={_write_value(field)}" for name, field in value._asdict().items())
        return f"{type(value).__name__}({', '.join(fields)})"
    return repr(plain(value) if isinstance(value, Mapping) else value)


def _write_list(items: Iterable[str]) -> str:
    return "[\n" + "".join(f"    {item},\n" for item in items) + "]"


def _quote_text(text: str) -> str:
    escaped = text.replace("\\", "\\\\").replace('"""', r"\"\"\"")
    return f'"""\n{escaped}"""'
