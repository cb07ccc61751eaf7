"""Links that open a lesson on Binder, where readers need not install anything.

The address of the repository is in one place: `Repository` under `[project.urls]` in
pyproject.toml. Without this entry, there are no links. The site reads this address when its pages
are built, and `python -m k8sedu.publishing.website.online` writes it into the README. Binder
installs what environment.yml lists.

Source: the addresses that Binder's own page creates for a notebook.
"""

import re
import tomllib
from importlib import metadata
from urllib.parse import quote

from k8sedu.course.lesson_list import list_renumbered_files, named
from k8sedu.course.lessons import home
from k8sedu.host.files import write_whole
from k8sedu.language import Words

BINDER = Words("Open in Binder", "在 Binder 中打开")
GITHUB = "https://github.com/"
FIRST_LESSON = named("raft_election").file
LINE = re.compile(r"^\[Open in Binder\]\(.*\n\n", re.MULTILINE)
"""The line with the link in the README."""


def repository() -> str:
    """Return the address of the project's repository, or an empty string if none is set."""
    project = home().parent / "pyproject.toml"
    if project.is_file():  # in a checkout, the installed metadata may be outdated
        urls = tomllib.loads(project.read_text(encoding="utf-8"))["project"].get("urls", {})
    else:
        lines = metadata.metadata("k8sedu").get_all("Project-URL") or []
        urls = dict(line.split(", ", 1) for line in lines)
    return str(urls.get("Repository", ""))


def links(file: str, address: str) -> list[tuple[Words, str]]:
    """Return the name and the link for each service that can open a lesson.

    Args:
        file: the lesson's path below the folder of the notebooks, with its current or former
            number.
        address: the address of the repository.

    >>> for name, link in links("01_raft_election.ipynb", "https://github.com/example/k8sedu"):
    ...     print(name.en, link)
    Open in Binder https://mybinder.org/v2/gh/example/k8sedu/HEAD?labpath=notebooks/01_raft_election.ipynb
    >>> links("01_raft_election.ipynb", "")
    []
    """
    address = address.removesuffix("/").removesuffix(".git")
    if not address:
        return []
    folder, slash, name = file.rpartition("/")
    path = f"notebooks/{quote(folder + slash + list_renumbered_files().get(name, name))}"
    if not address.startswith(GITHUB):
        quoted_address = quote(address, safe="")
        return [(BINDER, f"https://mybinder.org/v2/git/{quoted_address}/HEAD?labpath={path}")]
    project = address.removeprefix(GITHUB)
    return [(BINDER, f"https://mybinder.org/v2/gh/{project}/HEAD?labpath={path}")]


def readme_of(text: str, address: str) -> str:
    """Return the README with the links to the first lesson, above the commands that install the
    project.
    """
    line = " · ".join(f"[{name.en}]({link})" for name, link in links(FIRST_LESSON, address))
    start = "<!-- checkout"
    return LINE.sub("", text).replace(start, f"{line}\n\n{start}" if line else start, 1)


if __name__ == "__main__":
    readme = home().parent / "README.md"
    write_whole(readme, readme_of(readme.read_text(encoding="utf-8"), repository()))
