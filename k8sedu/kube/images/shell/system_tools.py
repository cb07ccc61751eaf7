"""Commands that show the system that a container sees: its disk, memory and network.

    df -h        mount        ip addr        getent hosts web

Source: what BusyBox 1.36 prints.
Left out: most options, which are ignored.
"""

import re
from collections.abc import Callable, Mapping

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.systems import KERNEL, user_of
from k8sedu.kube.images.proc import CAPABILITIES, MEMORY_KIB, Mount, capabilities, mounts
from k8sedu.kube.images.shell.dig import dig
from k8sedu.kube.images.shell.entries import entry_of
from k8sedu.kube.images.shell.listing_tools import output_from_lines, short_size
from k8sedu.kube.images.shell.text_filters import parse_valued_options

CPUS = 4
"""The number of CPUs of each simulated node."""
SYSCTLS = {
    "fs.file-max": "9223372036854775807",
    "kernel.shm_rmid_forced": "0",
    "net.core.somaxconn": "4096",
    "net.ipv4.ip_local_port_range": "32768\t60999",
    "net.ipv4.tcp_syncookies": "1",
    "vm.max_map_count": "1048576",
}
"""The kernel parameters of every container, with their defaults."""
CHANGES = {"add", "change", "del", "delete", "flush", "replace", "set"}
"""The commands of `ip` that change the network."""
MAX_PINGS = 100
SERVICES = re.compile(r"10\.(9[6-9]|10\d|11[01])\.")
"""The addresses of Services, 10.96.0.0/12."""


def _find_mount(inside: Inside, word: str) -> Mount:
    """Return the innermost file system that contains a path."""
    path = f"{inside.path(word)}/"
    parents = [
        mount for mount in mounts(inside.site) if path.startswith(f"{mount.path.rstrip('/')}/")
    ]
    return max(parents, key=lambda mount: len(mount.path))


def _run_df(inside: Inside, words: list[str]) -> Output:
    options, paths = parse_valued_options(words, "")
    is_human_readable = "h" in options
    size_title = "Size" if is_human_readable else "1K-blocks"
    rows = [f"{'Filesystem':<20} {size_title:>9} {'Used':>9} Available Use% Mounted on"]
    missing = [path for path in paths if not entry_of(inside, path) and not inside.may_have(path)]
    requested_mounts = [_find_mount(inside, path) for path in paths if path not in missing]
    for device, path, kib, _ in requested_mounts if paths else mounts(inside.site):
        # The usage is made up: disks are one-fifth full, and file systems in memory are empty.
        used = kib // 5 if device not in {"shm", "tmpfs"} else 0
        sizes = [
            short_size(1024 * amount) if is_human_readable else amount
            for amount in (kib, used, kib - used)
        ]
        percent = f"{100 * used // kib}%"
        size_columns = " ".join(f"{size:>9}" for size in sizes)
        rows.append(f"{device:<20} {size_columns} {percent:>4} {path}")
    reason = "No such file or directory" if inside.is_gnu else "can't find mount point"
    return output_from_lines(rows, [f"df: {path}: {reason}" for path in missing])


def _run_mount(inside: Inside, words: list[str]) -> Output:
    if words and (inside.site.container.security_context or {}).get("privileged"):
        return Output(notices=('this simulation accepts "mount", but mounts nothing',))
    if words:
        return Output(error="mount: permission denied (are you root?)\n", code=1)
    rows = (
        f"{mount.device} on {mount.path} type {mount.kind} ({mount.options})\n"
        for mount in mounts(inside.site)
    )
    return Output("".join(rows))


def _run_sysctl(inside: Inside, words: list[str]) -> Output:
    """Print kernel parameters, which the Pod's `securityContext` can set."""
    pod_sysctls = (inside.site.pod.spec.security_context or {}).get("sysctls") or ()
    values = SYSCTLS | {entry["name"]: entry["value"] for entry in pod_sysctls}
    names = [word for word in words if not word.startswith("-")]
    if not names and "-a" in words:
        names = sorted(values)
    if settings := [name.partition("=")[0] for name in names if "=" in name]:
        return _set_sysctl(inside, settings[0])
    unknown = [name for name in names if name not in values]
    errors = "".join(f"sysctl: error: '{name}' is an unknown key\n" for name in unknown)
    template = "{1}\n" if "-n" in words else "{0} = {1}\n"
    lines = (template.format(name, values[name]) for name in names if name in values)
    return Output("".join(lines), errors, 1 if errors else 0)


