"""Tests for orders: how they are written, and the errors for invalid ones."""

import pytest

from k8sedu import scheduler
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.sim.orders import SYSTEM, OrderError, read_script
from k8sedu.sim.faults import Fault

EXAMPLES = {
    "delete": "delete web",
    "cordon": "cordon n1",
    "uncordon": "uncordon n1",
    "drain": "drain n1",
    "taint": "taint n1 gpu=yes:NoSchedule",
    "untaint": "untaint n1 gpu",
    "label": "label n1 disk=ssd",
    "unlabel": "unlabel n1 disk",
    "ungate": "ungate web",
    "bind": "bind web n2",
}


@pytest.mark.parametrize("verb", EXAMPLES)
def test_every_order_can_be_said_and_told_back(verb: str) -> None:
    """The example of each order can be read and written back unchanged, both as a line and as a
    request among faults.
    """
    line = f"at 5000 {EXAMPLES[verb]}"
    request = f'at 5000 request "{EXAMPLES[verb]}"'
    (order,) = read_script(line)
    assert (order.kind, order.format(SYSTEM)) == (verb, line)
    assert order.format() == Fault.parse(line, SYSTEM).format() == request
    assert read_script([line]) == read_script(request) == read_script(Fault.parse(request))


def test_an_order_knows_its_node() -> None:
    """Orders for nodes and bindings contain a node, a deletion does not."""
    orders = read_script('cordon 10.0.0.1 n1; bind web n2; delete web; label n1 disk=""')
    nodes = [order.names(SYSTEM) for order in orders]
    assert nodes == [("10.0.0.1",), ("n1",), ("n2",), (), ("n1",)]


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        ("at 5 cordn n1", "'cordn', expected 'cordon NODE'"),
        ("at 5 taint n1 gpu", r"not valid, expected 'at MS taint NODE KEY\[=VALUE\]:EFFECT'"),
        ("at 5 label n1 disk", "'disk' is not valid, expected 'at MS label NODE KEY=VALUE'"),
        ("at 5 bind web", "'NODE' is missing, expected 'at MS bind POD NODE'"),
        ('at 5 request ""', "got an empty command"),
    ],
)
def test_a_wrong_order_is_told(line: str, sentence: str) -> None:
    """The error contains the invalid order and the expected form."""
    with pytest.raises(OrderError, match=sentence):
        read_script([line])


def test_times_are_exact() -> None:
    """Half a millisecond is exactly 500 microseconds."""
    assert read_script("at 0.5 cordon n1")[0].at_us == 500


def test_a_name_is_not_capitalized() -> None:
    """Not even one that is also an article."""
    run = scheduler.simulate("at 1s ungate a", objects=[node("n1"), pod("a")], duration="2s")
    assert "a has no scheduling gate." in run.play().captions().values()
