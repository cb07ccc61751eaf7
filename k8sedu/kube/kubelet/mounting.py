"""Volume mounting: a Pod starts only when all its volumes are available.

A missing ConfigMap or Secret blocks the whole Pod, and `kubectl get pods` shows `ContainerCreating`
until it exists. Only the events show the reason. The kubelet retries after half a second, then
after one, two, four … seconds, up to about two minutes.

If a disk is missing, the kubelet first waits without an event, because other components have to
create the disk and attach it to the node. After about two minutes it reports a timeout.

Source: kubernetes 1.35, pkg/kubelet/volumemanager (WaitForAttachAndMount),
pkg/util/goroutinemap/exponentialbackoff.
"""

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.images.file_modes import may_run
from k8sedu.kube.images.installed import CREATE, not_found
from k8sedu.kube.images.known_images.failed_starts import lacks_memory
from k8sedu.kube.images.known_images.files import image_files
from k8sedu.kube.kubelet.configuration import find_failed_mount
from k8sedu.kube.kubelet.records import ContainerEvent
from k8sedu.kube.kubelet.volumes import Files, Site, is_plain, locate_container_path, place_of

FIRST_MOUNT_RETRY_MS = 500
MAX_MOUNT_RETRY_MS = 122_000
DISK_POLL_MS = 300
"""The time between two checks for a disk."""
MOUNT_TIMEOUT_MS = 123_000
"""The time after which the kubelet reports a timeout."""
MOUNT_TIMEOUT_MESSAGE = (
    "Unable to attach or mount volumes: unmounted volumes=[{}], unattached volumes=[], failed to"
    " process volumes=[]: context deadline exceeded"
)


def is_held_up(pod: Pod, files: Files) -> bool:
    """Return whether anything that a Pod mounts is not available yet."""
    return bool(pod.spec.volumes) and (
        bool(_find_mount_problem(pod, files)) or not files.has_disks(pod)
    )


def _find_mount_problem(pod: Pod, files: Files) -> ContainerEvent | None:
    """Return why a volume cannot be mounted. The kubelet of a served cluster, like a real one,
    skips the volumes that no container mounts.
    """
    problem = find_failed_mount(pod, files.known)
    if not problem or not files.is_detailed:
        return problem
    containers = (*pod.spec.init_containers, *pod.spec.containers)
    names = {mount.name for container in containers for mount in container.volume_mounts}
    return find_failed_mount(pod, files.known, {volume.name for volume in pod.spec.volumes} - names)


def runtime_problem(files: Files, site: Site) -> str:
    """Return why the container runtime cannot start a container with its mounts, or an empty
    string. Only a served cluster checks this.
    """
    if not files.is_detailed:
        return ""
    clashes = (
        _find_mount_conflict(files, site, mount.mount_path)
        for mount in site.container.volume_mounts
    )
    cause = next(filter(None, clashes), "") or _find_program_problem(files, site)
    return f"{CREATE}: {cause}" if cause else ""


def find_start_field(files: Files, site: Site) -> str:
    """Return the field of a container whose process the runtime cannot start."""
    container = site.container
    if lacks_memory(container):
        return "resources.limits.memory"
    for index, mount in enumerate(container.volume_mounts if files.is_detailed else ()):
        if _find_mount_conflict(files, site, mount.mount_path):
            return f"volumeMounts[{index}].mountPath"
    return "command[0]" if container.command else "args[0]"


def _find_mount_conflict(files: Files, site: Site, mount_path: str) -> str:
    """Return an error if a volume from API objects does not fit what the image has at its path."""
    path = mount_path.rstrip("/")
    volume = locate_container_path(site, path).volume
    if volume is None or place_of(volume, site.pod).scope != "object":
        return ""
    is_nested = locate_container_path(site, path.rpartition("/")[0]).volume is not None
    if is_nested or not is_plain(site.container.image):
        # The files below this mount are not those of a known image, so no conflict is certain.
        return ""
    if path == "/etc":
        # The runtime cannot add its own /etc/hosts to a read-only volume.
        return 'error mounting "etc-hosts" to rootfs at "/etc/hosts": read-only file system'
    image_paths = image_files(site.container)
    is_file = files.read(site, path) is not None
    # A file cannot be mounted over a folder of the image, nor a folder over a file.
    has_wrong_type = (
        any(name.startswith(f"{path}/") for name in image_paths) if is_file else path in image_paths
    )
    error = f'error mounting "{volume.name}" to rootfs at "{path}": not a directory'
    return error if has_wrong_type else ""


def _find_program_problem(files: Files, site: Site) -> str:
    """Return an error if the command names a file of a ConfigMap or Secret that cannot be run."""
    program = next(iter(site.container.command), "")
    volume = (
        locate_container_path(site, program).volume if program and "$(" not in program else None
    )
    if volume is None or place_of(volume, site.pod).scope != "object":
        return ""
    if files.read(site, program) is None:
        return not_found(program)
    return "" if may_run(files, site, program) else f'exec: "{program}": permission denied'


class Mounting:
    """Retries mounting the volumes of a Pod until it succeeds.

    >>> pod = Pod.of({"spec": {"volumes": [{"name": "v", "secret": {"secretName": "key"}}]}})
    >>> secrets = {}
    >>> mounting = Mounting(pod, Files(lambda kind, namespace, name: secrets.get(name)), now_ms=0)
    >>> [event.reason for event in mounting.step(0)], mounting.next_ms, mounting.is_done
    (['FailedMount'], 500, False)
    >>> secrets["key"] = {}
    >>> mounting.step(500), mounting.is_done
    ([], True)
    """

    def __init__(self, pod: Pod, files: Files, *, now_ms: int) -> None:
        self.pod = pod
        self.files = files
        self.next_ms: int | None = now_ms
        self.until_ms = now_ms + MOUNT_TIMEOUT_MS
        """The time at which the next timeout is reported."""
        self.wait_ms = FIRST_MOUNT_RETRY_MS
        self.is_done = False

    def step(self, now_ms: int) -> list[ContainerEvent]:
        """Retry if the next attempt is due."""
        if self.next_ms is None or self.next_ms > now_ms:
            return []
        problem = _find_mount_problem(self.pod, self.files)
        if not problem:
            return self._look_for_disks(now_ms)
        self.next_ms = now_ms + self.wait_ms
        self.wait_ms = min(2 * self.wait_ms, MAX_MOUNT_RETRY_MS)
        return [problem]

    def _look_for_disks(self, now_ms: int) -> list[ContainerEvent]:
        if self.files.has_disks(self.pod):
            # Everything is mounted, so no further attempt is needed.
            self.cancel()
            return []
        self.next_ms = now_ms + DISK_POLL_MS
        if now_ms < self.until_ms:
            return []
        self.until_ms = now_ms + MOUNT_TIMEOUT_MS
        names = [
            volume.name
            for volume in self.pod.spec.volumes
            if volume.persistent_volume_claim is not None
        ]
        return [
            ContainerEvent(
                type="Warning",
                reason="FailedMount",
                container="",
                message=MOUNT_TIMEOUT_MESSAGE.format(" ".join(names)),
                field="spec.volumes",
            )
        ]

    def cancel(self) -> None:
        """Stop trying to mount the Pod's volumes."""
        self.is_done = True
        self.next_ms = None
