"""The picture of requests agrees with the tables, keeps its facts, and says them in words."""

import re
import warnings
from functools import cache
from pathlib import Path
from random import Random

import pytest
from support import run_laws, user_scripts
from support.description_laws import check_descriptions
from support.part_laws import check_parts, find_orphans
from support.picture_laws import broken, said, shown

from k8sedu import Say, etcd
from k8sedu.etcd.views.requests.film import request_film
from k8sedu.etcd.views.requests.history import History
from k8sedu.stage.plots.alternative_text import read_description
from k8sedu.stage.scenes.descriptions import join_rows

GUIDE = Path(__file__).parents[2] / "docs" / "guides" / "clients.md"
CLIENTS = ("c1", "kube-controller-manager", "c2", "kube-scheduler", "c10")
LEASE = 7587869753134561007
WRITES = (
    "put {key} v{n}",
    "put {key} v{n}",
    "put {key} v{n} lease {lease}",
    "delete {key}",
    "txn if create {key} = 0 then put {key} v{n} else get {key}",
    "txn if mod {key} = 3 and version {key} > 0 then put {key} v{n}",
    "revoke {lease}",
)
OTHER_COMMANDS = (
    "get {key}",
    "get {key} serializable",
    "get / prefix",
    "txn if version {key} = 9 then get {key}",
    "watch {key}",
    "watch / prefix from 2",
    "keep {lease}",
    "time_to_live {lease}",
    "use n3",
)
FAULTS = (
    "stop leader",
    "isolate n3",
    "pause n2",
    "loss 0.2",
    "block n1 to n2",
    "pause c1",
    "stop c1",
)
ICONS = {"ok": {"check", "alert"}, "rejected": {"cross"}, "timed out": {"question"}}


def generate_run(seed):
    random = Random(seed)
    clients = CLIENTS[: 1 + seed % len(CLIENTS)]
    keys = random.choice([("/a", "/b"), *user_scripts.KEYS])
    lines = ["at 0 timeout n1", f"at 200 c1: grant {LEASE} 2"]
    for number, time_ms in enumerate(sorted(random.sample(range(300, 4_000, 90), 16))):
        sender = random.choice([*clients, *clients, "n1"] if seed % 3 == 0 else clients)
        form = random.choice(WRITES if sender == "n1" or number < 4 else WRITES + OTHER_COMMANDS)
        command = form.format(key=random.choice(keys), n=number, lease=LEASE)
        lines.append(f"at {time_ms} {sender}: {command}")
    for fault in random.sample(FAULTS, seed % 4):
        time_ms = random.randrange(1_000, 3_000)
        lines.append(f"at {time_ms} {fault} until {time_ms + random.choice([100, 1_500])}")
    settings = etcd.Clients(timeout_ms=700, retries=seed % 7 == 6)
    with warnings.catch_warnings(action="ignore"):  # of a role that no member has
        return etcd.simulate(lines, seed=seed, duration="5s", clients=settings)


def check_replies(run, film):
    """Each answered row of the table has a step, with its arrows, its icon and its result."""
    table = run.to_dataframe("requests").fillna({"client": "script"})
    sent = {(step.time_ms, step.detail.command): step for step in run.where("client_request")}
    for row in table.dropna(subset="latency_ms").itertuples():
        end_us = round((row.time_ms + row.latency_ms) * 1000)
        frame = next(f for f in film.frames if (f.time_us, f.actor) == (end_us, row.client))
        own = rf"reply/[^/]+/{sent[row.time_ms, row.command].index}/(.+)"
        shapes = {m[1]: shape for name, shape in shown(frame).items() if (m := re.match(own, name))}
        arrow = shapes["current"]
        assert arrow.x1 == pytest.approx(frame.scene.axis.x(end_us), abs=5)
        assert arrow.label.en in join_rows(frame.scene.description).en
        if icon := shapes.get("label/icon"):
            assert icon.name in ({"cross"} if row.result == "failed" else ICONS[row.outcome])
        text = said(frame).get(shapes["label/text"].id, "") if "label/text" in shapes else ""
        if row.outcome == "rejected":
            assert row.result.endswith(arrow.label.en.removeprefix("rejected: "))
        elif row.result == "failed":
            assert arrow.label.en.startswith("failed: it expects")
        elif row.result.startswith("v"):
            assert f"= {row.result} (" in arrow.label.en
            assert text.split(" · ")[0] in (row.result, "")
        elif row.command.startswith("put"):
            assert re.fullmatch(rf"((revision |rev\. |r){row.revision})?", text)
    titles = [frame.scene.title.en for frame in film.frames[:-1]]
    assert sum("times out" in title for title in titles) == sum(table.outcome == "timed out")
    described = {row.text.en for frame in film.frames for row in frame.scene.description}
    heard = " ".join(text for text in described if "its watch receives" in text)
    for kind, key, value, revision in (event for events in table.events for event in events):
        change = f"{key} = {value}" if kind == "PUT" else f"deletion of {key}"
        assert f"{change} (revision {revision})" in heard


