"""Tests for the generated parts of the README and the docs."""

from pathlib import Path

from k8sedu.course import syllabus
from k8sedu.publishing import tables

ROOT = Path(__file__).parent.parent.parent


def test_the_pages_are_up_to_date() -> None:
    """`make notebooks` has nothing to change, and each table is on a page."""
    assert [path.name for path, _ in tables.changes(ROOT)] == []
    text = "".join(
        (ROOT / name).read_text("utf-8")
        for name in ("README.md", "README.zh.md", "docs/guides/course.md")
    )
    assert [name for name, table in tables.TABLES.items() if table() not in text] == []


def test_only_tables_and_links_are_rewritten(tmp_path: Path) -> None:
    """The text around them stays, and so does a link to a notebook that is not a lesson."""
    page = "notebooks/07_mine.ipynb\n<!-- generated: lessons -->\n{}\n<!-- /generated -->\nnotebooks/{}"
    readme = tmp_path / "README.md"
    readme.write_text(page.format("outdated", "34_write_raft.ipynb"), encoding="utf-8")
    assert tables.update(tmp_path) == [readme]
    table = syllabus.course_table(folder="../../notebooks")
    assert readme.read_text(encoding="utf-8") == page.format(table, "04_write_raft.ipynb")
    assert tables.update(tmp_path) == []
