"""The kinds of files that commands write, and the form by which each is recognized.

The form matters only for a file without a checksum (see `claims.py`). It must fit what every
release has written, and should not fit a file that a person or another program has made.

>>> RUN.has_form(b'{"format":"k8sedu trace","version":1}'), PAGE.has_form(b"<h1>k8sedu</h1>")
(True, False)
"""

import gzip
import io
import re
import zipfile
import zlib
from collections.abc import Callable
from typing import NamedTuple


class Kind(NamedTuple):
    """A kind of output."""

    name: str
    """As in a message, such as `a page`."""
    has_form: Callable[[bytes], bool]
    guards_edits: bool = True
    """False if a changed file may be replaced as long as it has the form."""
    suffixes: tuple[str, ...] = ()
    """The formats in which it can be written, if users choose its name."""


def form(start: bytes, *inside: bytes) -> Callable[[bytes], bool]:
    """Return a test for files that begin with one regular expression and contain the others."""
    return lambda data: (
        bool(re.match(start, data)) and all(re.search(pattern, data) for pattern in inside)
    )


def make_gzip_kind(kind: Kind) -> Kind:
    """Return the kind of a gzip copy of an output."""

    def has_form(data: bytes) -> bool:
        try:
            # The first 4 MB are enough to recognize it.
            return kind.has_form(gzip.GzipFile(fileobj=io.BytesIO(data)).read(1 << 22))
        except OSError, EOFError, zlib.error:
            return False

    return Kind("a compressed copy", has_form)


def members(data: bytes) -> list[str]:
    """Return the names in a ZIP archive; none if the data is not an archive."""
    try:
        return zipfile.ZipFile(io.BytesIO(data)).namelist()
    except zipfile.BadZipFile, ValueError:
        return []


def member(data: bytes, name: str) -> bytes:
    """Return the first megabyte of a file in a ZIP archive; nothing if it cannot be read."""
    try:
        return zipfile.ZipFile(io.BytesIO(data)).open(name).read(1 << 20)
    except zipfile.BadZipFile, KeyError, ValueError, RuntimeError, EOFError, zlib.error:
        return b""


def _is_deck(data: bytes) -> bool:
    from k8sedu.stage.export.presentation import is_unedited_deck

    return is_unedited_deck(data)


def _is_export(data: bytes) -> bool:
    """Return whether a file is an exported animation, mostly by its metadata."""
    has_signature = form(
        rb"(?s)\x89PNG.{,99}Software\0k8sedu"  # a text chunk of a PNG
        rb"|GIF89a.{,999}!\xfe\x06k8sedu"  # the comment of a GIF
        rb"|.{4}ftyp.*\xa9cmt.{16}k8sedu"  # the comment of an MP4
        rb"|%PDF.*/Creator \(k8sedu\)"
    )
    return has_signature(data) or CHART.has_form(data) or _is_deck(data)


def _has_one_cluster(data: bytes) -> bool:
    return b"name: k8sedu" in data and len(re.findall(rb"\bserver:", data)) == 1


def _is_kubeconfig(data: bytes) -> bool:
    # The `name:` lines of all clusters, users and contexts.
    names = set(re.findall(rb"(?m)^[- ] name: (\S+)", data))
    return _has_one_cluster(data) and names == {b"k8sedu"}


PAGE = Kind(
    "a page",
    form(
        rb'<!doctype html>\n<html[^>]*>\n?<head><meta charset="utf-8">'
        rb'<(?:meta name="viewport" content="width=device-width|title>Similarity<)',
        rb'class="k8sedu-|--paper: ?#|<h1>Similarity</h1>',
    ),
    suffixes=(".html", ".htm"),
)
LESSON = Kind("a lesson", form(rb'\{\s*"cells"', rb'lessons\.begin\(\\"[^\n]*source=\\"'))
PYTHON = Kind("a script", form(rb".{0,40}window\.k8sedu"))
"""The JavaScript file that brings Python to the labs of a site."""
SITEMAP = Kind(
    "a sitemap", form(rb"<\?xml .*\n<urlset .*\n(?:<url><loc>.*\n)+</urlset>", rb"/glossary\.html<")
)
PDF = Kind(
    "a PDF",
    suffixes=(".pdf",),
    has_form=form(rb"%PDF", rb"/Producer \(Skia/PDF", rb"/MediaBox \[0 0 960 540\]"),
)
"""Slides of 960 × 540 points, as Chromium prints them."""
POWERPOINT = Kind("a presentation", _is_deck, suffixes=(".pptx",))
CHART = Kind(
    "a picture",
    form(
        rb"<\?xml|<svg xmlns",
        rb'<dc:title>k8sedu<|\A<svg [^>]* role="img" [^>]*font-family="system-ui, -apple-system,'
        rb" Segoe UI, Roboto, Noto Sans, Noto Sans SC",
    ),
    suffixes=(".svg", ".png", ".pdf"),
)
"""An SVG with the title k8sedu, or with the list of fonts that our own renderer writes."""
FIGURE = CHART._replace(guards_edits=False)
"""Figures are kept under version control, which replaces them with those of other machines."""
ANIMATION = Kind("an animation", _is_export)
"""An export in any format but HTML."""
RESULT = Kind(
    "a result",
    form(
        rb'\{\n +"(?:experiment": "[\w-]+",\n +"seed"|managers": \{'
        rb'|allocation": \{|policies": \{|release": "1\.\d+",\n +"placed")'
    ),
    suffixes=(".json",),
)
"""A command's result as JSON, which is recognized by its first keys."""
ANNOTATIONS = Kind(
    "a list of Pods",
    form(rb"(?:---\n)?apiVersion: v1\n", rb"kube-scheduler-simulator\.sigs"),
    suffixes=(".yaml", ".yml"),
)
RUN = Kind("a run", form(rb'\{"format":"k8sedu trace"'))
KUBECONFIG = Kind("a kubeconfig", _is_kubeconfig, guards_edits=False)
"""kubectl rewrites the file to change the namespace. A cluster, user or context that was added to
it is the user's work.
"""
DATA_KUBECONFIG = Kind("a kubeconfig", _has_one_cluster, guards_edits=False)
"""The kubeconfig in a folder of `--data`, which must start again after an exercise on roles."""
QUIZ_PDF = Kind("a quiz", form(rb"%PDF", rb"/Creator \(k8sedu quiz\)"))
MOODLE_QUIZ = Kind("a quiz", form(rb"<\?xml .*\n<quiz>\s*<!-- k8sedu quiz "))
QTI_QUIZ = Kind("a quiz", lambda data: b'identifier="k8sedu_' in member(data, "imsmanifest.xml"))
QUIZ_SEED = Kind(
    "a seed",
    form(rb"-?\d{1,100}(\s+(--generator [12]|k8sedu \d{1,4}\.\d{1,4}\.[\w.+]+))?\s*\Z"),
    guards_edits=False,
)
"""A lecturer may paste the seed of a key into this file."""
