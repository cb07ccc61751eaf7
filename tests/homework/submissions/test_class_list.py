"""Tests for class lists: the exports of all platforms and spreadsheets give the same class."""

import zipfile
from itertools import product
from pathlib import Path

import openpyxl
import pytest

from k8sedu.homework.marking.results import Result
from k8sedu.homework.reports.sheets import Target, fill_sheet, find_grade_column, read_sheet
from k8sedu.homework.submissions.class_list import read_class
from k8sedu.homework.submissions.students import RosterError

LISTS = Path(__file__).parent / "lists"
TWO = {"ada01": "Ada Lovelace", "wang3": "王小明"}


@pytest.mark.parametrize(
    ("name", "students"),
    [
        ("canvas.csv", {"ada01": "Lovelace, Ada", "bob02": "Noyce, Bob", "wang3": "王, 小明"}),
        ("chinese-headers.csv", {"20261234": "王小明"}),
        ("emptyrows.csv", TWO),
        ("excel-gbk.csv", TWO),
        ("excel-semicolon.csv", TWO),
        ("excel-utf16.txt", TWO),
        ("excel.xlsx", TWO),
        ("gradescope.csv", {"00123456": "Ada Lovelace"}),
        ("moodle-de.csv", {"00123458": "Jürgen Müller"}),
        ("moodle-grades.csv", {"00123456": "Ada Lovelace", "bob@example.org": "Bob Noyce"}),
        (
            "moodle-participants.csv",
            {"ada@example.org": "Ada Lovelace", "wang@example.org": "王小明"},
        ),
        ("title.csv", TWO),
    ],
)
def test_a_list_is_read_as_it_was_saved(name: str, students: dict[str, str]) -> None:
    """The exports of four platforms and the formats of spreadsheets give the same students, with
    leading zeros and Chinese names.
    """
    assert {student.id: student.name for student in read_class(LISTS / name).students} == students


def saved(folder: Path, text: str, encoding: str = "utf-8") -> Path:
    """Return a class list in a given encoding."""
    path = folder / "class.csv"
    path.write_bytes(text.encode(encoding))
    return path


