"""Each notebook is graded by its own edition, and scaled to the class's maximum."""

import pytest

from k8sedu.homework.marking.marking import Task
from k8sedu.homework.marking.own_edition import Editions, scale_to
from k8sedu.homework.marking.results import HandMark, Late
from k8sedu.homework.submissions.owners import Owner
from tests.homework.conftest import from_text, hand_in
from tests.homework.record.course import TEXT
from tests.homework.record.sample_facts import make_result


@pytest.mark.parametrize(("total", "points"), [(28, 7), (14, 4), (7, 2.5)])
def test_scaling_keeps_the_penalty_and_the_bonus(total, points):
    """Half of 6 of 14 points are scaled, and the bonus of 1 is not."""
    scaled = scale_to(make_result(late=Late(60, 0.5), bonus=HandMark(1, "talk")), total)
    assert (scaled.points, scaled.max) == (points, total)
    assert scaled.bonus.why.startswith("talk")


def test_the_questions_decide_the_edition_and_not_the_metadata():
    """The grader hears of other checks, and of metadata that names another edition."""
    usual = from_text(TEXT.replace("SIZE", "4"))
    other = from_text(TEXT.replace("SIZE", "5"))
    editions = Editions([usual.notebook, other.notebook])
    for received, declared, flags in (
        (usual, usual, 0),
        (usual, other, 1),
        (other, other, 1),
        (other, usual, 2),
    ):
        content = hand_in(received, {}).content.replace(
            received.edition.encode(), declared.edition.encode()
        )
        task = Task("own.ipynb", b"", "ada", content, owner=Owner(edition=declared.edition))
        assigned = editions.assign(task, usual)
        assert (assigned.edition, len(assigned.remarks)) == (received.edition, flags)
    results = [make_result(edition=edition.edition) for edition in (usual, other, other)]
    results += [make_result(edition=usual.edition, status="missing")] * 2
    assert editions.most_common(usual, [], results).edition == other.edition
