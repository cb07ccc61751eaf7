"""The quiz on placement, solved from its printed text by the rules instead of the scheduler."""

import re
from typing import NamedTuple

from support import quizzes

from k8sedu.language import localize
from k8sedu.quiz.model import Variant


class Node(NamedTuple):
    """A node as the description has it. A Pod is its priority, its request and its name."""

    cpu: int
    is_tainted: bool
    pods: list[tuple[int, int, str]]

    @property
    def free(self) -> int:
        """The cores that are not requested."""
        return self.cpu - sum(cpu for _, cpu, _ in self.pods)


def nodes_of(variant: Variant) -> dict[str, Node]:
    """Read the description."""
    nodes = {}
    for name, cpu, rest in re.findall(r"(n\d): (\d+) cores(.*?)\.", variant.description.en):
        pods = re.findall(r"(\w) \((\d+) cores?, (\d+)\)", rest)
        nodes[name] = Node(int(cpu), "taint" in rest, [(int(p), int(c), n) for n, c, p in pods])
    return nodes


def victims(node: Node, *, cpu: int, priority: int) -> list[tuple[int, int, str]]:
    """Return the Pods that do not fit back beside the new one, the most important first."""
    lower = sorted((pod for pod in node.pods if pod[0] < priority), reverse=True)
    room, evicted = node.free + sum(pod[1] for pod in lower) - cpu, []
    assert room >= 0
    for pod in lower:
        if pod[1] <= room:
            room -= pod[1]
        else:
            evicted.append(pod)
    return evicted


def test_the_variants_keep_the_laws_of_every_quiz() -> None:
    """They differ, are legible, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("placement")) == []


def test_the_small_pod_goes_where_the_printed_text_says() -> None:
    """Two nodes are feasible, and their scores differ by more than any rounding."""
    for variant in quizzes.drawn("placement"):
        cpu = int(re.findall(r"`web` requests (\d+)", variant.situation.en)[0])
        scores = {
            name: 100 * (node.free - cpu) / node.cpu
            for name, node in nodes_of(variant).items()
            if node.free >= cpu and not node.is_tainted
        }
        worse, better = sorted(scores, key=scores.get)
        assert variant.questions[0].right.text.en == " and ".join(scores)
        assert variant.questions[1].right.text == better
        assert scores[better] - scores[worse] > 2


def test_the_large_pod_evicts_what_the_printed_text_says() -> None:
    """It fits nowhere, and the highest priority of the victims decides without a tie."""
    for variant in quizzes.drawn("placement"):
        nodes, (*_, nominated, evicted) = nodes_of(variant), variant.questions
        asked = re.findall(
            r"`urgent` requests (\d+) cores? and has priority (\d+)", variant.situation.en
        )
        cpu, priority = map(int, asked[0])
        assert all(node.free < cpu for node in nodes.values())
        found = {
            name: victims(node, cpu=cpu, priority=priority)
            for name, node in nodes.items()
            if not node.is_tainted
        }
        highest = {pods[0][0]: name for name, pods in found.items()}
        assert len(highest) == 3
        assert nominated.right.text == highest[min(highest)]
        only = re.findall(r"only (n\d)", evicted.text.en)[0]
        assert re.findall(r"`(\w)`", evicted.right.text.en) == sorted(pod[2] for pod in found[only])


def test_every_variant_has_the_traps_that_the_replies_describe() -> None:
    """Actual use, the number of free cores and the number of victims all point to a wrong node."""
    for variant in quizzes.drawn("placement"):
        site, nodes = variant.facts, nodes_of(variant)
        assert site.idle.free < site.web_cpu <= site.idle.cpu - site.idle.used
        assert site.idle.used / site.idle.cpu < site.busy.used / site.busy.cpu <= 1
        assert variant.questions[1].right.value == site.busy.name
        assert site.large.free > site.busy.free
        counts = {
            host.name: len(victims(nodes[host.name], cpu=site.urgent_cpu, priority=site.priority))
            for host in (site.busy, site.large, site.idle)
        }
        assert counts.pop(variant.questions[2].right.value) == 2
        assert 1 in counts.values()


def test_the_figure_shows_each_pod_in_the_row_of_its_node() -> None:
    """The figure and its description agree."""
    for variant in quizzes.drawn("placement")[:20]:
        figure = variant.figure
        for name, node in nodes_of(variant).items():
            assert localize(figure.find(f"{name}/0").text, "en") == f"{name}: {node.cpu} cores"
            for priority, cpu, pod in node.pods:
                first, second = (figure.find(f"pod/{pod}/{line}") for line in (0, 1))
                assert first.text.en.startswith(f"{pod}: {cpu} core")
                assert second.text.en == f"priority {priority}"
                assert abs(first.y - figure.find(f"{name}/0").y) < 10


def test_no_rank_of_a_node_gives_an_answer_away() -> None:
    """The right node is not usually the smallest, the busiest, the second largest, and so on."""
    measures = {
        "cores": lambda host: host.cpu,
        "share in use": lambda host: host.used / host.cpu,
        "lowest priority": lambda host: min(pod.priority for pod in host.pods),
    }
    for name, measure in measures.items():
        for number in (1, 2):
            ranks = []
            for variant in quizzes.drawn("placement"):
                names = [host.name for host in sorted(variant.facts.hosts, key=measure)]
                ranks.append(names.index(variant.questions[number].right.value))
            assert quizzes.likeliest(ranks) <= quizzes.LUCKY, (name, number)
