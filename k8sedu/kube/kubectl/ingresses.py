"""The manifest behind `create ingress shop --rule="shop.example.com/api*=api:8080,tls=cert"`.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create/create_ingress.go.
"""

import re
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.flags import pairs

type Document = dict[str, Any]
RULE = re.compile(
    r"(?P<host>[^/=]*)(?P<path>/[^=]*)=(?P<service>[^:,=]+):(?P<port>[^,=]+)(?P<tls>,tls(=(?P<secret>[^,]*))?)?"
)
"""`host/path=service:port[,tls[=secret]]`. The host may be empty; a path with `*` is a prefix."""
NO_INGRESS_RULES = (
    "not enough information provided: every ingress has to either specify a default-backend (which"
    " catches all traffic) or a list of rules (which catch specific paths)"
)


def ingress(call: Call, _: str) -> Document:
    """Return an Ingress."""
    default = call.text("default-backend")
    rules = call.flags.get("rule", ())
    if not default and not rules:
        raise CommandError(NO_INGRESS_RULES)
    spec: Document = {"ingressClassName": call.text("class")} if call.text("class") else {}
    if default:
        service, colon, port = default.partition(":")
        if not colon or not service or not port:
            raise CommandError("default-backend should be in format servicename:serviceport")
        spec["defaultBackend"] = _build_backend(service, port)
    spec |= _build_rules_and_tls([_parse_rule(rule) for rule in rules])
    annotations = dict(
        pairs(call.flags.get("annotation", ()), "{} is an invalid annotation, expected key=value")
    )
    metadata = {"annotations": annotations} if annotations else {}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": metadata,
        "spec": spec,
        "status": {"loadBalancer": {}},
    }


def _parse_rule(rule: str) -> re.Match[str]:
    match = RULE.fullmatch(rule)
    if match is None:
        raise CommandError(
            f"rule {rule} is invalid and should be in format"
            " host/path=svcname:svcport[,tls[=secret]]"
        )
    return match


def _build_backend(service: str, port: str) -> Document:
    return {
        "service": {
            "name": service,
            "port": {"number": int(port)} if port.isdecimal() else {"name": port},
        }
    }


def _build_rules_and_tls(rules: list[re.Match[str]]) -> Document:
    """Return the paths of each host, and the certificates of the hosts that have one."""
    hosts: dict[str, list[Document]] = {}
    certificates: dict[str, list[str]] = {}  # the name of a Secret, or "" → its hosts
    for rule in rules:
        path = {
            "path": rule["path"].removesuffix("*"),
            "pathType": "Prefix" if rule["path"].endswith("*") else "Exact",
        }
        hosts.setdefault(rule["host"], []).append(
            {"backend": _build_backend(rule["service"], rule["port"]), **path}
        )
        if rule["tls"]:
            tls_hosts = certificates.setdefault(rule["secret"] or "", [])
            if rule["host"] not in tls_hosts:
                tls_hosts.append(rule["host"])
    spec: Document = {}
    if hosts:
        spec["rules"] = [
            ({"host": host} if host else {}) | {"http": {"paths": paths}}
            for host, paths in hosts.items()
        ]
    if certificates:
        secrets = (
            (secret, [host for host in names if host]) for secret, names in certificates.items()
        )
        spec["tls"] = [
            ({"hosts": names} if names else {}) | ({"secretName": secret} if secret else {})
            for secret, names in secrets
        ]
    return spec
