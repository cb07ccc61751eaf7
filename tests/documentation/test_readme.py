"""Tests for README and docs/: their code runs, their links and commands exist, and a package index
shows the whole page.
"""

import doctest
import pkgutil
import re
import runpy
import shlex
import tomllib
from pathlib import Path

import click
import pytest
import yaml

from k8sedu import __version__, kube
from k8sedu.cli import main
from k8sedu.course.lesson_list import named
from k8sedu.course.syllabus import HOMEWORK

ROOT = Path(__file__).parents[2]
README = ROOT / "README.md"
CHINESE_README = ROOT / "README.zh.md"
DOCS = [
    page
    for page in sorted((ROOT / "docs").rglob("*.md"))
    if page.parent.name != "gallery" and "<!-- make " not in page.read_text(encoding="utf-8")
]
"""The handwritten pages. test_manual.py tests the gallery and the generated pages."""
BLOCK = re.compile(r"^(`{3,})(\w*)\n(.*?)^\1", re.DOTALL | re.MULTILINE)
"""A block of code. With a longer fence, it may contain other blocks."""
BLOCKS = [
    (page, language, text)
    for page in (README, CHINESE_README, *DOCS)
    for _, language, text in BLOCK.findall(page.read_text(encoding="utf-8"))
]
CALLS = sorted(
    {
        line.partition(" # ")[0].strip()
        for _, _, text in BLOCKS
        for line in text.splitlines()
        if line.startswith("k8sedu ")
    }
)


CLUSTER = (ROOT / "docs" / "guides" / "cluster.md").read_text(encoding="utf-8")
STARTERS = re.findall(r"^\|.*\| `at \d.*", CLUSTER, re.MULTILINE)


def every(blocks: list[tuple[Path, str, str]]) -> pytest.MarkDecorator:
    """Run a test for each of these blocks, named by its page."""
    return pytest.mark.parametrize(
        "text", [pytest.param(text, id=page.name) for page, _, text in blocks]
    )


@pytest.mark.parametrize("page", [README, CHINESE_README], ids=lambda page: page.name)
def test_the_ten_lines_run(page: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The example in the README gives the shown output, and saves its animation."""
    monkeypatch.chdir(tmp_path)
    flags = doctest.NORMALIZE_WHITESPACE | doctest.ELLIPSIS
    outcome = doctest.testfile(
        str(page), module_relative=False, optionflags=flags, encoding="utf-8"
    )
    assert outcome == (0, 7)
    assert (tmp_path / "election.html").exists()


@every([block for block in BLOCKS if block[1] == "python" and ">>>" not in block[2]])
def test_longer_examples_run(text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A block of Python can be pasted into a notebook."""
    monkeypatch.chdir(tmp_path)
    exec(compile(text, "docs", "exec"), {})


@every([block for block in BLOCKS if block[2].startswith("system ")])
def test_scenarios_can_be_read(text: str, tmp_path: Path) -> None:
    """A scenario on a page is valid, with its faults."""
    from k8sedu.sim import scenario

    (tmp_path / "page.scenario").write_text(text)
    assert len(scenario.read(tmp_path / "page.scenario").faults) == text.count("\nat ")


@every([block for block in BLOCKS if block[2].startswith("machine ")])
def test_workloads_can_be_read(text: str) -> None:
    """A workload on a page is valid in every line."""
    from k8sedu.workload.readers import plain

    reading = plain.parse(text.splitlines())
    assert (reading.bad, len(reading.workload.jobs)) == ((), text.count("\njob "))


@pytest.mark.parametrize(
    "page",
    [README, CHINESE_README, ROOT / "CONTRIBUTING.md", ROOT / "CHANGELOG.md", *DOCS],
    ids=lambda page: page.name,
)
def test_links_lead_somewhere(page: Path) -> None:
    """Every link inside the project leads to an existing file and heading."""
    # A link in code is only an example.
    prose = re.sub(r"`[^`]+`", "", BLOCK.sub("", page.read_text(encoding="utf-8")))
    links = [link for link in re.findall(r"\]\(([^)]+)\)", prose) if "://" not in link]
    assert [link for link in links if not leads_somewhere(page, *link.partition("#")[::2])] == []


def leads_somewhere(page: Path, path: str, anchor: str) -> bool:
    """Return whether the file exists and has the heading, whose anchor is derived as on GitHub."""
    target = page.parent / path if path else page
    if not target.exists() or not anchor:
        return target.exists()
    headings = re.findall(r"^#+ (.+)", target.read_text(encoding="utf-8"), re.MULTILINE)
    return anchor in {
        re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings
    }


def test_every_page_is_in_the_index() -> None:
    """The manual's first page lists each page, and the README leads there."""
    index = ROOT / "docs" / "index.md"
    linked = re.findall(r"^- \[.*?\]\((.*?)\)", index.read_text(encoding="utf-8"), re.MULTILINE)
    assert set(DOCS) - {index.parent / path for path in linked} == {index}
    assert "(docs/index.md)" in README.read_text(encoding="utf-8")


@pytest.mark.parametrize("page", [README, CHINESE_README], ids=lambda page: page.name)
def test_headline_figures_come_from_the_accuracy_page(page: Path) -> None:
    """The README has no measured figure of its own, so it cannot become outdated alone."""
    headlines = re.findall(r"^- \*\*.*(?:\n  .*)*", page.read_text(encoding="utf-8"), re.MULTILINE)
    number = re.compile(r"\d+(?:[.,]\d+)*")
    measured = number.findall(
        (ROOT / "docs" / "reference" / "accuracy.md").read_text(encoding="utf-8")
    )
    assert len(headlines) == 4
    assert set(number.findall(" ".join(headlines))) <= set(measured)


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("README.md", 1_219),
        ("CONTRIBUTING.md", 1_200),
    ],
)
def test_a_page_stays_short(name: str, words: int) -> None:
    """Details belong in docs/upgrading.md, docs/architecture.md and the code."""
    assert len((ROOT / name).read_text(encoding="utf-8").split()) <= words


