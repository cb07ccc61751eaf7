"""A notebook as values: cells with their text, their tags and their outputs."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from k8sedu.errors import K8sEduError

HIDDEN_INPUT = ("hide-input", "remove-input", "hide_input", "remove_input")
HIDDEN_OUTPUT = ("hide-output", "remove-output", "hide_output", "remove_output")
LEFT_OUT = ("remove-cell", "remove_cell")
"""Tags of cells that are left out, in the spellings that Jupyter's tools use."""
KEPT_STDERR = ("keep-stderr", "keep_stderr")


class NotebookError(K8sEduError, ValueError):
    """Raised for a notebook that cannot be read, run or shown."""


@dataclass(frozen=True, slots=True)
class Cell:
    """One cell: its text, its metadata, and its outputs."""

    id: str
    kind: str
    source: str
    metadata: Mapping[str, Any] = field(default_factory=dict)
    outputs: tuple[Mapping[str, Any], ...] = ()
    attachments: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    has_run: bool = True
    """False for a code cell that was saved before it ran."""

    @property
    def tags(self) -> frozenset[str]:
        """Return the tags, as in JupyterLab's sidebar."""
        return frozenset(self.metadata.get("tags", ()))

    @property
    def slide_type(self) -> str:
        """Return the slide type from the slideshow metadata: slide, subslide, fragment, skip,
        notes, or "".
        """
        kind = str(self.metadata.get("slideshow", {}).get("slide_type", ""))
        return "" if kind == "-" else kind

    def is_marked_as(self, *names: str) -> bool:
        """Return whether the cell has one of these words as a tag or as its slide type.

        >>> (
        ...     Cell("a", "code", "", {"tags": ["fragment"]}).is_marked_as("fragment"),
        ...     Cell("a", "code", "").is_marked_as("skip"),
        ... )
        (True, False)
        """
        return self.slide_type in names or not self.tags.isdisjoint(names)


@dataclass(frozen=True, slots=True)
class Notebook:
    """The cells of one file."""

    path: Path
    cells: tuple[Cell, ...]
    metadata: Mapping[str, Any] = field(default_factory=dict)
    secret_inputs: tuple[object, ...] = ()
    """The parameters of its runs that have a Secret, whose value the cells need not spell out."""

    @property
    def code_language(self) -> str:
        """Return the programming language of the code cells."""
        return str(self.metadata.get("language_info", {}).get("name", "python"))

    @property
    def language(self) -> str:
        """Return the language of the notebook's folder: Chinese in `zh`, otherwise English. The
        lecture of a lesson has no folder of its own, so its metadata names the language.
        """
        if "k8sedu_language" in self.metadata:
            return str(self.metadata["k8sedu_language"])
        return "zh" if self.path.absolute().parent.name == "zh" else "en"

    @property
    def title(self) -> str:
        """Return the text of the first heading, or the name of the file if it has no heading."""
        lines = (
            line
            for cell in self.cells
            if cell.kind == "markdown"
            for line in cell.source.splitlines()
        )
        return next(
            (line.lstrip("# ").strip() for line in lines if line.startswith("#")), self.path.stem
        )


def notebook_from_json(document: Any, path: Path) -> Notebook:
    """Convert the result of `json.loads` to a notebook."""
    if (
        not isinstance(document, dict)
        or document.get("nbformat") != 4
        or not isinstance(document.get("cells"), list)
    ):
        raise NotebookError(f"{path}: not in notebook format 4; open it in JupyterLab and save it")
    cells = tuple(_read_cell(number, cell) for number, cell in enumerate(document["cells"]))
    return Notebook(path, cells, document.get("metadata") or {})


def _read_cell(number: int, cell: Mapping[str, Any]) -> Cell:
    cell_id = str(cell.get("id", f"cell-{number}"))
    has_run = bool(cell.get("outputs")) or cell.get("execution_count", 0) is not None
    return Cell(
        id=cell_id,
        kind=str(cell.get("cell_type", "raw")),
        source=join_text_field(cell.get("source", "")),
        metadata=cell.get("metadata", {}),
        outputs=tuple(cell.get("outputs", ())),
        attachments=cell.get("attachments", {}),
        has_run=has_run,
    )


def join_text_field(text: str | list[str]) -> str:
    """Return a text field as one string. The format also allows a list of lines.

    >>> join_text_field(["a ", "b"])
    'a b'
    """
    return text if isinstance(text, str) else "".join(text)
