"""The files in `/proc` that tutorials look at: the mounts of a container, and the capabilities of
its processes. Its limits are in `/sys`.

Source: proc(5), capabilities(7); the masks in kubernetes.io, "Configure a Security Context for a
Pod or Container".
Left out: all other files in `/proc`.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Pod, Volume
from k8sedu.kube.api.quantity import Quantity
from k8sedu.kube.apiserver.admission_plugins.pod_security import CAPABILITIES as BASELINE
from k8sedu.kube.images.file_modes import is_in_memory
from k8sedu.kube.images.known_images.systems import security_of
from k8sedu.kube.images.known_images.users import account_of
from k8sedu.kube.kubelet.volumes import Site, locate_container_path

DISK_KIB = 100 * 2**20
MEMORY_KIB = 8 * 2**20
"""The disk space and the memory of each simulated node, in KiB."""
CAPABILITIES = (
    "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "FOWNER", "FSETID", "KILL", "SETGID", "SETUID",
    "SETPCAP", "LINUX_IMMUTABLE", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_ADMIN", "NET_RAW",
    "IPC_LOCK", "IPC_OWNER", "SYS_MODULE", "SYS_RAWIO", "SYS_CHROOT", "SYS_PTRACE", "SYS_PACCT",
    "SYS_ADMIN", "SYS_BOOT", "SYS_NICE", "SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "MKNOD",
    "LEASE", "AUDIT_WRITE", "AUDIT_CONTROL", "SETFCAP", "MAC_OVERRIDE", "MAC_ADMIN", "SYSLOG",
    "WAKE_ALARM", "BLOCK_SUSPEND", "AUDIT_READ", "PERFMON", "BPF", "CHECKPOINT_RESTORE",
)  # fmt: skip
"""The capabilities of Linux, in the order of their bits."""
FILTERED = 2
"""The seccomp mode of a process that has a profile."""
DEFAULT_CAPABILITIES = BASELINE | {"NET_RAW"}
"""The capabilities of a container by default."""


class Mount(NamedTuple):
    """A file system in a container."""

    device: str
    path: str
    kib: int
    is_read_only: bool = False

    @property
    def options(self) -> str:
        """The mount options."""
        return "ro,relatime" if self.is_read_only else "rw,relatime"

    @property
    def kind(self) -> str:
        """The type of the file system."""
        return "ext4" if self.device.startswith("/dev/") else self.device.replace("shm", "tmpfs")


def mounts(site: Site) -> Iterator[Mount]:
    """Yield the file systems of a container."""
    security = site.container.security_context or {}
    yield Mount("overlay", "/", DISK_KIB, bool(security.get("readOnlyRootFilesystem")))
    yield Mount("tmpfs", "/dev", 64 * 2**10)
    for mount in site.container.volume_mounts:
        location = locate_container_path(site, mount.mount_path.rstrip("/"))
        if is_in_memory(site, location):
            yield Mount(
                "tmpfs", mount.mount_path, _memory_kib(location.volume), not location.is_writable
            )
        else:
            yield Mount("/dev/sda1", mount.mount_path, DISK_KIB, not location.is_writable)
    yield Mount("/dev/sda1", "/etc/hosts", DISK_KIB)
    if all(mount.mount_path != "/dev/shm" for mount in site.container.volume_mounts):
        yield Mount("shm", "/dev/shm", 64 * 2**10)


def _memory_kib(volume: Volume | None) -> int:
    """Return the size of a volume in memory: its `sizeLimit`, or else the node's memory."""
    limit = (volume.empty_dir or {}).get("sizeLimit") if volume is not None else None
    return Quantity(str(limit or 0)).value // 1024 or MEMORY_KIB


