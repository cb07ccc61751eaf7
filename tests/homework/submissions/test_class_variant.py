"""A new class gets the variant that its secret chooses, and keeps it for the whole term."""

import csv
import json
import shutil
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner
from support.needs import has_sandbox

from k8sedu.cli import main
from k8sedu.homework.assignment import notebook as nb
from k8sedu.homework.assignment.assignment import Assignment, assemble, load
from k8sedu.homework.assignment.external_cells import build_files
from k8sedu.homework.assignment.parts import part_of
from k8sedu.homework.assignment.seeds import secret_at, seed
from k8sedu.homework.external_checks import find_checks
from k8sedu.homework.reports.release import release
from k8sedu.homework.reports.variants import published_editions
from k8sedu.homework.submissions import class_variant, sources
from k8sedu.homework.submissions.owners import read_owner
from tests.homework.conftest import hand_in, reference

SECRET = Path("course.secret")
WALLS = "" if has_sandbox() else "--unsandboxed"


@pytest.fixture(autouse=True)
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in an empty folder."""
    monkeypatch.chdir(tmp_path)


@pytest.fixture(scope="module")
def original() -> Assignment:
    """The public `etcd`."""
    return load(sources.find("etcd"))


@pytest.fixture(scope="module")
def variant() -> Assignment:
    """The only variant of `etcd`."""
    (notebook,) = sources.list_variants("etcd", "en")
    return assemble(notebook)


def call(line: str, exit_code: int = 0) -> str:
    """Call a homework command as typed, and return its output."""
    result = CliRunner().invoke(main, ["homework", *line.split()], catch_exceptions=False)
    assert result.exit_code == exit_code, result.output
    return result.output


def submit(student: str, received: Assignment, solved: Assignment) -> None:
    """Hand in one edition's notebook with another one's solutions."""
    own_seed = seed(secret_at(SECRET), "etcd", student)
    notebook = hand_in(received, reference(solved), student=student, seed=own_seed)
    Path("in").mkdir(exist_ok=True)
    Path(f"in/{student}.ipynb").write_bytes(notebook.content)


def grade(options: str = "") -> dict[str, float]:
    """Return each student's points for question 1, which the variant changes."""
    call(f"grade in -o etcd.csv --workers 1 {options} {WALLS}")
    rows = csv.DictReader(Path("etcd.csv").read_text(encoding="utf-8-sig").splitlines())
    return {row["student"]: float(row["q1"]) for row in rows}


def list_autograded_editions() -> tuple[str, set[str]]:
    """Return the edition of the class in the autograder, and all editions that it accepts."""
    call("export gradescope-autograder etcd")
    with zipfile.ZipFile("autograder.zip") as archive:
        others = (archive.read(name) for name in archive.namelist() if name.endswith(".edition"))
        usual = nb.parse(archive.read("homework/etcd.ipynb"))
        return usual.edition, {nb.parse(content).edition for content in others}


def test_the_secret_chooses_the_same_variant_in_both_languages() -> None:
    """Different secrets reach each variant."""
    editions = {
        code: [notebook.edition for notebook in sources.list_variants("raft", code)]
        for code in sources.LANGUAGES
    }
    chosen = {
        tuple(
            editions[code].index(class_variant.load_for_course("raft", code, SECRET, key).edition)
            for code in sources.LANGUAGES
        )
        for key in (b"a", b"b", b"c", b"d")
    }
    assert chosen == {(0, 0), (1, 1)}


