"""The one way to shorten names: of nodes, Pods, keys, addresses and log entries.

Only the other names tell which part of a name matters. So `label_names` gets all names of a run,
removes what they share, and never gives two of them the same label.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, lru_cache
from itertools import count, islice, takewhile

from k8sedu.language import Words, as_bilingual
from k8sedu.stage.scenes.text_metrics import BOLD, fit, text_width, widest

LETTERS = "bcdfghjklmnpqrstvwxz2456789"
"""The characters of generated names. They contain no vowels, so that names do not form words."""
_POD = re.compile(rf"(?P<owner>[^/ ]+?)(?P<hash>-[{LETTERS}]{{8,10}})?-(?P<end>[{LETTERS}]{{5}})")
"""A generated Pod name, with or without a template's hash: `web-7d69448768-5lptw`, `job-5lptw`."""
_HASH = re.compile(rf"(-[{LETTERS}]{{4}})[{LETTERS}]{{4,6}}$")
"""The hash at the end of `web-7d69448768`. The group is the part that is kept, `-7d69`."""
_DOMAIN = re.compile(r"^([\w-]+)(?:\.[\w-]+)+\.[a-z]{2,}$")
"""A name such as `node1.ec2.internal`. The group is the host, `node1`."""
_SEPARATORS = "-./_:= "
_WORD = re.compile(rf"^[a-zA-Z]+(?=\d+$)|[^{_SEPARATORS}]*[{_SEPARATORS}]+|.+", re.DOTALL)
"""A word with the separators after it. `server12` has two words, but a hash has one."""
_MAX_LABEL_LENGTH = 80
"""No label has room for more characters."""
_WIDTHS_IN_SENTENCE = (400, 300, 230, 180, 140, 110, 85, 65, 50)
"""The widths that a name in a sentence gets, until the sentence fits."""


class Labels(dict[str, str]):
    """Name → label. An unknown name is its own label. Do not change it: it can be a cache key."""

    def __missing__(self, name: str) -> str:
        return name

    def __hash__(self) -> int:  # type: ignore[override]  # unlike a dict, it never changes
        return len(self)

    @cached_property
    def width(self) -> float:
        """The width of the widest label, in regular letters of 13 px."""
        return max(map(text_width, self.values()), default=0.0)

    def tooltip(self, name: str) -> str | None:
        """Return the `label=` of the text that shows a name: the full name, if it is shortened."""
        return None if self[name] == name else name

    def rewrite(self, sentence: Words) -> Words:
        """Return a sentence with labels in place of the names."""
        pattern = self._shortened_names_pattern
        return Words(*(pattern.sub(lambda match: self[match[0]], text) for text in sentence))

    @cached_property
    def _shortened_names_pattern(self) -> re.Pattern[str]:
        """Matches any shortened name as a whole word. If there is none, `(?!)` never matches."""
        names = sorted((name for name in self if self.tooltip(name)), key=len, reverse=True)
        choices = "|".join(map(re.escape, names)) or "(?!)"
        return re.compile(rf"(?<![\w-])(?:{choices})(?![\w-])", re.ASCII)


NO_LABELS = Labels()


def label_names(
    names: Iterable[str], width: float, size: float = 13, *, weight: int = 400
) -> Labels:
    """Return distinct labels of at most `width` px, whatever the order of the names. Only if there
    is no room even for a number is a label wider.

    >>> nodes = ["ip-10-0-1-21.ec2.internal", "ip-10-0-1-37.ec2.internal"]
    >>> [label_names(nodes, width)[nodes[0]] for width in (200, 100, 45)]
    ['ip-10-0-1-21.ec2.internal', 'ip-10-0-1-21', '…1-21']
    >>> list(label_names(["db-0", "web-7d69448768-5lptw", "web-7d69448768-x2k9p"], 80).values())
    ['db-0', 'web…5lptw', 'web…x2k9p']
    """
    sorted_names = sorted(set(names))
    # All texts are measured in regular letters of 13 px, so convert the width to that font.
    max_width = width * 13 / size / (BOLD if weight >= 600 else 1)
    shortest = sorted_names
    for texts in _drop_shared_words(sorted_names):
        if len(set(texts)) == len(sorted_names):
            shortest = texts
            if all(text_width(text) <= max_width for text in texts):
                break
    cuts = _shorten_distinctly(shortest, max_width)
    return Labels(zip(sorted_names, (cuts[text] for text in shortest), strict=True))


