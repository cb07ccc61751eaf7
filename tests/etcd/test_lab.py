import urllib.request

import pytest
from support.picture_laws import broken, said
from support.running_labs import Reader, check_menus, check_program

from k8sedu import etcd
from k8sedu.etcd.commands import CommandError
from k8sedu.etcd.errors import EtcdError
from k8sedu.etcd.lab import SCENES, Laboratory
from k8sedu.stage.animation.splice import count_shared_frames
from k8sedu.stage.widgets.explore import Event


def control(
    laboratory: Laboratory, name: str, value: object = None, *, step: int | None = None
) -> None:
    """Use a control as the user would."""
    at = len(laboratory.film.frames) - 1 if step is None else step
    laboratory.act(Event(0, at, control=name, value=value))  # type: ignore[arg-type]  # controls have all kinds of values


def test_what_is_picked_is_done() -> None:
    """Saved labs contain controls that chose a verb, a key and a value, and ran them."""
    laboratory = etcd.lab()
    picks = [("verb", "put"), ("key", "/jobs"), ("value", "v2"), ("do", None)]
    picks += [("verb", "get"), ("revision", 2), ("do", None), ("verb", "compact"), ("do", None)]
    laboratory.resume([[0, 0, None, None, name, value] for name, value in picks])
    assert laboratory.lines == ("put /jobs v2", "get /jobs at 2", "compact 2")


def test_the_lab_opens_on_the_last_answer() -> None:
    """The first picture has the whole thread. A scenario from the list skips its setup."""
    laboratory = etcd.lab(scene="read")
    film = laboratory.film
    assert not film.plays
    assert said(film.frames[film.start])["answer"] == "reply: /db = north"
    titles = {
        "read": "A client sends: compact 6",
        "split": "A client sends: put /svc/web v1",
        "txn": "A client sends a transaction",
    }
    for scene, title in titles.items():
        control(laboratory, "scene", scene)
        film = laboratory.film
        assert film.plays
        assert film.frames[film.start].scene.title.en == title


def test_looking_back_erases_nothing() -> None:
    """A command that is given on an earlier step runs after all others, and the lab says so."""
    laboratory = etcd.lab(["put /config v1", "put /config v2", "put /hosts up"])
    lines = laboratory.lines
    control(laboratory, "script", "compact 3", step=3)
    assert laboratory.lines == (*lines, "compact 3")
    assert "after 2 later commands" in laboratory.film.notice.en
    film = laboratory.film
    assert (film.frames[film.start].kind, film.frames[film.until].kind) == ("ask", "answer")
    control(laboratory, "undo")
    assert laboratory.lines == lines


def test_a_click_and_the_handle_read_a_key() -> None:
    """A click opens a key's generations, and each place of the handle reads it at a revision."""
    laboratory = etcd.lab(SCENES["read"][1][:-1])
    menu = laboratory.film.frames[-1].scene.find("key//db").menu
    laboratory.click("key//db", laboratory.film.menus[menu][0].name)
    assert said(laboratory.film.frames[-1])["generation/2/name"] == "generation 2"
    (handle,) = laboratory.film.frames[-1].scene.handles
    assert [value for _, value in handle.stops] == list(range(1, 14))
    answers = []
    for revision in (5, 6, 8, 11):
        control(laboratory, handle.control, revision)
        assert laboratory.film.controls[0].value == revision
        answers.append(laboratory.film.frames[laboratory.step].scene.title.en)
    assert answers == [
        "etcd rejects the request",
        "At revision 6, /db is west",
        "At revision 8, /db does not exist",
        "At revision 11, /db is north",
    ]


def test_a_wrong_command_stays_in_the_prompt() -> None:
    """The reader can correct the command, and the run does not change."""
    laboratory = etcd.lab("put a 1")
    assert "try 'put a new'" in Reader(laboratory).type("put a")
    assert laboratory.lines == ("put a 1",)


def test_a_continued_film_equals_the_whole_one() -> None:
    """After commands and undos, run and film equal new ones, and only new frames were drawn."""
    laboratory = etcd.lab(scene="past")
    for number, command in enumerate(
        (*SCENES["compact"][1], *SCENES["txn"][1], *SCENES["split"][1])
    ):
        before = laboratory.film.frames
        control(laboratory, "script", command)
        assert count_shared_frames(before, laboratory.film.frames) == len(before)
        if number % 5 == 4:
            control(laboratory, "undo")
    whole = etcd.lab(laboratory.lines)
    assert laboratory.trace == whole.trace
    assert tuple(laboratory.film.frames) == tuple(whole.film.frames)
    assert tuple(laboratory.film.phone) == tuple(whole.film.phone)
    assert laboratory.film.jumps == whole.film.jumps
    assert broken(laboratory.film, most=10) == []


@pytest.mark.parametrize("scene", sorted(SCENES))
def test_every_ready_story_is_told(scene: str) -> None:
    """Every packaged story runs with any sizes of nodes and pages."""
    laboratory = etcd.lab(scene=scene)
    for size in (3, 8):
        control(laboratory, "order", size)
        control(laboratory, "page_records", size)
        assert len(laboratory.film.frames) == len(laboratory.trace)


