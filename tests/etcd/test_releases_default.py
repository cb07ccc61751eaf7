"""Every entry point has the default release, and whatever is stored keeps its own."""

from pathlib import Path

import pytest

from k8sedu import etcd
from k8sedu.etcd.commands import parse
from k8sedu.etcd.etcdserver.group import Group, MemoryDisk
from k8sedu.etcd.inspection.datadir import load, members_in
from k8sedu.etcd.releases import Release, ReleaseError
from k8sedu.etcd.serving.live import LiveGroup
from k8sedu.releases import ETCD
from k8sedu.sim import scenario

COMPACTED_DELETION = ["put a 1", "put a 2", "delete a", "put a 3", "compact 4"]
WRITE_DURING_TRANSFER = "at 0 timeout n1; at 100 crash n3; at 200 transfer n3; at 300 n1: put a 1"


def test_every_entry_point_has_the_default() -> None:
    """So does a member that restarts."""
    with LiveGroup() as live:
        stores = [etcd.Store(), etcd.Server().store, live.server.store]
        group = Group({"n1": MemoryDisk(("n1",))})
        runs = [
            etcd.simulate(duration_ms=1),
            etcd.run_commands("put a 1"),
            etcd.run_scenario(scenario.parse("system etcd\nduration_ms 1")),
        ]
    group.stop("n1")
    group.start("n1")
    stores.append(group.running["n1"].etcd.store)
    assert {str(store.release) for store in stores} == {ETCD}
    assert {run.parameters.release for run in runs} == {ETCD}


@pytest.mark.parametrize(("release", "revisions"), [(None, [4, 5]), ("3.5.15", [5])])
def test_only_an_old_release_loses_a_deletion(release: str | None, revisions: list[int]) -> None:
    """A watch from the compacted revision receives the deletion at that revision."""
    run = etcd.simulate([*COMPACTED_DELETION, "watch a from 4"], size=1, release=release)
    assert [event[-1] for event in run.where("watch_event")[0].detail.events] == revisions


def test_a_leader_refuses_writes_during_a_transfer() -> None:
    """It does so in a fork, too."""
    run = etcd.simulate(WRITE_DURING_TRANSFER, duration="1.5s")
    assert run.where(accepted=False, transferee="n3")
    assert not run.fork("at 400 n1: put b 1").where("put")


@pytest.mark.parametrize("members", [1, 3])
@pytest.mark.parametrize("release", [None, "3.4.23", "3.5.1"])
def test_a_folder_keeps_its_release(tmp_path: Path, members: int, release: str | None) -> None:
    """It is served and inspected with the same records. Without the file, it is from 3.5.1."""
    with LiveGroup(members, folder=tmp_path, release=release) as live:
        for command in COMPACTED_DELETION:
            live.do(parse(command))
        records = live.server.store.dump()
    if release == "3.5.1":
        for path in tmp_path.rglob("release.json"):
            path.unlink()
    with LiveGroup(members, folder=tmp_path) as live:
        served = live.server.store
    for store in (served, load(members_in(tmp_path)[0]).server.store):
        assert (str(store.release), store.dump()) == (release or ETCD, records)


def test_a_named_release_replaces_the_stored_one(tmp_path: Path) -> None:
    """This also repairs a damaged file, which is never guessed."""
    LiveGroup(folder=tmp_path).stop()
    (tmp_path / "member" / "release.json").write_text("{", encoding="utf-8")
    with pytest.raises(ReleaseError, match=r"release\.json names no release"):
        LiveGroup(folder=tmp_path)
    LiveGroup(folder=tmp_path, release="3.5.21").stop()
    assert str(load(tmp_path).server.store.release) == "3.5.21"


def test_releases_that_add_a_member_while_one_is_down() -> None:
    """The fix came out in 3.5.30 and 3.6.11."""
    releases = ["3.4.40", "3.5.29", "3.5.30", "3.6.10", "3.6.11", "3.7"]
    fixed = [text for text in releases if Release.parse(text).adds_with_a_member_down]
    assert fixed == ["3.5.30", "3.6.11", "3.7"]
    script = "at 0 timeout n1; at 100 crash n5; at 200 change n1 n2 n3 n4 n5 n6"
    for release, is_added in (("3.6.14", True), ("3.6.10", False)):
        run = etcd.simulate(script, size=5, spares=1, release=release, duration_ms=300)
        assert bool(run.where("member_change")) == is_added


def test_a_single_server_revokes_a_lease_before_it_calls_it_gone() -> None:
    """It does so even after it loads a snapshot."""
    server = etcd.Server()
    server.restore(server.dump(), now_ms=0)
    server.do(parse("grant 7 2"), now_ms=0)
    server.do(parse("put a 1 lease 7"), now_ms=0)
    assert server.do(parse("time_to_live 7"), now_ms=2_999).TTL == 0
    assert server.do(parse("keep_alive 7"), now_ms=2_999).TTL == 0
    assert server.do(parse("get a"), now_ms=2_999).count == 0
