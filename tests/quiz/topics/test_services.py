"""The quiz on Services, solved from its printed text by the rules instead of kube-proxy."""

import re
from fractions import Fraction

from support import quizzes

from k8sedu.language import localize
from k8sedu.quiz.model import Variant


def pods_of(variant: Variant) -> dict[str, tuple[str, str, str]]:
    """Return the state, the address and the labels of each Pod in the description."""
    found = re.findall(r"(\w+) \(([\w ]+); ([\d.]+); (.*?)\)", variant.description.en)
    return {name: (state, ip, labels) for name, state, ip, labels in found}


def endpoints(variant: Variant) -> list[str]:
    """Return the ready Pods that have every label of the selector."""
    selector = set(re.findall(r"selector (.*?);", variant.description.en)[0].split(", "))
    return sorted(
        name
        for name, (state, _, labels) in pods_of(variant).items()
        if state == "Ready" and selector <= set(labels.split(", "))
    )


def test_the_variants_keep_the_laws_of_every_quiz() -> None:
    """They differ, are legible, and no rule of thumb answers them."""
    assert quizzes.broken(quizzes.drawn("services")) == []


def test_every_answer_follows_from_the_printed_text() -> None:
    """The rules of kube-proxy give what the definitions say."""
    for variant in quizzes.drawn("services"):
        pods, ready = pods_of(variant), endpoints(variant)
        served, addresses, requests, probability = variant.questions
        assert re.findall(r"p\d", served.right.text.en) == ready
        chosen = re.findall(r"choose (p\d)", addresses.text.en)[0]
        port = re.findall(r"targetPort (\d+)", variant.description.en)[0]
        assert chosen in ready
        assert addresses.right.text == f"{pods['client'][1]} → {pods[chosen][1]}:{port}"
        kept, fresh = map(int, re.findall(r"sends (\d+)", requests.text.en))
        assert Fraction(requests.right.text) == kept + Fraction(fresh, len(ready))
        number, count = map(int, re.findall(r"rule (\d+) of these (\d+)", probability.text.en)[0])
        assert probability.right.text == f"1/{count - number + 1}"


def test_every_variant_has_the_same_traps() -> None:
    """Four of six Pods are endpoints, and none is on the node that the outside host uses."""
    for variant in quizzes.drawn("services"):
        ready = endpoints(variant)
        assert (len(ready), len(pods_of(variant))) == (4, 7)
        address = re.findall(r"requests to ([\d.]+):", variant.questions[2].text.en)[0]
        there = variant.description.en.partition(f"{address}: ")[2].partition("Node")[0]
        assert "client" in there
        assert not set(re.findall(r"p\d", there)) & set(ready)


def test_the_pod_that_the_questions_name_is_in_every_list_of_endpoints() -> None:
    """Otherwise a later question would rule out a choice of the first."""
    for variant in quizzes.drawn("services"):
        served, *others = variant.questions
        (named,) = {name for asked in others for name in re.findall(r"\bp\d", asked.text.en)}
        assert all(named in choice.value for choice in served.choices)


def test_the_figure_shows_each_pod_inside_its_node() -> None:
    """The figure and its description agree."""
    for variant in quizzes.drawn("services")[:20]:
        figure = variant.figure
        for name, (state, ip, labels) in pods_of(variant).items():
            lines = [localize(figure.find(f"{name}/{line}").text, "en") for line in range(3)]
            assert lines == [f"{name}, {state}", ip, labels]
            pod, node = figure.find(name), figure.find(f"n{ip.split('.')[2]}")
            assert node.x < pod.x < pod.x + pod.w < node.x + node.w
            assert node.y < pod.y < pod.y + pod.h < node.y + node.h
