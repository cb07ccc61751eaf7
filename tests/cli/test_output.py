"""No command replaces an input, or a file that it did not write."""

import shutil
import zipfile
from collections.abc import Iterator
from pathlib import Path

import click
import pytest
from click.testing import CliRunner, Result

from k8sedu.cli import main
from k8sedu.cli.options import OUTPUT_FILE, OUTPUT_FOLDER
from k8sedu.cli.output import OutputOption
from k8sedu.homework.assignment.assignment import load
from k8sedu.homework.record.store import Store
from k8sedu.homework.reports import own_files, sending
from k8sedu.homework.submissions.students import Student
from k8sedu.homework.tables.written_tables import write_table

COMPAT = Path(__file__).parents[1] / "compat"
GRADED = "grades.csv --open-as-zero"
QUICK = {
    "play raft.scenario --no-open --output out": "out",
    "raft experiment split --trials 2 --json out": "out",
    "raft situation --logs a:1 --output out": "out",
    "raft situation --logs a:1 --key out": "out",
    "raft situation --logs a:1 --animation out": "out",
    "raft situation --logs a:1 --scenario out": "out",
    "raft situation --logs a:1 --lab out": "out",
    "kube schedule pod.yaml --nodes node.yaml --json out": "out",
    "kube schedule pod.yaml --nodes node.yaml --annotations out": "out",
    "homework feedback grades.csv --output out": "out/cleo.html",
    "homework manual out grades.csv --output out": "out",
    "homework report grades.csv --output out": "out",
    "homework similarity grades.csv --output out": "out",
    "homework vary raft --seed a --output out": "out",
    f"homework export canvas {GRADED} --output out": "out",
    f"homework export moodle {GRADED}": "moodle.csv",
    f"homework export gradescope {GRADED}": "gradescope/ada/results.json",
    "homework new mine.md": "mine.ipynb",
    "homework import instructor/raft.ipynb --output out": "out",
    "quiz rollouts --variants 1 --output out": "out/rollouts-key.pdf",
    "quiz rollouts --variants 1 --format qti": "quiz/rollouts.seed",
}
"""Each command line with a file that it writes."""
SLOW = {
    "follow pod.yaml --no-open --output out": "out",
    "page instructor/raft.ipynb --output out": "out",
    "page instructor/raft.ipynb --live": "python.js",
    "slides raft --output out": "out",
    "slides raft --pdf out": "out",
    "slides raft --pptx out": "out",
    "slides raft --handout out": "out",
    "site --output out": "out/zh/index.html",
    "site": "site/sitemap.xml",
    "figures --output out": "out/borg-architecture.svg",
    "kube serve --listen 127.0.0.1:0 --kubeconfig out": "out",
    "raft experiment fig16 --json out": "out",
    "raft experiment wan --json out": "out",
    "homework release raft --student ada --output out": "out/ada/raft.ipynb",
    "homework release raft --student ada --output out --for moodle": "out.zip",
    "homework grade submissions --assignment raft --upgrade --unsandboxed --output out": "out",
    "homework collect submissions --output out": "out/ada/raft/raft.ipynb",
    "homework manual set grades.csv ada q1 1": "grades.csv",
    "homework manual in grades.csv manual.csv": "grades.csv",
    f"homework export gradescope-autograder {GRADED}": "autograder.zip",
    **{
        f"{command} {flag} out": "out"
        for flag in ("--json", "--chart")
        for command in (
            "schedule compare",
            "schedule openb --nodes class.csv --pods class.csv",
            *(
                f"borg experiment {name}"
                for name in ("compaction", "segregation", "cells", "bucketing", "switches")
            ),
        )
    },
}


@pytest.fixture
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in the folder of a course that an older release has graded."""
    monkeypatch.chdir(shutil.copytree(COMPAT / "0.3.0" / "homework", tmp_path / "course"))
    monkeypatch.setenv("K8SEDU_HOME", str(tmp_path / "home"))
    shutil.copy(COMPAT / "0.1.0" / "scenarios" / "raft.scenario", ".")
    Path("mine.md").write_text("# One\n```text q1-why 2 points\nBecause\n```\n")
    Path("pod.yaml").write_text(
        "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a}]}}"
    )
    Path("node.yaml").write_text(
        "{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {pods: 9}}}"
    )


def call(line: str) -> Result:
    """Call a command as typed."""
    return CliRunner().invoke(main, line.split())


def contents() -> dict[Path, bytes]:
    """Return all files in the current folder."""
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


def options(command: click.Command, name: str = "") -> Iterator[tuple[str, click.Parameter]]:
    """Yield each parameter of each command, with the command's name."""
    context = click.Context(command)
    if isinstance(command, click.Group):
        for word in command.list_commands(context):
            yield from options(command.get_command(context, word), f"{name}{word} ")
    yield from ((name, parameter) for parameter in command.params)


