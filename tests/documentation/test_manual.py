"""Tests for the manual that `make docs` builds: its gallery, its reference, and the site."""

import inspect
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

import click
import pytest
from generator import api, commands, gallery, markdown, reference
from support.taught_names import names_in, teaching_texts

from k8sedu.sim.kinds import Kinds
from k8sedu.sim.vocabulary import vocabulary_of
from k8sedu.trace.step_kinds import KINDS
from k8sedu.trace.verbs import TABLES, package_of, verbs_of

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs"
PICTURE = re.compile(r"\b(Player|Explorer|Axes|Figure|Picture)\b")
"""Matches the result of a function that returns an animation, a lab, a chart or a diagram."""


def read_reference(page: str) -> str:
    """Return a page of the reference as a checkout has it."""
    return (reference.FOLDER / page).read_text(encoding="utf-8")


def public_views() -> dict[str, Any]:
    """Return every public lab, and every function of a `views` module that returns a picture."""
    return {
        f"{path}.{name}": value
        for path in api.modules()
        for name, value in api.members(path).items()
        if inspect.isfunction(value)
        if name != "play" or "workload" in path  # the others repeat the verb of that name
        if re.search(r"(^|_)lab$", name)
        or (
            path.endswith(".views")
            and PICTURE.search(str(inspect.signature(value)).split("->")[-1])
        )
    }


def views_behind_verbs() -> Iterator[tuple[Any, bool]]:
    """Yield each function behind `play` and `plot`, and whether an example asks for its view."""
    codes = [example.code for example in gallery.examples()]
    for system in sorted(TABLES.keys() - {"mesos.drf"}):  # only the Mesos lab makes such a run
        model = package_of(system).rpartition(".")[2].replace("proxy", "service")
        text = "".join(code for code in codes if f"{model}." in code)
        for name, view in verbs_of(system).views.items():
            for verb, path in (("play", view.animation), ("plot", view.chart)):
                if path:
                    yield resolve_name(path), f'.{verb}("{name}"' in text


def test_every_public_view_is_in_the_gallery() -> None:
    """A new animation, lab or chart needs an example in docs/gallery/."""
    shown = {example.function()[1] for example in gallery.examples()}
    views = public_views()
    assert {"k8sedu.raft.views.figure_8", "k8sedu.etcd.lease_lab"} <= views.keys()
    for view, is_shown in views_behind_verbs():
        views[f"{view.__module__}.{view.__name__}"] = view
        if is_shown:
            shown.add(view)
    assert [name for name, view in views.items() if view not in shown] == []


def test_everything_that_we_teach_is_in_the_reference() -> None:
    """Users copy imports from docs, lessons and assignments, so each is part of the API."""
    listed = {
        (module, name) for path, module in api.modules().items() for name in api.members(path)
    }
    missing = {
        f"{path} {name} ({file.name})"
        for file, text in teaching_texts(ROOT)
        for path, name in names_in(text)
        if (sys.modules[path], name) not in listed
        if not inspect.ismodule(getattr(sys.modules[path], name))
    }
    assert not missing, "use public names, or add these to docs/reference/api/further-names.txt"


def test_every_example_is_found() -> None:
    """No page and no block of Python is left out, and each example has its own files."""
    assert {page.stem for page in gallery.FOLDER.glob("*.md")} == {"index", *gallery.PAGES}
    blocks = sum(gallery.source(page).count("```python") for page in gallery.PAGES)
    assert len({example.name for example in gallery.examples()}) == blocks


@pytest.mark.parametrize("example", gallery.examples(), ids=lambda example: example.name)
def test_an_example_makes_its_picture(example: gallery.Example) -> None:
    """The lines run by themselves, and end with something that the gallery can draw."""
    assert callable(gallery.drawing(example.run(), example.still))


def test_an_example_must_end_with_a_picture() -> None:
    """A table or a misspelled step does not pass for a picture."""
    from k8sedu import raft

    run = raft.simulate(duration_ms=10)
    with pytest.raises(TypeError, match="cannot draw a DataFrame"):
        gallery.drawing(run.to_dataframe(), None)
    with pytest.raises(ValueError, match="no step 'become_leadr'"):
        gallery.drawing(run.play(), "become_leadr")


def test_every_figure_is_linked() -> None:
    """Each file in figures/ can be found from a page."""
    pages = [*ROOT.glob("*.md"), *DOCS.rglob("*.md")]
    text = "".join(page.read_text(encoding="utf-8") for page in pages)
    figures = (path.name for path in (ROOT / "figures").glob("*.svg"))
    assert [name for name in figures if f"figures/{name}" not in text] == []