@lru_cache(maxsize=1024)
def label_name(name: str, width: float = 230) -> str:
    """Return the label of a name in a sentence, where a template's hash is never worth its room.

    >>> label_name("web-7d69448768"), label_name("shop/web-7d69448768-5lptw")
    ('web-7d69…', 'shop/web…5lptw')
    """
    pod = _POD.fullmatch(name, name.rfind("/") + 1)
    if pod and pod["hash"]:
        return _join_with_ellipsis(name[: pod.end("owner")], pod["end"], width)
    return _cut_middle(_HASH.sub(r"\1…", name), width)


def label_replicas(pods: Sequence[str]) -> Labels:
    """Return labels for the Pods of a single Deployment, in which only the suffix matters. Any
    other set of Pods gets none.

    >>> label_replicas(["web-7d69448768-5lptw"]), label_replicas(["web-7d69448768-5lptw", "db-0"])
    ({'web-7d69448768-5lptw': 'Pod 5lptw'}, {})
    """
    matches = [match for pod in pods if (match := _POD.fullmatch(pod)) and match["hash"]]
    owners = {match["owner"] for match in matches}
    if len(owners) != 1 or len({match["end"] for match in matches}) != len(pods):
        return NO_LABELS
    return Labels({match[0]: f"Pod {match['end']}" for match in matches})


def fit_sentence(
    sentence: Words, names: Iterable[str], width: float, size: float = 13, *, weight: int = 400
) -> Words:
    """Return a sentence whose names are shortened only as far as `width` requires.

    `names` are all names that must stay distinct. No other word is cut, so a sentence that is too
    wide even with the shortest labels is returned with those, and must be wrapped.

    >>> nodes = ["ip-10-0-1-21.ec2.internal", "ip-10-0-1-37.ec2.internal"]
    >>> sentence = Words(f"{nodes[0]} crashes", f"{nodes[0]} 崩溃")
    >>> [fit_sentence(sentence, nodes, width).en for width in (300, 160)]
    ['ip-10-0-1-21.ec2.internal crashes', 'ip-10-0-1-21 crashes']
    >>> fit_sentence(sentence, nodes, 215)
    Words(en='ip-10-0-1-21 crashes', zh='ip-10-0-1-21.ec2.internal 崩溃')
    """
    distinct_names = frozenset(names)

    def fit_text(text: str) -> str:
        short_text = text
        for name_width in _WIDTHS_IN_SENTENCE:
            if widest(short_text, size, weight=weight) <= width:
                break
            short_text = (
                _label_names_cached(distinct_names, name_width).rewrite(as_bilingual(text)).en
            )
        return short_text

    # A Chinese sentence is often shorter, and then has room for longer names.
    return Words(fit_text(sentence.en), fit_text(sentence.zh))


@lru_cache(maxsize=128)
def _label_names_cached(name_set: frozenset[str], width: float) -> Labels:
    return label_names(name_set, width)


def _split_words(name: str) -> list[str]:
    """A Pod's name counts as one word, because its suffix alone does not say whose Pod it is."""
    pod = _POD.fullmatch(name, name.rfind("/") + 1)
    return [*_WORD.findall(name[: pod.start()]), pod[0]] if pod else _WORD.findall(name)


def _drop_shared_words(names: list[str]) -> Iterator[list[str]]:
    """Yield ever shorter forms: without the domain, the shared first words, and the shared last."""
    yield names
    hosts = [_DOMAIN.sub(r"\1", name) for name in names]
    yield hosts
    distinct_names = hosts if len(set(hosts)) == len(names) else names
    word_lists = [_split_words(name) for name in distinct_names]
    # Each name keeps at least one word. The second slice reads the words after that one backward.
    shared_at_start = measure_common_prefix([words[:-1] for words in word_lists])
    shared_at_end = measure_common_prefix([words[:shared_at_start:-1] for words in word_lists])
    if all(name.startswith("/") for name in names):
        shared_at_end = 0  # the end of a path names the object, even if all paths share it
    # Drop `start` words at the front, one more each time, and none or all of those at the end.
    for end in dict.fromkeys((0, shared_at_end)):
        for start in range(shared_at_start + 1):
            texts = ["".join(words[start : len(words) - end]) for words in word_lists]
            # A word can stand alone, but a bare number would look like a count or a whole value.
            if start and not all(text[0].isalpha() for text in texts):
                texts = [f"…{text}" for text in texts]
            yield [f"{text.rstrip(_SEPARATORS)}…" for text in texts] if end else texts


