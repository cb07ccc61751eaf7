"""A cluster takes a script like the other models, and its runs have `fork` and `lab`."""

from pathlib import Path

import pytest

from k8sedu import K8sEduError, Trace, kube
from k8sedu.kube.api.examples import WEB
from k8sedu.kube.scheduler.builders import node

QUICK = {"etcd_members": 0, "requests_per_s": 0, "duration": "4s"}
SCALE = "at 2s scale deployment/web --replicas=1"


def count_pods(run: Trace) -> int:
    return len(run[-1].frame.pods)


def test_each_way_to_pass_a_script_gives_the_same_run(tmp_path: Path) -> None:
    """The script can follow the manifests, or come first."""
    older = kube.simulate(WEB, commands=[SCALE], duration_s=4, etcd_members=0, requests_per_s=0)
    assert kube.simulate(WEB, SCALE, **QUICK) == older
    assert kube.simulate(SCALE, objects=WEB, **QUICK) == older
    path = tmp_path / "get my web.yaml"
    path.write_text(WEB, encoding="utf-8")
    assert count_pods(kube.simulate(str(path), **QUICK)) == 3
    assert count_pods(kube.simulate("create deployment a --image=a", **QUICK)) == 1


def test_only_a_script_reads_the_files_that_it_names(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Graders pass students' lines as `commands`, which must not reach the disk."""
    monkeypatch.chdir(tmp_path)
    Path("web.yaml").write_text(WEB, encoding="utf-8")
    assert count_pods(kube.simulate("apply -f web.yaml", **QUICK)) == 3
    run = kube.simulate(commands="apply -f web.yaml", **QUICK)
    assert count_pods(run) == 0
    assert count_pods(kube.simulate(**QUICK).fork("apply -f web.yaml", at="1s")) == 3
    with pytest.raises(K8sEduError, match=r"wbe\.yaml is not in the current folder"):
        kube.simulate("apply -f wbe.yaml")


def test_a_fork_is_the_run_of_the_longer_script(tmp_path: Path) -> None:
    """That also holds after loading, and a fork at 0 keeps the manifests."""
    run = kube.simulate([WEB, node("big")], **QUICK)
    whole = kube.simulate([WEB, node("big")], SCALE, **QUICK)
    run.save(tmp_path / "run.json")
    assert run.fork(SCALE) == whole
    assert Trace.load(tmp_path / "run.json").fork(SCALE).digest() == whole.digest()
    assert whole.fork(at=0) == run
    assert run.fork("scale deployment/web --replicas=2").duration_us == 34_000_000


def test_a_lab_continues_a_run() -> None:
    """It keeps the run's nodes and settings, and so does its copy as a program."""
    run = kube.simulate([WEB, node("big")], SCALE, **QUICK)
    lab = run.lab()
    assert lab.trace.steps == run.steps
    lab.type("scale deployment/web --replicas=2")
    assert count_pods(lab.trace) == 2
    names: dict[str, Trace] = {}
    exec(lab.film.program.replace("kube.views.play(trace)", ""), names)
    assert names["trace"].steps == lab.trace.steps
