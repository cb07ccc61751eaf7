"""The tasks of the lesson on node ports reject wrong answers and accept other right ones."""

import pytest

CURL = "exec client -- curl"
HOST_PORT = "          hostPort: 80\n"


@pytest.mark.parametrize(
    ("lines", "is_done", "case"),
    [
        ([f"{CURL} shop"] * 2, False, "one"),
        ([f"{CURL} shop", f"{CURL} blog:8080"], False, "one"),
        (["exec client -- wget -qO- blog.default", f"kubectl {CURL} http://shop:80/"], True, ""),
    ],
    ids=["one server twice", "another port", "other spellings"],
)
def test_both_servers_must_answer(attempt, lines, is_done, case):
    """Only responses count."""
    outcome = attempt("ask-both", typed=lines)
    assert (outcome.is_done, outcome.case) == (is_done, "" if is_done else case)


def patched(name, port):
    """Return the command that gives an existing Service the node port 30080."""
    spec = f'{{"type":"NodePort","ports":[{{"port":80,"nodePort":30080,{port}}}]}}'
    return f"patch service {name} --type=merge -p '{{\"spec\":{spec}}}'"


@pytest.mark.parametrize(
    ("line", "is_done"),
    [
        ("expose deployment shop --name=front --port=80", False),
        (patched("blog", '"targetPort":80'), False),
        (patched("shop", '"protocol":"UDP"'), False),
        (patched("shop", '"targetPort":8080'), False),
        (patched("shop", '"targetPort":80'), True),
    ],
    ids=["ClusterIP", "the blog", "UDP", "another targetPort", "the existing Service"],
)
def test_the_shop_must_answer_on_the_node(attempt, line, is_done):
    """The request has to arrive, whichever Service carries it."""
    outcome = attempt("front", typed=[line, f"{CURL} -s http://192.168.10.11:30080"])
    assert (outcome.is_done, outcome.case) == (is_done, "" if is_done else "failed")


@pytest.mark.parametrize(
    ("old", "new", "is_done", "case"),
    [
        ("hostPort: 80", "hostPort: 8080", False, ""),
        ("replicas: 3", "replicas: 2", False, "few"),
        ("hostPort: 80", "hostPort: 80800", False, "invalid"),
        (f"        ports:\n        - containerPort: 80\n{HOST_PORT}", "", True, ""),
    ],
    ids=["another host port", "two replicas", "not a port", "no ports"],
)
def test_three_pods_must_run_on_two_nodes(attempt, old, new, is_done, case):
    """The Deployment runs in a cluster."""
    outcome = attempt("host-port", attempt.edited("manifest", old, new))
    assert (outcome.is_done, outcome.case) == (is_done, case)
