"""The course: its syllabus, figures, slides and homework.

This is the top layer, the only one in which code may run a simulation and pass the trace to a view.

Read in this order:

1. `syllabus`: the lessons and their order; `sources/` has their text, `steps/` their questions
2. `figures/`: the pictures of the course, redrawn by one command
3. `pages/`: one notebook as HTML; `contents/`: its formulas, diagrams, charts and files
4. `slides/`: decks; `website/`: the whole course as a site; `live/`: Python in its pages
5. `homework/`: releasing and grading; `sandbox/`: where students' code runs

`managers.compare` runs one workload under every cluster manager, and `quiz.make` writes a quiz.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu import homework as homework
    from k8sedu import quiz as quiz
    from k8sedu.course import managers as managers
    from k8sedu.course import sketch as sketch

attach(__name__)
