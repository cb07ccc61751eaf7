"""Each core lesson opens with the journey, and with its own station lit."""

import base64
import re

import pytest

from k8sedu.course import lesson_cells, source
from k8sedu.course.journey_strip import add_strip, remove_strip
from k8sedu.course.syllabus import CORE_SUBJECTS


@pytest.mark.parametrize(("language", "scheduler"), [("en", "scheduler"), ("zh", "调度器")])
def test_the_stations_follow_the_core_path(language: str, scheduler: str) -> None:
    """The alternative text names the station that the picture lights."""
    stations = []
    for name in CORE_SUBJECTS:
        title = lesson_cells.cells(source.read_lesson_source(name), language)[0]["source"]
        ((packed, alternative),) = re.findall(r'<img src="data:[^,]*,(.*)" alt="(.*)">', title)
        picture = base64.b64decode(packed).decode()
        (station,) = re.findall(r'class="lit">.*?>(\w+)</text>', picture)
        assert alternative[:-1].endswith(station)
        stations.append(station)
    assert stations == [*["etcd"] * 4, scheduler, scheduler, "Service"]


def test_electives_and_slides_have_no_strip() -> None:
    """Their text stays as its author wrote it."""
    text = "# Title\n\nOpening."
    assert add_strip(text, "paxos", "en") == text
    assert remove_strip(add_strip(text, "lease", "en")) == text