@pytest.mark.parametrize(
    ("text", "student"),
    [
        (
            '"Prénom","Nom de famille","Adresse de courriel"\nAda,Lovelace,ada@x.org\n',
            ("ada@x.org", "Ada Lovelace"),
        ),
        ('Nombre,"Apellido(s)","Número de ID"\nAda,Lovelace,0012\n', ("0012", "Ada Lovelace")),
        ("Name;Vorname;Matrikelnummer\nLovelace;Ada;0012\n", ("0012", "Ada Lovelace")),
        (
            (
                'ID,"Vollständiger Name",E-Mail-Adresse,Bewertung\nTeilnehmer/in101,Ada'
                " Lovelace,ada@x.org,\n"
            ),
            ("ada@x.org", "Ada Lovelace"),
        ),
        ("Identifier,Status,Grade\nParticipant 101,Submitted,\n", ("Participant 101", "")),
        ("学号；姓名\n２０２６；王小明\n", ("2026", "王小明")),
        ('| Student ID | Name |\n|---|---|\n|="0012"| Ada\u200b |\n', ("0012", "Ada")),
        ("Student ID;Name\n2026,0;Ada\nSTUDENT ID;NAME\nTotal: 1;\n;Average\n", ("2026", "Ada")),
        (
            "Last Name,First Name,Username\nLovelace,Ada,ada1\nSmith,Tim,tim_previewuser\n",
            ("ada1", "Ada Lovelace"),
        ),
        (
            (
                "Course;CS101\nEmail;prof@x.org\n\nStudent ID;Name\n0012;Ada\n\nExported on"
                " 2026-12-01\n共 1 人;\n"
            ),
            ("0012", "Ada"),
        ),
        ("name,canvas_user_id,user_id,login_id,group_name\nAda,101,0012,ada1,A\n", ("0012", "Ada")),
        ("学号 Student ID,姓名（Name）,备注\n0012,王小明,\n", ("0012", "王小明")),
        ("Matrikelnummer / Student ID;Full name (as in the passport)\n0012;Ada\n", ("0012", "Ada")),
        ('Student,ID\n"Lovelace, Ada",0012\n', ("0012", "Lovelace, Ada")),
        (
            "First name / Last name,Email address\nAda Lovelace,ada@x.org\n",
            ("ada@x.org", "Ada Lovelace"),
        ),
        ('Name\n"Lovelace, Ada"\n', ("Ada Lovelace", "Lovelace, Ada")),
        ("OrgDefinedId,Last Name,First Name\n#0012,Lovelace,Ada\n", ("0012", "Ada Lovelace")),
        (
            "Nome,Cognome,Codice identificativo,Indirizzo email\nAda,Lovelace,0012,ada@x.org\n",
            ("0012", "Ada Lovelace"),
        ),
        (
            "student,name,points\na1,Ada,5\nAverage,,5\nMax,,5\n\nWaiting list,,\n,Count,1\n",
            ("a1", "Ada"),
        ),
        ("student,name\nGroup A,\na1,O&#39;Neil\nSignature:,Date:\n", ("a1", "O'Neil")),
        (
            (
                "No.;Group;Full name;Student ID\n1;A;Lovelace,"
                " Ada;0012\nTotal;;1;1\nPromedio;7,5\n共1人\nExported on 2026-12-01 10:00\n"
            ),
            ("0012", "Lovelace, Ada"),
        ),
        (
            (
                "<meta charset=gbk><table><tr><td><table><tr><td"
                " colspan=2>名单<tr><th>学号<th>姓名<tr><td>0012<td>王&nbsp;小明</table></table>"
            ),
            ("0012", "王 小明"),
        ),
        (
            'Student,ID,SIS Login ID,Section,Name\n"Lovelace, Ada",1,ada1,A,\nTestteilnehmer,2,'
            + 5 * "0123abcd"
            + ",A,\n",
            ("ada1", "Lovelace, Ada"),
        ),
    ],
    ids=[
        "French",
        "Spanish",
        "Name and Vorname",
        "a German Moodle",
        "anonymous",
        "full-width",
        "a chat",
        "sums",
        "a preview",
        "remarks",
        "groups",
        "two languages",
        "a remark in a header",
        "a name under Student",
        "both names in one",
        "only names",
        "Brightspace",
        "Italian",
        "below a sum",
        "groups and forms",
        "sums beside the students",
        "a web page",
        "a column of one's own in Canvas",
    ],
)
def test_a_list_means_one_student(tmp_path: Path, text: str, student: tuple[str, str]) -> None:
    """The headers may be in five languages, and additional text from platforms, spreadsheets and
    people is ignored.
    """
    encoding = "gbk" if "charset=gbk" in text else "utf-8"
    assert [(one.id, one.name) for one in read_class(saved(tmp_path, text, encoding)).students] == [
        student
    ]


ODD_NAMES = (
    *("=1+1", "@SUM(A1)", "+1", "-", "", "Test Student", "Student, Test", "Points Possible"),
    *("Total", "Sum Wong", "Count", "12345", "7", "...", "```", "Date:", "None", "共12人"),
)


@pytest.mark.parametrize(
    ("header", "row"),
    [
        ("student,name", "{id},{name}"),
        ("name,student,role", "{name},{id},Student"),
        ("Student,ID", "{name},{id}"),
        ("Student,ID,SIS User ID,SIS Login ID,Section", "{name},9{id},,{id},A"),
        ("Last Name,First Name,Username,core |1", "{name},,{id},"),
        ("Identifier,Full name,SID,Status,Grade,Maximum", "Participant {id},{name},{id},-,,4"),
    ],
)
def test_a_row_with_an_id_is_a_student(tmp_path: Path, header: str, row: str) -> None:
    """Its name stays as it is, wherever the row stands."""
    for name, position in product(ODD_NAMES, range(3)):
        people = [("101", "Ada Lovelace"), ("102", "Bob Noyce")]
        people.insert(position, ("103", name))
        rows = [row.format(id=number, name=f'"{text}"') for number, text in people]
        found = read_class(saved(tmp_path, "\n".join([header, *rows])))
        assert [(student.id, student.name) for student in found.students] == people


