"""Tests for simulated runs of a Docker host: packets follow the table, addresses may change, and
nothing runs while the host is down.
"""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from k8sedu import docker
from k8sedu.docker.commands import CommandError
from k8sedu.docker.sim import DockerRunError
from k8sedu.docker.views.charts import growth as docker_growth
from k8sedu.docker.views.charts import port_table
from k8sedu.sim.faults import FaultError, crash, request, restart
from k8sedu.sim.scenario import Scenario, parse
from k8sedu.trace import Frozen, Trace

WEB = "docker run -d -p 8080:80 --name web nginx"
DB = "docker run -d --name db redis"
ALWAYS = "docker run -d --restart always --name"


def verdicts(trace: Trace) -> list[str]:
    """Return the results of all packets, in order."""
    return [step.kind for step in trace if step.kind in {"delivered", "refused", "dropped"}]


def test_the_notes_example_of_two_peers() -> None:
    """The second peer cannot use the ports of the first; with different ones, both are accessible
    from outside and to each other.
    """
    trace = docker.simulate()
    assert [step.detail.port for step in trace.where("conflict")] == [7051]
    assert [step.detail.container for step in trace.where("delivered")] == [
        "peer0",
        "peer1",
        "peer1",
        "",
    ]
    assert list(port_table(trace).host_port) == [7051, 7053, 8051, 8053]


def test_that_containers_reach_only_their_host_is_not_true() -> None:
    """An experiment refutes the notes: a container reaches other containers, its host and the
    internet; only its own address is not accessible from outside.
    """
    asks = (
        "docker exec db curl 172.17.0.2:80",
        "docker exec db curl 203.0.113.9:443",
        "docker exec db curl 192.168.0.10:8080",
    )
    trace = docker.simulate([WEB, DB, *asks, "outside curl 172.17.0.3:6379"])
    assert verdicts(trace) == ["delivered", "delivered", "delivered", "dropped"]
    neighbour, world, _, _ = (step for step in trace if step.kind in {"delivered", "dropped"})
    assert neighbour.detail.source.startswith("172.17.0.3:")
    assert world.detail.source.startswith("192.168.0.10:")


def test_every_hop_is_a_step_and_the_answer_returns_from_the_address_that_was_asked() -> None:
    """On the way there, the destination address is rewritten once; on the way back, the source
    address is.
    """
    trace = docker.simulate([WEB, "outside curl 192.168.0.10:8080"])
    hops = [step for step in trace if "packet" in step.detail]
    assert [step.detail.place for step in hops][:5] == [
        "outside",
        "eth0",
        "PREROUTING",
        "docker0",
        "container web",
    ]
    assert [step.detail.changed for step in hops if step.detail.changed] == [
        ("destination",),
        ("source",),
    ]
    assert hops[-1].kind == "answered"
    assert (hops[-1].detail.source, hops[-1].detail.destination) == (
        hops[0].detail.destination,
        hops[0].detail.source,
    )


def test_a_name_means_nothing_on_the_default_bridge() -> None:
    """The default bridge has no DNS, so containers need the address."""
    trace = docker.simulate([WEB, DB, "docker exec web curl db:6379"])
    assert trace.where("error")[0].detail.text == "curl: (6) Could not resolve host: db"


def test_a_container_that_returns_may_have_another_address_and_somebody_else_its_old_one() -> None:
    """A client that uses the old address reaches a different container, without any error."""
    swap = ("docker stop web", "docker run -d --name new nginx", "docker start web")
    trace = docker.simulate([WEB, DB, *swap, "docker exec db curl 172.17.0.2:80"])
    addresses = {name: state.address for name, state in trace[-1].frame.containers.items()}  # type: ignore[union-attr]  # it has pictures
    assert addresses == {"db": "172.17.0.3", "new": "172.17.0.2", "web": "172.17.0.4"}
    assert trace.where("delivered")[0].detail.container == "new"


