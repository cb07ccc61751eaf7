"""Walkthroughs with notes and visible names: of a run, of a stored run, and of a scene of one's own."""

from pathlib import Path

from k8sedu import Say, Words, raft, stage
from k8sedu.trace import Trace

run = raft.simulate("at 0 timeout n1; at 200ms partition n1 n2 | n3 n4 n5", duration="600ms")
split = run.walkthrough([
    Say("The network splits.", at="partition", show="partitions", note={"n1, n2": Words("minority", "少数派")}, keep=True),
    Say("The majority elects {actor}.", at="become_leader", note={"{actor}": "term {term}"}, answer=True),
    Say("n1 cannot know that.", hide="minority", note={"n3 -> n1": "never arrives"}),
])
print(list(split.captions().values()))
split.save("split.html")

clients = Trace.load(Path(__file__).parent.parent / "traces/etcd-clients.jsonl.gz")
print(clients.to_dataframe("trees")[["revision", "version", "create_revision"]].values.tolist())
requests = clients.walkthrough([Say("Alice writes.", at="alice: put a 1", focus="alice"), Say("Bob has seen the second write.", at="end")], view="requests")
print(list(requests.captions().values()))

shapes = []
for x, name in [(20, "client"), (552, "server")]:
    shapes += [stage.Rect(name, x, 110, 120, 80), stage.Label(f"{name}/name", x + 60, 150, name, size=16)]
scene = stage.Scene(shapes=tuple(shapes), width=692, height=302)
print(list(stage.walkthrough(scene, [Say("The client calls.", note={"client -> server": "request"})]).captions().values()))