def test_no_output_option_is_forgotten() -> None:
    """Each option that names a file to write is tried below."""
    untried = []
    for name, option in options(main):
        may_be_new = isinstance(option.type, click.Path) and not option.type.exists
        is_output = may_be_new or option.type in (OUTPUT_FILE, OUTPUT_FOLDER)
        if not (is_output or isinstance(option, OutputOption) or option.metavar == "FILE"):
            continue
        if option.name in ("grades", "secret", "data"):  # read, and created only if missing
            continue
        lines = [line for line in (*QUICK, *SLOW) if line.startswith(name)]
        if not any(f" {option.opts[-1]} " in line for line in lines):
            untried.append(f"{name}{option.opts[-1]}")
    assert untried == []


@pytest.mark.usefixtures("course")
@pytest.mark.parametrize(("line", "name"), (QUICK | SLOW).items())
def test_a_foreign_file_is_kept(line: str, name: str) -> None:
    """The command stops with one sentence, and has written nothing."""
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text("my own work\n")
    before = contents()
    answer = call(line)
    assert answer.exit_code == 1
    advice = "an empty folder" if "collect" in line else "--force"
    assert advice in answer.stderr.splitlines()[-1]
    assert contents() == before


@pytest.mark.usefixtures("course")
@pytest.mark.parametrize(("line", "name"), QUICK.items())
def test_a_command_replaces_its_own_output(line: str, name: str) -> None:
    """--force goes ahead once; after that no flag is needed, with or without the checksums."""
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text("my own work\n")
    assert [call(f"{line} --force").exit_code, call(line).exit_code] == [0, 0]
    assert b"my own work" not in Path(name).read_bytes()
    shutil.rmtree("../home")
    assert call(line).exit_code == 0


@pytest.mark.usefixtures("course")
@pytest.mark.parametrize(
    "line",
    [
        "play raft.scenario --no-open -o raft.scenario",
        "page instructor/raft.ipynb -o instructor/raft.ipynb",
        "slides instructor/raft.ipynb --pdf linked.pdf",
        "kube schedule pod.yaml --nodes node.yaml --annotations node.yaml",
        "kube schedule manifests --nodes node.yaml --annotations manifests/pod.yaml",
        "homework grade submissions --students class.csv --assignment raft --upgrade --unsandboxed -o class.csv",
        "homework report grades.csv -o grades.csv",
        "homework report grades.csv -o grades.results/ada.json",
        "homework manual out grades.csv -o grades.csv",
        f"homework export canvas {GRADED} -o class.csv",
        f"homework export gradescope-autograder {GRADED} -o course.secret",
        "homework report grades.csv -o course.secret",
        "play raft.scenario --no-open -o course.secret",
        "homework report grades.csv -o class.csv",
        "homework similarity grades.csv -o instructor/raft.ipynb",
    ],
)
def test_an_input_is_kept_even_with_force(line: str) -> None:
    """This includes files in an input folder, and the class list that `grade` has read."""
    Path("manifests").mkdir()
    shutil.copy("pod.yaml", "manifests")
    Path("linked.pdf").hardlink_to("instructor/raft.ipynb")
    before = contents()
    assert "never replaced" in call(f"{line} --force").stderr
    assert contents() == before


@pytest.mark.usefixtures("course")
def test_the_files_behind_grades_are_kept() -> None:
    """Older results know a submission by its content; newer ones also know files that have changed
    since. No refusal suggests --force.
    """
    sent = next(Path("submissions/ada").rglob("*.ipynb"))
    assert "is a submission" in call(f"homework report grades.csv -o {sent} --force").stderr
    call("homework new mine.md")
    call("homework release mine.ipynb --students class.csv --secret key -o sent")
    grade = "homework grade sent --secret key --unsandboxed --workers 1 -o a.csv"
    assert call(f"{grade} --students class.csv").exit_code == 0
    assert call(grade).exit_code == 0
    assert "a course's secret" in call("play raft.scenario --no-open -o key").stderr
    for name in ("key", "class.csv", "mine.ipynb", "sent/ada/mine.ipynb"):
        Path(name).write_text("changed since")
        for flag in ("", "--force"):
            message = call(f"homework report a.csv -o {name} {flag}").stderr
            assert "never replaced" in message
            assert "--force" not in message
        assert Path(name).read_text() == "changed since"


