"""Make the files that HTML refers to a part of it: pictures, sounds, videos, frames and scripts.

A file beside the notebook and an attachment become `data:` addresses. Something on a server becomes
a link, because a page must look the same in a lecture room without a network.

Left out: downloading from the server, which would copy other people's work without asking.
"""

import base64
import json
import mimetypes
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import escape, unescape
from pathlib import Path
from urllib.parse import quote, unquote, unquote_to_bytes

from k8sedu.markup.notebook import NotebookError, join_text_field
from k8sedu.markup.notices import missing, remark, source

INSIDE_TAG = r"""(?:"[^"]*"|'[^']*'|[^'">])*"""
"""The attributes of a tag. A quoted value may contain `>`."""
ELEMENT = re.compile(
    rf"<!--.*?-->|<(?P<pair>script|style|iframe|video|audio|object)\b{INSIDE_TAG}>.*?</(?P=pair)\s*>"
    rf"|<(?P<single>[a-z][\w-]*)\s{INSIDE_TAG}>",
    re.DOTALL | re.IGNORECASE,
)
"""A comment, a whole element such as `<video>…</video>` (`pair`), or any other opening tag with
attributes, such as `<img src="a.png">` (`single`).
"""
ATTRIBUTE = re.compile(r"""(?<=\s)([\w:-]+)\s*=\s*("[^"]*"|'[^']*'|[^\s>]+)""")
"""`name="value"`, as the name and the value with its quotes, if it has any."""
IN_STYLE = re.compile(
    r"""@import\s*(?:url\()?["']?([^"')\s;]+)["']?\)?[^;]*;|\burl\(\s*["']?([^"')]+)["']?\s*\)"""
)
"""The address in `@import "a.css";` (group 1) or in `url(a.png)` (group 2)."""
LOADS_SCRIPT = re.compile(
    r"""<script\b[^>]*\ssrc\s*=\s*["']?(?P<tag>(?:https?:)?//[^"'\s>]+)"""
    r"""|["'`](?P<code>https?://(?:cdn[.j]|unpkg\.|esm\.)[^"'`\s]+|https?://[^"'`\s]+\.m?js)["'`]"""
)
"""The address in `<script src="https://…">` (`tag`), or a string in the script that names a CDN or
a remote JavaScript file (`code`).
"""
KINDS = {"img": "picture", "image": "picture", "iframe": "frame", "link": "style sheet"}
"""Element → what a message calls it."""
NOT_FOR_BROWSERS = ("data:application/pdf", "data:application/postscript", "data:image/tiff")
TYPES = {".webp": "image/webp", ".svg": "image/svg+xml", ".js": "text/javascript"}
"""Media types that Python does not know, or takes from the Windows registry."""
BASE64_DRAWING = re.compile(
    r'(?<=<img src=")data:image/svg\+xml;base64,'
    r'(?:[A-Za-z0-9+/]{4})*+(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?(?=")'
)
"""Matches the address of an SVG picture, if its base64 is valid."""
SAFE_IN_ADDRESS = " =:/;,()"
"""Characters that need no escape in a `data:` address between double quotes."""
LONGEST_PAGE_ADDRESS = 2_000_000
"""Chromium leaves a frame blank if its address has more than 2 MiB. Pictures have no such limit."""
PAGE_ATTRIBUTES = {"iframe": "src", "embed": "src", "object": "data"}
"""An element that shows a document of its own → the attribute with its address."""
PAGE_LOADER = """<script>
const text = atob('{content}');
const bytes = new Uint8Array(text.length);
for (let index = 0; index < text.length; index++) bytes[index] = text.charCodeAt(index);
location.replace(URL.createObjectURL(new Blob([bytes], {{type: {kind}}})));
</script>"""
"""A page that replaces itself with a document, which gets a short `blob:` address. The loop is many
times faster than `Uint8Array.from`, which would delay the whole deck.
"""


class OutOfReachError(NotebookError):
    """Raised for an address whose content cannot be embedded."""

    def __init__(self, address: str, why: str) -> None:
        super().__init__(f"{address} {why}")
        self.address = address


