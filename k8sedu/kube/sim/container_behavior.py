"""The behavior of containers: the defaults, and the behavior that a scenario specifies in addition
to the manifest.

No real program runs. A *guess* (or *doubt*) is a notice that tells the user what the simulation has
assumed instead. Only *detailed nodes* (see `Settings`) report guesses.
"""

from k8sedu.kube.api.objects.pod import Container, Exec, Pod, PodStatus, Probe
from k8sedu.kube.api.pod_resources import is_sidecar
from k8sedu.kube.images.installed import start_problem
from k8sedu.kube.images.known_images.doubts import doubts
from k8sedu.kube.images.known_images.failed_starts import (
    failed_start,
    failed_workers,
    goes_to_background,
)
from k8sedu.kube.images.known_images.first_lines import first_lines
from k8sedu.kube.images.known_images.tags import image_problem, name_problem
from k8sedu.kube.images.programs import behavior_of, is_prompt
from k8sedu.kube.kubelet.behavior import Answer, Behavior, Run
from k8sedu.kube.kubelet.behavior_language import Scenario
from k8sedu.kube.kubelet.ephemeral import all_containers, debuggers
from k8sedu.kube.kubelet.exec_probes import probe_guesses
from k8sedu.kube.kubelet.non_root import root_problem
from k8sedu.kube.kubelet.registry import (
    MISSING,
    SYSTEMS,
    ImageSource,
    is_missing,
    is_server,
    known_server_behavior,
    short_name,
    size_of,
)
from k8sedu.kube.kubelet.resizing import TYPES
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.kube.kubelet.start_errors import entrypoint_error, path_problem, sandbox_problem
from k8sedu.kube.sim.settings import Settings
from k8sedu.kube.sim.unknown_images import first_guess, is_task

RUNS_MS = "k8sedu/runs-ms"
"""The annotation that sets how long a Pod runs before it finishes by itself."""
TERMINATED = 143
"""The exit code after SIGTERM (128 + 15)."""
_COMMAND_NOT_FOUND = 127
"""The exit code of a shell that cannot find a program."""
_RUNS_UNTIL_STOPPED = (Run(),)
"""The default of `Behavior.runs`."""
READY = Probe(
    exec=Exec(command=("is-ready",)),
    period_seconds=1,
    success_threshold=1,
    failure_threshold=1,
    timeout_seconds=1,
)


def set_behaviors(
    runtime: ContainerRuntime, pod: Pod, scenario: Scenario, settings: Settings
) -> None:
    """Set the behavior of a Pod's containers in its runtime, and how long their images take to
    pull.
    """
    runtime.has_network = settings.has_detailed_nodes
    guesses = runtime.commands.guesses
    guesses.is_on = settings.has_detailed_nodes
    for container in all_containers(pod):
        name = container.name
        image = container.image
        behavior, guesses.at_start[name] = _behavior_and_guess(pod, container, scenario, settings)
        runtime.behaviors = {**runtime.behaviors, name: behavior}
        source = _image_source(image, scenario, settings)
        runtime.images = {**runtime.images, image: source}
        if not settings.has_detailed_nodes:
            continue
        if image not in scenario.images and not source.failures:
            runtime.present.add(image)
        if _is_guessed(pod, container, scenario, settings):
            for doubt in doubts(pod, container):
                guesses.tell(name, "manifest", doubt)


def start_guesses(
    pod: Pod, container: Container, scenario: Scenario, settings: Settings
) -> list[str]:
    """Return what a detailed node will assume when it starts a container."""
    from k8sedu.kube.images.shell.notices import script_guesses

    if not _is_guessed(pod, container, scenario, settings):
        return []
    behavior, start_guess = _behavior_and_guess(pod, container, scenario, settings)
    probe_notices = probe_guesses(container, has_script=bool(behavior.command))
    # An attached client gets these notices when the commands run.
    script_notices = () if container.document().get("stdin") else script_guesses(container)
    guesses = (*doubts(pod, container), start_guess, *probe_notices, *script_notices)
    return [guess for guess in guesses if guess]


def forecast_start(
    pod: Pod, container: Container, scenario: Scenario, settings: Settings
) -> tuple[ImageSource, Behavior]:
    """Return how the registry and a container would behave on detailed nodes."""
    detailed = settings._replace(detailed_nodes=True)
    behavior = _scenario_behavior(container, scenario) or _manifest_behavior(
        pod, container, detailed
    )
    return _image_source(container.image, scenario, detailed), behavior or Behavior()


