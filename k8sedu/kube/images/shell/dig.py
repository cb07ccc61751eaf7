"""`dig`, which asks DNS for the records of one name.

    dig +short web.shop.svc.cluster.local    dig SRV _http._tcp.web +search    dig -x 10.96.0.1

Unlike other clients, `dig` applies the search domains only with `+search`. That is why `dig web`
finds nothing in a Pod in which `curl web` works.

Source: dig(1) of BIND 9.
Left out: the authority section and the statistics of a response.
"""

from k8sedu.kube.images.inside import Inside, Output
from k8sedu.kube.images.shell.nslookup import nameserver
from k8sedu.kube.images.shell.text_filters import parse_valued_options

TYPES = {"A", "AAAA", "CNAME", "PTR", "SRV"}
OTHER_TYPES = {"ANY", "AXFR", "CAA", "MX", "NS", "SOA", "TXT"}
"""The record types that the simulated DNS does not have."""
NO_SERVER = 9
"""The exit code if no server replies."""


def dig(inside: Inside, words: list[str]) -> Output:
    """Look up a name, and print the records that the server returns."""
    if inside.fetch is None:
        return Output(code=NO_SERVER)
    name, query_type = _parse_question(words)
    # A final dot makes a name absolute, so that no search domains are tried.
    query_name = name if "+search" in words else f"{name.rstrip('.')}."
    output = inside.fetch(["dig", query_name, query_type], "")
    if output.code:
        return output
    # The simulated DNS returns one line for each record: "OWNER TYPE VALUE".
    records = [line.split(" ", 2) for line in output.text.splitlines()]
    values = [
        value if record_type in {"A", "AAAA"} else f"{value.rstrip('.')}."
        for _, record_type, value in records
    ]
    answers = "".join(
        f"{owner.rstrip('.')}.\t30\tIN\t{record_type}\t{value}\n"
        for (owner, record_type, _), value in zip(records, values, strict=True)
    )
    output = output._replace(notices=_list_notices(words, query_type))
    if "+short" in words:
        return output._replace(text="".join(f"{value}\n" for value in values))
    if "+noall" in words:
        return output._replace(text=answers)
    # NXDOMAIN means that the name has no records of any type.
    exists = answers or inside.fetch(["dig", query_name, ""], "").text
    header = f";; ->>HEADER<<- opcode: QUERY, status: {'NOERROR' if exists else 'NXDOMAIN'}\n"
    header += f";; flags: qr aa rd; QUERY: 1, ANSWER: {len(records)}\n\n"
    server = f"\n;; SERVER: {nameserver(inside)}#53({nameserver(inside)}) (UDP)\n"
    question = f";; QUESTION SECTION:\n;{name.rstrip('.')}.\t\tIN\t{query_type}\n"
    answer_section = f"\n;; ANSWER SECTION:\n{answers}" if answers else ""
    return output._replace(text=header + question + answer_section + server)


def _parse_question(words: list[str]) -> tuple[str, str]:
    """Return the name and the record type, which may come in any order.

    >>> _parse_question(["srv", "web", "+short"]), _parse_question(["-x", "10.96.0.1"])
    (('web', 'SRV'), ('1.0.96.10.in-addr.arpa', 'PTR'))
    """
    # Words such as `+short` and `@server` are not part of the question.
    options, operands = parse_valued_options(
        [word for word in words if word[:1] not in "+@"], "qtx"
    )
    if "x" in options:
        return ".".join([*reversed(options["x"].split(".")), "in-addr.arpa"]), "PTR"
    kinds = [word for word in operands if word.upper() in TYPES | OTHER_TYPES]
    names = [word for word in operands if word not in kinds and word.upper() != "IN"]
    kind = options.get("t") or next(iter(kinds), "A")
    return options.get("q") or next(iter(names), "."), kind.upper()


def _list_notices(words: list[str], kind: str) -> tuple[str, ...]:
    notices = [
        f'this simulation asks the usual name server of the Pod, and ignores {word} in "dig"'
        for word in words
        if word.startswith("@")
    ]
    names = [word for word in words if word[:1] not in "+-@"]
    if sum(name.upper() not in {"IN", *TYPES, *OTHER_TYPES} for name in names) > 1:
        notices.append('this simulation looks up only the first name in "dig"')
    if kind not in TYPES:
        notices.append(f"this simulation has no DNS records of type {kind}")
    return tuple(notices)
