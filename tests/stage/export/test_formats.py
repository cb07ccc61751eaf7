"""`save` writes the format that the suffix names, or refuses and writes nothing."""

import os
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from support.pixel_film import relay

from k8sedu import K8sEduError, limits, mesos, raft
from k8sedu.outputs.kinds import ANIMATION, PAGE
from k8sedu.stage import Player
from k8sedu.stage.export.formats import FORMATS

STARTS = {
    ".html": b"<!doctype html>",
    ".png": b"\x89PNG",
    ".svg": b"<svg",
    ".gif": b"GIF89a",
    ".mp4": b"\0\0\0 ftyp",
    ".pdf": b"%PDF",
    ".pptx": b"PK",
}
MANUAL = Path(__file__).parents[3] / "docs" / "guides" / "export.md"


@pytest.mark.parametrize("suffix", FORMATS)
def test_the_suffix_chooses_the_format(suffix: str, tmp_path: Path) -> None:
    """Capitals make no difference, a private run stays private, and commands know the file."""
    player = Player(relay(2))
    player.is_private = True
    options = {"width": 160} if FORMATS[suffix].has_pixels else {}
    path = player.save(tmp_path / f"relay{suffix.upper()}", **options)
    assert path.read_bytes().startswith(STARTS[suffix])
    assert (PAGE if suffix == ".html" else ANIMATION).has_form(path.read_bytes())
    assert os.name == "nt" or path.stat().st_mode & 0o077 == 0


def test_a_presentation_with_work_in_it_is_kept(tmp_path: Path) -> None:
    """An unedited export is replaced, but neither a talk nor an export with a further slide."""
    from pptx import Presentation

    player = Player(relay(2))
    player.save(tmp_path / "export.pptx")
    path = player.save(tmp_path / "export.pptx")
    for talk in (Presentation(str(path)), Presentation()):
        talk.slides.add_slide(talk.slide_layouts[0])
        talk.save(str(path))
        before = path.read_bytes()
        with pytest.raises(K8sEduError, match="choose another name, or replace it with force=True"):
            player.save(path)
        assert path.read_bytes() == before
    assert ANIMATION.has_form(player.save(path, force=True).read_bytes())


def test_a_lab_saves_its_animation_in_other_formats(tmp_path: Path) -> None:
    """Only its HTML page is live."""
    lab = mesos.lab()
    assert lab.save(tmp_path / "lab.png", width=200).read_bytes().startswith(STARTS[".png"])
    with pytest.raises(K8sEduError, match=r"\.gif"):
        lab.save(tmp_path / "lab.webm")


@pytest.mark.parametrize(
    ("name", "options", "said"),
    [
        (
            "a.jpg",
            {},
            "'a.jpg', expected a name that ends with .html, .png, .svg, .gif, .mp4, .pdf",
        ),
        ("a.png", {"step": 3}, "step 3 is not in the animation, expected 0 to 2"),
        ("a.png", {"step": 1.5}, "expected a whole number"),
        ("a.png", {"steps": (0, 2)}, "a PNG shows one step"),
        ("a.gif", {"steps": (2, 1)}, "the earlier step first"),
        ("a.gif", {"steps": [0, 1, 2]}, "the first and the last step"),
        ("a.gif", {"steps": range(2, 2)}, "the first and the last step"),
        ("a.gif", {"theme": "blue"}, "'light' or 'dark'"),
        ("a.gif", {"language": "fr"}, "'en' or 'zh'"),
        ("a.gif", {"title": 5}, "a text, True or False"),
        ("a.gif", {"caption": "Mine"}, "True or False"),
        ("a.gif", {"fps": 5}, "unknown option 'fps', expected one of language"),
        ("a.gif", {"width": 0}, "pixels from 100"),
        ("a.gif", {"width": 10**6}, "the limit is 4,096 pixels"),
        ("a.pdf", {"width": 500}, "PDF has no width in pixels"),
    ],
)
def test_a_wrong_wish_is_refused(name: str, options: Any, said: str, tmp_path: Path) -> None:
    """An earlier file stays as it is."""
    (tmp_path / name).write_text("earlier")
    with pytest.raises(K8sEduError, match=said):
        Player(relay()).save(tmp_path / name, **options)
    assert [path.read_text() for path in tmp_path.iterdir()] == ["earlier"]


@pytest.mark.parametrize("suffix", [".gif", ".mp4", ".svg", ".pdf", ".pptx"])
def test_a_long_animation_is_refused_before_it_is_drawn(
    suffix: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The message names the ways out."""
    monkeypatch.setattr("k8sedu.stage.export.pages.flatten_to_marks", None)
    player = Player(replace(relay(limits.EXPORT_PAGES.most + 1), pace="step"))
    with pytest.raises(limits.LimitError, match="a range of steps, or the short version"):
        player.save(tmp_path / f"long{suffix}")


def test_the_manual_starts_with_a_split_vote(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Two candidates get two votes each, nobody leads their term, and the next term has a leader.
    The numbers of the steps are those that the manual uses.
    """
    monkeypatch.setattr(
        Player, "save", lambda *_, **__: None
    )  # tests/documentation/test_readme.py saves them
    names: dict[str, Any] = {}
    manual = MANUAL.read_text(encoding="utf-8")
    exec(manual.split("```python")[1].split("```")[0], names)
    captions = names["animation"].captions()
    assert len(captions) == 10
    assert captions[6].startswith("Split vote")
    assert captions[9].startswith("In the end, n3 leads term 3")
    scenario = tmp_path / "split-vote.scenario"
    tutorial = (MANUAL.parents[1] / "tutorials" / "lecturer.md").read_text(encoding="utf-8")
    scenario.write_text(tutorial.split("```text\n")[1].split("```")[0])
    for run in (names["run"], raft.run_scenario(scenario)):
        running = [(it.actor, it.detail.term) for it in run.where("become_candidate")]
        assert running == [("n1", 1), ("n2", 2), ("n4", 2), ("n3", 3)]
        votes = [(it.actor, it.detail.to) for it in run.where("grant_vote")]
        assert [vote for vote in votes if vote[1] in {"n2", "n4"}] == [("n3", "n2"), ("n5", "n4")]
        assert [it.detail.term for it in run.where("become_leader")] == [1, 3]
        assert run.play(start="290ms").short().captions() == captions
