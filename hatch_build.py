"""What a package holds that the project does not: a README for readers without a copy, homework
that is packed, and the JupyterLab extension.

The lessons travel as notebooks, which `k8sedu lab` copies. Homework holds its solutions, so it
travels as one archive: a student who looks around among the lessons does not stumble over them, and
`k8sedu homework release` reads it as before.

A package index shows the README where nobody has a copy of the project: no Makefile, no pictures,
no pages in docs/. So it begins with `pip install`. With a `Repository` under `[project.urls]` in
pyproject.toml, pictures and links lead there. Without one, pictures and the table of pages are left
out, and other links become their text. Hatchling calls this whenever it builds or installs.
"""

import io
import json
import re
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

try:
    from hatchling.builders.hooks.plugin.interface import BuildHookInterface
    from hatchling.metadata.plugin.interface import MetadataHookInterface
except ModuleNotFoundError:  # the tests read this file, too, and need no hatchling
    BuildHookInterface = MetadataHookInterface = object

HOMEWORK = "homework"

START = """```
pip install "./FILE.whl[lab]"    # the wheel's file name
k8sedu lab      # copies the lessons into this folder, and opens them in JupyterLab
```
"""
CHECKOUT = re.compile(r"<!-- checkout.*?<!-- end -->\n", re.DOTALL)
PAGES = re.compile(r"## Documentation\n\n(\|.*\n)+\n")
LINK = re.compile(r"(!?)\[([^\]]*)\]\((?![a-z]+:|#)([^)]+)\)(\n*)")


def description(readme: str, repository: str = "") -> str:
    r"""The README for readers without a copy of the project.

    >>> text = "![A film.](figures/a.svg)\n\nSee [the course](docs/course.md)."
    >>> description(text)
    'See the course.'
    >>> print(description(text, "https://example.org/k8sedu"))
    ![A film.](https://example.org/k8sedu/raw/HEAD/figures/a.svg)
    <BLANKLINE>
    See [the course](https://example.org/k8sedu/blob/HEAD/docs/course.md).
    """

    def moved(link: re.Match[str]) -> str:
        picture, text, path, end = link.groups()
        if repository:
            return f"{picture}[{text}]({repository.rstrip('/')}/{'raw' if picture else 'blob'}/HEAD/{path}){end}"
        return "" if picture else text + end

    text = CHECKOUT.sub(lambda _: START, readme)
    return LINK.sub(moved, text if repository else PAGES.sub("", text))


class Readme(MetadataHookInterface):
    """Gives the package its long description."""

    def update(self, metadata: dict[str, Any]) -> None:
        """Fill in `readme`, which pyproject.toml declares as dynamic."""
        text = (Path(self.root) / "README.md").read_text(encoding="utf-8")
        repository = metadata.get("urls", {}).get("Repository", "")
        metadata["readme"] = {
            "content-type": "text/markdown",
            "text": description(text, repository),
        }


def lessons(notebooks: Path) -> Iterator[Path]:
    """Every lesson and what belongs to it, without homework and what Jupyter leaves behind."""
    for path in sorted(notebooks.rglob("*")):
        parts = path.relative_to(notebooks).parts
        if (
            path.is_file()
            and parts[0] not in (HOMEWORK, "README.md")
            and not any(part.startswith((".", "__")) for part in parts)
        ):
            yield path


def packed(homework: Path) -> bytes:
    """All assignments with their solutions as one archive, the same bytes every time."""
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for path in sorted(homework.rglob("*")):
            if path.suffix in (".diff", ".ipynb", ".py") and ".ipynb_checkpoints" not in path.parts:
                name = zipfile.ZipInfo(path.relative_to(homework).as_posix(), (2020, 1, 1, 0, 0, 0))
                archive.writestr(name, path.read_bytes(), zipfile.ZIP_DEFLATED)
    return content.getvalue()


def extension_files(root: Path) -> dict[str, str]:
    """Let the k8sedu in a folder build its extension, which needs only the standard library."""
    program = (
        "import json; from k8sedu.course.reader import launch;"
        " print(json.dumps(launch.extension_files()))"
    )
    # -E and -S: no other k8sedu, and no setting that keeps the current folder off the path.
    call = [sys.executable, "-BES", "-c", program]
    return dict(json.loads(subprocess.check_output(call, cwd=root)))


class Notebooks(BuildHookInterface):
    """Puts lessons and homework into the package, and the extension where JupyterLab looks."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Say what goes where; an editable installation reads the project's own folder."""
        if version == "editable":
            return
        notebooks, target = Path(self.root) / "notebooks", "k8sedu/notebooks"
        self.folder = tempfile.TemporaryDirectory()
        archive = Path(self.folder.name) / f"{HOMEWORK}.zip"
        archive.write_bytes(packed(notebooks / HOMEWORK))
        files = {
            str(path): f"{target}/{path.relative_to(notebooks).as_posix()}"
            for path in lessons(notebooks)
        }
        build_data["force_include"].update({**files, str(archive): f"{target}/{archive.name}"})
        for name, text in extension_files(Path(self.root)).items():
            file = Path(self.folder.name) / Path(name).name
            file.write_bytes(text.encode())
            build_data["shared_data"][str(file)] = f"share/jupyter/{name}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:  # noqa: ARG002 (hatchling's signature)
        """Delete the temporary files."""
        if version != "editable":
            self.folder.cleanup()
