"""Students get the files that the visible cells or the solution read, and nothing else."""

import io
import shutil
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment.assignment import AssignmentError, load
from k8sedu.homework.reports.release import find_file_faults, list_released_files, release
from tests.homework.conftest import grade_answers

TEXT = """# Rain
{text}
```python given locked
from pathlib import Path
import glob, os
{visible}
```
```python q1
def total(name="data/rain.txt"):
    ### BEGIN SOLUTION
    {solution}
    return sum(map(int, Path(name).read_text().split()))
    ### END SOLUTION
```
```python q1-tests 4 points
check("a number", lambda: total() > 0, True)
{test}
### BEGIN HIDDEN TESTS
check("the total", lambda: total(), int(Path("data/expected.txt").read_text()))
{hidden}
### END HIDDEN TESTS
```
"""
RAIN = "data/rain.txt"
HELPERS = """KEY = "data/expected.txt"  # see also class.csv and rain.md
def read_key():
    return open(KEY).read()
def read_units():
    return open("units.txt").read()
"""
WALLS = "" if has_sandbox() else "--unsandboxed"


@pytest.fixture(autouse=True)
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a folder with data, a module and a class list."""
    monkeypatch.chdir(tmp_path)
    write({RAIN: "1 2", "data/expected.txt": "3", "units.txt": "mm", "helpers.py": HELPERS})
    write({"class.csv": "student,email\nada,ada@example.org\n"})


def write(files: dict[str, str]) -> None:
    """Write files into the course's folder."""
    companion_files.write({name: text.encode() for name, text in files.items()}, Path())


def call(line: str) -> Result:
    """Call a homework command as typed."""
    return CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)


def draft(**parts: str) -> Path:
    """Write the assignment with these additions."""
    blanks = dict.fromkeys(("text", "visible", "solution", "test", "hidden"), "")
    write({"rain.md": TEXT.format(**blanks | parts)})
    assert call("new rain.md").exit_code == 0
    return Path("rain.ipynb")


def declare(key: str, *names: str) -> str:
    """Return a block that declares files."""
    return "\n".join((f"```text {key}", *names, "```", ""))


@pytest.mark.parametrize(
    ("parts", "others"),
    [
        ({"text": "See `data/`, data/expected.txt, rain.md and [the class](rain.md)."}, []),
        ({"text": "You are in class.csv.", "visible": "# as in data/expected.txt"}, []),
        ({"visible": 'DATA = Path("data")', "hidden": 'open(DATA / "expected.txt")'}, []),
        ({"text": "[units](./units.txt#top)"}, ["units.txt"]),
        ({"solution": 'open("units.txt")'}, ["units.txt"]),
        ({"solution": "!cat units.txt"}, ["units.txt"]),
        ({"visible": "import helpers", "hidden": "open('units.txt')"}, ["helpers.py"]),
        ({"visible": "import helpers\nhelpers.read_units()"}, ["helpers.py", "units.txt"]),
        ({"hidden": "import helpers\nhelpers.read_units()"}, []),
        ({"text": declare("files", "data/", "units.txt")}, ["units.txt"]),
        ({"text": "See units.txt.\n" + declare("hidden_files", "units.txt")}, []),
    ],
)
def test_students_get_only_what_is_read(parts: dict[str, str], others: list[str]) -> None:
    """The sandbox has the same files, and the tests have the hidden one, too."""
    assignment = load(draft(**parts))
    assert list(find_file_faults(assignment)) == []
    assert list(list_released_files(assignment)) == [RAIN, *others]
    assert list(companion_files.files_of(assignment.notebook)) == [RAIN, *others]
    assert "data/expected.txt" in companion_files.all_files_of(assignment.notebook)


def test_one_file_does_not_bring_its_folder() -> None:
    """The other files are not even in doubt."""
    write({"data/notes.txt": "for me"})
    assignment = load(draft(text="Read data/rain.txt."))
    assert list(find_file_faults(assignment)) == []
    assert list(companion_files.all_files_of(assignment.notebook)) == ["data/expected.txt", RAIN]


@pytest.mark.parametrize(
    ("parts", "name"),
    [
        ({"text": "See units.txt."}, "units.txt"),
        ({"text": "[the result](data/expected.txt)"}, "data/expected.txt"),
        ({"visible": 'glob.glob("data/*.txt")'}, "data/expected.txt"),
        ({"visible": 'os.listdir("data")'}, "data/expected.txt"),
        ({"visible": 'read = lambda day: open(f"data/{day}.txt")'}, "data/expected.txt"),
        ({"visible": 'read = lambda day: open("data/" + day)'}, "data/expected.txt"),
        ({"visible": 'glob.glob("*.txt")'}, "units.txt"),
        ({"visible": 'Path("class.csv").read_text()'}, "class.csv"),
        ({"solution": "import helpers; helpers.read_units()"}, "helpers.py"),
    ],
)
def test_a_doubt_stops_the_release(parts: dict[str, str], name: str) -> None:
    """Nothing is written, and the declaration that the message names settles the doubt."""
    path = draft(**parts)
    before = set(Path().iterdir())
    refused = call("release rain.ipynb --student ada")
    assert f"it is not clear whether students may get {name}; list each" in refused.stderr
    with pytest.raises(AssignmentError, match="it is not clear"):
        release(load(path), ["ada"], Path("release"), secret=b"0123456789abcdef")
    assert set(Path().iterdir()) == before
    for key in ("files", "hidden_files"):
        text = f"{parts.get('text', '')}\n{declare(key, name)}"
        assignment = load(draft(**parts | {"text": text}))
        assert list(find_file_faults(assignment)) == []
        assert (name in list_released_files(assignment)) == (key == "files")


