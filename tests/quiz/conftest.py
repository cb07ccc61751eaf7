"""A small quiz for the tests of the writers."""

from __future__ import annotations

from dataclasses import replace

import pytest

from k8sedu import quiz
from k8sedu.language import LANGUAGES
from k8sedu.quiz.edition import Edition
from k8sedu.stage.charts import installed_cjk_font


@pytest.fixture(params=LANGUAGES)
def edition(request: pytest.FixtureRequest) -> Edition:
    """Return two variants in each language. The second one has text that looks like markup."""
    if request.param == "zh" and installed_cjk_font() is None:
        pytest.skip("needs a Chinese font")
    made = quiz.make("rollouts", variants=2, seed=987_654_321_987).edition(request.param)
    first, second = made.variants
    return made._replace(variants=(first, replace(second, listing='<b>a & "$b$"</b> ]]>')))
