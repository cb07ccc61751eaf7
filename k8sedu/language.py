"""English and Chinese, side by side.

Readers use both languages, so a caption or label is a pair, `Words`, and a picture contains both
texts. So you can switch the language of an exported file without Python. A text that is the same in
both languages, such as a node's name or a term number, is a plain `str`.

The chosen language is a process-wide setting. All drawing functions also have a parameter
`language`, so a program does not need to change the setting.

The functions at the end build sentences in both languages at once. Only English has plurals.

Left out: message catalogues. A pair next to the code that uses it is easy to read and easy to
correct.
"""

import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import NamedTuple

from k8sedu.errors import K8sEduError

LANGUAGES = ("en", "zh")
"""The supported language codes: English and Simplified Chinese."""

_GAP = r"(?<=[\u4e00-\u9fff]) (?=[\u4e00-\u9fff])"
"""A space between two Chinese characters, which appears when a word replaces a name."""
_PLAIN_TYPES = frozenset((str, int, float))

_current_language = "en"


class LanguageError(K8sEduError, ValueError):
    """Raised for an unsupported language code."""


def language(code: str | None = None) -> str:
    """Return the language of captions and labels. If a code is given, set the language first.

    >>> language()
    'en'
    >>> language("zh")
    'zh'
    >>> language("en")
    'en'
    >>> language("fr")
    Traceback (most recent call last):
        ...
    k8sedu.language.LanguageError: unknown language 'fr', expected 'en' or 'zh'
    """
    global _current_language
    if code is not None:
        _current_language = check_language_code(code)
    return _current_language


@contextmanager
def using_language(code: str) -> Iterator[None]:
    """Use a language inside this block, then restore the previous one.

    >>> with using_language("zh"):
    ...     language()
    'zh'
    >>> language()
    'en'
    """
    previous_code = language()
    language(code)
    try:
        yield
    finally:
        language(previous_code)


def check_language_code(code: str) -> str:
    """Return the code if it is supported.

    Raises:
        LanguageError: the code is neither "en" nor "zh".
    """
    if code not in LANGUAGES:
        raise LanguageError(f"unknown language {code!r}, expected 'en' or 'zh'")
    return code


def language_tag(code: str | None = None) -> str:
    """Return the value of HTML's attribute `lang` for a language, or for the chosen one."""
    return "zh-Hans" if (code or language()) == "zh" else "en"


class Words(NamedTuple):
    """A text in both languages.

    >>> Words("leader", "领导者（leader）").in_("zh")
    '领导者（leader）'
    >>> Words("leader", "领导者（leader）").in_()
    'leader'
    """

    en: str
    zh: str

    def in_(self, code: str | None = None) -> str:
        """Return the text in the given language, or in the chosen one."""
        language_code = language() if code is None else check_language_code(code)
        return self.zh if language_code == "zh" else self.en


COMMA = Words(", ", "，")


def as_bilingual(text: str | Words) -> Words:
    """Return a text as a pair, even if it is the same in both languages."""
    return text if isinstance(text, Words) else Words(text, text)


def localize(text: str | Words, code: str | None = None) -> str:
    """Return a text in the given language, or in the chosen one.

    >>> localize(Words("term", "任期"), "zh"), localize("n1", "zh")
    ('任期', 'n1')
    """
    return text.in_(code) if isinstance(text, Words) else text


def duration(time_us: int) -> Words:
    """Return a duration, rounded to about two digits.

    >>> duration(40_400), duration(2_940_000)
    (Words(en='40 ms', zh='40 毫秒'), Words(en='2.9 s', zh='2.9 秒'))
    >>> duration(120_000_000).en
    '120 s'
    """
    if time_us < 1_000_000:
        number = max(1, round(time_us / 1_000))
        return Words(f"{number} ms", f"{number} 毫秒")
    seconds = time_us / 1_000_000
    text = f"{seconds:.2g}" if seconds < 10 else f"{seconds:.0f}"
    return Words(f"{text} s", f"{text} 秒")


def inflect(count: float, singular: str, many: str = "") -> str:
    """Return the form of an English word that agrees with a count. `many` is `singular` with an s,
    unless it is given.

    >>> inflect(1, "is", "are"), inflect(0, "Pod")
    ('is', 'Pods')
    """
    if count == 1:
        return singular
    return many or f"{singular}s"


def plural(count: int, one: str, many: str = "") -> str:
    """Return a number with its English noun.

    >>> plural(1, "entry", "entries"), plural(3, "server")
    ('1 entry', '3 servers')
    """
    return f"{count} {inflect(count, one, many)}"


def say(en: str, zh: str, /, **values: object) -> Words:
    """Fill numbers, names and other `Words` into a sentence in both languages.

    >>> say("{who} leads term {term}", "{who} 是任期 {term} 的领导者", who="n1", term=3)
    Words(en='n1 leads term 3', zh='n1 是任期 3 的领导者')
    """
    if _PLAIN_TYPES.issuperset(map(type, values.values())):
        return Words(en.format_map(values).rstrip(), _remove_gaps(zh.format_map(values)))
    pairs = {name: value for name, value in values.items() if isinstance(value, Words)}
    english = values | {name: pair.en for name, pair in pairs.items()}
    chinese = values | {name: pair.zh for name, pair in pairs.items()}
    return Words(en.format_map(english).rstrip(), _remove_gaps(zh.format_map(chinese)))


@lru_cache(maxsize=4_096)
def _remove_gaps(text: str) -> str:
    return re.sub(_GAP, "", text)


def join_with_and(names: Iterable[object]) -> Words:
    """Join names in a sentence.

    >>> join_with_and(("n1", "n2", "n3"))
    Words(en='n1, n2 and n3', zh='n1、n2、n3')
    """
    texts = [str(name) for name in names]
    if len(texts) < 2:
        return as_bilingual("".join(texts))
    return Words(f"{', '.join(texts[:-1])} and {texts[-1]}", "、".join(texts))


def join_with_commas(parts: Iterable[str | Words], comma: Words = COMMA) -> Words:
    """Join texts with each language's comma, or with another separator.

    >>> join_with_commas(["n1", Words("ready", "就绪")])
    Words(en='n1, ready', zh='n1，就绪')
    """
    pairs = [as_bilingual(part) for part in parts]
    return Words(comma.en.join(en for en, _ in pairs), comma.zh.join(zh for _, zh in pairs))


def sentences(*parts: Words) -> Words:
    """Join sentences; Chinese has no space between them."""
    return join_with_commas(parts, Words(" ", ""))