def test_a_policy_starts_again_what_crashed_and_waits_twice_as_long_each_time() -> None:
    """The delays are 100 ms, 200 ms and 400 ms; after ten seconds of running, they start again.
    Without a policy, the container is not restarted.
    """
    faults = [crash("a", at_ms=at) for at in (2_000, 3_000, 4_000, 20_000)] + [
        crash("b", at_ms=2_500)
    ]
    trace = docker.simulate([f"{ALWAYS} a nginx", "docker run --name b redis"], faults=faults)
    waits = [step.detail.restart_us for step in trace.where("crash")]
    assert waits == [100_000, None, 200_000, 400_000, 100_000]
    assert [step.actor for step in trace.where("start")] == ["a"] * 4


def test_a_container_that_was_stopped_by_hand_stays_stopped() -> None:
    """The restart policy only applies to crashes."""
    trace = docker.simulate([f"{ALWAYS} a nginx", "docker stop a"], duration_ms=100_000)
    assert not trace.where("start")


def test_when_the_host_falls_everything_on_it_is_gone_until_it_returns() -> None:
    """Packets are lost, commands are rejected, and no container starts elsewhere; afterwards, only
    containers with a restart policy return.
    """
    asked = [request("outside curl 192.168.0.10:8080", at_ms=5_000), request(DB, at_ms=5_500)]
    faults = [crash("host", at_ms=4_000), restart("host", at_ms=6_000)]
    trace = docker.simulate(
        [WEB, f"{ALWAYS} a nginx", f"{ALWAYS} b redis"], faults=[*faults, *asked]
    )
    assert trace.where("host_down")[0].detail.containers == ("web", "a", "b")
    assert verdicts(trace) == ["dropped"]
    assert trace.where("error")[0].detail.text.startswith("Cannot connect to the Docker daemon")
    assert {step.actor for step in trace.where("start")} == {"a", "b"}


def test_after_a_reboot_addresses_go_to_who_comes_first() -> None:
    """With different seeds, the order differs, so a saved address may belong to any container."""
    found = set()
    faults = ["at 3000 crash host", "at 4000 restart host"]
    for seed in range(8):
        trace = docker.simulate(
            [f"{ALWAYS} a nginx", f"{ALWAYS} b redis"], faults=faults, seed=seed
        )
        found.add(
            tuple(
                step.detail.address
                for step in sorted(trace.where("start"), key=lambda step: step.actor)
            )
        )
    assert found == {("172.17.0.2", "172.17.0.3"), ("172.17.0.3", "172.17.0.2")}


def test_docker_chooses_another_port_when_it_chooses_again() -> None:
    """Docker continues after the last assigned port, so a restart also changes the port."""
    trace = docker.simulate(["docker run -p 80 --name web nginx", "docker restart web"])
    ports = [step.detail.ports for step in trace if step.kind in {"run", "start"}]
    assert ports == [("32768:80",), ("32769:80",)]


@pytest.mark.parametrize("seed", range(3))
def test_with_a_crowd_conflicts_grow_faster_than_containers(seed: int) -> None:
    """The rules grow with the number of containers, and failed attempts grow faster: the last
    quarter needs more than the first.
    """
    rows = docker_growth(
        docker.simulate(containers=40, insist=True, every_ms=100, seed=seed)
    ).set_index("containers")
    assert rows.conflicts[10] < rows.conflicts[40] - rows.conflicts[30]
    assert rows.rows[40] >= 40
    assert rows.rules[40] == 8 + 3 * rows.rows[40]


def test_a_large_crowd_comes_to_an_end() -> None:
    """Every container finally finds a port, even if two ports of one container are temporarily
    equal.
    """
    counts = docker.simulate(containers=120, insist=True, every_ms=10)[-1].frame.counts  # type: ignore[union-attr]  # it has pictures
    assert (counts.running, counts.rules) == (120, 8 + 3 * counts.rows)