def ends_after_job_time(pod: Pod, container: Container) -> bool:
    """Return whether the setting `job_ms` decides when a container ends, and not its manifest."""
    short, _ = _behavior_and_guess(pod, container, Scenario({}, {}), Settings(job_ms=1))
    long, _ = _behavior_and_guess(pod, container, Scenario({}, {}), Settings(job_ms=2))
    return short.runs != long.runs


def _scenario_behavior(container: Container, scenario: Scenario) -> Behavior | None:
    """Return the behavior that a scenario specifies for a container or its image."""
    return scenario.behaviors.get(container.name) or scenario.behaviors.get(container.image)


def _behavior_and_guess(
    pod: Pod, container: Container, scenario: Scenario, settings: Settings
) -> tuple[Behavior, str]:
    """Return the behavior of a container, and the guess behind it or an empty string."""
    from_manifest = _manifest_behavior(pod, container, settings)
    from_scenario = _scenario_behavior(container, scenario)
    behavior = apply_default_behavior(
        from_scenario or from_manifest,
        _plan_finite_runs(pod, container, from_manifest, settings),
        settings.stop_ms,
    )
    if not settings.has_detailed_nodes or from_scenario is not None:
        return behavior, ""
    behavior = _add_sigterm_reaction(pod, container, behavior)
    has_own_runs = from_manifest is not None and from_manifest.runs != _RUNS_UNTIL_STOPPED
    if is_prompt(container) or has_own_runs:
        return behavior, ""
    return behavior, first_guess(container, behavior)


def _image_source(image: str, scenario: Scenario, settings: Settings) -> ImageSource:
    """Return how the registry responds to a pull."""
    if image in scenario.images:
        return scenario.images[image]
    problem = MISSING if is_missing(image) else ""
    if settings.has_detailed_nodes:
        problem = name_problem(image) or image_problem(image) or problem
    failures = -1 if problem else 0  # -1: every pull fails
    source = ImageSource(settings.start_ms, failures=failures, message=problem or MISSING)
    return source._replace(size_bytes=size_of(image)) if settings.has_detailed_nodes else source


def _add_sigterm_reaction(pod: Pod, container: Container, behavior: Behavior) -> Behavior:
    """Add how a program without a handler reacts to SIGTERM: it dies, unless it is process 1. An
    interactive shell always ignores the signal.
    """
    if is_prompt(container):
        return behavior._replace(stops_after_ms=None)
    # Only in a base image such as alpine is the program known to have no handler.
    if short_name(container.image) not in SYSTEMS:
        return behavior
    # In a shared process namespace, the pause container is process 1.
    if pod.spec.share_process_namespace:
        return behavior._replace(stop_code=TERMINATED)
    ignores_sigterm = (container.command or container.args)[:1] == ("httpd",)
    return behavior._replace(stops_after_ms=None) if ignores_sigterm else behavior


def _is_guessed(pod: Pod, container: Container, scenario: Scenario, settings: Settings) -> bool:
    """Return whether neither the scenario nor a known mistake decides how a container starts."""
    if _scenario_behavior(container, scenario):
        return False
    # A negative count means that every pull fails.
    if _image_source(container.image, scenario, settings).failures < 0:
        return False
    return not (
        sandbox_problem(pod)
        or root_problem(pod, container)
        or path_problem(container)
        or start_problem(container)
        or entrypoint_error(container)
        or failed_start(pod, container)
    )


def _plan_finite_runs(
    pod: Pod, container: Container, behavior: Behavior | None, settings: Settings
) -> tuple[Run, ...]:
    """Return the run of a container that finishes by itself, or no run if it does not."""
    annotated_ms = pod.metadata.annotations.get(RUNS_MS, "")
    is_init = container in pod.spec.init_containers and not is_sidecar(container)
    may_end = is_init or pod.spec.restart_policy not in {"", "Always"}
    is_short_lived = (
        is_task(pod, container, behavior)
        if settings.has_detailed_nodes
        else not is_server(container)
    )
    if not may_end:
        return ()
    if not annotated_ms and (not is_short_lived or is_prompt(container)):
        return ()
    return (Run(int(annotated_ms) if annotated_ms.isdecimal() else settings.job_ms),)