def test_the_stored_reference_is_current() -> None:
    """A checkout lists today's commands, faults, formats, steps and figures without a build."""
    for page in reference.PAGES:
        lines = reference.current_text(page).splitlines()
        assert page.read_text(encoding="utf-8").splitlines() == lines, "run `make reference`"


def test_a_block_without_an_end_is_refused(tmp_path: Path) -> None:
    """The prose before the next block is not mistaken for generated text and replaced."""
    page = tmp_path / "page.md"
    marker = "<!-- make reference: forms etcd.commands:FORMS -->"
    page.write_text(f"{marker}\nProse.\n{marker}\n<!-- end -->\n", encoding="utf-8")
    with pytest.raises(ValueError, match="block without"):
        reference.current_text(page)


def test_every_fault_is_in_the_reference() -> None:
    """Each fault of each system has its line and says what happens."""
    from k8sedu.cli.runs import SYSTEMS
    from k8sedu.kube.sim.faults import FAULTS

    rows = read_reference("faults.md").replace(r"\|", "|")
    vocabularies = [FAULTS, *map(vocabulary_of, SYSTEMS)]
    kinds = [kind for each in vocabularies if isinstance(each, Kinds) for kind in each]
    assert [kind.name for kind in kinds if not kind.meaning] == []
    lines = {kind.usage().replace("at MS", "at TIME", 1) for kind in kinds}
    assert [line for line in lines if f"| `{line}` |" not in rows] == []


def test_every_option_is_in_the_reference() -> None:
    """Each command has a section, with each of its options."""
    sections = dict(
        section.split("\n", 1) for section in re.split(r"\n##+ ", read_reference("commands.md"))
    )
    assert "k8sedu homework grade" in sections
    for context in commands.contexts():
        options = (one for one in context.command.params if isinstance(one, click.Option))
        names = [name for option in options if not option.hidden for name in option.opts]
        assert [name for name in names if name not in sections[context.command_path]] == []


def test_every_kind_of_step_is_in_the_reference() -> None:
    """Each known kind is named, and a common one has its caption and its fields."""
    page = read_reference("steps.md")
    assert [kind for kinds in KINDS.values() for kind in kinds if f"`{kind}`" not in page] == []
    assert re.search(r"\| `become_leader` \| .* becomes leader .*Fields: .*`term`", page)


def test_a_docstring_becomes_markdown() -> None:
    """Arguments become a list, examples become code, and `<name>` is not taken for HTML."""
    text = (
        "Run <name>.\n\n    at 5 crash\n\nArgs:\n    size: how many\n        servers.\n\n>>> 1\n1"
    )
    assert markdown.docstring(text).split() == [
        *("Run", r"\<name>.", "````text", "at", "5", "crash", "````"),
        *("**Arguments**", "-", "`size`:", "how", "many", "servers."),
        *("````pycon", ">>>", "1", "1", "````"),
    ]


def build(site: Path, *options: str) -> None:
    """Build the manual as `make docs` does, with warnings as errors."""
    pytest.importorskip("myst_parser", reason="the extra `docs` is not installed")
    call = [sys.executable, "-m", "sphinx", "--fail-on-warning", "--quiet", *options, DOCS, site]
    done = subprocess.run(call, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 0, done.stderr


def test_the_manual_has_no_warning(tmp_path: Path) -> None:
    """Every page is in the navigation, every link resolves, and every docstring can be read."""
    build(tmp_path, "--builder=dummy", "--define=gallery_pictures=0")


@pytest.mark.nightly
def test_the_site_is_complete(tmp_path: Path) -> None:
    """Every picture, script and link of the built site is one of its own files."""
    build(tmp_path)
    pages = [page for page in tmp_path.rglob("*.html") if page.parent.name != "pictures"]
    for page in pages:
        text = page.read_text(encoding="utf-8")
        loaded = re.findall(r'<(?:img|script|link)\b[^>]* (?:src|href)="([^"#?]+)', text)
        linked = re.findall(r'<a\b[^>]* href="(?!https?:|mailto:)([^"#?]+)', text)
        assert [path for path in loaded + linked if not (page.parent / path).exists()] == [], page
    assert "url=guides/animations.html" in (tmp_path / "films.html").read_text(encoding="utf-8")
    cards = (tmp_path / "gallery" / "index.html").read_text(encoding="utf-8")
    for name, heading in re.findall(r'<a href="(\w+\.html)#([\w-]+)"><img', cards):
        assert f'id="{heading}"' in (tmp_path / "gallery" / name).read_text(encoding="utf-8")
    assert len(list(tmp_path.glob("gallery/pictures/*.svg"))) == 2 * len(gallery.examples())