COMMANDS = st.lists(
    st.sampled_from(
        [
            WEB,
            DB,
            "docker stop web",
            "docker start web",
            "docker rm -f web",
            "docker restart db",
            "outside curl 192.168.0.10:8080",
            "docker exec db curl 172.17.0.2:80",
            "host curl 127.0.0.1:8080",
            "docker exec web curl 172.17.0.3:6379",
        ]
    ),
    max_size=10,
)


@settings(max_examples=40, deadline=None)
@given(COMMANDS, st.integers(0, 3))
def test_whatever_is_typed_the_books_agree(commands: list[str], seed: int) -> None:
    """Rules belong to running containers, no two containers share an address, and frames do not
    change the run.
    """
    faults = ["at 3500 crash host", "at 5500 restart host"]
    trace = docker.simulate(commands, faults=faults, seed=seed)
    for step in trace:
        assert step.frame is not None
        running = {
            name: state.address for name, state in step.frame.containers.items() if state.address
        }
        assert len(set(running.values())) == len(running)
        assert all(running[row.container] == row.container_address for row in step.frame.rows)
        assert step.frame.counts.rows == len(step.frame.rows)
    assert (
        docker.simulate(commands, faults=faults, seed=seed, frames=False).digest() == trace.digest()
    )


def test_a_run_is_its_scenario() -> None:
    """The text from "copy scenario" gives the same run."""
    trace = docker.simulate(containers=5, seed=2, insist=True, faults=["at 2500 crash tomcat-1"])
    scenario = docker.scenario_of(trace)
    assert docker.run_scenario(parse(scenario.format(), where="copied")).digest() == trace.digest()


@pytest.mark.parametrize(
    ("scenario", "met"),
    [
        (Scenario("raft", Frozen()), "the system 'raft'"),
        (Scenario("docker", Frozen(colour="red")), "the setting 'colour'"),
    ],
)
def test_a_scenario_of_something_else_is_refused(scenario: Scenario, met: str) -> None:
    """The error contains the name of the other system."""
    with pytest.raises(DockerRunError, match=met):
        docker.run_scenario(scenario)


def test_a_plan_that_cannot_be_is_refused_before_it_begins() -> None:
    """This includes an unknown command, an unsupported fault, and an invalid time."""
    with pytest.raises(CommandError, match="docker ps"):
        docker.simulate(["docker ps"])
    with pytest.raises(DockerRunError, match="expected 'crash' or 'restart'"):
        docker.simulate(faults=["at 900 pause web"])
    with pytest.raises(FaultError):
        docker.simulate(faults=["at noon crash web"])
    with pytest.raises(DockerRunError, match="every_ms is 0"):
        docker.simulate(every_ms=0)
    with pytest.raises(DockerRunError, match="duration_ms is 0"):
        docker.simulate(duration_ms=0)


def test_what_is_not_there_is_an_error_and_no_end() -> None:
    """Docker rejects the command, and the run continues: each error is a step."""
    typed = ["docker stop ghost", "docker exec ghost curl 172.17.0.2:80", DB, DB, "docker start db"]
    trace = docker.simulate(typed, faults=["at 9000 crash ghost"])
    texts = [step.detail.text for step in trace.where("error")]
    assert len(texts) == 5
    assert texts[2].startswith('The container name "/db" is already in use')
    assert texts[3] == "container db is already running"


@pytest.mark.parametrize(("policy", "started"), [("always", "ab"), ("unless-stopped", "a")])
def test_a_stopped_container_returns_with_the_host_only_under_always(
    policy: str, started: str
) -> None:
    """`unless-stopped` differs from `always` in one case: after `docker stop`."""
    lab = docker.lab()
    for name in "ab":
        lab.do(f"docker run -d --restart {policy} --name {name} nginx")
    lab.do("docker stop b")
    lab.crash()
    lab.restart()
    assert sorted(step.actor for step in lab.trace.where("start")) == list(started)
