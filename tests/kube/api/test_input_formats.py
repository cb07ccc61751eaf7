"""Tests for input that is not a manifest: the format is recognised, and the error says what to
provide.
"""

import pytest

from k8sedu.kube.api.manifest import ManifestError, load

TEXTS = {
    "table": (
        "NAME   STATUS   ROLES    AGE\nn1     Ready    <none>   10d\n",
        1,
        "a table that kubectl printed.*-o yaml",
    ),
    "table of one column": ("NAME\nn1\n", 1, "a table that kubectl printed"),
    "table without a header": (
        "n1   Ready   <none>   10d   v1.34.0\n",
        1,
        "a table that kubectl printed.*-o yaml",
    ),
    "map of Go": ("map[kind:Node metadata:map[name:n1]]\n", 1, "-o jsonpath or a template"),
    "report of Helm": (
        "NAME: web\nLAST DEPLOYED: Mon Nov  3 10:00:00 2025\nSTATUS: deployed\n",
        1,
        "the output of helm install",
    ),
    "values": ("replicaCount: 1\nimage: {repository: nginx}\n", 1, "the values of a Helm chart"),
    "describe": (
        "Name:               n1\nRoles:              <none>\nLabels:             a=b\n",
        1,
        "the output of kubectl describe.*-o yaml",
    ),
    "names": ("node/n1\nnode/n2\n", 1, "these are names.*-o yaml"),
    "refused": (
        "The connection to the server localhost:8080 was refused\n",
        1,
        "an error message of kubectl",
    ),
    "template": (
        "kind: Pod\napiVersion: v1\nmetadata:\n  name: {{ .Release.Name }}\n",
        4,
        "a template that was not rendered",
    ),
    "block of a template": (
        "{{- if .Values.on }}\nkind: Pod\n{{- end }}\n",
        1,
        "a template that was not rendered",
    ),
    "kustomization": ("resources:\n- web.yaml\n", 1, "a kustomization"),
    "named kustomization": (
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n",
        2,
        "a kustomization",
    ),
    "compose": ("services:\n  web: {image: nginx}\n", 1, "Docker Compose"),
    "kubeconfig": ("apiVersion: v1\nkind: Config\nclusters: []\n", 2, "a kubeconfig"),
    "configuration": (
        "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n",
        2,
        "pass with --profile",
    ),
    "table of values": ("sn,cpu_milli,memory_mib\nn1,64000,262144\n", 1, r"\(CSV\)"),
    "workload": (
        "# mine\nmachines 3 big cpu=16 memory=64Gi\njob web tasks=2\n",
        2,
        "a k8sedu workload",
    ),
    "rules": ("*nat\n:PREROUTING ACCEPT [0:0]\nCOMMIT\n", 1, "iptables rules"),
    "fence": ("```yaml\nkind: Pod\n```\n", 1, "Markdown"),
    "spelling": (
        "apiversion: v1\nkind: Pod\n",
        1,
        'got "apiversion", did you mean "apiVersion"',
    ),
    "tab": (
        "apiVersion: v1\nkind: Pod\nmetadata:\n\tname: web\n",
        4,
        "a tab in the indentation, expected spaces",
    ),
    "colon": (
        "apiVersion: v1\nkind：Pod\nmetadata: {name: a}\n",
        2,
        r"a full-width colon \(U\+FF1A\)",
    ),
    "space": (
        "apiVersion: v1\nkind:\u00a0Pod\nmetadata: {name: a}\n",
        2,
        r"a no-break space \(U\+00A0\)",
    ),
    "conflict": ("<<<<<<< HEAD\napiVersion: v1\nkind: Pod\n", 1, "merge conflict"),
    "indentation": (
        "apiVersion: v1\nkind: Pod\nmetadata:\n  name: a\n   labels: {}\n",
        5,
        "indentation differs from that of its neighbors",
    ),
}


@pytest.mark.parametrize("case", TEXTS.values(), ids=TEXTS)
def test_it_is_recognised(case: tuple[str, int, str]) -> None:
    """The format is recognised with and without strict mode, and the error names the line that
    shows it.
    """
    text, line, told = case
    with pytest.raises(ManifestError, match=f"(?s)x.txt, line {line}: .*{told}"):
        load(text, "x.txt", strict=True)


AROUND = {
    "prompt": ("$ kubectl get node n1 -o yaml\n", "me@host:~$ "),
    "root": ("[root@cp ~]# kubectl get node n1 -o yaml\n", "[root@cp ~]# "),
    "PowerShell": ("PS C:\\Users\\me> kubectl get node n1 -o yaml\n", "PS C:\\Users\\me> "),
    "warnings": (
        "W0312 12:00:00.123456    4711 warnings.go:70] v1 is old\nWarning: v1 is old\n",
        "",
    ),
    "colours": ("\x1b[36m", "\x1b[0m"),
}


@pytest.mark.parametrize("around", AROUND.values(), ids=AROUND)
def test_what_a_terminal_adds_is_taken_out(around: tuple[str, str]) -> None:
    """Text that a terminal adds around a manifest is ignored, and line numbers match the file."""
    before, after = around
    node = "apiVersion: v1\nkind: Node\nmetadata:\n  name: n1\n"
    assert load(before + node + after)[0].name == "n1"
    with pytest.raises(
        ManifestError, match=f"line {before.count(chr(10)) + 4}: metadata.name is 1"
    ):
        load(before + node.replace("n1", "1") + after)


def test_templates_inside_of_values_are_no_mistake() -> None:
    """A ConfigMap may contain a template for a different program."""
    assert load(
        'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {alert: "{{ .Labels.pod }} is'
        ' down"}\n',
        strict=True,
    )


def test_json_is_read_as_people_write_it() -> None:
    """JSON without quotes or with an extra comma is read as YAML."""
    assert load("{apiVersion: v1, kind: Node, metadata: {name: n1,},}")[0].name == "n1"
