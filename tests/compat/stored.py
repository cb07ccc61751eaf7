"""The folders of the releases, and the expected results next to the files: `expected.json` maps a
file's path to its result.
"""

import json
from pathlib import Path
from typing import Any, NamedTuple

from k8sedu.own_releases import rank_release

HERE = Path(__file__).parent
FOLDERS = sorted(
    (path for path in HERE.iterdir() if path.name[:1].isdigit()),
    key=lambda path: rank_release(path.name),
)
RELEASES = [folder for folder in FOLDERS if (folder / "editions.txt").is_file()]
"""The folders without that of the coming release, which has only its new formats so far."""
REQUESTED: set[Path] = set()
"""All files that tests have asked for; see `test_folders.py`."""


def stored(pattern: str) -> list[Path]:
    """Return the files of all releases that match, such as `traces/*`."""
    files = sorted(path for release in FOLDERS for path in release.glob(pattern))
    REQUESTED.update(files)
    return files


def name_of(path: Path) -> str:
    """Return a file's name for the ID of a test: `0.1.0/traces/raft.jsonl`."""
    return path.relative_to(HERE).as_posix()


def read_digests(release: str) -> dict[str, str]:
    """Return the SHA-256 of each assignment and file of variants that a release shipped."""
    text = (HERE / release / "editions.txt").read_text(encoding="utf-8")
    return {file: digest for digest, file in map(str.split, text.splitlines())}


class Answers(NamedTuple):
    """Compares current results with those of the release; with `--accept`, the current result is
    stored instead.
    """

    accept: bool

    def compare(self, path: Path, answer: Any) -> None:
        """Compare the result for a file with that of its release.

        Raises:
            AssertionError: it has changed.
        """
        release, _, name = name_of(path).partition("/")
        file = HERE / release / "expected.json"
        expected = json.loads(file.read_text(encoding="utf-8")) if file.is_file() else {}
        met = json.loads(json.dumps(answer))
        if self.accept:
            expected = dict(sorted({**expected, name: met}.items()))
            file.write_text(
                json.dumps(expected, indent=1, ensure_ascii=False) + "\n", encoding="utf-8"
            )
        assert name in expected, (
            f"{file} has no answer for {name}: look at today's answer, {met}, and write it with"
            " --accept"
        )
        assert met == expected[name], (
            f"{name_of(path)} no longer gives what {release} gave; if that is meant, see"
            " tests/compat/README.md"
        )