def test_a_command_by_hand() -> None:
    """A notebook can run any command; an invalid one is rejected and changes nothing."""
    laboratory = etcd.lab("put a 1\nput a 2")
    laboratory.run("get a at 2")
    with pytest.raises(CommandError):
        laboratory.run("dance")
    assert laboratory.lines == ("put a 1", "put a 2", "get a at 2")
    control(laboratory, "clear")
    assert laboratory.lines == ()


def test_a_group_is_followed_through_its_leaders() -> None:
    """If the leader stops, the film continues with the store of the new leader, and has a step for
    the change.
    """
    with etcd.serve(
        members=3, tick_ms=50, order=4, page_records=4, traced=True, min_ttl_s=1
    ) as gateway:
        picture = etcd.follow(gateway)
        for number in range(6):
            gateway.live.do(etcd.api.PutRequest(f"/pods/{number}", "1"))
        before = picture.film.frames[-1].scene
        gateway.live.stop_member("n1")
        gateway.live.do(etcd.api.PutRequest("/pods/new", "2"))
        gateway.live.start_member("n1")
        kinds = [frame.kind for frame in picture.film.frames]
        assert kinds == ["start", *["answer"] * 6, "stop", "become_leader", "answer", "start"]
        captions = [frame.scene.caption.en for frame in picture.film.frames]  # type: ignore[union-attr]  # captions are in both languages
        assert "is answered by n1 in term 1" in captions[6]
        assert "is leader** in term 2" in captions[8]
        after = picture.film.frames[9].scene
        assert {shape.id for shape in before.shapes if shape.id.startswith("slot/")} < {
            shape.id for shape in after.shapes
        }
        assert after.find("record/8.0").fill == "orange"


def test_a_terminals_requests_move_the_picture() -> None:
    """Each request of a client to the served store adds a step to the attached picture, even if it
    fails.
    """
    with etcd.serve(order=4, page_records=4, traced=True) as gateway:
        picture = etcd.follow(gateway)
        request = urllib.request.Request(
            f"{gateway.url}/v3/kv/put", b'{"key": "L2pvYnM=", "value": "djE="}'
        )
        with urllib.request.urlopen(request, timeout=600) as response:
            assert b'"revision": "2"' in response.read()
        with pytest.raises(EtcdError):
            gateway.live.do(etcd.api.PutRequest(""))
        assert len(picture.film.frames) == 3
        assert picture.step == 2
        scene = picture.film.frames[1].scene
        assert scene.find("key//jobs").label is not None
        assert scene.find("record/2.0").fill == "orange"
        assert "rejected" in picture.film.frames[2].scene.caption.en  # type: ignore[union-attr]  # captions are in both languages
    assert picture.step == 3, "the picture says that the store has stopped"
    assert "has stopped" in picture.film.frames[3].scene.caption.en  # type: ignore[union-attr]  # captions are in both languages


def test_the_script_is_the_whole_experiment():
    """Each line has its answer, a drag leaves one line, and removing a line runs the rest again."""
    lab = etcd.lab(["put a 1", "put a 2"], order=3)
    check_menus(lab)
    reader = Reader(lab)
    reader.send(control="at", value=3)
    reader.send(control="at", value=2, is_same_drag=True)
    assert lab.film.script.lines[-1].outcomes[-1].text.en == "At revision 2, a is 1"
    reader.send(control="remove_line", value=1)
    assert reader.lines == ["put a 2", "get a at 2"]
    assert lab.film.script.lines[-1].outcomes[-1].text.en == "At revision 2, a is 2"
    assert not reader.type('put "two words" "\'"')
    for name in ("put", "compact"):
        assert not reader.send(control=name)
    assert reader.lines[-2:] == ["put /config v4", "compact 4"]
    check_program(lab)


def test_a_task_keeps_the_lines_that_set_it_up():
    """Removing the accident would solve the task of undoing it."""
    reader = Reader(etcd.lab(["put a 1", "delete a"]))
    reader.lab.card = {"controls": ["at"]}
    assert "belongs to the task" in reader.send(control="remove_line", value=2)


@pytest.mark.parametrize("branch", ["put b 1 and put b 2", "put b 1 lease 9"])
def test_a_refused_transaction_runs_no_branch(branch: str) -> None:
    """Neither a title nor a description may say that it does."""
    laboratory = etcd.lab()
    laboratory.type(f"txn if version b = 0 then {branch}")
    pictures = "".join(map(laboratory.still, range(len(laboratory.film.frames))))
    assert "etcd rejects the request" in pictures
    assert "“then” runs" not in pictures
    assert "“then” branch runs" not in pictures


def test_a_refused_compaction_does_not_explain_a_key() -> None:
    """It also must not hide the compaction that has succeeded."""
    script = "put a 1; put a 2; compact 3; compact 99"
    for run in (etcd.simulate(script), etcd.run_commands(script)):
        explanation = str(run.explain("a"))
        assert "compacted at revision 3" in explanation
        assert "rejects" not in explanation


def test_an_empty_range_does_not_deny_its_first_key() -> None:
    """The end of a range is excluded, so this one is empty although its first key exists."""
    laboratory = etcd.lab()
    laboratory.type("put c 1")
    laboratory.type("delete c to c")
    assert laboratory.title_at() == "The range has no key to delete"
    assert laboratory.film.script.lines[-1].outcomes[-1].text.en == "no effect: no key matches"
