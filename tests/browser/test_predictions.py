"""Tests for predictions in a real JupyterLab: an answer is saved with the notebook and visible
without a kernel.
"""

import json
from collections.abc import Callable
from typing import Any

import pytest

from browser.chromium import Lab, Watched

pytestmark = pytest.mark.needs("chromium")

ASK = """from k8sedu.course import lessons
guess = lessons.predict("How long is there no leader?", ["1 ms", "100 ms", "10 s"])"""
COMPARE = 'guess.compare("126 ms")'
SLOW_MS = 60_000


def reopened(page: Any, lab: Lab, name: str) -> None:
    """Save the notebook, stop its kernel, and open it again, as on the next day."""
    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    page.wait_for_function(
        "() => !jupyterapp.shell.currentWidget.context.model.dirty", timeout=SLOW_MS
    )
    page.evaluate("() => [...jupyterapp.shell.widgets('main')].forEach((each) => each.dispose())")
    lab.end_kernels()
    page.reload()
    page.wait_for_function("() => window.jupyterapp?.restored", timeout=SLOW_MS)
    page.evaluate(
        "jupyterapp.restored.then(() => jupyterapp.commands.execute('docmanager:open', { path:"
        f" '{name}' }}))"
    )


def test_an_answer_is_saved_with_the_notebook(in_lab: Callable[..., Watched], lab: Lab) -> None:
    """After the notebook is saved and opened again without a kernel, the answer is below its
    question and next to the result.
    """
    page = in_lab("guess.ipynb", ASK, COMPARE, shows=".widget-radio-box label").page
    assert page.locator(".k8sedu-choices").locator("visible=true").count() == 0, (
        "the control shows the choices"
    )
    page.locator("label").filter(has_text="100 ms").click()
    page.get_by_text("You predicted").nth(1).wait_for(timeout=SLOW_MS)
    reopened(page, lab, "guess.ipynb")
    page.get_by_text("You predicted: 100 ms").nth(1).wait_for(timeout=SLOW_MS)
    assert page.get_by_text("What happened: 126 ms").count() == 1
    page.locator(".k8sedu-choices").wait_for(timeout=SLOW_MS)
    assert page.get_by_text("model not found").locator("visible=true").count() == 0
    assert json.loads((lab.folder / ".k8sedu-predictions.json").read_text()) == {
        "How long is there no leader?": "100 ms"
    }
