"""Choose the words of a lesson's text that belong on a slide.

A lesson sets each new term, question and finding in bold, so those sentences are its key sentences.
A list is an exhibit, like a table: a slide shows all its items or none.
"""

import re
from collections.abc import Sequence
from itertools import pairwise
from unicodedata import east_asian_width

MARKER = r"(?:[-*+]|\d+[.)]) +"
"""The bullet or number of a list item: `- `, `* `, `1. ` or `1) `."""
LIST = re.compile(
    rf"^{MARKER}[^\n]*(?:\n+(?:{MARKER}| {{2,}}\S)[^\n]*|\n(?!```)[^\s#][^\n]*)*", re.MULTILINE
)
"""Matches a whole list, with its blank lines, nested lists and wrapped lines."""
BLOCK = re.compile(
    rf"^```.*?^```|^\$\$.*?\$\$|{LIST.pattern}|^ *\S.*?(?=\n\n|\n```|\n(?:[-*+]|1[.)]) |\Z)",
    re.DOTALL | re.MULTILINE,
)
"""Matches a block of Markdown: fenced code, a `$$` formula, a list, or else a paragraph."""
EXHIBIT = re.compile(
    rf"\A(?:```| {{4}}|\||<(?:div|table|svg|video)|\\begin|\\\[|{MARKER})|\$\$|!\[|<img"
)
"""Finds what makes a block an exhibit: code, a table, HTML, a formula, a list or an image."""
IMAGE = re.compile(r"!\[|<img")
FIGURE = re.compile(rf"\$\$|\\begin|\\\[|{IMAGE.pattern}")
"""Matches the start of a formula or a picture."""
ITEM = re.compile(rf"^( *{MARKER})", re.MULTILINE)
SENTENCE_END = re.compile(
    # Skipped: inline code, math, links, parentheses and abbreviations.
    r"`[^`]*`|\$[^$]*\$|\[[^\]]*\]\([^)]*\)|\([^()]*\)|（[^（）]*）|\b(?:e\.g|i\.e|vs|Fig)\."
    # The group `end`: English or Chinese punctuation, with a closing quote or `**` after it.
    r"|(?P<end>[.?!][”\"]?(?:\*\*)?\s+|[。？！]”?(?:\*\*(?=\s|$))?\s*)"
)
"""Matches the end of a sentence, or something in which no sentence ends."""
FOR_READERS = re.compile(
    r"\*Play\*|notebook|\b(?:[Cc]lick(?:ing)?|slider|Press|Drag|Edit|Step (?:back|through))\b|[Tt]his lesson"
    r"|\b(?:[Tt]his|next|run the) cell|cell (?:below|above|holds)|command prompt|\d\d_\w+\.ipynb"
    r"|笔记本|单元格|点击|拖动|滑块|按“|单步|往回|修改下面|命令提示符|本课|这一课"
)
"""Matches a sentence about using the notebook, which means nothing to an audience."""
REFERS_BACK = re.compile(r"(?:This|That|These|It|They|Its|Such|For that)\b|[这它]")


def split_blocks(markdown: str) -> tuple[list[str], list[str]]:
    """Return the paragraphs of a text, and its lists, code, tables and pictures."""
    blocks = BLOCK.findall(markdown)
    paragraphs = [block.strip() for block in blocks if not EXHIBIT.search(block)]
    return paragraphs, [block for block in blocks if EXHIBIT.search(block)]


def split_at_lists(markdown: str) -> list[tuple[str, str]]:
    r"""Return each list after the text that leads up to it, and finally the rest without a list.

    >>> split_at_lists("Two roles:\n- leader\n\n- follower\n\nBoth vote.")
    [('Two roles:', '- leader\n\n- follower'), ('Both vote.', '')]
    """
    passages = []
    introduction: list[str] = []
    for block in BLOCK.findall(markdown):
        if LIST.match(block):
            passages.append(("\n\n".join(introduction), block))
            introduction = []
        else:
            introduction.append(block)
    return [*passages, ("\n\n".join(introduction), "")]