def _set_sysctl(inside: Inside, name: str) -> Output:
    """Set a kernel parameter. Only privileged containers can write to `/proc/sys`."""
    if not (inside.site.container.security_context or {}).get("privileged"):
        return Output(error=f"sysctl: error setting key '{name}': Read-only file system\n", code=1)
    return Output(notices=(f'this simulation accepts "sysctl", but does not change {name}',))


def _run_uptime(inside: Inside, _: list[str]) -> Output:
    minutes = inside.now_ms // 60_000
    return Output(f" up {minutes} min,  0 users,  load average: 0.10, 0.08, 0.05\n")


def _pretend_to_install(_: Inside, words: list[str]) -> Output:
    """Pretend to install packages. The usual programs exist from the start."""
    if not {"install", "add", "update"} & set(words):
        return Output()
    packages = [word for word in words if word not in {"install", "add"} and word[:1] != "-"]
    progress = "".join(f"Setting up {name} ...\n" for name in packages if name != "update")
    return Output(f"Reading package lists... Done\n{progress}")


def _run_free(_: Inside, words: list[str]) -> Output:
    unit = 1024 if "m" in "".join(words) else 1
    total = MEMORY_KIB // unit
    used = MEMORY_KIB // 4 // unit
    format_row = "{:14}{:>11} {:>11} {:>11}\n".format
    return Output(
        format_row("", "total", "used", "free")
        + format_row("Mem:", total, used, total - used)
        + format_row("Swap:", 0, 0, 0)
    )


def _run_uname(inside: Inside, words: list[str]) -> Output:
    name = inside.environment.get("HOSTNAME", inside.site.pod.name)
    letters = "".join(word.lstrip("-") for word in words) or "s"
    parts = {"s": "Linux", "n": name, "r": KERNEL, "v": "#1 SMP", "m": "x86_64", "o": "GNU/Linux"}
    return Output(
        " ".join(text for letter, text in parts.items() if letter in letters or "a" in letters)
        + "\n"
    )


# -- network ---------------------------------------------------------------------------------------


def _may_change_network(inside: Inside) -> bool:
    """Return whether a process has NET_ADMIN. Only root gets the capabilities of its container."""
    pod, container, _ = inside.site
    net_admin_bit = capabilities(container) & (1 << CAPABILITIES.index("NET_ADMIN"))
    return bool(net_admin_bit) and not user_of(pod, container)


def _run_ip(inside: Inside, words: list[str]) -> Output:
    if CHANGES.intersection(words[1:3]):
        if not _may_change_network(inside):
            return Output(error="ip: RTNETLINK answers: Operation not permitted\n", code=2)
        return Output(notices=('this simulation accepts "ip", but does not change the network',))
    subject = next((word for word in words if not word.startswith("-")), "address")
    # `ip` accepts any abbreviation, as in `ip r` or `ip addr`.
    if "route".startswith(subject):
        gateway = f"{inside.address.rpartition('.')[0]}.1"
        return Output(f"default via {gateway} dev eth0\n")
    output = _list_interfaces(inside)
    if "link".startswith(subject):
        return Output(re.sub(r" +inet .*\n", "", output.text))
    if "address".startswith(subject):
        return output
    return Output(notices=(f'this simulation does not have "ip {subject}"',))


def _list_interfaces(inside: Inside) -> Output:
    return Output(
        "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue qlen 1000\n"
        "    inet 127.0.0.1/8 scope host lo\n"
        "2: eth0@if7: <BROADCAST,MULTICAST,UP,LOWER_UP,M-DOWN> mtu 1500 qdisc noqueue\n"
        f"    inet {inside.address}/24 brd {inside.address.rpartition('.')[0]}.255 scope global eth0\n"
    )


def _run_ifconfig(inside: Inside, _: list[str]) -> Output:
    return Output(
        f"eth0      Link encap:Ethernet\n          inet addr:{inside.address}  Mask:255.255.255.0\n"
        "          UP BROADCAST RUNNING MULTICAST  MTU:1500  Metric:1\n\n"
        "lo        Link encap:Local Loopback\n          inet addr:127.0.0.1  Mask:255.0.0.0\n"
    )


def _host_rows(inside: Inside, name: str) -> list[list[str]]:
    """Return the IPv4 lines of `/etc/hosts` for this name, each as `[address, name, alias…]`."""
    rows = (line.split() for line in (inside.read("/etc/hosts") or "").splitlines())
    return [row for row in rows if name in row[1:] and "." in row[0]]


