"""The words on which the code of a sheet depends. Printed sheets must keep matching their key, so
neither these words nor their order may change.
"""

from k8sedu.language import LANGUAGES, Words, localize
from k8sedu.quiz.model import Text, Topic, Variant

ABOUT_ETCD = ("revisions", "transactions", "leases")


def list_coded_words(variant: Variant, topic: Topic) -> list[str]:
    """Return the situations, then the questions with their choices, each in both languages."""
    situations: list[Text] = []
    questions: list[Text] = []
    for section, part in zip(variant.sections, topic.parts or (topic,), strict=True):
        situations += [_unify_terms(section.situation, part), section.listing, section.description]
        for question in section.questions:
            texts = (question.text, *(choice.text for choice in question.choices))
            questions += [_unify_terms(text, part) for text in texts]
    return [localize(text, language) for text in situations + questions for language in LANGUAGES]


def _unify_terms(text: Text, topic: Topic) -> Text:
    """Sheets have been printed with two Chinese words for etcd's revision, which count as one."""
    if isinstance(text, Words) and topic.name in ABOUT_ETCD:
        return text._replace(zh=text.zh.replace("修订版本", "版本号"))
    return text
