"""Keep the current edition of a lesson before it is rewritten.

`k8sedu lab` never replaces a notebook that a student has edited. Such a notebook needs the source
of its own edition for its steps, and the extension needs its cells to recognize it.
A notebook names its edition in `lessons.begin`. The default edition is 1.
"""

import argparse
import json

from k8sedu.course import source
from k8sedu.course.reader.launch import known_cells
from k8sedu.host.files import write_whole
from k8sedu.publishing.generate import notebook_path


def keep_edition(name: str) -> None:
    """Store a lesson's source and each language's code cells. This increments its edition."""
    lesson = source.read_lesson_source(name)
    paths = (notebook_path(lesson, language) for language in lesson.languages)
    cells = [known_cells(json.loads(path.read_bytes())["cells"]) for path in paths]
    folder = source.EARLIER_EDITIONS_FOLDER / str(lesson.edition)
    folder.mkdir(exist_ok=True)
    write_whole(folder / f"{name}.json", json.dumps(cells) + "\n")
    write_whole(folder / f"{name}.md", lesson.path.read_bytes())


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description="Keep a lesson's edition before a rewrite.")
    parser.add_argument("name", metavar="NAME", choices=source.names(), help="a lesson")
    keep_edition(parser.parse_args().name)
