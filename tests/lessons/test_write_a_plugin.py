"""The tasks of the lesson on plugins reject wrong answers and accept other right ones."""

import pytest

GPUS = "nodes.allocatable('nvidia.com/gpu')"
WANTS = "pod.requests.get('nvidia.com/gpu', 0) > 0"
PRICES = "nodes.each(lambda node: int(node.labels['price']))"


@pytest.mark.parametrize(
    ("code", "is_done"),
    [
        ("lab.click('node/b1', 'cordon')", False),
        ("lab.press('profile', value='least')", False),
        ("lab.press('profile', value='ratio')", True),
    ],
)
def test_the_profile_has_to_change_the_node(attempt, code, is_done):
    """Closing b1 also moves the Pod, but not through a profile."""
    assert attempt("profile", code).is_done == is_done


@pytest.mark.parametrize(
    ("returned", "result"),
    [
        (f"{GPUS} >= 0", (False, "")),
        (f"{GPUS} == 0", (False, "train")),
        (f"nodes.each(lambda node: node.name not in ('a2', 'c1')) | ({WANTS})", (False, "moved")),
        (f"({GPUS} > 0) == ({WANTS})", (True, "")),
    ],
)
def test_the_filter_reserves_the_gpus_of_any_cluster(attempt, returned, result):
    """A list of node names does not pass."""
    code = f"def keep_gpus_free(pod, nodes): return {returned}"
    assert attempt("keep-free-task", code)[:2] == result


@pytest.mark.parametrize(
    ("code", "result"),
    [
        ("weight = 100", (False, "expensive")),
        ("how = 'reversed'", (False, "")),
        (f"weight = 100\ndef cheapest(pod, nodes): return {PRICES} // 2 % 2", (False, "expensive")),
        (f"weight = 50\ndef cheapest(pod, nodes): return 10 - {PRICES}", (True, "")),
    ],
)
def test_cheaper_nodes_score_higher(attempt, code, result):
    """The function may reverse the order itself."""
    assert attempt("cheapest-task", code)[:2] == result


@pytest.mark.parametrize(
    ("new", "is_done"),
    [
        ("weight: 3\n", False),
        ("weight: 9\n      - {name: NodeResourcesFit, weight: 100}\n", False),
        ("weight: 1\n      disabled: [{name: '*'}]\n", True),
    ],
)
def test_the_plugin_decides_in_the_configuration(attempt, new, is_done):
    """Disabling the other scores works as well as a higher weight."""
    outcome = attempt("configuration-task", attempt.edited("configuration", "weight: 1\n", new))
    assert outcome.is_done == is_done
