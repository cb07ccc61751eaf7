"""The notes, sentence by sentence: the notes of a Kubernetes learner, checked against the models.

- `claims`: a sentence, the answer to it, and its run
- `managers`, `cluster`, `store`, `nodes`, `services`, `workloads`: the sentences, by heading
- `page`: all sentences as a page, in both languages; `k8sedu notes` prints it

>>> sum(len(chapter.claims) for chapter in CHAPTERS) > 70
True
"""

from k8sedu.course.notes.cluster import CLUSTER
from k8sedu.course.notes.managers import BEFORE_KUBERNETES
from k8sedu.course.notes.nodes import NODES
from k8sedu.course.notes.services import SERVICES
from k8sedu.course.notes.store import STORE
from k8sedu.course.notes.workloads import WORKLOADS

__all__ = ["CHAPTERS"]

CHAPTERS = (*BEFORE_KUBERNETES, *CLUSTER, *STORE, *NODES[:1], *SERVICES, *NODES[1:], *WORKLOADS)
"""All chapters, in the order of the notes."""