def _resolve_name(inside: Inside, name: str) -> list[str]:
    """Return the addresses that `/etc/hosts`, or else DNS, has for a name."""
    if rows := _host_rows(inside, name):
        return [row[0] for row in rows]
    if inside.fetch is None:
        return []
    output = inside.fetch(["nslookup", name], "")
    # The addresses before "Name:" are those of the name server.
    addresses = re.findall(r"^Address \d+: (\S+)", output.text.partition("Name:")[2], re.MULTILINE)
    return [] if output.code else addresses


def _run_getent(inside: Inside, words: list[str]) -> Output:
    """Look up names (`getent hosts web`) and users (`getent passwd root`)."""
    if len(words) < 2:
        return Output(error="getent: expected a database and a key\n", code=1)
    if not words[0].startswith(("hosts", "ahosts")):
        lines = (inside.read(f"/etc/{words[0]}") or "").splitlines(keepends=True)
        text = "".join(line for line in lines if line.startswith(f"{words[1]}:"))
        return Output(text, code=0 if text else 2)
    addresses = _resolve_name(inside, words[1])
    names = _host_names(inside, words[1])
    lines = [f"{address:<15} {' '.join(names)}\n" for address in addresses]
    return Output("".join(lines), code=0 if lines else 2)


def _host_names(inside: Inside, name: str) -> list[str]:
    """Return the canonical name of a host, and then its aliases."""
    if not inside.is_served or inside.fetch is None:
        return [name]
    if rows := _host_rows(inside, name):
        return rows[0][1:]
    records = inside.fetch(["dig", name, "A"], "").text.splitlines()
    # Each record begins with its owner's name, and a chain of CNAMEs ends at the canonical one.
    owners = dict.fromkeys(record.split()[0].rstrip(".") for record in records)
    *aliases, canonical = owners or [name]
    return [canonical, *aliases]


def ping(inside: Inside, words: list[str]) -> Output:
    """Send ICMP packets. The addresses of Pods answer them, those of Services do not.

    With `--line N`, print only the line of packet N. A shell uses this to run a `ping` that does
    not end by itself.
    """
    options, operands = parse_valued_options(words, "cwWis")
    if "--line" in words:
        sequence = int(words[1]) if words[1].isdecimal() else 0
        return _format_echo_reply(_address_of(inside, words[-1]), sequence)
    if not operands:
        return Output(error="ping: expected a host\n", code=1)
    host = operands[0]
    count = options.get("c", "0")
    address = _address_of(inside, host)
    if not address:
        return Output(error=f"ping: bad address '{host}'\n", code=1)
    packet_count = min(int(count), MAX_PINGS) if count.isdecimal() else 1
    lines = [_format_echo_reply(address, sequence).text for sequence in range(packet_count)]
    text = f"PING {host} ({address}): 56 data bytes\n{''.join(lines)}"
    if "c" in options:
        received = sum(1 for line in lines if line)
        text += (
            f"\n--- {host} ping statistics ---\n{packet_count} packets transmitted, {received} packets"
            f" received, {100 - 100 * received // max(packet_count, 1)}% packet loss\n"
        )
    is_lost = bool(lines) and not any(lines)
    return Output(text, code=int(is_lost), takes_ms=max(packet_count - 1, 0) * 1000)


def _address_of(inside: Inside, host: str) -> str:
    if host == "localhost" or re.fullmatch(r"[\d.]+", host):
        return "127.0.0.1" if host == "localhost" else host
    return next(iter(_resolve_name(inside, host)), "")


def _format_echo_reply(address: str, number: int) -> Output:
    """Return the line about one packet, which is empty if it was lost."""
    is_service = not address or SERVICES.match(address) is not None
    line = f"64 bytes from {address}: seq={number} ttl=63 time=0.1 ms\n"
    return Output("" if is_service else line)


SYSTEM_TOOLS: Mapping[str, Callable[[Inside, list[str]], Output]] = {
    "apk": _pretend_to_install,
    "apt": _pretend_to_install,
    "apt-get": _pretend_to_install,
    "df": _run_df,
    "dig": dig,
    "free": _run_free,
    "getent": _run_getent,
    "ifconfig": _run_ifconfig,
    "ip": _run_ip,
    "mount": _run_mount,
    "nproc": lambda *_: Output(f"{CPUS}\n"),
    "ping": ping,
    "sysctl": _run_sysctl,
    "uname": _run_uname,
    "uptime": _run_uptime,
}
"""Name → the function that runs it."""
