"""Measure a core lesson that is saved after each of its labs has played for five minutes."""

from pathlib import Path

import nbformat
import pytest
from nbclient import NotebookClient
from timing.goals import Target

from k8sedu.course import source
from k8sedu.course.syllabus import CORE_LESSONS
from k8sedu.publishing import generate

pytestmark = pytest.mark.bench

IN_SMALL = None

MEBIBYTE = 2**20
PLAY_LABS = f"""
import sys
sys.path.append({str(Path(__file__).parents[1])!r})
from support.running_labs import measure_growth
print(measure_growth(list(globals().values()), seconds=300))
"""


@pytest.mark.parametrize("name", [lesson.name for lesson in CORE_LESSONS])
def test_a_saved_lesson_stays_small(expect, name, tmp_path):
    """A lab's output changes only when its cell runs again, so that is assumed."""

    def measure():
        notebook = nbformat.reads(generate.notebook(source.read_lesson_source(name), "en", {}), 4)
        notebook.cells.append(nbformat.v4.new_code_cell(PLAY_LABS))
        # JupyterLab does not save the state of widgets either.
        NotebookClient(notebook, store_widget_state=False).execute(cwd=tmp_path)
        growth = int(notebook.cells.pop().outputs[-1].text)
        return (len(nbformat.writes(notebook).encode()) + growth) / MEBIBYTE

    expect(measure, {f"the saved lesson {name} / 1 MiB": Target(goal=1, bound=1)})
