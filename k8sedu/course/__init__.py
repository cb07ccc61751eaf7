"""The course: its lessons, their questions and tasks, and its figures.

Read in this order:

1. `syllabus`: the lessons and their order; `sources/` has their text, `steps/` their questions
2. `reader/`: opens the notebooks in JupyterLab; `k8sedu.publishing` generates them

`managers.compare` runs one workload under every cluster manager.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.course import managers as managers
    from k8sedu.course import sketch as sketch

attach(__name__)
