"""Run the cells of lessons beside their saved progress. Programs 05 and 06 share this file."""

import contextlib
import json
import shutil
import tempfile
from pathlib import Path
from unittest import mock

from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output

from k8sedu.course import lessons


def print_puzzles(labs):
    """Print what each notebook restores. `labs` maps a notebook to the variable of its puzzle's lab."""
    tasks, set_task = [], lessons.task

    def note_task(*arguments, **options):
        tasks.append(set_task(*arguments, **options))
        return tasks[-1]

    shell = InteractiveShell.instance()
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder), mock.patch.object(lessons, "task", note_task):
        shutil.copytree(Path(__file__).parent, folder, dirs_exist_ok=True)
        cells = json.loads(Path("cells.json").read_bytes())
        try:
            for notebook, name in labs.items():
                shell.reset()
                shell.user_ns["__session__"] = notebook
                for shell.k8sedu_cell_id, code in cells[notebook].items():
                    with capture_output():
                        shell.run_cell(code).raise_error()
                lab = shell.user_ns[name]
                verdict = lab.verdict
                print(notebook, "restored actions:", lab.kept, "design lines:", len(lab.design.lines))
                print("  solved:", tasks[-1].is_done, verdict.is_solved, "par:", verdict.meets_par, "cost:", verdict.cost and round(verdict.cost, 1))
                print("  trials:", [round(result.value) for result in verdict.results])
                lab.close()
        finally:
            InteractiveShell.clear_instance()