def capabilities(container: Container) -> int:
    """Return the capabilities of a container as bits.

    >>> security = {"capabilities": {"add": ["NET_ADMIN", "SYS_TIME"]}}
    >>> [f"{capabilities(each):x}" for each in (Container(), Container(security_context=security))]
    ['a80425fb', 'aa0435fb']
    """
    security = container.security_context or {}
    changes = security.get("capabilities") or {}
    # The container runtime accepts these names in any case, but not with the prefix CAP_.
    dropped = {name.upper() for name in changes.get("drop") or ()}
    added = {name.upper() for name in changes.get("add") or ()}
    initial = set(CAPABILITIES) if "ALL" in added else DEFAULT_CAPABILITIES
    names = (added if "ALL" in dropped else added | initial) - dropped
    if security.get("privileged"):
        names = set(CAPABILITIES)
    return sum(1 << bit for bit, name in enumerate(CAPABILITIES) if name in names)


def limits(container: Container) -> dict[str, str]:
    """Return the files of a container's control group that show its limits.

    >>> files = limits(Container.of({"resources": {"limits": {"cpu": "700m"}}}))
    >>> [text.strip() for text in files.values()]
    ['70000 100000', 'max']
    """
    cpu = container.resources.limits.get("cpu")
    memory = container.resources.limits.get("memory")
    # `cpu.max` has the microseconds of CPU time that are allowed in each period of 100,000.
    return {
        "/sys/fs/cgroup/cpu.max": f"{100 * cpu.milli_value if cpu else 'max'} 100000\n",
        "/sys/fs/cgroup/memory.max": f"{memory.value if memory else 'max'}\n",
    }


def status(pod: Pod, container: Container, *, pid: int, name: str) -> str:
    """Return the file `status` of a process."""
    bits = capabilities(container)
    user, group, groups, _ = account_of(pod, container)
    security = security_of(pod, container)
    profile = (security.get("seccompProfile") or {}).get("type", "Unconfined")
    is_filtered = profile != "Unconfined" and not security.get("privileged")
    # Only root, user 0, gets the capabilities. The sets are the inheritable, permitted, effective,
    # bounding and ambient ones.
    effective = 0 if user else bits
    capability_sets = {"Inh": 0, "Prm": effective, "Eff": effective, "Bnd": bits, "Amb": 0}
    no_new_privileges = 1 if security.get("allowPrivilegeEscalation") is False else 0
    lines = [f"Name:\t{name}", "State:\tS (sleeping)", f"Pid:\t{pid}", "PPid:\t0"]
    # The real, effective, saved and file system IDs are all the same.
    lines.append(f"Uid:\t{user}\t{user}\t{user}\t{user}")
    lines.append(f"Gid:\t{group}\t{group}\t{group}\t{group}")
    lines.append(f"Groups:\t{' '.join(map(str, groups))}")
    lines += [f"Cap{kind}:\t{value:016x}" for kind, value in capability_sets.items()]
    lines.append(f"NoNewPrivs:\t{no_new_privileges}")
    lines.append(f"Seccomp:\t{FILTERED if is_filtered else 0}")
    return "".join(f"{line}\n" for line in lines)


def file(site: Site, path: str, processes: Mapping[int, str]) -> str | None:
    """Return the content of a file in `/proc`, or None if it does not exist. `processes` maps each
    process ID to its command.
    """
    # `/proc/self` is taken to be process 1. For `/proc/mounts`, the ID is empty.
    pid, _, name = path.removeprefix("/proc/").replace("self/", "1/").rpartition("/")
    if name == "mounts" and pid in {"", "1"}:
        rows = (
            f"{mount.device} {mount.path} {mount.kind} {mount.options}" for mount in mounts(site)
        )
        return "".join(f"{row} 0 0\n" for row in rows)
    command = processes.get(int(pid)) if pid.isdecimal() and len(pid) < 9 else None
    if command is None or name not in {"cmdline", "status"}:
        return None
    if name == "cmdline":
        return command
    program = command.partition(" ")[0].rstrip(":")
    return status(site.pod, site.container, pid=int(pid), name=program)
