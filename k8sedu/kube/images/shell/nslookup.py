"""`nslookup` in the format of BIND, which BusyBox has also used since version 1.29.

    nslookup web.shop.svc.cluster.local        nslookup -type=srv db

Source: tests/conformance/k8s/node/network.txt.
Left out: the way in which BusyBox applies search domains; `notices` reports where that matters.
"""

import re

from k8sedu.kube.apiserver.services.pod_dns import CLUSTER_DNS
from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.known_images.systems import system_of

OLD_IMAGE = re.compile(r"busybox:1\.2[0-8]\b|busyboxplus|alpine:3\.(\d|10)\b")
"""The images with the older format: BusyBox up to 1.28, and Alpine up to 3.10."""
TYPE = re.compile(r"-(?:type|querytype|query|q)=(a|cname|srv)", re.IGNORECASE)
"""The option that selects a record type, such as `-type=srv`."""
FORMS = {"CNAME": "{}\tcanonical name = {}", "SRV": "{}\tservice = {}"}


def nslookup(words: list[str], inside: Inside) -> Output | None:
    """Look up one name in a served cluster. Return None for any other command, and for an image
    with the older format.
    """
    image = inside.site.container.image
    if words[0] != "nslookup" or inside.fetch is None or not inside.is_served:
        return None
    kind = next((match[1].upper() for word in words if (match := TYPE.fullmatch(word))), "A")
    names = [word for word in words[1:] if not TYPE.fullmatch(word)]
    # Reverse lookups of an address, and other options, are not handled here.
    if OLD_IMAGE.search(image) or len(names) != 1 or re.fullmatch(r"[\d.]+|-.*", names[0]):
        return None
    output = inside.fetch(["dig", names[0], kind], "")
    if output.code:
        return Output(";; connection timed out; no servers could be reached\n", code=1)
    is_busybox = system_of(image) in {"alpine", "busybox"}
    head = _format_server(inside, ":" if is_busybox else "#")
    if output.text:
        records = (
            _format_record(line, "" if is_busybox else ".") for line in output.text.splitlines()
        )
        return output._replace(text=f"{head}{''.join(records)}\n")
    # An empty type asks for any record. If there is one, the name exists.
    if inside.fetch(["dig", names[0], ""], "").text:
        return Output(f"{head}*** Can't find {names[0]}: No answer\n\n")
    # Without a type, BusyBox asks for A and AAAA, and reports both failures.
    has_type_option = words[1:] != names
    queries = 2 if is_busybox and not has_type_option else 1
    return Output(head + f"** server can't find {names[0]}: NXDOMAIN\n\n" * queries, code=1)


def nameserver(inside: Inside) -> str:
    """Return the first name server of a container."""
    match = re.search(r"nameserver (\S+)", inside.read("/etc/resolv.conf") or "")
    return match[1] if match else CLUSTER_DNS


def _format_server(inside: Inside, port_separator: str) -> str:
    address = nameserver(inside)
    return f"Server:\t\t{address}\nAddress:\t{address}{port_separator}53\n\n"


def _format_record(line: str, dot: str) -> str:
    name, kind, value = line.split(" ", 2)
    if kind in FORMS:
        return f"{FORMS[kind].format(name, value.rstrip('.'))}{dot}\n"
    return f"Name:\t{name}\nAddress: {value}\n"