def measure_common_prefix(rows: Sequence[Sequence[str]]) -> int:
    """Return the length of the common prefix of all rows, in words or letters."""
    columns = zip(*rows, strict=False)
    return len(list(takewhile(lambda column: len(set(column)) == 1, columns)))


def _shorten_distinctly(texts: Sequence[str], max_width: float) -> dict[str, str]:
    """Cut the texts that are too wide. Those that would look alike are cut in another way."""
    cuts = {text: text for text in texts if text_width(text) <= max_width}
    used_labels = set(cuts)
    texts_by_label: dict[str, list[str]] = {}
    for text in texts:
        if text not in cuts:
            texts_by_label.setdefault(_cut_middle(text, max_width), []).append(text)
    for group in texts_by_label.values():
        for labels in _propose_labels(group, max_width):
            usable_labels = set(labels) - used_labels - {"…"}
            if len(usable_labels) == len(group):
                break
        else:
            # No cut tells the texts apart, so number them: "web…#1", "web…#2".
            numbers = (f"#{number}" for number in count(1))
            candidates = (_join_with_ellipsis(group[0], number, max_width) for number in numbers)
            labels = list(
                islice((label for label in candidates if label not in used_labels), len(group))
            )
        cuts.update(zip(group, labels, strict=True))
        used_labels.update(labels)
    return cuts


def _propose_labels(group: list[str], max_width: float) -> Iterator[list[str]]:
    """Yield labels that begin ever closer to the first difference; then also cut their ends."""
    prefix = group[0][: measure_common_prefix(group)]
    word_start = max(map(prefix.rfind, _SEPARATORS)) + 1
    starts = filter(None, (word_start, len(prefix)))
    forms = [group, *([f"…{text[start:]}" for text in group] for start in starts)]
    yield from ([_cut_middle(text, max_width) for text in texts] for texts in forms)
    yield from ([fit(text[:_MAX_LABEL_LENGTH], max_width) for text in texts] for texts in forms)


def _cut_middle(text: str, max_width: float) -> str:
    """Keep the last word if it has room, because the replicas of one thing differ there."""
    if text_width(text) <= max_width:
        return text
    folder, _, name = text.rpartition("/")
    if folder and name and text_width(f"{folder[:3]}…/{name}") <= max_width:
        # The first part of a path says what kind of object it is, and the last part is its name.
        # `folder[0]` is set aside because it may be a leading slash.
        top_folder = folder[0] + folder[1:].partition("/")[0]
        return _join_with_ellipsis(top_folder, f"/{name}", max_width)
    last_word = _WORD.findall(text)[-1]
    if text.endswith("…") or text_width(f"…{last_word}") > max_width:
        return fit(text[:_MAX_LABEL_LENGTH], max_width)
    # In etcd, other kinds have such names too, and only their folder tells them from Pods.
    if (pod := _POD.fullmatch(name)) and (pod["hash"] or not folder or "pods/" in text):
        return _join_with_ellipsis(pod["owner"], last_word, max_width)
    if last_word.isalpha() and text_width(f"{text[:3]}…{last_word}") > max_width:
        return f"…{last_word}"  # one or two letters before a word say nothing
    return _join_with_ellipsis(text.removesuffix(last_word), last_word, max_width)


def _join_with_ellipsis(start: str, end: str, max_width: float) -> str:
    """Return "start…end", with as much of `start` as fits."""
    prefix = fit(f"{start[:_MAX_LABEL_LENGTH]}…", max_width - text_width(end))
    prefix = prefix.rstrip(f"{_SEPARATORS}…")
    return f"{prefix}…{end}"
