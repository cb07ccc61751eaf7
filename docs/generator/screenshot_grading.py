"""Take the pictures of feedback and of an exam: `python docs/generator/screenshot_grading.py`.

They need a browser and poppler, so they are not among the reproducible `figures/`.
"""

import json
import re
import subprocess
from contextlib import chdir
from pathlib import Path

from k8sedu import quiz
from k8sedu.cli import main
from k8sedu.markup.browser import chromium, create_browser_folder

DOCS = Path(__file__).resolve().parent.parent
IMAGES = DOCS / "images"


def run_homework(line: str) -> None:
    """Run `k8sedu homework` with these arguments."""
    main(["homework", *line.split()], standalone_mode=False)


def save_feedback() -> None:
    """Grade the attempt from the tutorial, and save its feedback down to the table of checks."""
    tutorial = (DOCS / "tutorials" / "assistant.md").read_text("utf-8")
    (attempt,) = re.findall(r"```python\n(.*?)```", tutorial, re.DOTALL)
    run_homework("release core --student ada")
    path = Path("release/ada/core.ipynb")
    notebook = json.loads(path.read_text("utf-8"))
    cell = next(cell for cell in notebook["cells"] if "def winning_side" in "".join(cell["source"]))
    cell["source"] = attempt
    path.write_text(json.dumps(notebook), "utf-8")
    run_homework("grade release -o core.csv")
    run_homework("feedback core.csv")
    with chromium() as browser:
        page = browser.new_page(viewport={"width": 860, "height": 1200})
        page.goto(Path("feedback/ada.html").resolve().as_uri())
        top = page.evaluate("document.querySelector('#q1a').offsetTop") + 4
        bottom = page.evaluate("document.querySelector('.checks').getBoundingClientRect().bottom")
        page.screenshot(
            path=IMAGES / "feedback.png",
            clip={"x": 0, "y": top, "width": 860, "height": bottom - top + 12},
        )


def save_sheet() -> None:
    """Save the printed part of an exam sheet."""
    quiz.make("elections", variants=1, seed=1).save("sheet.pdf")
    crop = ["-r", "80", "-y", "24", "-H", "632"]
    subprocess.run(
        ["pdftoppm", "-png", "-singlefile", *crop, "sheet.pdf", IMAGES / "exam-sheet"], check=True
    )


if __name__ == "__main__":
    with create_browser_folder() as folder, chdir(folder):
        save_feedback()
        save_sheet()
