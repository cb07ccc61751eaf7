"""The words of sheets that releases up to 0.5.0 have printed, and that must still match their key.

Those releases had another Chinese word for etcd's revision.
"""

from dataclasses import replace

from k8sedu.language import Words
from k8sedu.quiz.model import Choice, Question, Topic, Variant

ABOUT_ETCD = ("revisions", "transactions", "leases")
"""The topics that are affected. The word for a Deployment's revision has not changed."""


def apply_legacy_wording(variant: Variant, topic: Topic) -> Variant:
    """Return a variant of a single topic as those releases worded it."""
    if topic.name not in ABOUT_ETCD:
        return variant
    questions = tuple(map(_reword_question, variant.questions))
    return replace(variant, situation=_reword_text(variant.situation), questions=questions)


def _reword_question(question: Question) -> Question:
    choices = tuple(map(_reword_choice, question.choices))
    return replace(question, text=_reword_text(question.text), choices=choices)


def _reword_choice(choice: Choice) -> Choice:
    text = _reword_text(choice.text) if isinstance(choice.text, Words) else choice.text
    return replace(choice, text=text, reason=_reword_text(choice.reason))


def _reword_text(text: Words) -> Words:
    return text._replace(zh=text.zh.replace("修订版本", "版本号"))
