"""A quiz's seed, a situation, a teacher's practice task and a student's best time keep their meaning."""

import os
from pathlib import Path
from unittest import mock

from k8sedu import kube, quiz, raft
from k8sedu.course.practice import progress

RELEASE = Path(__file__).parent.parent

seed = int((RELEASE / "quiz/elections+leases.seed").read_text(encoding="utf-8"))
exam = quiz.make(["elections", "leases"], variants=1, seed=seed)
questions = [question for variant in exam.variants for question in variant.questions]
print(exam.generator, [(question.letter, getattr(question.right.text, "en", question.right.text)) for question in questions])

situation = raft.Situation((RELEASE / "situations/three.txt").read_text(encoding="utf-8"))
print(list(situation.electable), situation.fate(index=2, term=1).status)

task = str(RELEASE / "practice-tasks/breakfast.py")
print([kube.solves(task, f"kubectl scale deployment/tea --replicas={count}", seed=1).holds for count in (2, 3)])
with mock.patch.dict(os.environ, K8SEDU_HOME=str(RELEASE / "practice-data")):
    print(progress.times())
