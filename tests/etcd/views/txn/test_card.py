from itertools import pairwise

import pytest

from k8sedu import etcd
from k8sedu.etcd.commands import parse
from k8sedu.etcd.store.mvcc import Store
from k8sedu.etcd.txn_trace import trace_after_comparisons, trace_before_txn
from k8sedu.etcd.views.txn.card import Progress, summary, txn_card
from k8sedu.etcd.views.txn.film import LEGEND, NoTransactionError, txn_film
from k8sedu.language import Words
from k8sedu.stage.rendering.svg import still
from k8sedu.stage.scenes.motion import text_at
from k8sedu.stage.scenes.scene import Scene, walk
from k8sedu.stage.scenes.shapes import Icon, Label, Rect
from k8sedu.stage.scenes.text_metrics import text_width
from k8sedu.trace import Frozen

LONG = "/registry/deployments/default/" + "frontend-" * 12
REQUESTS = (
    (
        "txn if mod /config = 2 and version /nodes/a > 0 and value /jobs = 7 then put /config v3"
        " and put /nodes/a down else get /config"
    ),
    (
        "txn if mod /config = 4 then put /jobs x and txn if version /nodes/a = 1 then delete"
        " /nodes/ prefix else get /nodes/a else get /config"
    ),
    "txn then put a 1",
    "txn if mod /nope = 0 then put /nope 1 lease 5",
    (
        f"txn if value {LONG} = {LONG} then put {LONG} {LONG} else get {LONG} and get /nodes/"
        f" prefix and delete {LONG}"
    ),
    "txn if version /nodes/ > 3 then get a else get b",
)


def store() -> Store:
    """Return a store with a few keys at revision 5."""
    filled = Store()
    for key, value in (
        ("/config", "v1"),
        ("/nodes/a", "up"),
        ("/config", "v2"),
        ("/nodes/b", "up"),
    ):
        filled.put(key, value)
    return filled


def accounts() -> list[Frozen]:
    """Return one transaction of each kind with its result."""
    return [etcd.txn_account(store(), parse(request)) for request in REQUESTS]


def check(scene: Scene) -> None:
    """Check that nothing leaves the picture, that text fits and does not overlap, and that none is
    too small.
    """
    scene.check()
    rows: dict[float, list[tuple[float, float, str]]] = {}
    for shape in walk(scene.shapes):
        if isinstance(shape, Rect):
            assert 0 <= shape.x <= shape.x + shape.w <= scene.width, shape.id
            assert 0 <= shape.y <= shape.y + shape.h <= scene.height, shape.id
        if isinstance(shape, Label):
            assert shape.size >= 12, shape.id
            width = max(
                text_width(text_at(shape.text, 0, code), shape.size) for code in ("en", "zh")
            )
            left = shape.x - (
                width if shape.anchor == "end" else width / 2 if shape.anchor == "middle" else 0
            )
            assert 0 <= left <= left + width <= scene.width, shape.id
            rows.setdefault(shape.y, []).append((left, left + width, shape.id))
    for row in rows.values():
        row.sort()
        for (_, end, one), (start, _, other) in pairwise(row):
            assert end <= start + 1, (one, other)


@pytest.mark.parametrize("number", range(len(REQUESTS)))
def test_every_card_is_a_sound_picture(number: int) -> None:
    """For any transaction, and at every step of it, the card fits: with long keys, nested branches
    and errors.
    """
    for frame in txn_film(accounts()[number]).frames:
        check(frame.scene)


def test_the_branch_that_runs_is_lit() -> None:
    """The chosen branch has a thick orange outline and a label; the other one is dashed, so they
    differ in more than colour.
    """
    scene = txn_card(accounts()[0])
    assert (scene.find("otherwise").stroke, scene.find("otherwise").dashed) == ("orange", False)
    assert (scene.find("then").stroke, scene.find("then").dashed) == ("grey", True)
    assert scene.find("otherwise/taken").text.en == "runs"  # type: ignore[attr-defined]  # a label in two languages
    names = [scene.find(f"if/{place}/verdict").name for place in range(3)]  # type: ignore[attr-defined]  # icons
    assert names == ["cross", "check", "cross"]


def test_what_was_met_stands_in_the_card() -> None:
    """Each comparison shows the stored value and its revision, and the title contains the revision
    that all of them use.
    """
    scene = txn_card(accounts()[0])
    told = {
        shape.id: text_at(shape.text, 0, "en") for shape in scene.shapes if isinstance(shape, Label)
    }
    assert (told["if/0/wanted"], told["if/0/met"], told["if/0/since"]) == ("= 2", "4", "revision 4")
    assert told["if/2/met"] == "no such key"
    assert told["if/view"].endswith("revision 5")
    assert told["otherwise/0/answer"] == "v2 (mod 4)"
    assert told["revision/why"] == "nothing was written: no new revision"


def test_nothing_is_shown_before_it_is_known() -> None:
    """Before the comparisons, a card shows no results; before the operations, it shows no
    responses.
    """
    request = parse(REQUESTS[0])
    before, between = (
        txn_card(trace_before_txn(request)),
        txn_card(trace_after_comparisons(store(), request)),
    )
    assert not [
        shape
        for shape in before.shapes
        if isinstance(shape, Icon) or shape.id.endswith(("0/met", "/answer"))
    ]
    assert [shape for shape in between.shapes if isinstance(shape, Icon)]
    assert not [shape for shape in between.shapes if shape.id.endswith(("/answer", "/mark"))]


def test_the_film_answers_all_comparisons_before_the_first_operation() -> None:
    """The steps are those of etcd: the request, each comparison, the choice, each operation, the
    revision.
    """
    film = txn_film(accounts()[:2])
    kinds = [frame.kind for frame in film.frames]
    assert kinds == [
        "ask",
        *["compare"] * 3,
        "choose",
        "get",
        "answer",
        "ask",
        "compare",
        "choose",
        "put",
        "delete",
        "answer",
    ]
    assert len({frame.scene.height for frame in film.frames}) == 1
    assert film.jumps[0].steps == (0, 7)
    assert film.legend == LEGEND
    for frame in film.frames:
        words = frame.scene.caption
        assert isinstance(words, Words)
        assert max(text_width(words.en, 15), text_width(words.zh, 15)) < 2 * 860


def test_a_story_and_a_cluster_are_played_as_cards() -> None:
    """`play(trace, "txn")` shows each transaction of a run once; a run without any is rejected with
    one sentence.
    """
    story = etcd.run_commands(["put a 1", REQUESTS[2], "txn if mod a = 9 then get a else get b"])
    assert len(etcd.views.play(story, "txn").film.bands) == 2
    run = etcd.simulate(seed=5, duration_ms=5_000, clients=etcd.Clients(counters=2))
    txns = {step.detail["index"] for step in run.where("txn")}
    assert len(etcd.views.play(run, "txn").film.bands) == len(txns) > 3
    assert len(etcd.views.play(accounts()[2]).film.frames) == 4
    with pytest.raises(NoTransactionError, match="no transaction was applied"):
        txn_film(etcd.run_commands("put a 1"))


def test_the_card_as_a_still_in_both_languages() -> None:
    """The card can be saved as SVG for the light and dark theme, and its caption has both
    languages.
    """
    account = accounts()[1]
    assert "全部成立" in still(txn_card(account), theme="dark", language="zh")
    assert "all hold" in still(
        txn_card(account, Progress(1, is_chosen=True, done=0, is_over=False)), language="en"
    )
    assert summary(account).en.endswith("the same revision, 6.")
