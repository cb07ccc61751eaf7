"""Tests for the links to Google Colab and Binder."""

from pathlib import Path

from k8sedu.host.files import write_whole
from k8sedu.publishing.website import online

ROOT = Path(__file__).parents[3]


def test_the_project_has_the_address_that_is_set() -> None:
    """README and lessons have the address in pyproject.toml, and no link without one."""
    wrong = [str(path) for path, _ in online.changes(ROOT, online.repository())]
    assert wrong == [], "run `.venv/bin/python -m k8sedu.publishing.website.online`"


def test_an_address_is_written_and_removed(tmp_path: Path) -> None:
    """With an address on GitHub, the README has both links, and a lesson installs k8sedu in Colab
    from there. Without the address, both files are as before.
    """
    names = ["README.md", f"notebooks/{online.FIRST_LESSON}"]
    before = [(ROOT / name).read_text(encoding="utf-8") for name in names]
    for name, text in zip(names, before, strict=True):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        write_whole(tmp_path / name, text)

    def write(address: str) -> list[str]:
        for path, text in online.changes(tmp_path, address):
            write_whole(path, text)
        assert list(online.changes(tmp_path, address)) == []
        return [(tmp_path / name).read_text(encoding="utf-8") for name in names]

    readme, lesson = write("https://github.com/example/k8sedu")
    assert "/github/example/k8sedu/blob/HEAD/notebooks/01_raft_election.ipynb) · [Open in" in readme
    assert "install --quiet git+https://github.com/example/k8sedu" in lesson
    assert lesson.count('"cellView": "form"') == lesson.count('"source_hidden": true') > 0
    readme, lesson = write("https://example.org/k8sedu")
    assert "\n[Open in Binder](https://mybinder.org/v2/git/https%3A%2F%2Fexample.org" in readme
    assert "git+" not in lesson
    assert write("") == before


def test_a_former_file_name_links_to_the_lesson() -> None:
    """The file with the former number is no longer in the repository."""
    links = online.links("zh/34_write_raft.ipynb", "https://github.com/example/k8sedu")
    assert [link.endswith("notebooks/zh/04_write_raft.ipynb") for _, link in links] == [True] * 2