def test_the_chinese_readme_stays_short() -> None:
    """Chinese has no spaces between words, so its characters count."""
    assert len(CHINESE_README.read_text(encoding="utf-8")) <= 5_126


def test_the_changelog_begins_with_this_version() -> None:
    """The first section is that of `__version__`, and every earlier release has a date."""
    text = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
    newest, *earlier = re.findall(r"^## (.+)", text, re.MULTILINE)
    assert newest.split()[0] == __version__
    assert all(re.fullmatch(r"[\d.]+ \(\d{4}-\d\d-\d\d\)", heading) for heading in earlier)


@pytest.mark.parametrize("name", ["CONTRIBUTING.md", "docs/architecture.md"])
def test_files_named_for_contributors_exist(name: str) -> None:
    """A file's path starts at the repository or at the package. Placeholders have capitals."""
    text = (ROOT / name).read_text(encoding="utf-8")
    paths = re.findall(r"[` ]((?:[a-z_]+/)+[a-z_-]+\.[a-z]+)[` ]", text)
    assert paths
    for path in paths:
        assert (ROOT / path).exists() or (ROOT / "k8sedu" / path).exists(), path


def test_each_assignment_follows_its_lesson() -> None:
    """The homework guide lists every assignment, with the lesson of the syllabus."""
    text = (ROOT / "docs" / "guides" / "homework.md").read_text(encoding="utf-8")
    listed = dict(re.findall(r"^\| \[`(\w+)`\]\S+ \| \d+ \| (\d+) \|", text, re.MULTILINE))
    assert listed == {name: str(named(lesson).number) for lesson, name in HOMEWORK.items()}


def test_the_citation_agrees_with_the_package() -> None:
    """CITATION.cff has the package's version, authors, license and keywords."""
    citation = yaml.safe_load((ROOT / "CITATION.cff").read_text(encoding="utf-8"))
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    for key in ("authors", "license", "keywords"):
        assert citation[key] == project[key]
    assert citation["version"] == __version__


@pytest.mark.parametrize("row", STARTERS, ids=lambda row: row.split("|")[1].strip())
def test_the_lines_to_start_with_work(row: str) -> None:
    """Each row of the table in docs/guides/cluster.md finds what it needs in the first example."""
    lines = re.findall(r"`(at .*?)`", row)
    trace = kube.simulate(CLUSTER.split('"""')[1], commands=lines, frames=False)
    problems = [step.detail.problem for step in trace.where("answer") if step.detail.problem]
    # A drain that waits and an etcd without a quorum are the point of their rows.
    assert [text for text in problems if not re.search("disruption budget|timed out", text)] == []


@pytest.mark.parametrize("page", [README, *DOCS], ids=lambda page: page.name)
def test_a_cell_of_a_table_is_short(page: Path) -> None:
    """A cell has at most 40 words; longer text belongs below the table."""
    cells = [
        cell
        for line in page.read_text(encoding="utf-8").splitlines()
        if line.startswith("|")
        for cell in line.split("|")
    ]
    assert [cell for cell in cells if len(cell.split()) > 40] == []


def test_named_functions_exist() -> None:
    """The functions that the manual's tables name exist; `scheduler` means `kube.scheduler`."""
    pages = (
        (ROOT / "docs" / name).read_text(encoding="utf-8")
        for name in ("reference/models.md", "guides/labs.md")
    )
    cells = [
        line.split("|")[1] for page in pages for line in page.splitlines() if line.startswith("| `")
    ]
    names = [name for cell in cells for name in re.findall(r"`([a-z]\w*(?:\.\w+)+)", cell)]
    assert len(names) > 30
    for name in names:
        pkgutil.resolve_name("k8sedu." + re.sub(r"^scheduler\b", "kube.scheduler", name))


@pytest.mark.parametrize("line", CALLS)
def test_calls_are_understood(line: str) -> None:
    """Every call of k8sedu on a page uses an existing command and existing options."""
    command: click.Command = main
    words = shlex.split(line)[1:]
    while isinstance(command, click.Group):
        found = command.get_command(click.Context(command), words.pop(0))
        assert found is not None, f"there is no such command: {line}"
        command = found
    options = {spelling for parameter in command.params for spelling in parameter.opts}
    assert {word.partition("=")[0] for word in words if re.match(r"--?\w", word)} <= options


def test_make_targets_exist() -> None:
    """The two commands at the top of the README are targets of the Makefile."""
    targets = set(re.findall(r"^([a-z]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    assert (
        set(re.findall(r"^make (\w+)", README.read_text(encoding="utf-8"), re.MULTILINE))
        == {"lab", "test"}
        <= targets
    )


@pytest.mark.parametrize("repository", ["", "https://example.org/k8sedu"])
def test_a_package_index_shows_no_dead_link(repository: str) -> None:
    """On a package index, the project's files are missing, so the README begins with `pip install`,
    and every link and picture has a full address.
    """
    described = runpy.run_path(str(ROOT / "hatch_build.py"))["description"](
        README.read_text(encoding="utf-8"), repository
    )
    assert "pip install" in described
    assert "make lab" not in described
    assert [link for link in re.findall(r"\]\(([^)]+)\)", described) if "://" not in link] == []
    assert ("](https://example.org/k8sedu/raw/HEAD/figures/" in described) == bool(repository)
