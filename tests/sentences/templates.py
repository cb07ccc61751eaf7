"""The sentences in the source code, and how to recognize them in a finished text."""

import ast
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

PACKAGE = Path(__file__).parents[2] / "k8sedu"
MIN_WORDS = 4
CHINESE = re.compile("[\u4e00-\u9fff]")
FIELD = re.compile(r"\{[^{}]*\}")
WORD = re.compile(r"[a-z]+")


class Template(NamedTuple):
    """A sentence or a clause with its fields, and where the source has it."""

    file: str
    line: int
    en: str
    zh: str

    @property
    def pieces(self) -> list[str]:
        """The fixed text between the fields. Code may drop the punctuation at its ends."""
        return FIELD.split(normalize(self.en).strip(" .,:;"))


def normalize(text: str) -> str:
    """Return a text without emphasis, capitals and line breaks."""
    return " ".join(text.replace("**", "").lower().split())


def list_templates(patterns: Iterable[str], skipped: Iterable[str] = ()) -> list[Template]:
    """Return the sentences of the package's files that match these patterns."""
    paths = {path for pattern in patterns for path in PACKAGE.glob(pattern)}
    paths -= {path for pattern in skipped for path in PACKAGE.glob(pattern)}
    return [template for path in sorted(paths) for template in sorted(_read_templates(path))]


def _read_templates(path: Path) -> Iterator[Template]:
    file = path.relative_to(PACKAGE).as_posix()
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if not isinstance(node, ast.Call | ast.Tuple):
            continue
        items = node.args if isinstance(node, ast.Call) else node.elts
        for first, second in pairwise(items):
            for english, chinese in zip(_read_texts(first), _read_texts(second), strict=False):
                is_pair = CHINESE.search(chinese) and not CHINESE.search(english)
                if is_pair and len(re.findall(r"[\w']+", FIELD.sub(" ", english))) >= MIN_WORDS:
                    yield Template(file, first.lineno, english, chinese)


def _read_texts(node: ast.expr) -> list[str]:
    """Return the literal texts that an expression can be."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return [node.value]
    if isinstance(node, ast.JoinedStr):
        return ["".join("".join(_read_texts(part)) or "{}" for part in node.values)]
    if isinstance(node, ast.IfExp):
        return [*_read_texts(node.body), *_read_texts(node.orelse)]
    return []


class TextIndex:
    """Finds the finished texts that contain a template."""

    def __init__(self, texts: Iterable[str]) -> None:
        self._plain_texts = {text: normalize(text) for text in texts}
        self._texts_by_word = defaultdict(list)
        for text, plain_text in self._plain_texts.items():
            for word in set(WORD.findall(plain_text)):
                self._texts_by_word[word].append(text)

    def find_texts(self, template: Template) -> list[str]:
        """Return the texts that have the template's fixed pieces, in their order."""
        pieces = template.pieces
        # A word next to a field may be only a part of a word, as in "Pod{s}".
        words = [word for word in "\0".join(pieces).split() if WORD.fullmatch(word)]
        candidates = min((self._texts_by_word[word] for word in words), key=len, default=None)
        pattern = re.compile(".*?".join(re.escape(piece) for piece in pieces if piece))
        texts = self._plain_texts if candidates is None else candidates
        return [text for text in texts if pattern.search(self._plain_texts[text])]
