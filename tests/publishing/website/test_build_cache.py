import json
from pathlib import Path

from k8sedu.publishing.website.build_cache import RECORD, Record


def test_a_record_names_only_files_of_its_site(tmp_path: Path) -> None:
    """A damaged record counts as empty, and no file outside the site is deleted."""
    site, outside = tmp_path / "site", tmp_path / "mine.txt"
    outside.write_text("mine")
    site.mkdir()
    entry = {"key": "", "remarks": []}
    pages = {
        "up": entry | {"files": {"../mine.txt": ""}},
        "absolute": entry | {"files": {str(outside): ""}},
        "damaged": 3,
    }
    (site / RECORD).write_text(json.dumps(pages))
    assert Record(site).tidy([]) == []
    assert outside.read_text() == "mine"


def test_tidy_removes_what_interrupted_builds_have_left(tmp_path: Path) -> None:
    """Half-written pages and shared files that no page uses are deleted."""
    (tmp_path / "shared").mkdir()
    old = (".a.html.77.part", "shared/0123456789abcdef.js", "shared/.b.js.77.part")
    for name in (*old, "a.html", "mine.txt", "shared/mine.js"):
        (tmp_path / name).write_text("x")
    record = Record(tmp_path)
    record.add("a", "key", ["a.html"], ["a remark"])
    assert record.tidy(["a"]) == ["a.html"]
    left = {path.name for path in tmp_path.rglob("*") if path.is_file()}
    assert left == {"a.html", "mine.txt", "mine.js", RECORD}
    assert Record(tmp_path).remarks("a", "key") == ["a remark"]