@pytest.mark.parametrize(
    ("text", "ids"),
    [
        ("student,name,role\nada,Ada,\ntim,Tim,TA\nbob,,\n", ["ada", "bob"]),
        ("student,name\nada,Ada\nTotal,1\nbob,\nWaiting,\n", ["ada", "bob"]),
        (
            f"Student,ID,SIS Login ID,Section\nAda,1,{'a' * 40},A\nBob,2,{'b' * 40},A\n",
            ["a" * 40, "b" * 40],
        ),
    ],
    ids=["no name below an assistant", "no name below a total", "hashed logins"],
)
def test_no_other_row_hides_a_student(tmp_path: Path, text: str, ids: list[str]) -> None:
    """Only a row without anything like the others' ids is a remark."""
    assert [student.id for student in read_class(saved(tmp_path, text)).students] == ids


@pytest.mark.parametrize(
    ("others", "due"),
    [
        (["14/02/2027"], "2027-02-03T18:00"),
        (["2/14/2027 9:00 AM", "none"], "2027-03-02T18:00"),
        (["14/02/2027", "02/14/2027"], "03/02/2027 18:00"),
        (["02/02/2027", "14.02.2027"], "03/02/2027 18:00"),
    ],
)
def test_other_rows_settle_the_order_of_a_date(tmp_path: Path, others: list[str], due: str) -> None:
    """If they do not, every command says so, even one that needs no dates."""
    rows = [f"s{number},{date}" for number, date in enumerate(["03/02/2027 18:00", *others])]
    found = read_class(saved(tmp_path, "\n".join(["student,due", *rows])))
    assert found.students[0].due == due
    assert any("line 2: the day or the month" in note for note in found.notes) == ("/" in due)


def test_zeros_may_be_gone(tmp_path: Path) -> None:
    """A number that is shorter than the others causes a note, because a spreadsheet may have
    removed its zeros.
    """
    found = read_class(saved(tmp_path, "student,name\n20123456,Ada\n123457,Bob\n20123458,Eve\n"))
    assert found.notes[0].startswith("class.csv, line 3: the number 123457 is shorter than others")
    assert not read_class(
        saved(tmp_path, "student,name\n20123456,Ada\n20123457,Bob\nx1,Eve\n")
    ).notes


def test_a_count_is_no_id(tmp_path: Path) -> None:
    """Forms number their responses, so the students are identified by a different column."""
    found = read_class(
        saved(tmp_path, "ID,Start time,Email,Name\n1,9:00,ada@x.org,Ada\n3,9:05,bob@x.org,Bob\n")
    )
    assert [student.id for student in found.students] == ["ada@x.org", "bob@x.org"]
    found = read_class(saved(tmp_path, "id;matrikelnummer;name\n10023;0012;Ada\n"))
    assert [student.id for student in found.students] == ["0012"]


