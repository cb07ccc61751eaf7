"""What a lab's button says works in a script, and an unknown word gets the nearest lines."""

import pytest

from k8sedu import etcd, raft
from k8sedu.etcd.lab import menus as etcd_menus
from k8sedu.raft.views.election import menus
from k8sedu.sim.faults import FaultError, read_faults
from k8sedu.sim.vocabulary import vocabulary_of


@pytest.mark.parametrize(
    ("system", "phrase", "line"),
    [
        ("raft", "Stop the leader until 2s", "crash leader until 2s"),
        ("raft", "isolate n1, n2 from all others", "partition n1; partition n2"),
        ("raft", "time out n2 now", "timeout n2"),
        ("raft", "add n4 as a voter", "add_voter n4"),
        ("raft", "delay 7 by 20 ms", "delay_message 7 by 20"),
        ("etcd", "stop n1; start n1 again; heal network", "crash n1; restart n1; heal"),
        ("etcd", "Kill the client; kill the client c2", "crash client; crash c2"),
        ("etcd", "Stop KeepAlives 7; c2: revoke the lease 7", 'leave 7; request "revoke 7" to c2'),
        ("etcd", 'attach "my key" to 7', 'put "my key" up lease 7'),
        ("etcd", "cut off n2 until 5s; Put a 1", "isolate n2 until 5s; put a 1"),
        ("borg", "switch m1 off until 2s; kill the master", "crash m1 until 2s; crash master"),
        ("kube.scheduler", "switch off m1 m2", "crash m1; crash m2"),
        ("kube.proxy", "fail the readiness probe of p; Replace all Pods", "unready p; rollout"),
        ("kube.kubelet", "unplug the node's network cable", "disconnect"),
        ("kube", "cut node-1 off until 9s", "cut off node-1 until 9s"),
    ],
)
def test_a_phrase_is_its_line(system, phrase, line):
    """Several names and `until` work as in the line itself."""
    assert read_faults(phrase, system) == read_faults(line, system)


@pytest.mark.parametrize(("system", "lab"), [("raft", menus), ("etcd", etcd_menus)])
def test_every_menu_item_begins_a_line(system, lab):
    """A new item needs a fault or a phrase."""
    labels = [action.label for menu in lab.MENUS.values() for action in menu if action.label]
    verbs = {line.split()[0] for line in vocabulary_of(system).list_lines()}
    assert {label.en.split()[0].lower() for label in labels} - {"why?"} <= verbs


@pytest.mark.parametrize("system", ["raft", "etcd", "borg", "kube.scheduler", "kube.proxy", "kube"])
def test_an_unknown_word_gets_three_lines(system):
    """The manual has the others."""
    with pytest.raises(FaultError, match=r"a line such as '[^']+' or '[^']+' or '[^']+' \(see"):
        read_faults("frobnicate n1", system)


@pytest.mark.parametrize(
    ("line", "reply"),
    [
        ("isolat n2", "expected 'isolate "),
        ("c1: ptu a 1", "expected 'put KEY VALUE"),
        ("c1: pause until 2s", "its verb first: 'pause c1"),
        ("web put a 1", "expected 'web: put a 1'"),
        ("web: use leadr", "'use leadr' names no member, .* leader"),
        ("Grant a lease", "incomplete, expected 'grant "),
        ("wait 2s", "give the next line a time"),
        ("Keep running", "give the next line a time"),
        ("c1:", "unknown command"),
        ("n9: put a 1", "names node 'n9'"),
    ],
)
def test_a_near_miss_gets_its_line(line, reply):
    """A member that does not exist is not taken for a client."""
    with pytest.raises(FaultError, match=reply):
        etcd.simulate(line)


def test_reconnect_leaves_the_others_cut_off():
    """n1 joins the majority, so n2 is alone."""
    runs = [
        raft.simulate(script, duration="30ms")
        for script in ("at 5ms partition n1 n2; at 9ms reconnect n1", "at 5ms isolate n2")
    ]
    assert runs[0][-1].frame.blocked == runs[1][-1].frame.blocked != ()


def test_lines_that_depend_on_the_state():
    """Each change starts from the members of that moment."""
    script = "at 0 timeout n1; add n4; make n2 a learner; remove n3; remove n3; stop n2"
    run = raft.simulate(f"{script}; restart stopped servers", size=3, spares=1, duration=800)
    changes = [step.detail.change for step in run.where("propose_change")]
    assert changes == ["add n4", "learner n2", "remove n3"]
    assert [step.actor for step in run.where("restart")] == ["n2"]


def test_a_client_exists_once_a_line_names_it():
    """That holds in a script, a process and a fork, and the scenario repeats the run."""

    def read(env, cluster):
        yield cluster.sleep("1s")
        yield cluster.ask("bob: get a")
        cluster.do("pause bob")

    script = "at 0 timeout n2; c2: use leader; c2: put a 1"
    run = etcd.simulate(script, duration="2s", processes=read).fork("at 1.5s c1: get a")
    table = run.to_dataframe("requests")
    assert list(table.client) == ["c2", "bob", "c1"]
    assert list(table.result) == ["", "1", "1"]
    assert table.server[0] == "n2"
    assert etcd.run_scenario(etcd.scenario_of(run)).digest() == run.digest()
