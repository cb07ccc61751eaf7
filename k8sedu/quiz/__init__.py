"""Exam questions in many variants, with figures and an answer key: `k8sedu quiz`.

Read in this order:

1. `model`: topics, variants, questions and choices
2. `topics`: one module for each topic; the models compute the answers
3. `seeds`, `variants`, `balance`, `exam`: drawing different variants from a seed, and saving them
4. `edition`: the variants in one language, as the writers get them; `sheet_codes`: their codes
5. `typesetting`, `sheets`: PDF; `markup`, `moodle`, `qti`: Moodle and Canvas
6. `replacing`: which existing files a new one may replace

>>> from k8sedu import quiz
>>> quiz.make("autoscaling", variants=2)
<Quiz on autoscaling, 2 variants>
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.quiz.exam import Quiz as Quiz
    from k8sedu.quiz.exam import make as make
    from k8sedu.quiz.variants import TOPICS as TOPICS

attach(__name__)
