"""The two trees say what the store contains and what a request does, for any run."""

import re
from collections.abc import Iterator
from functools import cache
from itertools import pairwise
from pathlib import Path
from random import Random

import pytest
from support.legibility import Eye, letters
from support.picture_laws import broken, said, shown

from k8sedu import etcd
from k8sedu.etcd import specimens
from k8sedu.etcd.inspection.datadir import load
from k8sedu.etcd.inspection.file_frames import database_frame
from k8sedu.etcd.lab.store import KEYS, SCENES
from k8sedu.etcd.views import two_trees
from k8sedu.etcd.views.trees.film import story_film
from k8sedu.stage.animation.document import Document, Frame
from k8sedu.stage.browser.drawing_order import merge_drawing_orders
from k8sedu.stage.scenes.forms import PAGE, PHONE, SLIDE
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Group, Label, Rect
from k8sedu.trace import Frozen, Step, Trace

READ = SCENES["read"][1]
NAMES = (
    [f"/{letter}" for letter in "abcde"],
    [f"/k{number:02}" for number in range(40)],
    [*KEYS, "/registry/pods/default/web-7d4b9c-x2x9q", "/节点/一", "/a**b"],
    [f"/registry/pods/default/web-{number}" for number in range(9)],
)
SEEDS = range(7)