@pytest.mark.usefixtures("course")
def test_replacing_the_output_of_other_work_is_noted() -> None:
    """One line names the files and their source. The same input under another spelling is not
    other work.
    """
    shutil.copytree("grades.results", "b.results")
    shutil.copy("grades.csv", "b.csv")
    assert "replaced" not in call("homework manual set b.csv ada q1 1 --why unclear").stderr
    for line, flags, name in (
        ("feedback", "", "feedback/ada.html"),
        ("export canvas", "--open-as-zero", "canvas.csv"),
    ):
        assert "replaced" not in call(f"homework {line} grades.csv {flags}").stderr
        answer = call(f"homework {line} b.csv {flags}")
        assert answer.exit_code == 0
        assert f"replaced {name}, made by `k8sedu homework {line} grades.csv`" in answer.stderr
    assert "replaced" not in call("homework feedback ./b.csv --language zh").stderr
    assert " more, made by" in call("homework feedback grades.csv").stderr
    call("homework report b.csv -o out")
    assert "by `k8sedu homework report b.csv`" in call("homework similarity b.csv -o out").stderr


@pytest.mark.usefixtures("course")
def test_collect_suggests_a_free_name() -> None:
    """A data file may have the assignment's name. Its own table is suggested again."""
    Path("raft.csv").write_text("day,mm\n")
    assert call("homework collect submissions -o one").stdout.endswith(" -o raft-grades.csv\n")
    shutil.copytree("grades.results", "raft.results")
    shutil.copy("grades.csv", "raft.csv")
    assert call("homework collect submissions -o two").stdout.endswith(" -o raft.csv\n")


@pytest.mark.usefixtures("course")
def test_an_older_export_is_told_from_a_download() -> None:
    """Without a checksum, an export is recognized after a mark has changed; a table with the same
    header but other content is not.
    """
    export = f"homework export canvas {GRADED}"
    call(export)
    first = Path("canvas.csv").read_text()
    call("homework manual set grades.csv ada q1 1 --why unclear")
    shutil.rmtree("../home")
    Path("canvas.csv").write_text(first.replace("57.5", "33.25"))
    assert "--force" in call(export).stderr
    Path("canvas.csv").write_text(first)
    assert call(export).exit_code == 0
    assert Path("canvas.csv").read_text() == first.replace("57.5", "54.5")


@pytest.mark.usefixtures("course")
def test_a_column_added_to_the_grades_is_kept() -> None:
    """The edited table gets another name."""
    call("homework manual set grades.csv ada q1 1 --why unclear")
    mine = Path("grades.csv").read_text().replace("notes\n", "notes,my remarks\n")
    Path("grades.csv").write_text(mine)
    assert "now grades.1.csv" in call("homework manual set grades.csv ada q1 2 --why more").stderr
    assert Path("grades.1.csv").read_text() == mine


@pytest.mark.usefixtures("course")
def test_archives_and_workbooks_are_recognized_without_a_checksum() -> None:
    """Moodle's download of the submissions has the same names as the archives for upload."""
    store, loaded = Store(Path("grades.results")), load(Path("instructor/raft.ipynb"))
    archive, folder = Path("a.zip"), "Ada_1_assignsubmission_file"
    ada = [Student("ada", others={"Moodle": "1"})]
    for platform, name in (("moodle", f"{folder}/feedback.html"), ("canvas", "ada_1_2_a.ipynb")):
        list(sending.write(archive, platform, loaded, store.latest(), {"ada": name}))
        assert own_files.FEEDBACK_ARCHIVE.has_form(archive.read_bytes())
    for files in ({}, {"data.csv": b"1"}):
        sending.hand_out(archive, [Path("release/ada/raft.ipynb")], ada, files)
        assert own_files.NOTEBOOKS_ARCHIVE.has_form(archive.read_bytes())
    with zipfile.ZipFile(archive, "w") as download:
        download.write(next(Path("submissions/ada").rglob("*.ipynb")), f"{folder}/raft.ipynb")
    assert not own_files.NOTEBOOKS_ARCHIVE.has_form(archive.read_bytes())
    assert not own_files.FEEDBACK_ARCHIVE.has_form(archive.read_bytes())
    write_table(Path("a.xlsx"), Path("grades.csv").read_text())
    assert own_files.GRADES.has_form(Path("a.xlsx").read_bytes())


@pytest.mark.usefixtures("course")
def test_the_autograder_is_private() -> None:
    """It contains the course's secret."""
    assert call(f"homework export gradescope-autograder {GRADED}").exit_code == 0
    assert Path("autograder.zip").stat().st_mode & 0o077 == 0


def test_a_forgotten_name_does_not_swallow_the_next_option(tmp_path, monkeypatch) -> None:
    """An option such as --pdf looks like a switch."""
    monkeypatch.chdir(tmp_path)
    result = CliRunner().invoke(main, ["slides", "raft", "--pdf", "--pptx"])
    assert result.exit_code == 2
    assert "got the option --pptx" in result.output
    assert not list(tmp_path.iterdir())
