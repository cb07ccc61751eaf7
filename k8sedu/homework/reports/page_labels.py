"""Label a feedback page with the submission that it grades, so that it is returned for no other."""

import json
import re
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from html import escape, unescape
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.homework.assignment import companion_files
from k8sedu.homework.assignment import notebook as nb

if TYPE_CHECKING:
    from k8sedu.homework.marking.results import Result

_TAG = '<meta name="k8sedu-submission" content="{}">'


class Label(NamedTuple):
    """The submission behind a feedback page."""

    digest: str
    """The SHA-256 of the notebook with the files that the student added."""
    given_files: Sequence[str]
    """The files that came with the assignment, which the digest leaves out."""
    submitted: str
    group: Sequence[str]
    refused_files: Sequence[str] = ()
    """The digests of the files that did not displace the notebook."""

    def describes(self, folder: Path, submitted: datetime | None) -> bool:
        """Return True if the graded submission is the one in this folder, from this time."""
        if self.submitted and datetime.fromisoformat(self.submitted) == submitted:
            return True
        # `grade --handed-in` replaces the time, so that only the content identifies the submission.
        for path in folder.rglob("*.ipynb"):
            with suppress(K8sEduError, OSError):
                content = companion_files.read(
                    path, others=companion_files.find_added_files(path.parent, self.given_files)
                )
                if nb.digest_of(content) in (self.digest, *self.refused_files):
                    return True
        return False


def label_tag(assignment: nb.Notebook, result: Result, refused_files: Sequence[str] = ()) -> str:
    """Return the HTML tag that labels the page of a result."""
    given_files = sorted(companion_files.files_of(assignment))
    label = Label(result.submission, given_files, result.submitted, result.group, refused_files)
    return _TAG.format(escape(json.dumps(label._asdict())))


def read_label(page: Path) -> Label | None:
    """Return the label of a page. A stored page may have none."""
    match = re.search(_TAG.format('([^"]*)'), page.read_text(encoding="utf-8", errors="replace"))
    return Label(**json.loads(unescape(match[1]))) if match else None