def random_commands(seed: int, count: int) -> Iterator[str]:
    """Yield commands of every kind, some of which fail."""
    rng, names = Random(seed), NAMES[seed % 3 if seed < 6 else 3]
    yield "grant 7 60"
    for number in range(count):
        key, other = rng.sample(names, 2)
        value = rng.choice(["up", "v2", "一个值", '""', '"a value that is much too long"'])
        at = rng.randint(1, 2 + number * 2 // 3)
        yield rng.choice(
            [
                *[f"put {key} {value}"] * 12,
                *[f"get {key} at {at}", f"delete {key}"] * 3,
                f"put {key} up lease 7",
                f"get {key}",
                f"get {key[:2]} prefix at {at}",
                f"txn if version {key} > 0 then put {key} t and put {other} t else get {other}",
                f"txn if value {key} = up then delete {key}",
                f"compact {at}",
                rng.choice([f"delete {key[:3]} prefix", "revoke 7", f"watch {key} from {at}"]),
            ]
        )


@cache
def random_run(seed: int) -> tuple[Trace, Document]:
    """Return a run with small, deep or wide trees, and its film."""
    order, page_records = ((4, 4), (3, 2), (4, 3), (8, 8), (64, 64), (3, 4))[seed % 6]
    trace = etcd.run_commands(random_commands(seed, 60), order=order, page_records=page_records)
    return trace, story_film(trace)


def pictures(seed: int, *kinds: str) -> Iterator[tuple[Step, Frame]]:
    """Yield the steps of some kinds, each with its picture on a page and on a phone."""
    trace, film = random_run(seed)
    assert film.phone is not None
    for step in trace:
        if step.kind in kinds:
            yield step, film.frames[step.index]
            yield step, film.phone[step.index]


def last(*commands: str, back: int = 1, **sizes: int) -> Frame:
    """Return the last frame of a run, or an earlier one."""
    return story_film(etcd.run_commands(commands, **sizes)).frames[-back]


def rows(frame: Frozen) -> dict[str, tuple[str, str, bool, int]]:
    """Return key, value, whether it is a tombstone, and lease of each record."""
    return {row[0]: row[1:] for page in frame["pages"]["pages"].values() for row in page["records"]}


def filled(frame: Frame, pattern: str, fill: str) -> set[str]:
    """Return the names in the ids that match a pattern, for the shapes with one fill."""
    found = ((re.fullmatch(pattern, name), shape) for name, shape in shown(frame).items())
    return {match[1] for match, shape in found if match and shape.fill == fill}


def ancestors(frame: Frozen, key: str) -> set[str]:
    """Return the node of a key and all nodes above it, found without comparing keys."""
    nodes = frame["index"]["nodes"]
    parents = {child: name for name, node in nodes.items() for child in node["children"]}
    path = [name for name, node in nodes.items() if key in node["keys"]]
    while path[-1] in parents:
        path.append(parents[path[-1]])
    return set(path)


def walked(frame: Frame) -> set[str]:
    """Return the nodes of the index that are outlined in orange."""
    boxes = ((re.fullmatch(r"node/(\d+)/box", name), box) for name, box in shown(frame).items())
    return {match[1] for match, box in boxes if match and box.stroke == "orange"}


@pytest.mark.parametrize("seed", SEEDS)
def test_every_picture_is_legible(seed: int) -> None:
    """No text overlaps, is cut or is empty, on a page, a slide and a phone."""
    assert broken(random_run(seed)[1], most=14, lines=2) == []


@pytest.mark.parametrize("seed", SEEDS)
def test_the_thread_follows_the_tree_that_is_drawn(seed: int) -> None:
    """The orange nodes are those above the key, also when its put has just split them."""
    for step, frame in pictures(seed, "index_change", "key_found"):
        lit = filled(frame, r"key-box/(.*)", "tint:orange")
        after = random_run(seed)[0][step.index + 1].frame
        keys = [rows(after)[revision][0] for revision in step.detail["revisions"]]
        assert keys[0] in lit
        assert lit <= set(keys)
        drawn = {name.split("/")[1] for name in shown(frame) if name.startswith("node/")}
        assert walked(frame) == ancestors(step.frame, keys[0]) & drawn


@pytest.mark.parametrize("seed", SEEDS)
def test_orange_records_are_those_of_the_request(seed: int) -> None:
    """The record that a request reads or writes is shown, below its revision, and no other is."""
    for step, frame in pictures(seed, "store_walk", "pages_append"):
        first, shapes = step.detail["revisions"][0], shown(frame)
        lit = filled(frame, r"record/([\d.]+)", "orange")
        assert first in lit
        assert lit <= set(step.detail["revisions"])
        middle = shapes[f"slot/{first}#{first}"].x + shapes[f"record/{first}"].w / 2
        assert shapes[f"revision/{first}#{first}"].x == pytest.approx(middle)
        assert "thread/record" in shapes
    for _, frame in pictures(seed, "ask", "key_missing", "refused"):
        assert not filled(frame, r"record/([\d.]+)", "orange")
        assert "thread/record" not in shown(frame)


@pytest.mark.parametrize("seed", SEEDS)
def test_what_is_folded_is_counted(seed: int) -> None:
    """Shown and folded records add up, a hole has no record, and the counts of keys are true."""
    for step, frame in pictures(seed, "answer"):
        texts, records = said(frame), rows(step.frame)
        drawn = {name.split("/")[1] for name in texts if re.fullmatch(r"record/.*/key", name)}
        folded = [int(text) for name, text in texts.items() if re.fullmatch(r"fold/.*/count", name)]
        assert drawn <= records.keys()
        assert len(drawn) + sum(folded) == len(records)
        assert not {name.split("/")[1] for name in texts if name.endswith("/hole")} & records.keys()
        for revision in drawn:
            assert (f"record/{revision}/value" in texts) != records[revision][2]
        keys = sum(name.startswith("key-name/") for name in texts)
        every = len(step.frame["keys"])
        assert (f"{keys} of {every} keys" in texts.values()) == (keys < every)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_read_says_what_the_store_answers(seed: int) -> None:
    """Title, caption and answer agree with the response, and the strip has all of the key."""
    for step, frame in pictures(seed, "answer"):
        words = step.frame["walk"]["command"].split()
        if words[0] != "get" or "prefix" in words:
            continue
        texts, title = said(frame), frame.scene.title.en
        at = words[-1] if "at" in words else step.frame["revision"]
        assert title.startswith(f"At revision {at},")
        assert texts["at/text"] == f"at {at}"
        assert title.endswith("does not exist") == (step.detail["count"] == 0)
        if step.detail["value"] in ("up", "v2"):
            assert title.endswith(f"is {step.detail['value']}")
            assert texts["answer"].endswith(step.detail["value"])
            assert frame.scene.caption.en.endswith(f"revision {step.detail['mod_revision']}.")
        own = {name for name, row in rows(step.frame).items() if row[0] == words[1]}
        dots = {name for name in rows(step.frame) if f"revision/{name}/text" in texts}
        folded = sum(int(text) for name, text in texts.items() if name.startswith("folded/"))
        assert dots <= own
        assert len(dots) + folded == len(own)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_transaction_shows_its_verdict(seed: int) -> None:
    """The sign beside a condition, the title and the branch in the request agree with the run."""
    for step, frame in pictures(seed, "compare"):
        is_true = step.detail["succeeded"]
        assert shown(frame)["condition/icon"].name == ("check" if is_true else "cross")
        assert ("is true" in frame.scene.title.en) == is_true
        assert said(frame)["request/text"].startswith("then" if is_true else "else")


@pytest.mark.parametrize("seed", [1, 6])
def test_the_player_draws_no_box_over_its_label(seed: int) -> None:
    """The player has one order of ids for all steps. In it, a group's boxes precede its labels."""
    frames = random_run(seed)[1].frames
    order = {
        name: place
        for place, name in enumerate(merge_drawing_orders(each.scene for each in frames))
    }
    for frame in frames:
        for group in (shape for shape in walk(frame.scene.shapes) if isinstance(shape, Group)):
            boxes = [order[part.id] for part in group.shapes if isinstance(part, Rect)]
            labels = [order[part.id] for part in group.shapes if isinstance(part, Label)]
            assert max(boxes, default=-1) < min(labels, default=len(order)), group.id


@pytest.mark.parametrize("seed", SEEDS)
def test_labels_of_revisions_stand_apart(seed: int) -> None:
    """A tombstone's label and a generation's never read as one phrase."""
    for _, frame in pictures(seed, "answer"):
        lines = letters(frame.scene.shapes, Eye(0, "light", "en"))
        own = ("tombstone/", "generation/", "compacted")
        spans = sorted((at.box.left, at.box.right) for at in lines if at.shape.id.startswith(own))
        assert all(after[0] - before[1] >= 10 for before, after in pairwise(spans))


def test_keys_of_kubernetes_keep_their_names() -> None:
    """Each key and record shows the name of its Pod, and a read keeps its revision."""
    for step, frame in pictures(6, "answer"):
        texts, records = said(frame), rows(step.frame)
        for name, text in texts.items():
            if name.startswith("key-name/"):
                assert text == f"default/{name[-5:]}"
            elif found := re.fullmatch(r"record/(.*)/key", name):
                assert text.endswith(records[found[1]][0][-5:])
        verb, *words = step.frame["walk"]["command"].split()
        if verb == "get" and words[1:2] == ["at"]:
            request = texts["request/text"].replace("revision ", "")
            assert re.fullmatch(f"get .*{words[0][-5:]} at {words[2]}", request)


def test_shortened_keys_explain_their_order() -> None:
    """Keys of different resources keep the part by which they are sorted."""
    keys = ("/registry/services/specs/default/web", "/registry/pods/default/web")
    texts = said(last(*(f"put {key} v" for key in keys)))
    assert [texts[f"record/{main}.0/key"] for main in (2, 3)] == ["service…/web", "pods…/web"]
    assert [f"/registry/{texts['key-name/' + key]}" for key in keys] == list(keys)


def test_the_path_after_a_split() -> None:
    """The seventh key splits a leaf: its middle key moves up, and the path ends in the new leaf."""
    trace = etcd.run_commands(f"put {key} up" for key in KEYS)
    film = story_film(trace)
    root = trace[-1].frame["index"]["root"]
    assert walked(film.frames[-1]) == {root, trace[-1].frame["index"]["nodes"][root].children[-1]}
    assert said(film.frames[-3])["index/split"] == "split: /pods/web moves up"


def test_a_read_of_the_past() -> None:
    """The key has two generations, a tombstone and a compacted revision; the backend has holes."""
    texts = said(last(*READ))
    assert texts["key-revisions//db"] == "5, 8, 10, 12"
    assert texts["index/why"] == "/db sorts before /job"
    assert texts["answer"] == "reply: /db = north"
    assert {"generation 1", "generation 2", "tombstone: deleted", "compacted"} <= {*texts.values()}
    assert [name for name in texts if name.endswith("hole")] == [
        "record/3.0/hole",
        "record/4.0/hole",
    ]


@pytest.mark.parametrize("at", [8, 9])
def test_a_read_ends_at_the_tombstone(at: int) -> None:
    """From the revision of a delete on, the thread ends at the tombstone."""
    frame = last(*READ, f"get /db at {at}")
    assert "revision/8.0/ring" in shown(frame)
    assert frame.scene.caption.en == "The read never reaches the disk: the key was deleted at 8."


def test_errors_are_etcds_own() -> None:
    """A read outside the history shows etcd's message."""
    assert (
        said(last(*READ, "get /db at 5"))["answer/text"] == "required revision has been compacted"
    )
    assert "future revision" in said(last(*READ, "get /db at 99"))["answer/text"]


def test_sub_revisions_appear_only_in_a_transaction() -> None:
    """A record is called 3.0 only if there is a 3.1."""
    texts = said(last("put a 1", "txn then put a 2 and put b 2"))
    assert [texts[f"record/{name}/revision"] for name in ("2.0", "3.0", "3.1")] == [
        "2",
        "3.0",
        "3.1",
    ]


def test_holes_stay_where_their_records_were() -> None:
    """A compaction that empties no page moves nothing."""
    before, after = (shown(last(*READ[:-1], back=back)) for back in (3, 2))
    slots = [name for name in before if name.startswith("slot/")]
    assert [before[name].x for name in slots] == [after[name].x for name in slots]
    assert len(slots) == 12


def test_every_step_changes_the_stage() -> None:
    """The reader sees something new at each step, and the scrubber names it."""
    frames = story_film(etcd.run_commands([*READ, *SCENES["txn"][1], "grant 7 5"])).frames
    for before, after in pairwise(frames):
        assert before.scene.shapes != after.scene.shapes, after.scene.title
        assert after.scene.stage == (0 if after.kind == "ask" else before.scene.stage + 1)


def film_of(scenes: list[Scene]) -> Document:
    """Return scenes as a film."""
    return Document(title="", frames=[Frame(0, "open", "", scene) for scene in scenes])


def test_pages_of_real_files() -> None:
    """The file of a real member is drawn in every form, with its own page numbers."""
    members = [load(specimens.path(name)) for name in ("datadir", "cluster/m1", "cluster/m3")]
    frames = [database_frame(member) for member in members]
    folder = Path(__file__).parents[3] / "conformance/etcd/datadir"
    restored = etcd.store_frame(load(folder).server.store)
    for form in (PAGE, SLIDE, PHONE):
        assert broken(film_of([two_trees(frame, form=form) for frame in (*frames, restored)])) == []
    for member, frame in zip(members, film_of([*map(two_trees, frames)]).frames, strict=True):
        pages = {name.split("/")[1] for name in shown(frame) if name.startswith("page/")}
        assert pages
        assert pages <= {str(page.number) for page in member.bolt.page_map()}


def test_keys_that_are_not_text() -> None:
    """Bytes that are not UTF-8 sort differently as escapes, and the thread still finds them."""
    store = etcd.Store(order=3)
    for key in (b"a", b"b", b"c", b"d", b"\xff\n"):
        store.put(key, b"\x00")
    frame = etcd.store_frame(store)
    walk = Frozen(command="", key="", nodes=(), revisions=("6.0",), pages=())
    film = film_of([two_trees(frame.evolve(walk=walk))])
    assert broken(film) == []
    assert walked(film.frames[0]) == ancestors(frame, "\\xff\n")
