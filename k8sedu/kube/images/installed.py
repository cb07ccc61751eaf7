"""The programs in an image. For all other programs, a shell prints `not found`, and a container
whose program is missing does not start.

The list is known only for images that contain just a small system. For all other images, this
module assumes that the programs in a manifest exist.

    command: ["sleep 3600"]          no image has a program with a space in its name
    command: [bash]                  alpine and busybox have `sh` only

Source: `busybox --list` (1.35 in Debian 12).
Left out: programs that a script installs, such as `apk add curl`.
"""

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.known_images.failed_starts import lacks_memory
from k8sedu.kube.images.known_images.systems import system_of
from k8sedu.kube.kubelet.registry import SYSTEMS, short_name

CLIENTS = ("curl", "nc", "nslookup", "wget")
"""Programs that send requests, which `Inside.fetch` runs."""
LONG_RUNNING_PROGRAMS = {
    "crond",
    "ftpd",
    "httpd",
    "less",
    "more",
    "ping",
    "ping6",
    "syslogd",
    "telnet",
    "telnetd",
    "top",
    "udhcpc",
    "udhcpd",
    "vi",
    "watch",
    "yes",
}
"""Programs in small system images, such as busybox, that run until they are stopped."""
SERVER_PROGRAMS = {
    "httpd-foreground": 80,
    "memcached": 11_211,
    "mongod": 27_017,
    "mysqld": 3_306,
    "nginx": 80,
    "postgres": 5_432,
    "redis-server": 6_379,
}
"""Server in another image → its usual port. These servers also run until they are stopped.
"""
SHORT_LIVED_PROGRAMS = {
    "acpid", "add-shell", "addgroup", "adduser", "adjtimex", "alias", "apk", "apt", "apt-get", "ar",
    "arch", "arp", "arping", "ascii", "awk", "base32", "base64", "bc", "blkdiscard", "blkid",
    "blockdev", "brctl", "bunzip2", "busybox", "bzcat", "bzip2", "cal", "chgrp", "chmod", "chown",
    "chroot", "chvt", "cksum", "clear", "cmp", "comm", "cpio", "crc32", "crontab", "cttyhack",
    "cut", "dc", "dd", "deallocvt", "delgroup", "deluser", "depmod", "devmem", "df", "diff",
    "dmesg", "dnsdomainname", "dos2unix", "dpkg", "dpkg-deb", "du", "dumpkmap", "dumpleases", "ed",
    "egrep", "expand", "factor", "fallocate", "fatattr", "fdisk", "fgrep", "find", "findfs",
    "flock", "fold", "free", "freeramdisk", "fsfreeze", "fstrim", "fsync", "ftpget", "ftpput",
    "fuser", "getopt", "getopts", "getty", "groups", "gunzip", "gzip", "halt", "hd", "hexdump",
    "hostid", "hwclock", "i2cdetect", "i2cdump", "i2cget", "i2cset", "i2ctransfer", "ifconfig",
    "ifdown", "ifup", "init", "insmod", "install", "ionice", "iostat", "ip", "ipcalc", "ipneigh",
    "join", "klogd", "last", "link", "linux32", "linux64", "linuxrc", "ln", "loadfont", "loadkmap",
    "logger", "login", "logname", "logread", "losetup", "lsmod", "lsof", "lsscsi", "lzcat", "lzma",
    "lzop", "md5sum", "mdev", "microcom", "mim", "mkdosfs", "mke2fs", "mkfifo", "mknod", "mkpasswd",
    "mkswap", "mktemp", "modinfo", "modprobe", "mount", "mountpoint", "mpstat", "mt", "nameif",
    "netstat", "nice", "nl", "nologin", "nproc", "nsenter", "nuke", "od", "openvt", "partprobe",
    "passwd", "paste", "patch", "pgrep", "pidof", "pivot_root", "pkill", "pmap", "poweroff",
    "pstree", "pwdx", "rdate", "readlink", "realpath", "reboot", "renice", "reset",
    "resize", "resume", "rmdir", "rmmod", "route", "rpm", "rpm2cpio", "run-init", "run-parts",
    "sed", "setkeycodes", "setpriv", "setsid", "sha1sum", "sha256sum", "sha3sum", "sha512sum",
    "shred", "shuf", "split", "ssl_client", "start-stop-daemon", "stat", "strings", "stty",
    "su", "sulogin", "sum", "svc", "svok", "swapoff", "swapon", "switch_root", "sync", "sysctl",
    "tac", "tar", "taskset", "tc", "tftp", "tr", "traceroute", "traceroute6", "truncate", "ts",
    "tty", "tunctl", "type", "ubirename", "uevent", "ulimit", "umask", "umount", "unalias", "uname",
    "uncompress", "unexpand", "unix2dos", "unlink", "unlzma", "unshare", "unxz", "unzip", "uptime",
    "usleep", "uudecode", "uuencode", "vconfig", "vmstat", "w", "wall", "watchdog", "which", "who",
    "xargs", "xxd", "xz", "xzcat", "yum", "zcat",
}  # fmt: skip
"""Programs that exit quickly. In this simulation they do nothing."""
EMPTY = {"coredns", "hello-world", "http-echo", "metrics-server", "pause", "whoami"}
"""Images that contain only their own program."""
RUNC = (
    "failed to create containerd task: failed to create shim task: OCI runtime create failed: runc"
    " create failed: unable to start container process"
)
CREATE = f"{RUNC}: error during container init"
OTHER_IMAGE_PROGRAMS = {
    "git",
    "mongosh",
    "mysqladmin",
    "npm",
    "openssl",
    "pg_isready",
    "pip",
    "pip3",
    "psql",
    "redis-cli",
}
"""Programs in other images that also exit quickly."""


