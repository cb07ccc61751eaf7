"""Short forms of values. A value shows its beginning, unless others begin in the same way."""

from collections.abc import Iterable, Iterator, Mapping

from k8sedu.etcd.api import PutRequest, TxnRequest, to_bytes
from k8sedu.etcd.commands import parse
from k8sedu.etcd.frames import readable
from k8sedu.etcd.views.key_labels import spell_out, value_text
from k8sedu.stage.layout.labels import Labels, label_names
from k8sedu.stage.scenes.forms import LETTER
from k8sedu.stage.scenes.text_metrics import text_width

VALUE_WIDTHS = (150, 60, 44)
WIDTH_IN_SENTENCE = 240
WIDTH_IN_LONG_SENTENCE = 106
ALIKE_WIDTH = 36
"""Values look alike if this much of their beginning is the same."""
type ValueLabels = Mapping[int, Labels]
"""A width → the labels of the values that look alike."""


def label_values(commands: Iterable[str]) -> ValueLabels:
    """Return labels that distinguish what these commands write.

    >>> labels = label_values(["put db pg-old.internal", "put db pg-new.internal"])
    >>> list_value_forms("pg-old.internal", labels)[-1]
    '…old…'
    """
    by_beginning: dict[str, set[str]] = {}
    for value in _find_values(commands):
        by_beginning.setdefault(value_text(value, ALIKE_WIDTH, LETTER), set()).add(value)
    labels = {width: Labels() for width in VALUE_WIDTHS}
    for similar_values in by_beginning.values():
        if len(similar_values) > 1:
            for width in VALUE_WIDTHS:
                labels[width].update(_make_distinct_labels(similar_values, width))
    return labels


def list_value_forms(value: str, labels: ValueLabels) -> list[str]:
    """Return the forms of a value, from the longest to the shortest."""
    forms = (labels[width].get(value) or value_text(value, width, LETTER) for width in VALUE_WIDTHS)
    return list(dict.fromkeys(forms))


def cut_value(value: str) -> str:
    """Return as much of a value as a short sentence has room for."""
    return value_text(value, WIDTH_IN_SENTENCE, LETTER)


def label_cut_values(commands: Iterable[str]) -> Labels:
    """Return the labels that replace the results of `cut_value` in a sentence that is too long."""
    texts = map(cut_value, _find_values(commands))
    wide_texts = {text for text in texts if text_width(text) > WIDTH_IN_LONG_SENTENCE}
    return Labels(_make_distinct_labels(wide_texts, WIDTH_IN_LONG_SENTENCE))


def _find_values(commands: Iterable[str]) -> Iterator[str]:
    for command in commands:
        if not command.startswith(("put ", "txn ")):
            continue
        request = parse(command)
        is_txn = isinstance(request, TxnRequest)
        operations = (*request.success, *request.failure) if is_txn else (request,)
        for operation in operations:
            if isinstance(operation, PutRequest):
                yield readable(to_bytes(operation.value))


def _make_distinct_labels(values: set[str], width: float) -> Iterator[tuple[str, str]]:
    labels = label_names(map(spell_out, sorted(values)), width)
    for value in sorted(values):
        full_text = spell_out(value)
        label = labels[full_text]
        # Unlike a name, a value must show each cut, or it would read as another value.
        if not full_text.startswith(label.partition("…")[0]):
            label = f"…{label}"
        if "…" not in label and label != full_text:
            label = f"{label}…"
        yield value, label
