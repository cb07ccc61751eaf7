"""Tests for the small programs in a container."""

import pytest

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.inside import Inside, Process
from k8sedu.kube.images.shell.running import run
from k8sedu.kube.kubelet.volumes import Files, Site


@pytest.mark.parametrize(
    ("command", "listed"), [("ps", ["ps"]), ("/bin/ps", ["/bin/ps"]), ("top", ["top", "ps"])]
)
def test_ps_lists_itself_once(command: str, listed: list[str]) -> None:
    """It does so whether or not it is the container's own command."""
    site = Site(Pod(), Container(name="app"), "1")
    inside = Inside(site, Files(), {}, (Process(1, command, "app"),))
    assert [line.split()[-1] for line in run(inside, ["ps"]).text.splitlines()[1:]] == listed


@pytest.mark.parametrize(("change", "mode"), [("+xX", "555"), ("uu+x", "544")])
def test_chmod_counts_a_repeated_bit_once(change: str, mode: str) -> None:
    """Granting the permission to execute twice does not grant the permission to write."""
    inside = Inside(Site(Pod(), Container(), "1"), Files(), {})
    text = f"touch /a; chmod 444 /a; chmod {change} /a; stat -c %a /a"
    assert run(inside, ["sh", "-c", text]).text.strip() == mode


def test_agnhost_read_needs_a_path() -> None:
    """Without a path, the command fails with a message."""
    container = Container.of({"image": "registry.k8s.io/e2e-test-images/agnhost:2.53"})
    inside = Inside(Site(Pod(), container, "1"), Files(), {})
    output = run(inside, ["sh", "-c", "agnhost read"])
    assert output.code == 1
    assert "needs the path of a file" in output.error
