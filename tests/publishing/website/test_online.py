"""Tests for the links to Binder."""

from pathlib import Path

from k8sedu.publishing.website import online

README = (Path(__file__).parents[3] / "README.md").read_text(encoding="utf-8")


def test_the_project_has_the_address_that_is_set() -> None:
    """The README has the address in pyproject.toml, and no link without one."""
    is_current = online.readme_of(README, online.repository()) == README
    assert is_current, "run `.venv/bin/python -m k8sedu.publishing.website.online`"


def test_an_address_is_written_and_removed() -> None:
    """A new address replaces the link in the README; without an address, there is none."""
    plain = online.readme_of(README, "")
    readme = online.readme_of(plain, "https://github.com/example/k8sedu")
    assert "/gh/example/k8sedu/HEAD?labpath=notebooks/01_raft_election.ipynb)\n" in readme
    readme = online.readme_of(readme, "https://example.org/k8sedu")
    assert "\n[Open in Binder](https://mybinder.org/v2/git/https%3A%2F%2Fexample.org" in readme
    assert online.readme_of(readme, "") == plain


def test_a_former_file_name_links_to_the_lesson() -> None:
    """The file with the former number is no longer in the repository."""
    links = online.links("zh/34_write_raft.ipynb", "https://github.com/example/k8sedu")
    assert [link.endswith("notebooks/zh/04_write_raft.ipynb") for _, link in links] == [True]
