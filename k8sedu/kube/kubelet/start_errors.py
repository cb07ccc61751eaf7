"""Mistakes in a manifest that the API server accepts, but with which the runtime cannot create a
sandbox or start a process.

Without a sandbox, a Pod stays in `ContainerCreating`, and only its events show the reason. A
container whose process cannot start ends with `StartError` and has an empty log.

Source: sessions with containerd 1.7 and runc 1.1, in tests/conformance/k8s/node.
"""

from k8sedu.kube.api.culprits import blame_largest
from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.pod_resources import pod_limits
from k8sedu.kube.images.installed import CREATE, RUNC, not_found
from k8sedu.kube.images.known_images.failed_starts import MIN_MEMORY_LIMIT_BYTES
from k8sedu.kube.images.known_images.files import image_files
from k8sedu.kube.kubelet.messages import MOUNT_FAILED
from k8sedu.kube.kubelet.non_root import is_official
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.kubelet.registry import SYSTEMS, knows_image, short_name

TOKEN_BYTES = 2 * 4096
"""The three files of a service account need more memory than these two pages."""
SHELL_WORDS = {".", "cd", "eval", "exec", "exit", "export", "for", "if", "set", "source", "while"}
"""Commands that only a shell understands, because no program has their name."""
OWN_FOLDERS = ("/app/", "/data/", "/home/", "/mnt/", "/opt/", "/root/", "/scripts/", "/tmp/")
"""Folders that are empty or missing in the images of plain systems."""


def sandbox_problem(pod: Pod) -> ContainerEvent | None:
    """Return the event that says why a Pod gets no sandbox, or None if it gets one.

    >>> sandbox_problem(Pod.of({"spec": {"securityContext": {"runAsGroup": 3000}}})).reason
    'FailedCreatePodSandBox'
    """
    limit_bytes = _memory_limit_bytes(pod)
    # The token's volume is in memory, and only as large as the Pod's limit.
    for volume in pod.spec.volumes if 0 < limit_bytes <= TOKEN_BYTES else ():
        if volume.name.startswith("kube-api-access-"):
            folder = f"/var/lib/kubelet/pods/{pod.metadata.uid}/volumes/kubernetes.io~projected"
            cause = f"write {folder}/{volume.name}/token: no space left on device"
            message = MOUNT_FAILED.format(volume=volume.name, cause=cause)
            return ContainerEvent(
                type="Warning",
                reason="FailedMount",
                container="",
                message=message,
                field=blame_largest(pod, "limits", "memory").field,
            )
    context = pod.spec.security_context or {}
    if context.get("runAsGroup") is not None and context.get("runAsUser") is None:
        return _build_sandbox_failure(
            "failed to generate sandbox container spec options: failed to generate user string:"
            f' user group "{context["runAsGroup"]}" is specified without user',
            "spec.securityContext.runAsGroup",
        )
    if 0 < limit_bytes <= MIN_MEMORY_LIMIT_BYTES:
        return _build_sandbox_failure(
            f"{RUNC}: container init was OOM-killed (memory limit too low?)",
            blame_largest(pod, "limits", "memory").field,
        )
    return None


def _build_sandbox_failure(cause: str, field: str) -> ContainerEvent:
    message = f"Failed to create pod sandbox: rpc error: code = Unknown desc = {cause}"
    return ContainerEvent(
        type="Warning", reason="FailedCreatePodSandBox", container="", message=message, field=field
    )


def _memory_limit_bytes(pod: Pod) -> int:
    """Return the memory limit of a whole Pod, or 0 if one of its containers has none."""
    containers = (*pod.spec.init_containers, *pod.spec.containers)
    if containers and all("memory" in container.resources.limits for container in containers):
        return pod_limits(pod.spec)["memory"].value
    return 0


def entrypoint_error(container: Container) -> str:
    """Return what the start script of nginx prints if `args` do not begin with a program, or "".

    >>> entrypoint_error(Container(image="nginx", args=("sleep 5",)))
    '/docker-entrypoint.sh: 47: exec: sleep 5: not found'
    """
    if container.command or not container.args:
        return ""
    program = container.args[0]
    is_nginx = short_name(container.image) == "nginx" and is_official(container.image)
    is_wrong = is_nginx and (" " in program or program in SHELL_WORDS or program.startswith("-"))
    return f"/docker-entrypoint.sh: 47: exec: {program}: not found" if is_wrong else ""


def path_problem(container: Container) -> str:
    """Return the runtime's error if the first word of a command is not a program, or "".

    >>> path_problem(Container(image="busybox", command=("/tmp",))).rpartition("init: ")[2]
    'exec: "/tmp": permission denied'
    """
    is_system = short_name(container.image) in SYSTEMS
    # A plain system has no entrypoint, so its `args` are the command.
    words = container.command or (container.args if is_system else ())
    if not words or not knows_image(container.image):
        return ""
    program = words[0]
    as_folder = f"{program.rstrip('/')}/"
    mounted = tuple(f"{mount.mount_path.rstrip('/')}/" for mount in container.volume_mounts)
    if as_folder.startswith(mounted):
        # The program is in a volume, whose files are not known here.
        return ""
    # A folder or a configuration file exists, but is not executable.
    if as_folder == "/tmp/" or (program.startswith("/etc/") and program in image_files(container)):
        return f'{CREATE}: exec: "{program}": permission denied'
    is_absent = is_system and program.startswith(OWN_FOLDERS)
    if is_absent or program in SHELL_WORDS or program.startswith("-"):
        return f"{CREATE}: {not_found(program)}"
    return ""
