"""Opens the lab for Services on a default run."""

from k8sedu.kube.proxy.faults import SYSTEM
from k8sedu.kube.proxy.lab.run_lab import RunLaboratory
from k8sedu.kube.proxy.sim.plan import read_script
from k8sedu.kube.proxy.sim.runs import MARGIN_MS, RERUNS
from k8sedu.loading.suggestions import suggests_keywords
from k8sedu.sim.durations import covering_ms
from k8sedu.sim.faults import OneOrMoreFaults
from k8sedu.sim.scenario import Scenario
from k8sedu.sim.settings import read_seed
from k8sedu.stage.widgets.explore import opens
from k8sedu.stage.widgets.later_parts import hides_at_first
from k8sedu.trace import Frozen

SETTINGS = Frozen(nodes=1, keep_open=0, endpoints_delay_ms=(500, 600), watch_delay_ms=(400, 500))
"""With one client, every connection is a dot. The delays are long enough to watch."""


@suggests_keywords
@hides_at_first("endpoints")
@opens("kube.proxy.lab")
def lab(
    script: OneOrMoreFaults = "",
    *,
    pods: int = 3,
    mode: str = "iptables",
    seed: int = 0,
    language: str | None = None,
) -> RunLaboratory:
    """Open the lab for Services, in which a change takes about a second to reach the rules. For
    other settings or your own manifests, use `simulate(...).lab()`.

    >>> laboratory = lab()
    >>> laboratory.type("crash web-1")
    >>> len(laboratory.trace[-1].frame.nodes["node-1"].known)
    2

    Args:
        script: the lines with which the lab opens, as in `simulate`.
        pods: the number of Pods at the start.
        mode: the mode of kube-proxy: iptables, ipvs, nftables or userspace.
        seed: the seed of all delays and random choices.
        language: "en" or "zh".

    Raises:
        PlanError, ProxyRunError: a line or a setting is not valid.
    """
    faults = read_script(script)
    duration_ms = covering_ms(faults, least_ms=MARGIN_MS, margin_ms=MARGIN_MS)
    settings = Frozen(
        SETTINGS, pods=pods, mode=mode, seed=read_seed("seed", seed), duration_ms=duration_ms
    )
    trace = RERUNS.run_scenario(Scenario(SYSTEM, settings, faults))
    return RunLaboratory(trace, language=language, is_story=False)
