"""The pictures and LaTeX macros of a lecturer's own lesson.

Both are written into the lesson's texts. A card therefore looks the same in a widget, on a page and
on a slide, none of which can read the lesson's folder.
"""

import os
import re
from pathlib import Path
from urllib.parse import quote, unquote

from k8sedu.markup.embedding import file_to_data_uri

PICTURE = re.compile(
    r"(`+|~{3,})(?s:.*?)\1"  # code stays as it is
    # What precedes an address: `![alt](`, `<img src="` or `[label]: `. URLs are skipped.
    r"""|(?P<start>!\[(?:[^]\n]+\n)*.*?\]\(<?|<img\s[^>]*?\bsrc=["']?"""
    r"""|^ *\[[^]^]+\]: +<?)(?![a-z]{2,}:|//)"""
    # A path with a picture's suffix. It may contain parentheses, as in `plot (1).png`.
    r"""(?P<address>(?:[^()<>"\n]|\([^()\n]*\))+?\.(?:png|jpe?g|gif|svg|webp))(?![\w./])""",
    re.IGNORECASE | re.MULTILINE,
)
"""Matches a local picture in Markdown, or a piece of code, for which `address` is None."""
GROUP = r"\s*\{((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*)\}"
"""Captures the content of `{…}`, which may have two more levels of braces."""
MACRO = re.compile(rf"\\(?:(?:re)?newcommand|def)\{{?(\\[A-Za-z]+)\}}?(?:\[(\d)\])?{GROUP}")
r"""Captures the name, the number of arguments and the body of `\newcommand{\half}[1]{#1/2}`."""


def copy_name(source: Path, language: str, address: str) -> str:
    """Return where `k8sedu lab` keeps a picture. Its own address might lead out of the student's
    folder, or to another lesson's picture.
    """
    file_name = quote(address, safe="")[-200:]  # file systems limit the length of a name
    return f".pictures/{source.stem}/{language}/{file_name}"


def find_pictures(text: str, source: Path, language: str) -> dict[str, Path | None]:
    """Return the address of each local picture in a text → its file, or None if it is missing."""
    pictures = {}
    for address in filter(None, (match["address"] for match in PICTURE.finditer(text))):
        name = unquote(address)
        places = (copy_name(source, language, address), f"{language}/{name}", name)
        candidates = (source.parent / place for place in places)
        pictures[address] = next(filter(os.path.isfile, candidates), None)
    return pictures


def embed_pictures(text: str, source: Path, language: str) -> str:
    """Return Markdown in which each picture has a `data:` address."""
    files = find_pictures(text, source, language)

    def embed(match: re.Match[str]) -> str:
        file = files.get(match["address"])
        return match["start"] + file_to_data_uri(file) if file else match[0]

    return PICTURE.sub(embed, text)


def expand_macros(tex: str, definitions: str) -> str:
    r"""Return a formula without the macros that another text defines.

    >>> expand_macros(r"\half{n} + 1", r"$\newcommand{\half}[1]{#1/2}$")
    '{n/2} + 1'
    """
    # A later macro may use an earlier one.
    for name, count, body in reversed(MACRO.findall(definitions)):
        # Turn the body into a template for `re.sub`, in which each argument is a group of `call`.
        template = body.replace("\\", "\\\\")
        for number in range(1, int(count or 0) + 1):
            template = template.replace(f"#{number}", rf"\g<{number}>")
        call = rf"{re.escape(name)}(?![A-Za-z]){GROUP * int(count or 0)}"
        tex = re.sub(call, f"{{{template}}}", tex)
    return tex
