"""`k8sedu lab` keeps the lesson that a student has changed, and brings the other one up to date."""

import contextlib
import shutil
import tempfile
from pathlib import Path

from click.testing import CliRunner

from k8sedu.cli import main
from k8sedu.course import lessons

with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
    copies = Path(shutil.copytree(Path(__file__).parent.parent / "student-folder", "k8sedu-notebooks"))
    print(int(CliRunner().invoke(main, ["lab", "--dry-run", "--no-browser"]).exit_code))
    print(any(b"My own note." in copy.read_bytes() for copy in copies.glob("*_observability.ipynb")))
    (copy,) = copies.glob("*_dns_and_ingress.ipynb")
    print(copy.read_bytes() == (lessons.home() / copy.name).read_bytes())
