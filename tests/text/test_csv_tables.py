"""Tests for reading tables: additions by spreadsheets are ignored, and invalid cells are reported
with line, column and value.
"""

import csv
import io
import re
from collections.abc import Callable, Iterator

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.text.csv_tables import CellError, Column, Table, TableError

COLUMNS = (
    Column("name", others=("pod", "姓名")),
    Column("cpu_milli", "whole"),
    Column("score", "number", is_needed=False),
)
TEXT = "name,cpu_milli,score\npod-1,4000,0.5\npod-2,16384,\npod-3,250,12\n"
ROWS = [
    {"name": "pod-1", "cpu_milli": "4000", "score": "0.5"},
    {"name": "pod-2", "cpu_milli": "16384", "score": ""},
    {"name": "pod-3", "cpu_milli": "250", "score": "12"},
]


def read(text: str) -> list[dict[str, str]]:
    """Return the rows of a table without errors."""
    rows = [row for _, row in Table(io.StringIO(text), COLUMNS, where="a.csv")]
    assert not [row for row in rows if isinstance(row, CellError)]
    return [row for row in rows if isinstance(row, dict)]


def told(text: str) -> list[str]:
    """Return the messages for invalid rows."""
    return [
        f"{line}: {row}"
        for line, row in Table(io.StringIO(text), COLUMNS, where="a.csv")
        if isinstance(row, CellError)
    ]


SAVED: dict[str, Callable[[str], str]] = {
    "as it is": str,
    "semicolons": lambda text: text.replace(",", ";"),
    "semicolons and decimal commas": lambda text: text.replace(",", ";").replace(".", ","),
    "tabs": lambda text: text.replace(",", "\t"),
    "bars": lambda text: text.replace(",", "|"),
    "a table out of a chat": lambda text: re.sub(
        "^|,|$", " | ", text.strip().replace("\n", "\n---,:--,-\n", 1), flags=re.MULTILINE
    ),
    "commas of a Chinese keyboard": lambda text: text.replace(",", "，"),
    "texts kept as formulas": (
        lambda text: text.replace("pod-1", '="pod-1"').replace("pod-2", '"=""pod-2"""')
    ),
    "marks that nobody sees": (
        lambda text: text.replace("name", "\ufeffname").replace("pod", "\u200bpod")
    ),
    "told to Excel": lambda text: "sep=;\n" + text.replace(",", ";"),
    "quoted": lambda text: "\n".join(
        '"' + line.replace(",", '", "') + '"' for line in text.splitlines()
    ),
    "a blank after each comma": lambda text: text.replace(",", ", "),
    "letter case and blanks": lambda text: text.replace(
        "name,cpu_milli,score", "Name , CPU Milli,SCORE "
    ),
    "another name": lambda text: text.replace("name", "姓名"),
    "other order": lambda text: "\n".join(
        ",".join(reversed(line.split(","))) for line in text.splitlines()
    ),
    "more columns": lambda text: "\n".join(
        f"{number},{line},checked" for number, line in enumerate(text.splitlines())
    ),
    "an index without a name": lambda text: "\n".join(
        f"{number or ''},{line}" for number, line in enumerate(text.splitlines())
    ),
    "a title": lambda text: f"Our cluster,,\n,,\n{text}",
    "groups above the header": lambda text: f"Pod,Numbers,\n{text}",
    "comments above the header": lambda text: f"# exported: 2025-01-14\n# by: somebody\n{text}",
    "empty rows": lambda text: text.replace("\n", "\n   \n,,\n"),
    "a row of dashes for units": lambda text: text.replace("score\n", "score\n,-,-\n"),
    "an empty column at the end": lambda text: text.replace("\n", ",\n"),
    "longer rows than the header": (
        lambda text: text.replace("\n", ",,\n").replace("score,,", "score")
    ),
    "out of a chat": lambda text: f"```csv\n{text}```\n",
    "two files, one after the other": lambda text: text.replace(
        "pod-3", "name,cpu_milli,score\npod-3"
    ),
    "its header again in capitals": lambda text: text.replace(
        "pod-3", "NAME,CPU_MILLI,SCORE\npod-3"
    ),
    "floats, as pandas writes gaps": lambda text: (
        text.replace("4000", "4000.0").replace("16384", "16384.0").replace("250", "250.0")
    ),
    "exponents": lambda text: text.replace("4000", "4.000E+03").replace("250", "2.5e2"),
    "thousands with a comma": (
        lambda text: text.replace("4000", '"4,000"').replace("16384", '"16,384"')
    ),
    "thousands with a blank": (
        lambda text: text.replace("4000", "4 000").replace("16384", "16\u202f384")
    ),
    "full-width digits": lambda text: text.replace("4000", "４０００"),
}


