"""The tasks of the lesson on Pods reject wrong answers and accept other right ones."""

import pytest

from k8sedu import kube
from k8sedu.kube.kubelet.story import NOTES

CERTS = "  - name: certs\n    image: certs:1\n"
ORDERS = "    - name: logs\n      mountPath: /orders\n"
CLAIM = "persistentVolumeClaim:\n      claimName: shop"


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["kill shipper"], (False, "")),
        (["exec web ls /tmp"], (False, "")),
        (["delete shop"], (False, "gone")),
        (["delete shop", "create shop"], (False, "log")),
        (["exec web rm /tmp/lock"], (False, "command")),
        (["delete shop", "create shop", "exec web touch /var/log/access.log"], (False, "command")),
        (["kill shop/pause"], (True, "")),
        (["kill shipper", "kill web", "exec web ls /tmp"], (True, "")),
    ],
)
def test_only_a_new_container_removes_the_lock(attempt, typed, result):
    """Any restart of `web` counts, but a new Pod loses the log."""
    assert attempt("unlock", typed=typed)[:2] == result


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["kill web", "kill shipper"], (False, "")),
        (["kill shop/pause"], (False, "")),
        (["delete shop"], (False, "gone")),
        (["exec shipper rm /in/access.log"], (False, "command")),
        (["kubectl delete pod shop", "create shop", "kill web"], (True, "")),
    ],
)
def test_only_a_new_pod_empties_the_volume(attempt, typed, result):
    """Restarting every container, even the pause container, is not enough."""
    assert attempt("clean", typed=typed)[:2] == result


def write_mounts(**paths: str) -> str:
    """Return the mounts of `web`, given a path for each volume."""
    return "".join(f"    - {{name: {name}, mountPath: {path}}}\n" for name, path in paths.items())


@pytest.mark.parametrize(
    ("mounts", "result"),
    [
        (write_mounts(disk="/orders"), (False, "")),
        (write_mounts(logs="/in", disk="/orders"), (False, "")),
        (write_mounts(disk="/var/log", logs="/orders"), (False, "")),
        (write_mounts(logs="/var/log"), (False, "order")),
        (write_mounts(logs="/var/log") + ORDERS, (False, "order")),
        (write_mounts(disk="/orders/", logs="/var/log/"), (True, "")),
    ],
)
def test_each_file_has_to_reach_its_volume(attempt, mounts, result):
    """The check writes the files, and looks for them."""
    assert attempt("write-volumes", attempt.edited("volumes", ORDERS, mounts))[:2] == result


def test_one_disk_may_hold_both_files(attempt):
    """The log does not have to be in the `emptyDir`."""
    code = attempt.edited("volumes", ORDERS, write_mounts(logs="/var/log") + ORDERS)
    assert attempt(
        "write-volumes",
        code.replace("    - name: logs", "    - name: disk").replace("{name: logs", "{name: disk"),
    ).is_done


def test_a_directory_on_the_node_is_not_enough(attempt):
    """It would pass on the check's only node."""
    code = attempt.edited("volumes", ORDERS, write_mounts(logs="/var/log", disk="/orders"))
    outcome = attempt("write-volumes", code.replace(CLAIM, "hostPath: {path: /srv}"))
    assert outcome[:2] == (False, "node")


def test_only_the_disk_follows_a_pod_to_another_node():
    """The lesson's run has one node, so a whole cluster confirms the table's last column."""
    places = "/note /pod/note /node/note /disk/note"
    script = [
        "at 0s cordon node-2",
        f"at 20s exec deploy/web -- touch {places}",
        "at 30s uncordon node-2",
        "at 30s drain node-1 --delete-emptydir-data",
        f"at 89s exec deploy/web -- ls {places}",
    ]
    run = kube.simulate(NOTES, script, nodes=2, duration="90s", frames=False)
    assert run.where("answer")[-1].detail.lines == ("/disk/note",)


@pytest.mark.parametrize(
    ("certs", "result"),
    [
        (f"  initContainers:\n{CERTS}", (False, "waits")),
        ("", (False, "gone")),
        (f"{CERTS}    lifecycle: {{preStop: {{sleep: {{seconds: 5}}}}}}\n", (False, "")),
        (
            "  initContainers: [{name: certs, image: 'certs:2', restartPolicy: Always}]\n",
            (True, ""),
        ),
    ],
)
def test_the_sidecar_runs_before_and_after_the_shop(attempt, certs, result):
    """The check looks at the order of starts and exits."""
    assert attempt("write-sidecar", attempt.edited("manifest", CERTS, certs))[:2] == result


CLAIMS = {
    "opening": {"in a file": "own files: /tmp/order"},
    "restarted": {"crashes": "exited with code 137", "new container": "restarts; 1 restart"},
    "network": {
        "one IP address": "one network: 10.244.1.2 and localhost",
        "listens on port": ":8080",
        "address stays": "one network: 10.244.1.2 and localhost; held by the pause container",
    },
    "mounts": {
        "mounts it": "/var/log; /in",
        "goes into the volume": "access.log",
        "stays inside web": "own files: /tmp/order",
    },
    "lifetimes": {
        "saves one note": "own files: /note; note",
        "delete the Pod": "emptyDir: deleted with the Pod",
    },
}
"""A walkthrough → words of a sentence → labels of its picture."""


@pytest.mark.parametrize("step", CLAIMS)
def test_the_picture_shows_what_the_sentence_says(attempt, step):
    """Each claim has its labels beside it."""
    assert attempt.find_missing(step, CLAIMS[step]) == []