def shorten_list(items: str, room: int) -> str:
    r"""Return every item of a list. If they do not fit, each keeps only its first sentences.

    >>> shorten_list("1. A leader leads. It is alone.\n2. A follower waits. It is quiet.", 40)
    '1. A leader leads.\n2. A follower waits.'
    """
    # A list with code, a table or a figure cannot be cut at sentences.
    if width_of(items) <= room or re.search(rf"```|\n *\||{FIGURE.pattern}", items):
        return items
    # The pieces alternate between a marker and the text of its item.
    _, *pieces = ITEM.split(items)
    markers = pieces[::2]
    lines = []
    for marker, item in zip(markers, pieces[1::2], strict=True):
        sentences = split_sentences(re.sub(r"\s*\n\s*", " ", item)) or [""]
        # A bold label alone says nothing about its item, so it keeps the next sentence.
        if sentences[0].endswith("**"):
            sentences = [join(sentences[:2]), *sentences[2:]]
        lines.append(marker + join(take_first(sentences, room // len(markers))))
    return "\n".join(lines)


def group_exhibits(markdown: str) -> list[tuple[str, str]]:
    r"""Return each exhibit after the sentence that introduces it, if there is one. A picture and a
    formula share a slide if no words are between them.

    >>> group_exhibits("Sets overlap. They meet if:\n\n$$R > 1$$\n\n![Sets](a.svg)")
    [('They meet if:', '$$R > 1$$\n\n![Sets](a.svg)')]
    """
    groups: list[tuple[str, str]] = []
    for previous_block, block in pairwise(["", *BLOCK.findall(markdown)]):
        if not EXHIBIT.search(block):
            continue
        are_figures = FIGURE.match(previous_block) and FIGURE.match(block)
        if are_figures and len(IMAGE.findall(groups[-1][1] + block)) <= 1:
            sentence, earlier = groups.pop()
            groups.append((sentence, f"{earlier}\n\n{block}"))
        else:
            sentence = find_last_sentence(previous_block)
            introduces = FIGURE.match(block) or sentence.endswith((":", "："))
            groups.append((sentence if introduces else "", block))
    return groups


def split_sentences(paragraph: str) -> list[str]:
    """Return the sentences of a paragraph. A bold passage is never split.

    >>> split_sentences("Five run `a. b`. **Stop one. Then wait.** Why?")
    ['Five run `a. b`.', '**Stop one. Then wait.**', 'Why?']
    """
    text = paragraph.replace("\n", " ")
    ends = [match.end() for match in SENTENCE_END.finditer(text) if match["end"]]
    # After an odd number of `**`, a bold passage is still open.
    cuts = [end for end in ends if text.count("**", 0, end) % 2 == 0]
    pieces = (text[start:end] for start, end in zip([0, *cuts], [*cuts, len(text)], strict=True))
    return [piece.strip() for piece in pieces if piece.strip()]


def spoken_sentences(markdown: str) -> list[str]:
    """Return the sentences of a text, without those about using the notebook."""
    paragraphs, _ = split_blocks(markdown)
    sentences = (sentence for paragraph in paragraphs for sentence in split_sentences(paragraph))
    return [
        sentence for sentence in sentences if "**" in sentence or not FOR_READERS.search(sentence)
    ]


def find_last_sentence(markdown: str) -> str:
    """Return the last spoken sentence of a text; empty if it has none."""
    sentences = spoken_sentences(markdown)
    return sentences[-1] if sentences else ""


def key_sentences(markdown: str) -> list[str]:
    """Return the sentences with bold words, each with the neighbor that it needs.

    >>> key_sentences("Servers fail. They must agree. This is **consensus**. It is hard.")
    ['They must agree. This is **consensus**.']
    """
    keys = []
    paragraphs, _ = split_blocks(markdown)
    for paragraph in paragraphs:
        sentences = ["", *spoken_sentences(paragraph), ""]
        for before, sentence, after in zip(sentences, sentences[1:], sentences[2:], strict=False):
            if "**" not in sentence:
                continue
            needs_before = REFERS_BACK.match(sentence) and "**" not in before
            # A very short sentence, such as "**Terms.**", needs the one after it.
            is_label = width_of(sentence) < 12 and "**" not in after
            keys.append(join([before if needs_before else "", sentence, after if is_label else ""]))
    return keys


def summarize(markdown: str, room: int) -> str:
    """Return as much of a text as fits, or its key sentences if that would cut one off."""
    opening = join(take_first(spoken_sentences(markdown), room))
    keys = join(take_first(key_sentences(markdown), room))
    return keys if keys.count("**") > opening.count("**") else opening


def opening_sentences(markdown: str, room: int) -> list[str]:
    """Return how a text without key sentences begins."""
    _, exhibits = split_blocks(markdown)
    # What follows an exhibit would come between the exhibit and the words that announce it.
    introduction = markdown.partition(exhibits[0])[0] if exhibits else markdown
    return take_first(spoken_sentences(introduction) or spoken_sentences(markdown), room)


def close_colons(words: str) -> str:
    """End with a period each paragraph that announces something which no longer follows it.

    >>> close_colons("Two fields: `a` and `b`. It has one extra line:")
    'Two fields: `a` and `b`. It has one extra line.'
    """
    return re.sub(r"(?m)：$", "。", re.sub(r"(?m):$", ".", words))


def width_of(markdown: str) -> int:
    """Return the length of a text as it is shown. A Chinese character counts twice."""
    # Remove the targets of links, and the signs of Markdown.
    text = re.sub(r"\]\([^)]*\)|[*`\[]", "", markdown)
    return len(text) + sum(east_asian_width(letter) in "WF" for letter in text)


def take_first(sentences: Sequence[str], room: int) -> list[str]:
    """Return as many sentences as fit into a width, but at least one."""
    count = 1
    while count < len(sentences) and sum(map(width_of, sentences[: count + 1])) <= room:
        count += 1
    return list(sentences[:count])


def take_last(sentences: Sequence[str], width: int) -> list[str]:
    """Return as many of the last sentences as fit into a width, but at least one."""
    return take_first(sentences[::-1], width)[::-1]


def join(sentences: Sequence[str]) -> str:
    """Return sentences as a paragraph. Chinese has no space between them."""
    return re.sub(r"(?<=[。？！]) ", "", " ".join(filter(None, sentences)))
