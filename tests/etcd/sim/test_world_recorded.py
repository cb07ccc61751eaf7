"""The model's clients see what the clients of real clusters have seen under the same faults."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from click.testing import CliRunner
from recorded.etcd_faults import __main__ as commands
from recorded.etcd_faults.members import find_free_ports
from recorded.etcd_faults.recorder import read_parameters, record
from recorded.etcd_faults.recording import Recording, find_closest_seed, read_recordings
from support.needs import path_of

FOLDER = Path(__file__).parents[2] / "conformance" / "etcd" / "faults"
KNOWN_DIFFERENCES: dict[str, str] = {}
"""The name of each recording that the model does not reproduce → the reason."""
STALE_READ = """
system etcd
duration_ms 1000
tick_us 300000
clients.timeout_ms 60000
at 0 timeout n1
at 100 partition n3
at 200 use n1
at 200 txn if version a = 0 then put a 1 and get a
at 200 use n3
at 200 get a serializable
"""


@pytest.mark.conformance("etcd/faults/*.jsonl")
def test_the_model_answers_as_etcd_did(conformance_path: Path) -> None:
    """Each recording agrees with the default release, unless it is listed with a reason."""
    recordings = read_recordings(conformance_path)
    assert recordings
    for recording in recordings:
        _, differences = find_closest_seed(recording)
        is_expected = recording.name in KNOWN_DIFFERENCES
        assert bool(differences) == is_expected, (recording.name, differences)


def test_a_changed_answer_is_reported() -> None:
    """The comparison names the request, and both answers."""
    recordings = read_recordings(FOLDER / "under-load.jsonl")
    recording = next(one for one in recordings if one.name == "short-isolation")
    recording.history.answers[0]["revision"] = 9
    _, differences = find_closest_seed(recording)
    assert differences == [
        "request 1 of c2 (put a 1): etcd has 'revision 9', the model 'revision 2'"
    ]


@pytest.mark.parametrize("line", ["crash leader", "partition client", "snapshot n1"])
def test_the_recorder_refuses_what_it_cannot_do(line: str) -> None:
    """A line is never skipped silently."""
    with pytest.raises(ValueError, match=f"cannot run .*{line}"):
        read_parameters(f"{STALE_READ}at 900 {line}")


@pytest.mark.needs("etcd")
def test_the_recorder_sees_a_stale_read() -> None:
    """A real member behind a partition misses a write, as the model's does."""
    ports = find_free_ports(23_000)
    job = record("stale", STALE_READ, etcd=path_of("etcd"), etcdctl="etcdctl", ports=ports)
    # After a browser test, Playwright's event loop runs in this thread.
    with ThreadPoolExecutor() as pool:
        recording = pool.submit(asyncio.run, job).result()
    assert [answer["kvs"] for answer in recording.history.answers] == [[["a", "1", 2]], []]
    assert find_closest_seed(recording) == (0, [])


@pytest.mark.needs("etcd")
def test_the_recorder_transfers_to_a_stopped_member() -> None:
    """The real leader starts the transfer, and refuses a write meanwhile."""
    scenario = """
    system etcd
    duration_ms 1600
    tick_us 300000
    at 0 timeout n1
    at 100 crash n3
    at 200 use n1
    at 300 transfer n3
    at 1500 put a 1
    """
    ports = find_free_ports(21_500)
    job = record("transfer", scenario, etcd=path_of("etcd"), etcdctl="etcdctl", ports=ports)
    with ThreadPoolExecutor() as pool:
        recording = pool.submit(asyncio.run, job).result()
    assert recording.history.answers[0]["error"] == "raft proposal dropped"


def test_a_failed_scenario_does_not_lose_the_batch(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The other recordings are written, and the command names the one that failed."""
    recording = read_recordings(FOLDER / "transfers.jsonl")[0]

    async def record_or_fail(name: str, *_: object, **__: object) -> Recording:
        if name == "bad":
            raise ConnectionRefusedError
        return recording

    monkeypatch.setattr(commands, "record", record_or_fail)
    monkeypatch.chdir(tmp_path)
    for name in ("bad", "good"):
        Path(name).write_text(STALE_READ, encoding="utf-8")
    arguments = "record --programs . --output all.jsonl bad good"
    with ThreadPoolExecutor() as pool:
        result = pool.submit(CliRunner().invoke, commands.main, arguments).result()
    assert result.exit_code == 1
    assert "bad: not recorded" in result.output
    assert read_recordings(Path("all.jsonl")) == [recording]
