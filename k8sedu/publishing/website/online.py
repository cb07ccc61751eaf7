"""Links that open a lesson in Google Colab or on Binder, where readers need not install anything.

The address of the repository is in one place: `Repository` under `[project.urls]` in
pyproject.toml. Without this entry, there are no links. The site reads this address when its pages
are built, and `python -m k8sedu.publishing.website.online` writes it into the README and the
lessons.

Binder installs what environment.yml lists. Colab does not, so a lesson installs k8sedu there in its
first cell: from the repository, because that version matches the lesson.

Source: the addresses that Colab's and Binder's own pages create for a notebook.
Left out: Chinese captions in Colab, where a notebook cannot find out which folder it comes from.
"""

import json
import re
import tomllib
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path
from typing import Any
from urllib.parse import quote

from k8sedu.course.lesson_list import list_renumbered_files, named
from k8sedu.course.lessons import home
from k8sedu.host.files import write_whole
from k8sedu.language import Words

COLAB = Words("Open in Colab", "在 Colab 中打开")
BINDER = Words("Open in Binder", "在 Binder 中打开")
GITHUB = "https://github.com/"
FIRST_LESSON = named("raft_election").file
LINE = re.compile(r"^\[Open in (?:Colab|Binder)\]\(.*\n\n", re.MULTILINE)
"""The line with the links in the README."""

INSTALL = """import sys

if "google.colab" in sys.modules:
    get_ipython().run_line_magic("pip", "install --quiet git+{}")

"""
"""The beginning of a lesson's first code cell if the repository is on GitHub."""

BEGIN = "from k8sedu.course import lessons\n"
"""The next line of that cell. If the repository is not on GitHub, the cell begins with this
line.
"""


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
        address: the address of the repository. Colab opens only notebooks on GitHub.

    >>> for name, link in links("01_raft_election.ipynb", "https://github.com/example/k8sedu"):
    ...     print(name.en, link)
    Open in Colab https://colab.research.google.com/github/example/k8sedu/blob/HEAD/notebooks/01_raft_election.ipynb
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
    return [
        (COLAB, f"https://colab.research.google.com/github/{project}/blob/HEAD/{path}"),
        (BINDER, f"https://mybinder.org/v2/gh/{project}/HEAD?labpath={path}"),
    ]


def readme_of(text: str, address: str) -> str:
    """Return the README with the links to the first lesson, above the commands that install the
    project.
    """
    line = " · ".join(f"[{name.en}]({link})" for name, link in links(FIRST_LESSON, address))
    start = "<!-- checkout"
    return LINE.sub("", text).replace(start, f"{line}\n\n{start}" if line else start, 1)


def lesson_of(text: str, address: str) -> str:
    """Return the text of a lesson's file, whose first code cell installs k8sedu in Colab. Cells
    that JupyterLab folds, because they contain answers, get Colab's own mark for this.
    """
    notebook: Any = json.loads(text)
    first_cell = next(cell for cell in notebook["cells"] if cell["cell_type"] == "code")
    _, begin, code = "".join(first_cell["source"]).partition(BEGIN)
    if not begin:  # a lesson that begins differently is not changed
        return text
    install = INSTALL.format(address) if address.startswith(GITHUB) else ""
    first_cell["source"] = (install + BEGIN + code).splitlines(keepends=True)
    for cell_metadata in (cell["metadata"] for cell in notebook["cells"]):
        cell_metadata.pop("cellView", None)
        if install and cell_metadata.get("jupyter", {}).get("source_hidden"):
            cell_metadata["cellView"] = "form"
    return json.dumps(notebook, indent=1, ensure_ascii=False) + "\n"


def changes(project: Path, address: str) -> Iterator[tuple[Path, str]]:
    """Yield each file of the project whose links or commands do not use this address, with its new
    text.
    """
    lessons = (project / "notebooks").rglob("[0-9]*.ipynb")
    for path in [project / "README.md", *sorted(lessons)]:
        text = path.read_text(encoding="utf-8")
        rewrite = readme_of if path.suffix == ".md" else lesson_of
        new_text = rewrite(text, address)
        if new_text != text:
            yield path, new_text


if __name__ == "__main__":
    for changed, content in changes(home().parent, repository()):
        write_whole(changed, content)
        print(changed)  # noqa: T201 (for those who set the address)
