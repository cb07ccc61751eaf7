from random import Random

from k8sedu.kube.proxy.conntrack import Conntrack
from k8sedu.kube.proxy.iptables.possible_paths import MAX_PATHS, PossiblePaths, possible_paths
from k8sedu.kube.proxy.iptables.recent import Recent
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.unknown_matches import Site
from k8sedu.kube.proxy.iptables.walk import Kernel
from k8sedu.kube.proxy.packet import Packet
from k8sedu.kube.proxy.settings import ProxySettings

ESTABLISHED = "-A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT"


def tried(*rules: str, site: Site | None = None, seed: int = 1) -> PossiblePaths:
    """Return all possible paths of a packet between two pods through these rules."""
    kernel = Kernel(
        Ruleset.of({"filter": {"FORWARD": [ESTABLISHED, *rules]}}),
        ProxySettings(),
        Conntrack(),
        Recent(),
    )
    return possible_paths(
        kernel, Packet("10.244.1.9", 40_001, "10.244.1.3", 80), site or Site(), rng=Random(seed)
    )


def test_every_combination_once() -> None:
    """Each combination of results is tried once, and a condition that is not reached is not
    evaluated.
    """
    found = tried(
        "-A FORWARD -m set --match-set A src -m set --match-set B src -j DROP",
        "-A FORWARD -m set --match-set C src -j DROP",
    )
    assert found.is_all
    answers = [tuple(is_so for _, is_so in way.assumed) for way in found.tried]
    assert sorted(answers) == [
        (False, False),
        (False, True),
        (True, False, False),
        (True, False, True),
        (True, True),
    ]
    assert [way.walk.outcome for way in found.tried if way.assumed[-1][1]] == ["dropped"] * 3


def test_too_many_ways() -> None:
    """If there are too many paths, only some are tried, and the result says so."""
    found = tried(
        *(
            f"-A FORWARD -m set --match-set S{number} src -j MARK --or-mark 1"
            for number in range(12)
        )
    )
    assert (len(found.tried), found.is_all) == (MAX_PATHS, False)


def test_the_same_draws() -> None:
    """The random numbers are the same on all paths, so only the answers differ."""
    half = "-A FORWARD -m statistic --mode random --probability 0.5 -j DROP"
    for seed in range(20):
        found = tried("-A FORWARD -m set --match-set A src -j MARK --or-mark 1", half, seed=seed)
        assert len({way.walk.outcome for way in found.tried}) == 1


def test_lines_of_pods() -> None:
    """Two Pods with their own interfaces do not share one: an address belongs to only one of
    them.
    """
    rules = [
        "-A FORWARD -i cali1 -j MARK --or-mark 1",
        "-A FORWARD -o cali1 -m mark --mark 1 -j DROP",
    ]
    site = Site(interfaces=("cali1", "cali2"), unnamed=frozenset({"cbr0"}))
    assert {way.walk.outcome for way in tried(*rules, site=site).tried} == {"unserved"}
