"""Tests for what is published: no animation, lab, page or deck has the value of a Secret."""

import base64
import gzip
import json
import os
import re
import zipfile
from contextlib import suppress
from html import unescape
from pathlib import Path

import pytest

from k8sedu import compare, kube
from k8sedu.slides.build import DeckOptions, render_notebook_deck
from k8sedu.slides.lessons.running import run_for_deck
from k8sedu.slides.live.labs import connect_labs
from k8sedu.slides.structure import deck_of
from k8sedu.stage.browser.masking import find_masks, map_markup
from k8sedu.trace import Trace
from k8sedu.web.live.laboratories import PageLabs, open_from_recipe
from k8sedu.web.pages.page import Surroundings, page_of

MANIFEST = """\
apiVersion: v1
kind: Secret
metadata: {name: api}
stringData: {TOKEN: zq7manifest}
---
apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  containers:
  - {name: app, image: nginx, envFrom: [secretRef: {name: api}]}
"""
CREATE = "create secret generic db --from-literal=PASSWORD=zq7literal-that-no-headline-has-room-for"
SCRIPT = f"""\
at 1s {CREATE}
at 2s create secret docker-registry hub --docker-username=ann --docker-password zq7docker
at 3s get secret hub -o jsonpath={{.data}}
at 4s patch secret db -p '{{"stringData":{{"PASSWORD":"zq7patch"}}}}'
at 6s exec app -- printenv TOKEN
at 7s get secret api -o jsonpath={{.data.TOKEN}}
"""
VALUE = re.compile(r"zq7[a-z]")


def unpack(text: str) -> str:
    """Return a text together with all that is encoded or compressed in it."""
    parts = [text]
    for word in set(re.findall(r"[A-Za-z0-9+/]{12,}", text)):
        with suppress(ValueError, OSError, EOFError):
            data = base64.b64decode(
                word + "==" if len(word) % 4 > 1 else word[: len(word) // 4 * 4]
            )
            parts.append(
                unpack((gzip.decompress(data) if word.startswith("H4sI") else data).decode())
            )
    return "\n".join(parts)


def assert_masked(text: str) -> None:
    """Assert that a text has masks, and none of the values."""
    everything = unpack(text)
    assert ("masked-" in everything, VALUE.findall(everything)) == (True, [])


@pytest.fixture(scope="module")
def run() -> Trace:
    """Return a run that gets its Secrets in four ways, and prints them."""
    return kube.simulate(MANIFEST, script=SCRIPT, duration="8s", nodes=1)


@pytest.mark.parametrize("name", ["a.html", "a.svg", "a.pptx"])
def test_a_saved_animation_is_masked(run: Trace, tmp_path: Path, name: str) -> None:
    """The animation in the notebook still shows what kubectl prints."""
    player = run.play()
    path = player.save(tmp_path / name)
    if name == "a.pptx":
        with zipfile.ZipFile(path) as deck:
            assert_masked("".join(deck.read(part).decode("latin-1") for part in deck.namelist()))
    else:
        assert_masked(path.read_text(encoding="utf-8"))
    assert "kubectl prints: zq7manifest" in player.captions().values()


def test_an_animation_made_from_others_is_masked(run: Trace) -> None:
    """It knows their runs."""
    assert_masked(run.play().short().to_html())
    assert_masked(run.play().edit(title="Secrets").to_html())
    assert_masked(compare({"a": run, "b": run.fork("at 7s get pods")}).play().to_html())


@pytest.mark.skipif(os.name != "posix", reason="Windows has no permission bits")
def test_a_saved_run_is_private(run: Trace, tmp_path: Path) -> None:
    """It keeps the values, so that it can be forked."""
    run.save(tmp_path / "run.jsonl")
    assert (tmp_path / "run.jsonl").stat().st_mode & 0o077 == 0
    assert Trace.load(tmp_path / "run.jsonl") == run


def test_a_lab_runs_with_its_masks() -> None:
    """The recipe of a saved lab is masked, and so is the one for a shared address."""
    lab = kube.lab(MANIFEST)
    lab.press("command", value=CREATE)
    part = map_markup(lab.page_part(beside=True), find_masks(lab).apply)
    assert_masked(part)
    opened = open_from_recipe(unescape(re.findall('data-recipe="([^"]*)', part)[0]))
    opened.press("command", value="exec app -- printenv TOKEN")
    assert opened.trace.where("answer")[-1].detail.lines == ("masked-1",)
    assert [line.outcome for line in opened.trace.script] == ["done"] * 3
    messages: list[str] = []
    PageLabs(messages.append)._send_to_page("0", "recipe", lab.recipe)
    (_, _, state), (_, _, own_recipe) = map(json.loads, messages)
    assert_masked(state["masked"][own_recipe])
    assert own_recipe == lab.recipe


def test_a_page_and_a_deck_are_masked(tmp_path: Path) -> None:
    """A value can be in the prose, in a variable or in a file. The labs still open."""
    (tmp_path / "app.yaml").write_text(MANIFEST)
    script = SCRIPT.replace("zq7docker", "VALUE")
    sources = [
        f"from k8sedu import compare, kube\npassword = 'zq7variable'\nscript = '''{script}'''",
        "run = kube.simulate('app.yaml', script=script.replace('VALUE', password), duration='8s')",
        "run.play()",
        "run.lab()",
        "print(run.script, run.where('answer')[-2].detail.lines)\nrun.to_dataframe()",
    ]
    cells = [{"cell_type": "code", "metadata": {}, "source": source} for source in sources]
    prose = "# Secrets\n```sh\nkubectl create secret generic a --from-literal=key=zq7prose\n```"
    cells.insert(0, {"cell_type": "markdown", "metadata": {}, "source": prose})
    path = tmp_path / "talk.ipynb"
    path.write_text(
        json.dumps({"nbformat": 4, "nbformat_minor": 4, "metadata": {}, "cells": cells})
    )
    notebook = run_for_deck(path, is_live=True)
    page, remarks = page_of(notebook, around=Surroundings(python="python.js"))
    assert_masked(page)
    assert remarks == []
    options = DeckOptions(html=tmp_path / "talk.html", measured=False, python="python.js")
    assert_masked(render_notebook_deck(notebook, options)[1])
    deck, remarks = connect_labs(deck_of(notebook))
    assert (
        len([block for slide in deck.slides for block in slide.blocks if block.lab]),
        remarks,
    ) == (2, [])