def lacks(container: Container, program: str) -> bool:
    """Return whether this program is known to be missing in the image of a container.

    >>> alpine, own = Container(image="alpine:3"), Container(image="shop/web:2")
    >>> (
    ...     lacks(alpine, "bash"),
    ...     lacks(alpine, "python"),
    ...     lacks(alpine, "awk"),
    ...     lacks(own, "python"),
    ...     lacks(own, "sleep 3600"),
    ...     lacks(Container(image="pause:3.10"), "sh"),
    ... )
    (True, True, False, False, True, True)
    """
    from k8sedu.kube.images.shell.builtin_commands import BUILTINS
    from k8sedu.kube.images.shell.tools import TOOLS

    image = short_name(container.image)
    folder, _, name = program.rpartition("/")
    if " " in program or (image in EMPTY and name != image):
        return True
    if system_of(container.image) in {"alpine", "busybox"} and name in {"bash", "zsh"}:
        return True
    if any(mount.mount_path == program for mount in container.volume_mounts):
        return False
    is_installed = any(
        name in group
        for group in (BUILTINS, TOOLS, LONG_RUNNING_PROGRAMS, SHORT_LIVED_PROGRAMS, CLIENTS)
    )
    return image in SYSTEMS and not folder and not is_installed


def start_problem(container: Container) -> str:
    """Return the runtime's error message if a container cannot start at all, or an empty string.

    >>> start_problem(Container(image="busybox", command=("sleep 3600",))).rpartition("init: ")[2]
    'exec: "sleep 3600": executable file not found in $PATH'
    """
    if lacks_memory(container):
        return f"{RUNC}: container init was OOM-killed (memory limit too low?)"
    argv = (*container.command, *container.args)
    if not container.command and short_name(container.image) not in SYSTEMS:
        return ""
    if not argv or not lacks(container, argv[0]):
        return ""
    return f"{CREATE}: {not_found(argv[0])}"


def not_found(program: str) -> str:
    """Return the container runtime's message about a missing program.

    >>> not_found("cat /ok")
    'exec: "cat /ok": stat cat /ok: no such file or directory'
    """
    if "/" in program:
        return f'exec: "{program}": stat {program}: no such file or directory'
    return f'exec: "{program}": executable file not found in $PATH'
