"""The kubelet's server on port 10250, with which you run commands in containers and read the
resource usage of Pods.

`kubectl exec` sends a request to the API server, which forwards it to this port, and the kubelet
calls the container runtime. That is why `kubectl exec` fails if the node is unreachable, even if
its Pods are running.

Source: kubernetes 1.35, pkg/kubelet/server/server.go;
pkg/kubelet/kuberuntime/kuberuntime_container.go (RunInContainer).
Left out: terminals, `attach` and `port-forward`.
"""

from collections.abc import Callable, Mapping
from functools import partial

from k8sedu.kube.api.fields import EMPTY
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.inside import Inside, Output, Process
from k8sedu.kube.images.known_images.entrypoints import process_title
from k8sedu.kube.images.known_images.systems import working_folder
from k8sedu.kube.kubelet.ephemeral import all_containers, target_of
from k8sedu.kube.kubelet.planned_ends import End
from k8sedu.kube.kubelet.registry import is_placeholder, knows_image, short_name
from k8sedu.kube.kubelet.volumes import Site, expand_sub_paths
from k8sedu.kube.kubelet.worker import PodWorker

FIRST_PID = 7
STEP = 7
"""The made-up IDs of processes other than process 1 begin at `FIRST_PID`, and are `STEP` apart."""
UNKNOWN = 'this simulation does not know the programs, files and users of the image "{}"'
MAX_EXEC_NOTICES = 6
OWN_EXIT = ("exec", "exit")
"""The words before the exit code with which an attached client leaves the container's shell."""
type Fetch = Callable[[Pod, list[str], str], Output]
"""Sends the request of a command such as `curl` and returns its output. The arguments are the Pod,
the words of the command, and its input.
"""


def processes(pod: Pod, running: Mapping[str, Container], container: str) -> tuple[Process, ...]:
    """Return the processes that a container can see: its own, or those of all containers if the Pod
    shares its process namespace.

    >>> pod = Pod.of({"spec": {"shareProcessNamespace": True}})
    >>> running = {
    ...     "app": Container(name="app", command=("nginx",)),
    ...     "log": Container(name="log", image="shop/logs:2"),
    ... }
    >>> [tuple(each) for each in processes(pod, running, "app")]
    [(1, '/pause', ''), (7, 'nginx', 'app'), (14, 'logs', 'log')]
    >>> [tuple(each) for each in processes(Pod(), running, "app")]
    [(1, 'nginx', 'app')]
    """
    if not pod.spec.share_process_namespace:
        # An ephemeral container also sees its target, which is then process 1.
        visible = [name for name in (target_of(pod, container), container) if name in running]
        return tuple(
            Process(1 + FIRST_PID * index, program(running[name]), name)
            for index, name in enumerate(visible)
        )
    others = (
        Process(FIRST_PID + STEP * number, program(spec), name)
        for number, (name, spec) in enumerate(running.items())
    )
    return (Process(1, "/pause"), *others)


def program(container: Container) -> str:
    """Return the program of a container. The image's name stands for an unknown program."""
    return process_title(container) or short_name(container.image) or container.name


def view_inside_container(worker: PodWorker, container: str, fetch: Fetch | None = None) -> Inside:
    """Return what a command can see inside a container. The container may just have terminated,
    since the kubelet learns of that only later.
    """
    specs = {spec.name: spec for spec in all_containers(worker.pod)}
    records = {
        record.name: record
        for record in reversed(worker.runtime.seen.running)
        if record.name in specs
    }
    visible_processes = processes(worker.pod, {name: specs[name] for name in records}, container)
    environment = worker.runtime.environments.get(container, {"HOSTNAME": worker.pod.name})
    spec = expand_sub_paths(specs[container], environment)
    own_record = records.get(container) or worker.runtime.seen.find(container)
    site = Site(worker.pod, spec, own_record.id if own_record is not None else "")
    fetch_from_pod = partial(fetch, _copy_pod_with_address(worker)) if fetch is not None else None
    guesses = worker.runtime.commands.guesses
    neighbors: Mapping[str, Site] = EMPTY
    if len(visible_processes) > 1:
        neighbors = {
            name: site._replace(container=specs[name], container_id=record.id)
            for name, record in records.items()
        }
    pid = next((process.pid for process in visible_processes if process.container == container), 1)
    return Inside(
        site,
        worker.runtime.files,
        environment,
        processes=visible_processes,
        fetch=fetch_from_pod,
        address=worker.pod_ip,
        neighbours=neighbors,
        folder=working_folder(spec),
        pid=pid,
        tell=partial(guesses.repeat, container, "command") if guesses.is_on else None,
    )


def _copy_pod_with_address(worker: PodWorker) -> Pod:
    """Return a Pod with the address of its sandbox. The Pod's own status shows this address only a
    moment later.
    """
    pod = worker.pod
    pod_ip = worker.pod_ip
    if pod.status.pod_ip == pod_ip:
        return pod
    return pod.evolve(status=pod.status.evolve(pod_ip=pod_ip))


def execute(
    worker: PodWorker, container: str, words: list[str], *, now_ms: int, fetch: Fetch | None = None
) -> Output:
    """Run a command in a running container. Processes that the command kills terminate at once.

    The command is a new process. After the word `exec`, it has the ID of the container's own
    process instead; that is how an attached client types into the container's shell.
    """
    from k8sedu.kube.images.shell.running import run

    worker.runtime.commands.catch_up(now_ms)
    view = view_inside_container(worker, container, fetch)._replace(now_ms=now_ms)
    if words[:1] != ["exec"]:
        view = view._replace(pid=view.unused_pid)
    result = _run_with_notices(view, words) if view.is_served else run(view, words)
    if tuple(words[:2]) == OWN_EXIT:
        reason = "Error" if result.code else "Completed"
        worker.runtime.plan(view.site.container_id, End(now_ms, result.code, reason))
        result = result._replace(killed=container)
    elif result.killed:
        worker.runtime.signal(
            result.killed, now_ms=now_ms, is_kill=any("-9" in word for word in words)
        )
    return result


def _run_with_notices(view: Inside, words: list[str]) -> Output:
    """Run a command for a user, who gets the notices with its output instead of as events."""
    from k8sedu.kube.images.shell.running import run

    image = view.site.container.image
    notices = [] if knows_image(image) or is_placeholder(image) else [UNKNOWN.format(image)]
    result = run(view._replace(tell=notices.append), words)
    unique_notices = tuple(dict.fromkeys([*notices, *result.notices]))
    return result._replace(notices=unique_notices[:MAX_EXEC_NOTICES])