@pytest.mark.parametrize("save", SAVED.values(), ids=list(SAVED))
def test_a_table_says_the_same_however_it_was_saved(save: Callable[[str], str]) -> None:
    """Separators, quotes, titles, empty rows and columns, capitals, and notations of numbers do not
    matter.
    """
    assert read(save(TEXT)) == ROWS


def test_a_sum_below_the_data_is_no_row() -> None:
    """A sum at the end is left out and reported; a Pod with such a name in the middle is kept."""
    table = Table(io.StringIO(f"{TEXT}Total,20634,12.5\n,,\n"), COLUMNS, where="a.csv")
    assert [row for _, row in table] == ROWS
    assert table.notes == [
        "a.csv, line 5: skipped the row 'Total', because it is a sum of the others"
    ]
    assert [row["name"] for row in read(TEXT.replace("pod-2", "total"))] == [
        "pod-1",
        "total",
        "pod-3",
    ]
    people = Table(["student", "ada", "sum"], [Column("student")])
    assert [row for _, row in people] == [{"student": "ada"}, {"student": "sum"}]


EITHER = "got '4.000', expected 4 or 4000: remove the ambiguous separator"


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        (TEXT.replace("pod-2,16384", "pod-2"), "3: column score: got only 2 fields, expected 3"),
        (
            TEXT.replace("250", "250,7,x"),
            "4: column 4: got 5 fields, expected 3; quote values that contain a separator",
        ),
        (TEXT.replace(",", ";").replace("4000", "4.000"), f"2: column cpu_milli: {EITHER}"),
        (TEXT.replace("4000", "4.000"), f"2: column cpu_milli: {EITHER}"),
        (
            f'{TEXT}"pod-4',
            (
                "5: column 1: got a broken row (unexpected end of data), expected 3 fields with"
                " commas between them"
            ),
        ),
    ],
)
def test_a_row_that_cannot_be_read_is_told(text: str, sentence: str) -> None:
    """The message contains line, column, value and what was expected; the other rows are read."""
    assert told(text) == [sentence]


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ("", r"a\.csv is empty, expected a table with the columns name, cpu_milli"),
        (" \n\n", r"a\.csv is empty"),
        (
            "Title\nname;memory\n",
            r"a\.csv, line 2: the column 'cpu_milli' is missing; the header has only name, memory",
        ),
        (
            "name,cpu_milli,name\n",
            r"a\.csv, line 1: the column 'name' appears twice; column names must be unique",
        ),
        ("name,cpu_mili\n", r"a\.csv, line 1: unknown column 'cpu_mili'; did you mean 'cpu_milli'"),
        (
            "name,cpu_milli,Scores\n",
            r"a\.csv, line 1: unknown column 'Scores'; did you mean 'score'",
        ),
        (
            "system raft\nsize 3\n",
            r"a\.csv, line 1: the column 'name' is missing; the header has only system raft",
        ),
    ],
)
def test_what_has_no_such_columns_is_refused(text: str, sentence: str) -> None:
    """The error contains the row that is most similar to a header."""
    with pytest.raises(TableError, match=sentence):
        Table(io.StringIO(text), COLUMNS, where="a.csv")


def test_accents_are_compared_as_people_see_them() -> None:
    """An accent may be a separate character, as macOS stores it."""
    assert read("name,cpu_milli\nZoe\u0308,1\n") == read("name,cpu_milli\nZoë,1\n")


@given(
    names=st.lists(
        st.text(st.characters(categories=["L", "N"]), min_size=1), min_size=1, max_size=5
    ),
    separator=st.sampled_from([",", ";", "\t"]),
)
def test_what_the_csv_module_writes_is_read(names: list[str], separator: str) -> None:
    """Any name can be read back, with any separator."""
    text = io.StringIO()
    csv.writer(text, delimiter=separator).writerows(
        [["name", "cpu_milli"], *([f"x{name}", "5"] for name in names), ["last", "5"]]
    )
    found = [row["name"] for row in read(text.getvalue())]
    assert len(found) == len(names) + 1


def test_rows_come_one_at_a_time() -> None:
    """A table of any length can be read, because only the lines for the header and the current row
    are loaded.
    """
    taken = []

    def endless() -> Iterator[str]:
        yield "name,cpu_milli\n"
        while True:
            taken.append(1)
            yield "pod,1\n"

    rows = iter(Table(endless(), COLUMNS))
    assert next(rows)[0] == 2
    assert len(taken) < 50