def test_a_workbook_says_what_it_shows(tmp_path: Path) -> None:
    """Leading zeros and signs from cell formats are included, hidden rows are reported, and an
    error is raised for two classes.
    """
    book = openpyxl.Workbook()
    for row in (["Our class"], ["student", "name"], [1234, "Ada"], [5, "Bob"]):
        book.active.append(row)
    book.active["A3"].number_format, book.active["A4"].number_format = "000000", '00"-"00'
    book.active.row_dimensions[4].hidden = True
    book.save(tmp_path / "class.xlsx")
    found = read_class(tmp_path / "class.xlsx")
    assert [one.id for one in found.students] == ["001234", "00-05"]
    assert "1 hidden row" in found.notes[0]
    other = book.copy_worksheet(book.active)
    other["A3"] = 4321
    book.save(tmp_path / "class.xlsx")
    with pytest.raises(
        RosterError, match="on the sheet 'Sheet' and on 'Sheet Copy'; hide the others"
    ):
        read_class(tmp_path / "class.xlsx")
    other.sheet_state = "hidden"
    book.save(tmp_path / "class.xlsx")
    assert len(read_class(tmp_path / "class.xlsx").students) == 2


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ("學號,姓名\na1,陳大文\n", "big5"),
        ("student;name\na1;Hélène Núñez\n", "cp1252"),
        ("student\tname\na1\tJürgen\n", "utf-16"),
        ("学号,姓名\na1,王小明\n", "gb18030"),
        ("student,name\r\na1,Łukasz Żak\r\n", "cp1250"),
        ("student,name\ra1,Jürgen Groß\r", "mac_roman"),
        ("student,name\na1,王梓涵\na2,李昊然\na3,刘婷婷\n", "gbk"),
        ("student,name\na1,彭婷軒\n", "big5"),
    ],
)
def test_a_code_page_is_told(tmp_path: Path, text: str, encoding: str) -> None:
    """Names of all languages are read correctly, even a single one, and a guessed code page is
    reported.
    """
    found = read_class(saved(tmp_path, text, encoding))
    assert found.students[0].name in text
    assert bool(found.notes) == (encoding != "utf-16")


def test_letters_that_a_spreadsheet_spoiled_are_told(tmp_path: Path) -> None:
    """Lost letters are reported, and a text with two encodings is rejected."""
    assert (
        "lost letters in the name '???'"
        in read_class(saved(tmp_path, "student,name\na,Ada\nb,???\n")).notes[0]
    )
    (tmp_path / "class.csv").write_bytes(
        "student,name\na1,Jürgen\n".encode() + "b1,Jörg\n".encode("cp1252")
    )
    with pytest.raises(RosterError, match="line 3: the text is not in UTF-8"):
        read_class(tmp_path / "class.csv")


def test_people_who_hand_in_nothing_are_passed_over() -> None:
    """A teaching assistant in the list is reported with the line."""
    assert (
        "line 3: 'Tina Assistant' has the role 'TA'"
        in read_class(LISTS / "gradescope.csv").notes[0]
    )


@pytest.mark.parametrize(
    "role",
    [
        "Trainer/in ohne Bearbeitungsrecht",
        "Enseignant non-éditeur",
        "无编辑权教师",
        "Teacher, Manager",
    ],
)
def test_who_teaches_is_no_student(tmp_path: Path, role: str) -> None:
    """Roles are recognised in the platform's language, and a student teacher counts as a
    student.
    """
    found = read_class(saved(tmp_path, f'student,role\na1,Student teacher\nb1,"{role}"\n'))
    assert [one.id for one in found.students] == ["a1"]


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("student,name\n2.02612E+11,Ada\n", "line 2: a spreadsheet has shortened"),
        ("student,name\n,Ada\n", "line 2 has no student number"),
        ("student,name\n0012,Ada\n#REF!,Bob\n", "line 3: a formula has failed and shows '#REF!'"),
        ("student,name\n0012,Ada\nNone,Bob\n", "line 3 has no student number"),
        ("student,name\n", "contains no students"),
        ("Student,ID,SIS Login ID,Section\nAda,1.23E+16,ada,A\n", "has shortened"),
        ("student,name\na/b,Ada\n", "line 2: the student's id is"),
        ("studnet,name\na,b\n", "did you mean 'student'"),
        ("student,name\n202612345678901000,Ada\n", "has shortened"),
        ("student,name\n4-Mar,Ada\n", "converted a student's id to the date '4-Mar'"),
        ("student,name\nada,Ada\nADA,Ada\n", "line 3 lists 'ADA' again"),
        ("student,name\na1,Lovelace, Ada\n", "quote values"),
        ("<html><body>Please log in</body></html>", "contains no table"),
        ('ID;PSCALC3\nC;Y1;X1;K"student"\n', "is a table in an old form"),
    ],
)
def test_what_would_be_misread_is_refused(tmp_path: Path, text: str, reason: str) -> None:
    """A number that a spreadsheet has rounded, a student without an ID, and a misspelt column raise
    an error with the line.
    """
    with pytest.raises(RosterError, match=reason):
        read_class(saved(tmp_path, text))


