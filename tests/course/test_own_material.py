"""A lecturer's pictures and formulas reach the notebook, the cards, the student and the site."""

from pathlib import Path

import pytest

from k8sedu.course import source
from k8sedu.course.own_material import embed_pictures
from k8sedu.course.steps.card import text_of
from k8sedu.course.steps.forms import form_of, html, substitute_values
from k8sedu.markup.embedding import file_to_data_uri
from k8sedu.publishing import generate, own_lessons
from k8sedu.publishing.website import build as site
from k8sedu.publishing.website import outline

SOURCE = r"""<!-- text title -->
# Quorums

$\newcommand{\half}[1]{\frac{#1}{2}}$ ![Racks](racks.svg) [Data](data/sizes.csv)

<!-- step size -->
```python
size = lessons.ask(TEXT)
```
<!-- en -->
How large is a quorum? ![Ring](../ring.svg)

$$ n
= 2f + 1 $$

( ) $\half{n}$
(x) $f + 1$
"""


def write_lesson(path: Path) -> source.Source:
    """Write a source with its files and its notebook. Each picture has its own content."""
    (path.parent / "data").mkdir(parents=True)
    (path.parent / "data/sizes.csv").write_text("3,5")
    for name in ("racks.svg", "../ring.svg"):
        (path.parent / name).write_text(f"<svg><title>{path.stem} {name}</title></svg>")
    path.write_text(SOURCE)
    path.with_suffix(".ipynb").write_text(
        generate.rebuild_without_running(source.read(path), "en"), "utf-8"
    )
    return source.read(path)


@pytest.mark.parametrize(
    "text",
    [
        "![a](图 (1).svg)",
        '![a $x$](<图 (1).svg> "title")',
        "![a](./图%20(1).svg)",
        '<img width="9" src="图 (1).svg">',
        "![a][one]\n\n[one]: <图 (1).svg>",
    ],
)
def test_each_way_to_write_a_picture_is_embedded(text: str, tmp_path: Path) -> None:
    """A card gets the picture's content, and code stays as it is."""
    picture = tmp_path / "图 (1).svg"
    picture.write_text("<svg/>")
    card = html(embed_pictures(text, tmp_path / "a.md", "zh"))
    assert f'src="{file_to_data_uri(picture)}"' in card
    assert "<math" not in card
    assert "data:" not in embed_pictures(f"```\n{text}\n```", tmp_path / "a.md", "zh")


def test_each_copy_keeps_its_own_pictures(tmp_path: Path) -> None:
    """Two lessons use the same names, and one picture is outside their folders."""
    lessons = [write_lesson(tmp_path / name / "week" / f"{name}.md") for name in "ab"]
    own_lessons.add([lesson.path for lesson in lessons], tmp_path / "mine")
    for lesson in lessons:
        copy = source.read(tmp_path / "mine" / lesson.path.name)
        assert file_to_data_uri(lesson.path.parent / "../ring.svg") in copy.text(
            copy.step("size"), "en"
        )
        notebook = copy.path.with_suffix(".ipynb").read_text("utf-8")
        assert file_to_data_uri(lesson.path.parent / "racks.svg") in notebook
    assert (tmp_path / "mine/data/sizes.csv").read_text() == "3,5"
    assert not (tmp_path / "ring.svg").exists()


def test_a_card_typesets_formulas(tmp_path: Path) -> None:
    """Macros work, and LaTeX is not mistaken for a mark or a value. A preview keeps the LaTeX."""
    lesson = write_lesson(tmp_path / "week/a.md")
    form = substitute_values(form_of(lesson.text(lesson.step("size"), "en")), {"n": 7})
    assert "<mfrac>" in form["choices"][0]["label"]
    assert text_of(form["choices"][0]["label"]) == r"${\frac{n}{2}}$"
    assert "<li>$f + 1$</li>" in generate.rebuild_without_running(lesson, "en")
    assert "<mtext>7</mtext>" in substitute_values(html(r"$\text{{n}}$"), {"n": 7})
    assert "<math" not in html("$5 or $6, and `$x$`")


def test_the_author_learns_what_is_not_shown(tmp_path: Path) -> None:
    """Each remark names its section's line."""
    lesson = write_lesson(tmp_path / "week/a.md")
    assert generate.material_remarks(lesson, "en") == []
    lesson.path.write_text(SOURCE.replace("racks", "rack") + r"( ) $\odd$")
    picture, formula = generate.material_remarks(source.read(lesson.path), "en")
    assert picture.endswith(":1: the picture rack.svg is missing")
    assert r":6: a card cannot typeset $\odd$" in formula


def test_a_lesson_cannot_replace_a_page_of_the_site(tmp_path: Path) -> None:
    """It follows the course's lessons, under a name of its own."""
    path = write_lesson(tmp_path / "week/a.md").path
    assert outline.select_entries([str(path), "all"])[:-1] == outline.entries()
    with pytest.raises(source.SourceError, match="already has a page called Index"):
        outline.select_entries([str(path.rename(path.with_stem("Index")))])


def test_a_lesson_joins_the_site(tmp_path: Path) -> None:
    """It needs no notebook and no translation, and a changed picture outdates its page."""
    path = write_lesson(tmp_path / "week/week 1.md").path
    path.with_suffix(".ipynb").unlink()
    course = outline.select_entries([str(path)])
    assert '<a href="week-1.html">Quorums</a>' in site.contents(course, "zh")
    (task,) = site._plan_tasks(
        tmp_path, tmp_path, course, "zh", measured=False, python="", host=site.UNKNOWN_HOST
    )
    assert site.publish_notebook(task).remarks == []
    for name in ("zh/week-1.html", "zh/slides/week-1.html"):
        page = (tmp_path / name).read_text("utf-8")
        assert "<mfrac>" in page
        assert 'alt="Ring"' in page
        assert 'ring.svg"' not in page  # as an address; the drawing's own title has this name
    key = task.key
    (tmp_path / "ring.svg").write_text("<svg/>")
    assert task.key != key