def data_uri(content: bytes, kind: str) -> str:
    """Return a `data:` address with these bytes.

    >>> data_uri(b"a", "text/plain")
    'data:text/plain;base64,YQ=='
    """
    return f"data:{kind};base64,{base64.b64encode(content).decode()}"


def read_data_uri(address: str) -> bytes:
    """Return the content of a `data:` address.

    >>> read_data_uri("data:text/plain;base64,YQ=="), read_data_uri("data:text/plain,a%23")
    (b'a', b'a#')
    """
    header, _, content = address.partition(",")
    return base64.b64decode(content) if header.endswith(";base64") else unquote_to_bytes(content)


def write_drawings_as_text(html: str) -> str:
    """Return HTML whose SVG pictures are text instead of base64, which compresses badly.

    >>> write_drawings_as_text('<img src="data:image/svg+xml;base64,PHN2Zy8+" alt="">')
    '<img src="data:image/svg+xml,%3Csvg/%3E" alt="">'
    """

    def rewrite_address(match: re.Match[str]) -> str:
        return f"data:image/svg+xml,{quote(read_data_uri(match[0]), safe=SAFE_IN_ADDRESS)}"

    return BASE64_DRAWING.sub(rewrite_address, html)


def file_to_data_uri(file: Path) -> str:
    """Return a `data:` address with the content of a file."""
    media_type = TYPES.get(file.suffix.lower()) or mimetypes.guess_type(file.name)[0]
    return data_uri(file.read_bytes(), media_type or "application/octet-stream")


def script_on_server(html: str) -> str | None:
    """Return the address of a script that HTML loads from a server, also inside a frame."""
    if "script" not in html:
        return None
    for script in re.findall(r"<script\b.*?</script>", unescape(html), re.DOTALL):
        if match := LOADS_SCRIPT.search(script):
            return match["tag"] or match["code"]
    return None


@dataclass(slots=True)
class Files:
    """The files that one cell can refer to."""

    folder: Path
    attachments: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    unnamed: list[str] = field(default_factory=list)
    """The embedded pictures without alternative text."""

    def embed_files(self, html: str) -> str:
        """Return HTML that contains everything it shows, or a notice in its place."""
        return ELEMENT.sub(self._embed_in_element, html)

    def _embed_in_element(self, match: re.Match[str]) -> str:
        name = (match["pair"] or match["single"] or "").lower()
        if not name:
            return match[0]  # a comment
        if name == "style":
            return self._embed_in_style_sheet(match[0])
        # The code of a script has no attributes, but a video has those of its sources.
        end = match[0].index(">") if name == "script" else len(match[0])
        try:
            tag = ATTRIBUTE.sub(
                lambda attribute: self._embed_in_attribute(name, attribute), match[0][:end]
            )
        except OutOfReachError as error:
            problem = f"the {KINDS.get(name, name)} {error}"
            if name == "link":
                return remark(problem)
            before = match.string[: match.start()]
            is_linked = before.rfind("<a ") > before.rfind("</a>")  # such as a badge
            return missing(problem, _make_fallback(error, match[0], is_linked=is_linked))
        if name == "img" and not _read_attribute("alt", tag):
            self.unnamed.append(_read_attribute("src", match[0]))
        if name in PAGE_ATTRIBUTES:
            return _frame_large_page(tag, PAGE_ATTRIBUTES[name])
        return tag + match[0][end:]

    def _embed_in_attribute(self, element: str, attribute: re.Match[str]) -> str:
        name = attribute[1].lower()
        value = unescape(attribute[2].strip("\"'"))
        if name == "srcset":
            return ""  # further sizes of the picture in `src`
        if name == "style" and "url(" in value:
            style = IN_STYLE.sub(
                lambda match: f"url({self._load_as_data_uri(match[2] or '')})", value
            )
            return f'style="{escape(style)}"'
        is_loaded = element in {"link", "image"} and name.endswith("href")
        if is_loaded or name in {"src", "poster"} or (element, name) == ("object", "data"):
            content = self._load_as_data_uri(value)
            if element == "img" and content.startswith(NOT_FOR_BROWSERS):
                raise OutOfReachError(
                    value[:80], "has a format that browsers do not show; use SVG or PNG"
                )
            return f'{name}="{escape(content)}"'
        return attribute[0]

    def _embed_in_style_sheet(self, sheet: str) -> str:
        remarks = []

        def embed_reference(match: re.Match[str]) -> str:
            imported, url = match.groups()
            try:
                content = f"url({self._load_as_data_uri(imported or url)})"
            except OutOfReachError as error:
                remarks.append(remark(f"the style's file {error}"))
                return "" if imported else "none"
            return f"@import {content};" if imported else content

        return IN_STYLE.sub(embed_reference, sheet) + "".join(remarks)

    def _load_as_data_uri(self, address: str) -> str:
        if not address or address.startswith(("data:", "#", "about:")):
            return address
        if re.match(r"(?:https?:)?//", address, re.IGNORECASE):
            problem = (
                "is on a server; put it in the notebook's folder, because a deck must work offline"
            )
            raise OutOfReachError(address, problem)
        if address.startswith("attachment:"):
            return self._load_attachment(address)
        # Try the address as a URL, without query and fragment, and then as a literal file name.
        file_name = unquote(re.split(r"[?#]", address)[0])
        file = next(
            (path for path in (self.folder / file_name, self.folder / address) if _is_file(path)),
            None,
        )
        if file is None:
            raise OutOfReachError(unquote(address), f"is not in {self.folder}")
        is_page = file.suffix in {".html", ".htm"}
        if is_page and (script := script_on_server(file.read_text("utf-8", errors="replace"))):
            raise OutOfReachError(address, f"loads {script} from the network")
        return file_to_data_uri(file)

    def _load_attachment(self, address: str) -> str:
        name = address.removeprefix("attachment:")
        formats = self.attachments.get(name) or self.attachments.get(unquote(name))
        if not formats:
            raise OutOfReachError(unquote(address), "is not attached to this cell")
        media_type, data = next(iter(formats.items()))
        text = join_text_field(data)
        if text.lstrip().startswith("<"):  # an SVG may be stored as text
            return data_uri(text.encode(), media_type)
        return f"data:{media_type};base64,{''.join(text.split())}"


