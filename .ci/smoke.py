"""Try an installed wheel as a new user would: the README's example, exports, and a grading.

Run this script with the Python that has the wheel, on any operating system. It works in a temporary
folder, and takes only the README and a tutorial from the checkout.
"""

import csv
import doctest
import json
import platform
import re
import subprocess
import sys
import sysconfig
import tempfile
from contextlib import chdir
from pathlib import Path

from PIL import Image

import k8sedu

CHECKOUT = Path(__file__).resolve().parent.parent


def python_blocks(page: str) -> list[str]:
    """Return the Python examples of a Markdown file in the checkout."""
    text = (CHECKOUT / page).read_text(encoding="utf-8")
    return re.findall(r"^```python\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def run_k8sedu(arguments: str) -> None:
    """Run the command that the wheel has installed."""
    program = Path(sysconfig.get_path("scripts")) / "k8sedu"
    subprocess.run([program, *arguments.split()], check=True, timeout=900)


def check_readme() -> None:
    """Check that the README's example prints what it shows."""
    text = "\n".join(python_blocks("README.md"))
    example = doctest.DocTestParser().get_doctest(text, {}, "README.md", None, 0)
    result = doctest.DocTestRunner().run(example)
    assert result.attempted, "the README has no example"
    assert not result.failed, "the README's example fails"


def check_exports() -> None:
    """Export a short election as a GIF that moves, and as a PDF."""
    animation = k8sedu.raft.simulate(size=3, seed=7, duration="300ms").play()
    with Image.open(animation.save("election.gif")) as gif:
        assert gif.n_frames > 1
    assert animation.save("election.pdf").read_bytes().startswith(b"%PDF")


def check_grading() -> None:
    """Follow the teaching assistant's tutorial: Ada attempts one question, and Bob none."""
    Path("class.csv").write_text("student,name\nada,Ada\nbob,Bob\n", encoding="utf-8")
    run_k8sedu("homework release core --students class.csv -o release")
    path = Path("release/ada/core.ipynb")
    notebook = json.loads(path.read_text(encoding="utf-8"))
    (answer,) = (
        cell for cell in notebook["cells"] if "def winning_side(" in "".join(cell["source"])
    )
    answer["source"] = python_blocks("docs/tutorials/assistant.md")[0]
    path.write_text(json.dumps(notebook), encoding="utf-8")
    run_k8sedu("homework grade release --students class.csv -o core.csv")
    with Path("core.csv").open(encoding="utf-8-sig", newline="") as file:
        points = {row["student"]: float(row["points"]) for row in csv.DictReader(file)}
    assert points == {"ada": 3, "bob": 0}, points


def main() -> None:
    """Run all checks in a folder with a space in its name, as many home folders have."""
    if Path(k8sedu.__file__).resolve().parent == CHECKOUT / "k8sedu":
        sys.exit("This Python imports k8sedu from the checkout; install the wheel instead.")
    with tempfile.TemporaryDirectory(prefix="my course ") as folder, chdir(folder):
        check_readme()
        check_exports()
        check_grading()
    sys.stdout.write(f"The wheel works with Python {platform.python_version()}.\n")


if __name__ == "__main__":
    main()
