"""Exam questions in many variants, with figures and an answer key: `k8sedu quiz`.

Read in this order:

1. `model`: topics, variants, questions and choices
2. `topics`: one module for each topic; the models compute the answers
3. `variants`, `balance`, `exam`: drawing different variants from a seed, and saving them
4. `edition`: the variants in one language, as the writers get them; `former_words`: the wording
   of sheets that earlier releases printed
5. `typesetting`, `sheets`: PDF; `markup`, `moodle`, `qti`: Moodle and Canvas
6. `coverage`: how many variants an existing file has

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