def check_values(run, film):
    """The bars are the records, begin when they are first applied, and have their real writer."""
    history = History(run)
    records = run.to_dataframe("trees")
    puts = records[~records.is_tombstone][
        ["key", "value", "revision", "version", "create_revision"]
    ]
    assert {*puts.itertuples(index=False, name=None)} == {
        (value.key, value.text, value.revision, value.version, value.create_revision)
        for value in history.values
    }
    deletions = records[records.is_tombstone][["key", "revision"]]
    assert {*deletions.itertuples(index=False, name=None)} == {
        (value.key, value.end_revision) for value in history.values if value.is_deleted
    }
    requests = run.to_dataframe("requests").fillna({"client": "script"})
    for value in history.values:
        assert [value.writer] == [
            *requests.client[requests.command.str.contains(rf" {value.text}\b")]
        ]
    applied_us = {s.detail.revision: s.time_us for s in run.steps[::-1] if s.detail.get("changed")}
    for frame, row, bar in run_laws.find_shapes(film, r"(key/\d+)/\d+-\d+"):
        text, revision = re.match(r"value (\w+), revision (\d+)", bar.label.en).groups()
        (record,) = puts[puts.revision == int(revision)].itertuples()
        assert (record.key, record.value) == (frame.scene.find(f"{row}/name").label, text)
        assert bar.x == frame.scene.axis.x(applied_us[record.revision])
    endings = [
        lease.ending if lease.end_us <= run.duration_us else "alive" for lease in history.leases
    ]
    assert endings == list(run.to_dataframe("leases").outcome)


def check_facts(run, film):
    """In every form, each fault is named, and the client of a step has its lane."""
    for frames in (film.frames, film.phone, film.lecture.frames):
        texts = " ".join(said(frames[-1]).values())
        for verb in re.findall(
            r"\d (crash|partition|pause|loss|block) ", str(run.parameters.faults)
        ):
            assert re.search("partition|cut off" if verb == "partition" else verb, texts)
        for frame in frames:
            if frame.kind in ("client_reply", "client_gives_up", "watch_event"):
                assert frame.actor in {thing.name for thing in film.parts.find_things(frame.scene)}
                verbs = "succeeds|fails|reads|find|is rejected|times out|receives"
                assert re.search(verbs, (frame.scene.title or frame.scene.caption).en)


@pytest.mark.parametrize(
    "seed", [1, 19, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(20, 40))]
)
def test_the_picture_of_a_generated_script(seed):
    """Up to five clients with real names, under faults."""
    run = generate_run(seed)
    film = request_film(run)
    check_replies(run, film)
    check_values(run, film)
    check_facts(run, film)
    check_descriptions(film)
    run_laws.check_pauses(film)
    assert broken(film, most=2, lines=2) == []


@cache
def run_story(number):
    code = re.findall(r"```python\n(.*?)```", GUIDE.read_text(encoding="utf-8"), re.DOTALL)[number]
    assert len(code.splitlines()) <= 15
    names = {}
    exec(code.removesuffix('run.play("requests")\n'), names)
    return names["run"]


@pytest.mark.parametrize(
    ("number", "title", "labels"),
    [
        (0, "c1’s transaction fails", ["it is r4", "it exists", "expired", "paused"]),
        (1, "c2’s “put n 11” succeeds", ["11 · revision 3", "revision 4"]),
        (2, "c2’s transaction fails", ["it is r3", "put n 12"]),
        (3, "A stale read: c2 reads color = red", ["stale, from n3", "timed out"]),
        (4, "commits after its timeout", ["timed out", "paid · revision 3", "no leader"]),
        (5, "c2’s watch receives 2 events", ["watch a from 3", "a = 2, a = 3"]),
    ],
)
def test_a_story_of_the_guide_ends_with_its_point(number, title, labels):
    """On a page and on a slide."""
    film = request_film(run_story(number))
    assert title in film.frames[-1].scene.title.en
    for frame in (film.frames[-1], film.lecture.frames[-1]):
        texts = {re.sub(r"is rev\S* ", "is r", text) for text in said(frame).values()}
        assert set(labels) <= texts
        assert any(name.startswith("pointer/") for name in shown(frame)) == (number in (3, 4))


def test_hidden_replies_give_nothing_away():
    """Every shape has a part, and the description follows the parts."""
    run = run_story(3)
    film = request_film(run)
    check_parts(film)
    assert not find_orphans(film)
    frame = run.play("requests", hide="replies").film.frames[-1]
    assert "stale" not in f"{said(frame)} {frame.scene.description}"
    assert "a stale reply from n3" in read_description(run.plot("requests"))


def test_a_later_period_keeps_its_causes():
    """The partition and the older value both lie before it."""
    frame = request_film(run_story(3), start_ms=5_500).frames[-1]
    assert "earlier: n3 is cut off" in said(frame).values()
    assert "value red, revision 2" in join_rows(frame.scene.description).en