def test_every_release_of_a_class_has_its_variant(variant: Assignment) -> None:
    """A late student, the other language, a part and the autograder all agree."""
    said = call("release etcd --student ada")
    assert "this class has a variant that changes q1, q4a, q4b; its solutions are in" in said
    call("release etcd --student bob -o late")
    call("release etcd --student chen --language zh")
    call("release etcd --student ada --question 1 -o week1")
    chinese = sources.translate_assignment(variant, "zh")
    assert chinese.language == "zh"
    paths = ("release/ada/etcd", "late/bob/etcd", "release/chen/etcd", "week1/ada/etcd-q1")
    editions = [read_owner(Path(f"{path}.ipynb")).edition for path in paths]
    assert editions == [*[variant.edition] * 2, chinese.edition, part_of(variant, ["1"]).edition]
    assert list_autograded_editions() == (variant.edition, {variant.edition, chinese.edition})


@pytest.mark.parametrize("options", ["", "--assignment etcd"])
@pytest.mark.parametrize("has_kept_folder", [True, False])
def test_the_public_solution_loses_points(
    original: Assignment, variant: Assignment, options: str, *, has_kept_folder: bool
) -> None:
    """The secret is enough to grade the class."""
    call("release etcd --student ada --student bob")
    if not has_kept_folder:
        shutil.rmtree("course.released")
    submit("ada", variant, variant)
    submit("bob", variant, original)
    points = grade(options)
    assert points["ada"] == 8 > points["bob"]


def test_the_original_does_not_become_the_edition_of_the_class(original: Assignment) -> None:
    """The only submission so far was made from the public notebook."""
    call("release etcd --student ada")
    submit("ada", original, original)
    grade()
    assert "make sure that you handed it out" in Path("etcd.csv").read_text(encoding="utf-8")


def test_the_original_file_cannot_grade_a_variant(variant: Assignment) -> None:
    """It would mark the right answers as wrong."""
    call("release etcd --student ada")
    submit("ada", variant, variant)
    shutil.copy(sources.find("etcd"), "etcd.ipynb")
    for command in ("grade in --assignment", "export gradescope-autograder"):
        assert "the class has a variant, whose questions" in call(f"{command} etcd.ipynb", 1)


@pytest.mark.parametrize("trace", ["release", "week1/sent", "part", "kept", "grades"])
def test_a_class_that_has_the_original_keeps_it(original: Assignment, trace: str) -> None:
    """Any trace of the earlier release is enough. Its other assignments are new."""
    key = secret_at(SECRET)
    if trace == "part":
        Path("etcd-q1.ipynb").write_bytes(part_of(original, ["1"]).notebook.content)
    elif trace == "kept":
        call(f"release {sources.find('etcd')} --student ada")
        shutil.rmtree("release")
    elif trace == "grades":
        submit("ada", original, original)
        assert grade() == {"ada": 8}
        shutil.rmtree("in")
    else:
        release(original, ["ada"], Path(trace), secret=key)
    assert list_autograded_editions()[0] == original.edition
    assert "keeps the original questions" in call("release etcd --student bob -o late")
    assert read_owner(Path("late/bob/etcd.ipynb")).edition == original.edition
    assert "this class has a variant" in call("release kubectl --student bob -o next")


def test_the_notebooks_of_another_course_do_not_count(original: Assignment) -> None:
    """Last year's class had another secret."""
    release(original, ["ada"], Path("last-year"), secret=b"the secret of last year")
    secret_at(SECRET)
    assert "this class has a variant" in call("release etcd --student ada")


@pytest.mark.parametrize("name", sources.list_built_in_assignments())
def test_an_edition_is_recognized_without_its_metadata(name: str) -> None:
    """Some editors drop the metadata, and the class may have any of the other editions."""
    original = load(sources.find(name))
    published = published_editions(original)
    for edition, notebook in published.notebooks.items():
        data = hand_in(assemble(notebook), {}).data
        bare = nb.parse(json.dumps({**data, "metadata": {}}).encode())
        assert published.identify(bare, original) == edition


def test_a_lost_file_of_checks_is_replaced_for_a_variant() -> None:
    """The variant of `core` has other checks than the original."""
    (notebook,) = sources.list_variants("core", "en")
    for file, content in build_files(notebook).items():
        assert find_checks(file, [], language="en").code == content.decode()