def _is_file(file: Path) -> bool:
    try:
        return file.is_file()
    except OSError:  # the name is too long, or not allowed on this system
        return False


def _read_attribute(name: str, tag: str) -> str:
    values = {key.lower(): value for key, value in ATTRIBUTE.findall(tag)}
    return unescape(values.get(name, "").strip("\"'"))


def _frame_large_page(element: str, address_name: str) -> str:
    """Return the element, or an equivalent iframe if its address is too long for a browser."""
    opening_tag = re.match(rf"<{INSIDE_TAG}>", element)
    tag = opening_tag[0] if opening_tag else ""
    address = _read_attribute(address_name, tag)
    if len(address) <= LONGEST_PAGE_ADDRESS or _read_attribute("srcdoc", tag):
        return element
    content = read_data_uri(address)
    kind = address.partition(",")[0].removeprefix("data:").removesuffix(";base64")
    if re.search(r"\ssandbox\b", ATTRIBUTE.sub(r"\1", tag), re.IGNORECASE):
        # The loader may not be allowed to run there.
        page = content.decode(errors="replace")
    else:
        page = PAGE_LOADER.format(content=base64.b64encode(content).decode(), kind=json.dumps(kind))
    attributes = ATTRIBUTE.sub(
        lambda attribute: "" if attribute[1].lower() == address_name else attribute[0], tag
    )
    attributes = re.sub(r"^<\w+|/?>$", "", attributes)
    return f'<iframe{attributes} srcdoc="{escape(page)}"></iframe>'


def _make_fallback(error: OutOfReachError, element: str, *, is_linked: bool) -> str:
    """Return what readers see of an element: a link if it is on a server, or else its name."""
    label = _read_attribute("alt", element) or error.address
    if "//" in error.address and not is_linked:
        return f'<a href="{escape(error.address)}">{escape(label)}</a>'
    return source(label)