def _manifest_behavior(pod: Pod, container: Container, settings: Settings) -> Behavior | None:
    """Return the behavior that follows from a container's manifest. On a detailed node, well-known
    servers also write the first lines of their log.
    """
    is_debugger = container in debuggers(pod) and not container.command
    behavior = None if is_debugger else behavior_of(container)
    if not settings.has_detailed_nodes:
        return behavior if is_debugger else behavior or known_server_behavior(container)
    if behavior is not None and _waits_for_input(container, behavior):
        return behavior._replace(command=("sleep", "infinity"))
    # `prints` pairs each line of the log with its time since the start.
    if error := entrypoint_error(container):
        run = Run(ends_after_ms=0, exit_code=_COMMAND_NOT_FOUND)
        return Behavior(runs=(run,), prints=((0, error),))
    if errors := failed_start(pod, container):
        run = Run(ends_after_ms=0, exit_code=1)
        return Behavior(runs=(run,), prints=tuple((0, line) for line in errors))
    if goes_to_background(container):
        # A container ends with its first process, even if a daemon remains.
        return Behavior(runs=(Run(ends_after_ms=0),))
    if errors := failed_workers(pod, container):
        return _build_hanging_behavior(container, (*(first_lines(container) or ()), *errors))
    if (lines := first_lines(container)) is not None:
        behavior = (behavior or Behavior())._replace(prints=tuple((0, line) for line in lines))
    if behavior is not None and behavior.answers:
        behavior = behavior._replace(
            error_status=behavior.error_status if behavior.command or behavior.port else 404
        )
    return behavior


def _waits_for_input(container: Container, behavior: Behavior) -> bool:
    """Return whether a container is kept alive by a `cat` whose terminal never closes."""
    return behavior.command in {("cat",), ("/bin/cat",)} and bool(container.document().get("tty"))


def _build_hanging_behavior(container: Container, lines: tuple[str, ...]) -> Behavior:
    """Return the behavior of a server that accepts connections, but never responds."""
    # From time 0 on, each probe times out.
    no_response: tuple[tuple[int, Answer], ...] = ((0, None),)
    probes = {"liveness": container.liveness_probe, "startup": container.startup_probe}
    kinds = [kind for kind, probe in probes.items() if probe is not None and probe.exec is None]
    answers = dict.fromkeys(("readiness", *kinds), no_response)
    return Behavior(answers=answers, prints=tuple((0, line) for line in lines))


def apply_default_behavior(
    specified: Behavior | None, finite_runs: tuple[Run, ...], stop_ms: int
) -> Behavior:
    """Return the behavior of a container from the scenario. By default, the containers of a Job
    finish by themselves, and every container takes a while to stop.
    """
    behavior = specified or Behavior()
    runs = behavior.runs
    works_ms = behavior.works_ms
    if finite_runs and behavior.command:  # the container finishes when its command does
        works_ms = finite_runs[0].ends_after_ms
    elif finite_runs and runs == _RUNS_UNTIL_STOPPED:
        runs = finite_runs
    return behavior._replace(
        runs=runs,
        works_ms=works_ms,
        stops_after_ms=behavior.stops_after_ms if behavior.stops_after_ms != 0 else stop_ms,
    )


def add_scenario_probes(pod: Pod, scenario: Scenario) -> Pod:
    """Add a readiness probe to containers whose readiness the scenario describes, even if the
    manifest has none.
    """

    def add_probe(container: Container) -> Container:
        behavior = _scenario_behavior(container, scenario)
        needs_probe = (
            container.readiness_probe is None
            and behavior is not None
            and behavior.answers.get("readiness") != behavior.answers.get("liveness")
        )
        return container.evolve(readiness_probe=READY) if needs_probe else container

    if not scenario.behaviors:
        return pod
    containers = tuple(map(add_probe, pod.spec.containers))
    return pod.evolve(spec=pod.spec.evolve(containers=containers))


def merge_foreign_conditions(status: PodStatus, stored: PodStatus) -> PodStatus:
    """Return a kubelet's status together with the conditions that other components have written in
    the meantime.
    """
    kubelet_types = {*TYPES, *(condition.type for condition in status.conditions)}
    other_conditions = [
        condition for condition in stored.conditions if condition.type not in kubelet_types
    ]
    return status.evolve(conditions=(*status.conditions, *other_conditions))


def container_field_path(pod: Pod, container: str) -> str:
    """Return a container's name in the format that events use.

    >>> pod = Pod.of(
    ...     {
    ...         "spec": {
    ...             "initContainers": [{"name": "wait"}],
    ...             "ephemeralContainers": [{"name": "tools"}],
    ...         }
    ...     }
    ... )
    >>> container_field_path(pod, "wait"), container_field_path(pod, "tools")
    ('spec.initContainers{wait}', 'spec.ephemeralContainers{tools}')
    """
    if not container:
        return ""
    groups = {"initContainers": pod.spec.init_containers, "ephemeralContainers": debuggers(pod)}
    for field, group in groups.items():
        if any(member.name == container for member in group):
            return f"spec.{field}{{{container}}}"
    return f"spec.containers{{{container}}}"
