"""Send every recorded kubectl session to the handler in both ways, and compare the answers with
each other and with those of the real kubectl for a real cluster.
"""

import json
import re
from pathlib import Path
from typing import Any

import pytest
from recorded.canonical import Canon
from recorded.clients import KEEP_NODES, Shell, command_of
from recorded.over_http import OverHttp
from recorded.terminal import Terminal, is_plain, steps

from k8sedu.kube.kubectl import Result, command
from k8sedu.kube.sim.serving.served import ServedCluster
from k8sedu.kube.sim.settings import Settings

Answer = tuple[str, str, int]
OWNERS = {
    "an object from a lesson has no managedFields until its first server-side apply": (
        r"^owners: get .*--show-managed-fields|^patch-types: .*(\"nodeSelector\":\"x\"|\"op\":\"test\")"
    ),
}
"""Reason why the two ways differ → the affected steps, as `session: command`."""
CLIENT = {
    **OWNERS,
    "the built-in kubectl has no editor, no Kustomize and no network": (
        r": (edit|apply (-k|-f http|edit-last-applied))"
    ),
    "it lists the subcommands in one line instead of a help page": r": (set|rollout)$",
    "its message names the line and the remedy": (
        r"^misspelled: apply -f (kind|group|nokind|noapi|field|tab|indent|list)\.|-p 'nonsense'"
        r"|^custom-resource: apply -f none"
    ),
    "it has no stale discovery cache": r"^custom-resource: get boats$",
}
"""Reason why the built-in kubectl differs from the real one → the affected steps."""
CLUSTER = {
    "the small cluster has no containers, and no Service for the API server": (
        r": logs |^custom-resource: get all$"
    ),
    "its controllers and kubelets write less": (
        r"(get|describe) node node-1|^patch-types: patch (-f|pod p --subresource=resize)"
        r"|^create-kinds: delete all"
    ),
    "helm has not run": r"^helm",
    "an old kubectl has other messages": r"-1\.20: (describe job|diff -f web-v2)",
}
"""Reason why this test's cluster differs from the recorded one → the affected steps."""


def is_known(step: str, reasons: dict[str, str]) -> bool:
    """Return whether a difference in a step has one of these reasons."""
    return any(re.search(pattern, step) for pattern in reasons.values())


def title(path: Path, step: dict[str, Any]) -> str:
    """Return the name of a step: `session: command`."""
    return f"{path.stem}: {step['run'].removeprefix('kubectl ')}"


def canonical(canon: Canon, answer: Answer) -> Answer:
    """Return an answer without what differs in each run."""
    return canon(answer[0]).rstrip("\n"), canon(answer[1]).rstrip("\n"), answer[2]


def answer_of(result: Result) -> Answer:
    """Return the output of the built-in kubectl as that of a program."""
    return "\n".join(result.lines), result.problem, result.exit


def answers(path: Path) -> list[tuple[dict[str, Any], Answer]]:
    """Return each step of a session that needs no shell, with the built-in kubectl's answer."""
    canon = Canon(keeps_nodes=path.stem in KEEP_NODES)
    recorded = map(json.loads, path.read_text(encoding="utf-8").splitlines())
    return [
        (step, canonical(canon, answer_of(result)))
        for step, result in steps(Terminal(), recorded)
        if result is not None
    ]


@pytest.mark.conformance("k8s/kubectl/*/*.jsonl")
def test_both_ways_give_the_recorded_answers(
    conformance_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each step prints the same lines to both streams and has the same exit status: if kubectl
    calls the handler, if it sends HTTP messages, and in the recording.
    """
    direct = answers(conformance_path)
    monkeypatch.setattr(command, "Handler", OverHttp)
    for (step, here), (_, over_http) in zip(direct, answers(conformance_path), strict=True):
        name = title(conformance_path, step)
        assert here == over_http or is_known(name, OWNERS), (name, here, over_http)
        if step.get("compare", True) and "stdout" in step:
            real = step["stdout"].rstrip("\n"), step["stderr"].rstrip("\n"), step["exit"]
            if conformance_path.stem.endswith("-1.20"):
                here = (re.sub(r" from \S+ namespace", "", here[0]), *here[1:])  # noqa: PLW2901 (as it was printed then)
            assert here == real or is_known(name, CLIENT | CLUSTER), (name, here, real)


def typed(served: ServedCluster, line: str) -> Answer:
    """Run a command of the built-in kubectl to its end, in a served cluster."""
    kubectl = served.live.people.kubectl
    with served.changed:
        served.catch_up()
        results = [kubectl.run(line, now_ms=served.live.now_us // 1000)]
        until_us = served.live.now_us + 100_000_000
        while results[-1].waits and served.live.now_us < until_us:
            served.changed.wait(0.2)
            served.catch_up()
            results.append(kubectl.go_on(results[-1], now_ms=served.live.now_us // 1000))
    lines = [line for result in results for line in result.lines]
    problems = [result.problem for result in results if result.problem]
    return "\n".join(lines), "\n".join(problems), results[-1].exit


@pytest.mark.needs("kubectl", "helm")
@pytest.mark.conformance("k8s/kubectl/release-1.34/*.jsonl")
def test_the_real_kubectl_and_the_built_in_one_print_the_same(
    conformance_path: Path, tmp_path: Path
) -> None:
    """Each kubectl has its own served cluster; the real one runs the steps that need a shell in
    both. The clusters run in real time, so an answer may also be the recorded one, and one step in
    twenty may see a cluster at another moment.
    """
    settings = Settings(requests_per_s=0, start_ms=900, stop_ms=700, system_objects=True)
    recorded = [json.loads(line) for line in conformance_path.read_text("utf-8").splitlines()]
    different = []
    with ServedCluster(settings, token="") as one, ServedCluster(settings, token="") as other:
        shells = Shell(one, tmp_path / "one", "1.35"), Shell(other, tmp_path / "other", "1.35")
        for shell in shells:
            shell.add_helm()
        canons = [Canon(keeps_nodes=conformance_path.stem in KEEP_NODES) for _ in shells]
        for step in recorded:
            line = command_of(step)
            name = title(conformance_path, step)
            for shell in shells:
                shell.write(step.get("files", {}))
            real = canonical(canons[0], shells[0].run(line))
            if not is_plain(line) or "$" in line or is_known(name, CLIENT):
                canonical(canons[1], shells[1].run(line))
                continue
            other.live.people.kubectl.files |= shells[1].files()
            here = canonical(canons[1], typed(other, line))
            is_recorded = here[:2] == (
                step.get("stdout", "").rstrip(),
                step.get("stderr", "").rstrip(),
            )
            if here != real and not is_recorded and step.get("compare", True):
                different.append((name, here, real))
    assert len(different) <= max(1, len(recorded) // 20), json.dumps(different, indent=1)