def test_a_declared_folder_loses_what_is_private() -> None:
    """Here, a whole term has taken place inside the folder."""
    draft()
    call("release rain.ipynb --students class.csv -o data/out --secret data/key")
    assert call(f"grade data/out --secret data/key -o data/rain.csv {WALLS}").exit_code == 0
    assert call("feedback data/rain.csv -o data/pages").exit_code == 0
    assert call("export gradescope data/rain.csv -o data/scores").exit_code == 0
    call("export gradescope-autograder data/rain.csv -o data/a.zip --secret data/key")
    for source, copy in (("rain.md", "old.txt"), ("rain.ipynb", "old.json")):
        shutil.copy(source, f"data/{copy}")
    with zipfile.ZipFile("data/backup.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        archive.write("rain.md")
    for form in ("gztar", "bztar", "xztar"):
        shutil.make_archive("data/backup", form, base_dir="rain.md")
    write({"data/.ipynb_checkpoints/a.txt": "1", "data/more/extra.txt": "1"})
    Path("data/link.txt").symlink_to("expected.txt")
    Path("data/up").symlink_to("..")
    assignment = load(draft(text=declare("files", "data")))
    assert list(find_file_faults(assignment)) == []
    assert list(list_released_files(assignment)) == ["data/more/extra.txt", RAIN]
    assert call("export canvas data/rain.csv -o data/canvas.csv").exit_code == 0
    assert "may get data/canvas.csv;" in call("release rain.ipynb -o other").stderr


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("rain.md", "which has solutions or hidden tests"),
        ("class.csv", "which is the course's class.csv"),
    ],
)
def test_a_private_file_cannot_be_declared(name: str, reason: str) -> None:
    """The release stops, because the author expects students to have the file."""
    draft(text=declare("files", name))
    assert f"{name}, {reason}" in call("release rain.ipynb --students class.csv").stderr
    assert not Path("release").exists()


@pytest.mark.parametrize("key", ["files", "hidden_files"])
def test_a_misspelled_declaration_stops_the_release(key: str) -> None:
    """The file that the author means would be missing, or unprotected."""
    draft(text=declare(key, "unit.txt"))
    assert f"{key} lists 'unit.txt', which is missing" in call("release rain.ipynb").stderr


def test_a_file_from_an_earlier_release_is_not_handed_out_again() -> None:
    """The whole folder goes to the student, also through nbgrader's exchange."""
    draft(text=declare("files", "data/expected.txt"))
    assert call("release rain.ipynb --student ada").exit_code == 0
    draft()
    refused = call("release rain.ipynb --student ada")
    assert "expected.txt is not for students; delete it" in refused.stderr


def test_a_part_has_only_the_files_of_its_questions() -> None:
    """Next week's data stays with the instructor."""
    draft(text="## 0\n```python q0 1 point\nPath('units.txt').read_text()\n```\n## 1")
    assert ", each with data/rain.txt\n" in call("release rain.ipynb --question 1").stdout


def test_moodle_gets_the_same_files() -> None:
    """Each student's archive has the notebook and the data."""
    draft(text="See `data/`, rain.md and sheet.csv.")
    header = "Identifier,Full name,ID number,Email address,Status,Grade,Maximum grade"
    write({"sheet.csv": f"{header},Feedback comments\nParticipant 7,Ada,01,,,,4,\n"})
    assert call("release rain.ipynb --students sheet.csv --for moodle").exit_code == 0
    with zipfile.ZipFile("release.zip") as outer:
        inner = zipfile.ZipFile(io.BytesIO(outer.read(outer.namelist()[0])))
    assert inner.namelist() == ["rain.ipynb", RAIN]


def test_an_answer_gets_a_hidden_file_only_as_its_input() -> None:
    """A hidden test may pass a file to the student's function, which cannot read the others."""
    write({"data/storm.txt": "40 2"})
    assignment = load(draft(hidden='check("a storm", lambda: total("data/storm.txt"), 42)'))
    assert list(list_released_files(assignment)) == [RAIN]
    assert grade_answers(assignment, {}).raw == 4
    peeking = "def total(name=''):\n    return int(open('data/expected.txt').read())"
    assert grade_answers(assignment, {"q1": peeking}).raw == 0


def test_a_hidden_test_may_pass_a_list_of_files() -> None:
    """The function gets each of them."""
    write({"data/storm.txt": "40 2"})
    path = draft(
        solution="name = name[0] if isinstance(name, list) else name",
        hidden='check("a storm", lambda: total(["data/storm.txt"]), 42)',
    )
    assert grade_answers(load(path), {}).raw == 4


def test_a_hidden_test_may_pass_a_folder() -> None:
    """The function gets the files in it, which students do not get."""
    write({"storms/may/first.txt": "40 2"})
    path = draft(
        solution="name = next(Path(name).rglob('*.*')) if Path(name).is_dir() else name",
        hidden='check("storms", lambda: total("storms/may/"), 42)',
    )
    assert list(list_released_files(load(path))) == [RAIN]
    assert grade_answers(load(path), {}).raw == 4


def test_a_missing_file_stops_the_release() -> None:
    """A link is never released, so no answer could read it."""
    Path("gauge.txt").symlink_to("units.txt")
    draft(solution="open('gauge.txt').close()")
    assert "needs a file that students do not get" in call("release rain.ipynb").stderr
    assert not Path("release").exists()


def test_the_check_has_only_the_students_files() -> None:
    """A visible test reads a file that the grader has, and students do not."""
    draft(test='open("units.txt").close()', text=declare("hidden_files", "units.txt"))
    said = call("release rain.ipynb --check")
    assert said.exit_code == 1
    assert "in a student's folder: " in said.stderr
    assert "units.txt" in said.stderr
