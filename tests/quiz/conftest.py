"""A small quiz for the tests of the writers."""

from dataclasses import replace

import pytest
from support.needs import DRAWN_LANGUAGES

from k8sedu import quiz
from k8sedu.quiz.edition import Edition


@pytest.fixture(params=DRAWN_LANGUAGES)
def edition(request: pytest.FixtureRequest) -> Edition:
    """Return two variants in each language. The second one has text that looks like markup."""
    made = quiz.make("rollouts", variants=2, seed=987_654_321_987).edition(request.param)
    first, second = made.variants
    return made._replace(variants=(first, replace(second, listing='<b>a & "$b$"</b> ]]>')))
