"""The picture of a packet agrees with its run, for every sender and target, in every form."""

from random import Random

import pytest
from support.picture_laws import broken, said, shown
from support.seeds import seeds

from k8sedu import docker
from k8sedu.docker.views import host_scene
from k8sedu.docker.views.film import film
from k8sedu.trace import Trace

HOST = "192.168.0.10"
TARGETS = (
    *(f"{address}:{port}" for address in (HOST, "127.0.0.1") for port in (8080, 8081, 8093, 81)),
    *("172.17.0.2:80", "172.17.0.3:80", "172.17.0.3:81", "172.17.0.99:80", "203.0.113.9:443"),
)


def generate_run(seed: int) -> Trace:
    """Return a run with up to 14 containers, a conflict, and requests from every kind of sender."""
    rng = Random(seed)
    count = (2, 14, 5)[seed % 3]
    commands = [f"docker run -d -p {8080 + n}:80 --name web{n} nginx" for n in range(count)]
    commands.append(f"docker run -d -p {8080 + count - 1}:80 --name late nginx")
    senders = ("outside", "host", "docker exec web0", f"docker exec web{count - 1}")
    commands += [f"{sender} curl {to}" for sender in senders for to in rng.sample(TARGETS, 3)]
    commands.append(f"outside curl {HOST}:{8080 + count - 1}")
    return docker.simulate(commands, seed=seed)


@pytest.mark.parametrize("seed", seeds(12, daily=3))
def test_the_table_has_every_address_that_the_packet_has_had(seed: int) -> None:
    """Its rows follow the run, only rewritten addresses are marked, and whatever acts is drawn."""
    run = generate_run(seed)
    animation = film(run)
    for frames in (animation.frames, animation.phone):
        rows: list[tuple[str, str, tuple[str, ...]]] = []
        for step, frame in zip(run, frames, strict=True):
            frame.scene.check()
            shapes = shown(frame)
            detail = step.detail
            if step.kind == "conflict":
                assert shapes[f"row/{detail.port}/tcp/0.0.0.0"].stroke == "vermillion"
                assert shapes["refused/name"].text == step.actor
            if "packet" not in detail:
                continue
            if step.kind == "packet":
                rows = []
            if not rows or rows[-1][:2] != (detail.source, detail.destination):
                rows.append((detail.source, detail.destination, detail.changed))
            for number, (source, destination, changed) in enumerate(rows, start=1):
                for end, address in (("source", source), ("destination", destination)):
                    assert shapes[f"packet/{number}/{end}"].text == address
                    assert (f"packet/{number}/{end}/changed" in shapes) == (end in changed)
            assert f"packet/{len(rows) + 1}/source" not in shapes
            assert ("way/cross" in shapes) == (step.kind in {"refused", "dropped"})
            assert not detail.container or f"container/{detail.container}" in shapes
    assert broken(animation, most=40, lines=2) == []


def test_hidden_internals_appear_when_a_packet_passes_through_them() -> None:
    """A request from outside shows neither special path, and an outgoing packet shows its own."""
    commands = ["docker run -d -p 8080:80 --name web nginx", f"outside curl {HOST}:8080"]
    run = docker.simulate([*commands, "docker exec web curl 203.0.113.9:443"])
    frames = run.play(hide="bridge, internals").film.frames
    inbound, outbound = (" ".join(said(f).values()) for f in frames if f.kind == "answered")
    assert not any(word in inbound for word in ("POSTROUTING", "docker0", "eth0", "programs"))
    assert "POSTROUTING" in outbound


def test_a_single_frame_shows_the_current_addresses() -> None:
    """`host_scene` has no earlier steps, so its table has one row, and no arrow has a number."""
    run = docker.simulate()
    for step in (step for step in run if step.detail.get("packet") == 1):
        lines = {f"{row.host_port}/tcp/0.0.0.0": n for n, row in enumerate(step.frame.rows)}
        scene = host_scene(step.frame, {"peer0": 0}, lines, packet="1")
        assert scene.find("packet/1/destination").text == step.detail.destination
        assert "packet/2" not in {shape.id for shape in scene.shapes}
