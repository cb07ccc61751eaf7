"""Tests with dumps from older releases, plugins and programs."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from k8sedu.cli import main

NAT = """*nat
:PREROUTING ACCEPT [0:0]
:INPUT ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
:POSTROUTING ACCEPT [0:0]
:KUBE-MARK-DROP - [0:0]
:KUBE-MARK-MASQ - [0:0]
:KUBE-NODEPORTS - [0:0]
:KUBE-SEP-A - [0:0]
:KUBE-SERVICES - [0:0]
:KUBE-SVC-W - [0:0]
:KUBE-XLB-N - [0:0]
-A PREROUTING -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A OUTPUT -m comment --comment "kubernetes service portals" -j KUBE-SERVICES
-A KUBE-MARK-DROP -j MARK --set-xmark 0x8000/0x8000
-A KUBE-MARK-MASQ -j MARK --set-xmark 0x4000/0x4000
-A KUBE-NODEPORTS -p tcp -m comment --comment "default/far:http" -m tcp --dport 30081 -j KUBE-XLB-N
-A KUBE-SEP-A -s 10.32.0.5/32 -m comment --comment "default/web:http" -j KUBE-MARK-MASQ
-A KUBE-SEP-A -p tcp -m comment --comment "default/web:http" -m tcp -j DNAT --to-destination 10.32.0.5:8080
-A KUBE-SERVICES -d 10.96.0.1/32 -p tcp -m comment --comment "default/kubernetes:https cluster IP" -m tcp --dport 443 -j KUBE-SVC-W
-A KUBE-SERVICES -d 10.96.1.1/32 -p tcp -m comment --comment "default/web:http cluster IP" -m tcp --dport 80 -j KUBE-SVC-W
-A KUBE-SERVICES -m comment --comment "kubernetes service nodeports" -m addrtype --dst-type LOCAL -j KUBE-NODEPORTS
-A KUBE-SVC-W -m comment --comment "default/web:http" -j KUBE-SEP-A
-A KUBE-XLB-N -m comment --comment "default/far:http has no local endpoints" -j KUBE-MARK-DROP
COMMIT
"""
IPVS = (
    NAT[: NAT.index("-A KUBE-MARK-DROP")]
    + "-A KUBE-SERVICES -m set --match-set KUBE-CLUSTER-IP dst,dst -j ACCEPT\nCOMMIT\n"
)
NODE = ("--address", "192.168.10.11/24")


def asked(folder: Path, text: str, source: str, target: str) -> tuple[int, str]:
    """Return the exit code and the last line of the output."""
    path = folder / "node.txt"
    path.write_text(text, encoding="utf-8")
    result = CliRunner().invoke(
        main, ["kube", "route", str(path), "--from", source, "--to", target, *NODE]
    )
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return result.exit_code, (result.stdout or result.stderr).strip().splitlines()[-1]


@pytest.mark.parametrize(
    ("text", "source", "target", "code", "told"),
    [
        (NAT, "10.32.0.9", "10.96.1.1:80", 0, "delivered: 10.32.0.5:8080"),
        (NAT, "world", "10.96.1.1:80", 1, "there is no route to a cluster IP from outside"),
        (NAT, "100.64.0.9", "10.96.1.1:80", 0, "delivered: 10.32.0.5:8080"),
        (
            NAT,
            "world",
            "192.168.10.11:30081",
            1,
            "default/far:http has endpoints on other nodes only",
        ),
        (
            NAT,
            "10.32.0.9",
            "10.96.1.9:80",
            1,
            (
                "the dump does not contain the filter table, which rejects requests to Services"
                " without endpoints"
            ),
        ),
        (IPVS, "world", "192.168.10.11:30081", 1, "kube-proxy runs in IPVS mode"),
        (IPVS, "10.32.0.9", "http://web", 1, "because no rule names a Service"),
    ],
)
def test_one_table(  # noqa: PLR0917 (a row of the table)
    tmp_path: Path, text: str, source: str, target: str, code: int, told: str
) -> None:
    """The nat table alone determines the endpoint; the output says that other tables are
    missing.
    """
    found = asked(tmp_path, text, source, target)
    assert (found[0], told in found[1]) == (code, True), found


@pytest.mark.parametrize(
    "printed",
    [
        " --random --to-destination  --random",
        ":0 --persistent --to-destination 0.0.0.0 --persistent",
    ],
)
def test_an_older_iptables_save(tmp_path: Path, printed: str) -> None:
    """An iptables-save that is older than kube-proxy's iptables prints wrong targets, so no
    endpoint is reported.
    """
    found = asked(tmp_path, NAT.replace("10.32.0.5:8080", printed), "10.32.0.9", "10.96.1.1:80")
    assert (found[0], "the rule in KUBE-SEP-A is incomplete" in found[1]) == (1, True), found


def test_cut_anywhere(tmp_path: Path) -> None:
    """An incomplete dump gives either the right result or the message that rules are missing."""
    for end in range(NAT.index("-A PREROUTING"), len(NAT) - 1, 41):
        code, told = asked(tmp_path, NAT[:end], "10.32.0.9", "10.96.1.1:80")
        assert (code == 0 and "10.32.0.5:8080" in told) or (
            code == 1 and "ends in the middle of a table" in told
        ), (end, told)


def test_weave(tmp_path: Path) -> None:
    """Weave Net names the network behind its bridge, so its rules can be followed as far as the
    dump contains them.
    """
    net = "10.32.0.0/12"
    rules = f":WEAVE - [0:0]\n-A WEAVE -s {net} ! -d {net} -j MASQUERADE\nCOMMIT\n"
    accepted = "-A FORWARD -o weave -m set --match-set weave-x dst -j ACCEPT"
    forward = f"*filter\n:FORWARD ACCEPT [0:0]\n{accepted}\n-A FORWARD -o weave -j DROP\nCOMMIT\n"
    code, told = asked(
        tmp_path, NAT.replace("COMMIT\n", rules) + forward, "10.32.0.9", "10.96.1.1:80"
    )
    assert (code, "whether 10.32.0.5 is in the ipset weave-x" in told) == (1, True), told


def test_two_families(tmp_path: Path) -> None:
    """If a dump contains both IP families, a name refers to the address in the client's family."""
    six = (
        NAT.replace("10.32.0.5/32", "fd00::5/128")
        .replace("10.32.0.5", "[fd00::5]")
        .replace("10.96.1.1/32", "fd00:96::1/128")
    )
    for source, endpoint in (("10.32.0.9", "10.32.0.5:8080"), ("fd00::9", "[fd00::5]:8080")):
        assert asked(tmp_path, NAT + "# Generated by ip6tables-save\n" + six, source, "http://web")[
            1
        ].startswith(f"delivered: {endpoint}")


def test_manifests_beside_a_dump(tmp_path: Path) -> None:
    """A Service without an address in the manifest gets that in the dump; if the dump does not
    contain it, the result is unknown.
    """
    pod = (
        "{apiVersion: v1, kind: Pod, metadata: {name: client}, spec: {nodeName: n1, containers:"
        " [{name: c}]}}\n"
    )
    service = (
        "---\n{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {selector: {app: web},"
        " ports: [{port: 80}]}}\n"
    )
    (tmp_path / "node.txt").write_text(NAT, encoding="utf-8")
    (tmp_path / "all.yaml").write_text(pod + service % "web" + service % "newer", encoding="utf-8")
    for name, code, told in (
        ("web", 0, "10.32.0.5:8080 answers for default/web"),
        ("newer", 1, "this node has no rule for default/n"),
    ):
        files = [str(tmp_path / "node.txt"), str(tmp_path / "all.yaml")]
        result = CliRunner().invoke(
            main, ["kube", "route", *files, "--from", "pod/client", "--to", f"http://{name}"]
        )
        assert (result.exit_code, told in result.stdout) == (code, True), result.output