def read_labels(frame, prefix=""):
    return " ".join(text for name, text in said(frame).items() if name.startswith(prefix))


def test_an_ordinary_script_is_told_in_full():
    """Each request has a slide, and a failed transaction says what it has compared and read."""
    conflict = "a: put n 10; b: get n; c: get n; b: put n 9; c: put n 9"
    txn = "txn if mod n = 5 then put n 8 else get n"
    run = etcd.simulate(f"{conflict}; {conflict}; c: {txn}", duration="5s")
    film = request_film(run)
    captions = " ".join(frame.scene.caption.en for frame in film.lecture.frames)
    assert captions.count("“put n 9”") == 4
    assert not re.search("skipped|elected", captions)
    assert re.search(r"(revision |rev\. |r)7 read 9", read_labels(film.frames[-1], "reply/c"))
    assert "mod(n)" in read_labels(film.phone[-1], "request/c")
    for source in (run, etcd.run_commands(["put n 9", txn])):
        assert source.to_dataframe("requests").txn_reads.iloc[-1] == "n = 9"


@pytest.mark.parametrize("fault", ["stop n1 n2 until 9s", "block n1 to w; stop n2 n3 until 9s"])
def test_a_lease_in_an_outage(fault):
    """KeepAlives are refused, or their confirmations are lost."""
    setup = "at 0 timeout n1; w: use n1; at 1s w: grant 7 3; at 1.1s w: put a 1 lease 7; w: keep 7"
    film = request_film(etcd.simulate(f"{setup}; at 2s {fault}", duration="18s"))
    frame = film.frames[-1]
    dots = [dot.fill for name, dot in shown(frame).items() if re.match(r"keepalive/w/\d", name)]
    assert dots[0] == "green"
    assert set(dots[1:]) == {"paper"}
    for text in ("gives up lease 7", "a new leader restarts the TTL", "grant", "put a 1"):
        assert text in read_labels(frame)
        assert text in join_rows(frame.scene.description).en


def test_a_stalled_watch_has_a_legible_bar():
    """The bar lasts from shortly after the first missing change until that change arrives."""
    setup = "at 0 timeout n2; at 0.2s c1: use n2; at 0.2s c2: use n1; at 0.3s c2: watch a"
    script = f"{setup}; at 1s isolate n1 until 5s; at 2s c1: put b 1; at 3s c1: put a 1"
    run = etcd.simulate(script, duration="6s")
    (stall,) = History(run).stalls
    assert (stall.revision, stall.end_us) == (3, run.where("watch_event")[0].time_us)
    film = request_film(run)
    assert "watch stalled on n1" in said(film.frames[-1]).values()
    assert broken(film, lines=2) == []


def test_close_events_share_a_label():
    """It has them in order, and only those that have arrived."""
    script = "at 0 timeout n1; w: watch a; at 1s put a 1; at 1.05s put a 2; at 4s get a"
    film = request_film(etcd.simulate(script, duration="5s"))
    labels = [read_labels(frame, "reply/w") for frame in film.frames if frame.kind == "watch_event"]
    assert labels == ["a = 1", "a = 1, a = 2"]


def test_fencing_shows_its_causes():
    """The old token stays in view, and a walkthrough finds the expiry and the failure."""
    run = run_story(0)
    film = request_film(run)
    for frame in (*film.lecture.frames, *film.phone):
        if "fails" in (frame.scene.title or frame.scene.caption).en:
            assert "value c1, revision 2" in join_rows(frame.scene.description).en
    sentences = [Say("It ends.", at="lease_expired"), Say("It {answer}.", at="client_reply c1")]
    frames = run.walkthrough(sentences, view="requests").film.frames
    assert "expired" in said(frames[0]).values()
    assert "It failed." in frames[-1].scene.caption.en


def test_a_headline_drops_folders_first():
    """The client and the key's own name stay whole."""
    script = "at 0 timeout n1; frankfurt: put /config/payments/db-host pg-old.internal"
    title = request_film(etcd.simulate(script, duration="1s")).frames[-1].scene.title
    assert title.en == "frankfurt’s “put db-host pg-old.internal” succeeds"


def test_captions_keep_values_apart_and_promise_no_events():
    """Two values differ only at their ends, and the watch asks for compacted history."""
    script = """
        c1: put db postgres.internal:5432; c2: put db postgres.internal:6432
        c1: compact 3; c2: watch db from 2
    """
    frames = etcd.simulate(script, duration="4s").play("requests").film.frames
    texts = " ".join(f"{frame.scene.title.en}. {frame.scene.caption.en}" for frame in frames)
    assert "postgres.internal:6432, overwriting c1’s postgres.internal:5432" in texts
    assert "The history before revision 3 is gone." in texts
    assert "“watch db from 2” is created" in texts
