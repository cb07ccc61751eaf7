"""Generate and check one lesson: `make lesson NAME=raft_election`.

The lesson runs once in each language, and its tasks are solved with their solutions. Then the rules
of tests/documentation/ and the lesson's own file in this folder are applied to it.
"""

import argparse
import sys
from pathlib import Path

import pytest

from k8sedu.publishing import generate

HERE = Path(__file__).parent
RULES = ("test_notebooks.py", "test_lesson_runs.py", "test_lesson_texts.py")


class OneLesson:
    """A pytest plugin that keeps only the tests of one lesson."""

    def __init__(self, name: str, *, slides: bool) -> None:
        self.name, self.slides = name, slides

    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Drop the other tests."""
        items[:] = filter(self._is_wanted, items)

    def _is_wanted(self, item: pytest.Item) -> bool:
        if not isinstance(item, pytest.Function) or item.path.parent.name == HERE.name:
            # A puzzle's margins over 100 seeds take many minutes.
            return not ("margin" in item.name and item.get_closest_marker("nightly"))
        if not hasattr(item, "callspec") or item.callspec.params.get("name") != self.name:
            return False
        # The lesson has just run, so only the slides are worth another run.
        return "ran" not in item.fixturenames and (
            self.slides or "browser" not in item.fixturenames
        )


def main() -> int:
    """Check the lesson that the command line names, and return the exit code."""
    parser = argparse.ArgumentParser(description="Generate and check one lesson.")
    parser.add_argument("name", help="the lesson, such as raft_election")
    parser.add_argument("--no-run", action="store_true", help="keep the stills, after a rewording")
    parser.add_argument("--slides", action="store_true", help="also check that the slides fit")
    options = parser.parse_args()
    problems = generate.update([options.name], runs=not options.no_run)
    if problems:
        sys.stderr.writelines(f"{line}\n" for line in problems)
        return 1
    files = [
        *(HERE.parent / "documentation" / name for name in RULES),
        *HERE.glob(f"test_{options.name}.py"),
    ]
    flags = ["-q", "--tb=short", "-m", "not bench", "-p", "no:cacheprovider"]
    plugin = OneLesson(options.name, slides=options.slides)
    return pytest.main([*flags, *map(str, files)], plugins=[plugin])


if __name__ == "__main__":
    sys.exit(main())
