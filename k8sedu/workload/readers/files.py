"""Open files, including gzip files, detect their format, and read the workload.

The other readers parse the rows; this module only handles files.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from typing import Literal

from k8sedu.host.files import text_lines
from k8sedu.host.progress import doing
from k8sedu.language import Words
from k8sedu.text.csv_tables import HEADER_LINES, count_matching_columns
from k8sedu.text.decoding import TextInputError
from k8sedu.workload.readers import google_events, openb_tables, plain
from k8sedu.workload.readers.azure_database import azure
from k8sedu.workload.readers.rows import Reading, ReadingError
from k8sedu.workload.resources import Resources

type Form = Literal["openb nodes", "openb pods", "google", "azure", "plain"]
READING = Words("Reading the workload", "正在读取工作负载")


@doing(READING)
def read(*paths: Path | str) -> Reading:
    """Read the workload in one or more files of any supported format: two CSV files, events as JSON
    lines, a database, or our own text format.

    A folder means all files in it. Files whose names end in `.gz` are decompressed.

    Raises:
        ReadingError: the files do not belong together, or one has an unknown format.
        WorkloadError: no usable machine is left.
        OSError: a file cannot be read.
    """
    files = [
        file
        for path in map(Path, paths)
        for file in (_list_visible_files(path) if path.is_dir() else [path])
        if not file.is_dir()
    ]
    forms = {file: detect_format(file) for file in files}
    # "openb nodes" and "openb pods" are the two tables of one kind, Alibaba's GPU trace.
    kinds = sorted({form.partition(" ")[0] for form in forms.values()})
    if len(kinds) != 1 or (kinds[0] in {"azure", "plain"} and len(files) > 1):
        listing = ", ".join(f"{file.name} ({form})" for file, form in forms.items()) or "no file"
        raise ReadingError(
            f"got {listing}, expected the files of one workload: two CSV files, event files, one"
            " database, or one text file"
        )
    if kinds == ["google"]:
        return google(*files)
    if kinds == ["openb"]:
        return openb(*_find_node_and_pod_files(forms))
    if kinds == ["azure"]:
        return azure(files[0])
    with open_lines(files[0]) as lines:
        return plain.parse(lines, where=files[0].name)


def _list_visible_files(folder: Path) -> list[Path]:
    """List the files of a folder without hidden ones, which desktops and editors create."""
    return [path for path in sorted(folder.iterdir()) if not path.name.startswith(".")]


@doing(READING)
def openb(nodes: Path | str, pods: Path | str) -> Reading:
    """Read Alibaba's GPU trace: a CSV file of machines and one of Pods.

    Raises:
        ReadingError: a column is missing, or a file is not text.
        WorkloadError: no usable machine is left.
        OSError: a file cannot be read.
    """
    with open_lines(Path(nodes)) as node_lines, open_lines(Path(pods)) as pod_lines:
        return openb_tables.parse(node_lines, pod_lines, where=(Path(nodes).name, Path(pods).name))


@doing(READING)
def google(*paths: Path | str, largest: Resources = google_events.LARGEST) -> Reading:
    """Read Google's trace of 2019: files of collection, instance and machine events, in any order;
    `largest` is the capacity of the largest machine.

    Raises:
        ReadingError: a file is not text.
        WorkloadError: there are no machines.
        OSError: a file cannot be read.
    """
    return google_events.parse(
        ((Path(path).name, _read_lines(Path(path))) for path in paths), largest=largest
    )


def detect_format(path: Path) -> Form:
    """Detect the format of a file from its first bytes.

    Raises:
        ReadingError: the file is empty, or neither text nor a database.
        OSError: the file cannot be read.
    """
    with path.open("rb") as raw:
        if raw.read(16) == b"SQLite format 3\0":
            return "azure"
    with open_lines(path) as lines:
        head = list(islice(lines, HEADER_LINES))
    if not "".join(head).strip():
        raise ReadingError(f"{path.name} is empty, expected a workload")
    if google_events.is_json(head):
        return "google"
    scores: dict[Form, int] = {
        "openb nodes": count_matching_columns(head, openb_tables.NODES),
        "openb pods": count_matching_columns(head, openb_tables.PODS),
        "plain": 1,  # wins only if no column of either table is found
    }
    return max(scores, key=lambda form: scores[form])


def _find_node_and_pod_files(forms: dict[Path, Form]) -> tuple[Path, Path]:
    nodes = [file for file, form in forms.items() if form == "openb nodes"]
    pods = [file for file, form in forms.items() if form == "openb pods"]
    if len(nodes) != 1 or len(pods) != 1:
        raise ReadingError(
            f"got {len(nodes)} CSV files of machines and {len(pods)} of pods, expected one of each"
        )
    return nodes[0], pods[0]


@contextmanager
def open_lines(path: Path) -> Iterator[Iterator[str]]:
    """Return the lines of a text file; gzip files are decompressed, and the encoding is detected.

    Raises:
        ReadingError: the file is not text.
    """
    try:
        with text_lines(path) as lines:
            yield lines
    except TextInputError as error:
        raise ReadingError(str(error)) from None


def _read_lines(path: Path) -> Iterator[str]:
    with open_lines(path) as lines:
        yield from lines