def test_a_short_row_is_a_row(tmp_path: Path) -> None:
    """A row may have fewer cells if the last values are unknown."""
    assert [
        student.id
        for student in read_class(saved(tmp_path, "student,name,email\nada\nbob,Bob\n")).students
    ] == ["ada", "bob"]


@pytest.mark.parametrize("form", ["ods", "xls"])
def test_a_workbook_of_libreoffice_is_read(form: str) -> None:
    """Leading zeros and signs from cell formats are included, in two versions of the format; hidden
    rows are read, hidden sheets are not.
    """
    if form == "xls":
        pytest.importorskip(
            "xlrd", reason="the reader of .xls is not installed: pip install '.[homework]'"
        )
    found = read_class(LISTS / f"libreoffice.{form}")
    assert {student.id: student.name for student in found.students} == {
        "00123456": "Ada Lovelace",
        "2026-0012": "王小明",
    }
    assert [note.partition(":")[2] for note in found.notes] == [
        " 1 hidden row of the sheet 'Sheet' was read, too"
    ]


def test_a_formula_may_have_no_result(tmp_path: Path) -> None:
    """Some programs store formulas without results: below the students, this is reported, and as an
    ID, it is rejected.
    """
    book = openpyxl.Workbook()
    for row in (["student", "name"], ["0012", "=A2"], ["Total", "=COUNTA(A2)"]):
        book.active.append(row)
    book.save(tmp_path / "class.xlsx")
    found = read_class(tmp_path / "class.xlsx")
    assert [(one.id, one.name) for one in found.students] == [("0012", "=A2")]
    assert "the formula in B2" in found.notes[0]
    book.active["A2"] = "=B2"
    book.save(tmp_path / "class.xlsx")
    with pytest.raises(
        RosterError, match="line 2: a student's id is the formula '=B2', not its result"
    ):
        read_class(tmp_path / "class.xlsx")


@pytest.mark.parametrize(
    ("part", "content", "reason"),
    [
        ("Index/Document.iwa", b"", "is an Apple Numbers file"),
        ("class.csv", b"student", "is an archive"),
        ("xl/a", b"", "is not a readable workbook"),
        ("META-INF/manifest.xml", b"<manifest:encryption-data/>", "is protected by a password"),
    ],
)
def test_what_no_reader_opens_is_named(
    tmp_path: Path, part: str, content: bytes, reason: str
) -> None:
    """A file of an unsupported program, an archive and a protected workbook are rejected with their
    type.
    """
    with zipfile.ZipFile(tmp_path / "class.xlsx", "w") as archive:
        archive.writestr(part, content)
    with pytest.raises(RosterError, match=reason):
        read_class(tmp_path / "class.xlsx")


def test_canvas_may_cut_names_in_two(tmp_path: Path) -> None:
    """A gradebook with first and last names gives the same IDs as one with full names."""
    head = (
        "LastName,FirstName,ID,SIS User ID,SIS Login ID,Section,Raft (88)\n    Points"
        " Possible,,,,,,60\n"
    )
    found = read_class(
        saved(
            tmp_path,
            head + f"Lovelace,Ada,12345,00123456,ada01,A,\nStudent,Test,12399,,{'a1b2' * 10},A,\n",
        )
    )
    assert [(one.id, one.name, one.others["Canvas"]) for one in found.students] == [
        ("ada01", "Ada Lovelace", "12345")
    ]
    sheet = read_sheet(tmp_path / "class.csv")
    assert sheet is not None
    assert find_grade_column(sheet, "raft", max_points=60) == Target(6, 60)
    marked = fill_sheet(sheet, [Result("ada01", "raft", "", "graded")], Target(6, 60))
    assert marked[2] == ["Lovelace", "Ada", "12345", "00123456", "ada01", "A", "0"]
