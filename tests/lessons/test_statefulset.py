"""The lesson on StatefulSets judges answers correctly, and its runs do what its text says."""

import pytest

GROW = "scale statefulset/db --replicas=3"
TAINT = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
IMAGE = "        image: queue:1\n"
CLAIM = """\
        volumeMounts: [{name: store, mountPath: /messages/}]
  volumeClaimTemplates:
  - metadata: {name: store}
    spec:
      storageClassName: fast
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 5120Mi}}
"""


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["exec db-0 -- cat /data/orders"], (False, "")),
        (["exec db-0 -- echo order 3"], (False, "")),
        (["scale sts/db --replicas=2", "exec db-1 -- cat /data/orders"], (False, "starts")),
        ([GROW], (False, "running")),
        (["delete pvc data-db-2", GROW, "exec db-2 -- cat /data/orders"], (False, "deleted")),
        (["scale sts db --replicas=4", "kubectl exec db-2 -- head /data/orders"], (True, "")),
    ],
)
def test_only_ordinal_2_finds_the_order(attempt, typed, result):
    """The order is on the disk of the claim that has outlived db-2."""
    assert attempt("recover", typed=typed)[:2] == result


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["delete pod db-1"], (False, "")),
        (["rollout undo statefulset/db", "delete pod db-2"], (False, "template")),
        (["delete statefulset db"], (False, "template")),
        (["scale sts/db --replicas=2"], (False, "starts")),
        (["delete pvc data-db-2 --wait=false", "delete pod db-2"], (False, "claim")),
        (["scale sts/db --replicas=2", GROW], (True, "")),
    ],
)
def test_recovery_takes_the_old_template_and_a_new_pod(attempt, typed, result):
    """Any way to replace db-2 will do, if it keeps the data."""
    assert attempt("undo", typed=typed)[:2] == result


@pytest.mark.parametrize(
    ("typed", "result"),
    [
        (["delete pod db-0 --wait=false"], (False, "")),
        (["start node-1"], (False, "started")),
        ([f"taint nodes node-1 node-2 {TAINT}"], (False, "unsafe")),
        (["delete pod db-0 db-1 --force"], (False, "unsafe")),
        (["delete node node-2"], (False, "unsafe")),
        (["delete node node-1"], (True, "")),
        (["reconnect node-2", f"taint nodes node-1 {TAINT}"], (True, "")),
        (["crash node-2", f"taint nodes node-1 node-2 {TAINT}"], (True, "")),
    ],
)
def test_only_a_pod_that_has_stopped_may_be_replaced(attempt, typed, result):
    """Deleting the Node object also confirms that a machine is gone."""
    code = "".join(f"silent.type({line!r})\n" for line in typed) + "silent.press('quiet')"
    assert attempt("rescue", code)[:2] == result


def test_a_forced_deletion_leaves_the_disk_on_the_old_node(attempt):
    """The new db-0 waits for several minutes."""
    outcome = attempt("rescue", "silent.type('delete pod db-0 --force'); silent.wait(180)")
    assert outcome[:2] == (False, "disk")


@pytest.mark.parametrize(
    ("old", "new", "result"),
    [
        ("/messages/", "/data", (False, "mount")),
        ("fast", "missing", (False, "name")),
        ("5120Mi", "1Gi", (False, "size")),
        ("store", "disk", (True, "")),
    ],
)
def test_a_message_survives_its_pod(attempt, old, new, result):
    """The check replaces the Pod, so a claim that never binds fails."""
    code = attempt.edited("manifest", IMAGE, IMAGE + CLAIM.replace(old, new))
    assert attempt("write-task", code)[:2] == result


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("forgetful", {"replaces it": "m6nxh; terminating; jccmm"}),
        ("ordinals", {"fixed number": "db-0; db-1; db-2", "separate object": "data-db-2"}),
        (
            "moving",
            {
                "begins to shut down": "cordoned; terminating",
                "so it waits": "waits until db-0 is gone",
                "claim remains": "missing; data-db-0",
                "creates a new db-0": "pending",
            },
        ),
        (
            "updating",
            {
                "deletes db-2": "terminating; template: db:3",
                "keeps waiting": "db-1 waits until db-2 is ready",
            },
        ),
        (
            "partitioned",
            {
                "After 50 seconds": "not ready",
                "Five minutes later": "terminating; still runs",
                "so it waits": "waits until db-0 is gone",
                "network heals": "missing",
            },
        ),
    ],
)
def test_the_walkthroughs_show_what_they_say(attempt, step, claims):
    """The Pods, claims and reasons in the sentences are in the picture."""
    assert attempt.find_missing(step, claims) == []


def test_a_deployment_loses_the_order(attempt):
    """The old Pod has the file, and its replacement does not."""
    attempt.run("forgetful")
    run = attempt.names["forgetful"].fork("at 7s exec deployment/db -- cat /data/orders")
    *_, before, _, after = run.where("answer")
    assert before.detail.lines == ("order 1",)
    assert "No such file" in after.detail.problem


def test_the_replacement_keeps_its_disk_and_its_dns_name(attempt):
    """The new db-0 has another node and another address, but the same order."""
    attempt.run("move-table")
    old, new = attempt.names["old"], attempt.names["new"]
    assert (old.node, new.node) == ("node-1", "node-2")
    assert old.ip != new.ip
    assert (attempt.names["data"], attempt.names["note"]) == ("order 1", "no such file")
    lookup = attempt.names["moved"].fork("at 30.5s exec db-1 -- nslookup db-0.db")
    assert new.ip in "".join(lookup.where("answer")[-1].detail.lines)


@pytest.mark.parametrize(
    ("cell", "old", "new", "holds"),
    [
        ("smaller-run", "replicas=1", "replicas=1", True),
        ("smaller-run", "replicas=1", "replicas=2", False),
        ("smaller-run", '"30s"', '"21s"', False),
        ("start", "after 10s", "after 12s", True),
        ("start", "is ready after 10s", "is never ready", False),
        ("dead-run", "crash", "cut off", True),
        ("dead-run", "node-1", "node-1 until 600s", False),
    ],
)
def test_an_answer_follows_its_run(attempt, cell, old, new, holds):
    """After an edit of the experiment, the card claims only what still happens."""
    assert attempt.rerun(cell, old, new).holds == holds
