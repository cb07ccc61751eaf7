"""Find code that a student has hidden in a string, and decode it without running it.

    exec(base64.b64decode("Y291bnRzID0gW10K…"))

A student may hide a copied solution in this way. So every long string, number and list of numbers
in an answer is decoded and decompressed in the usual ways, one after the other, until the result is
Python code.

Left out: strings that the student's own functions decode. `executes_packed_code` finds such
answers, too, but not what they run.
"""

import ast
import base64
import binascii
import bz2
import codecs
import lzma
import zlib
from collections import deque
from collections.abc import Callable, Iterator

from k8sedu.homework.assignment.split import tree_of

MIN_CODE_LENGTH = 40
"""Minimum length of a string that may contain code."""
MAX_DECODED_LENGTH = 1_000_000
"""Maximum length of a decompressed string."""
MAX_EXAMINED_STRINGS = 300
"""Maximum number of strings that are examined for one answer."""
MAX_ENCODING_LAYERS = 5
MIN_OPAQUE_LENGTH = 80
"""A string with this many characters and no spaces was not written by a person."""
RUNNERS = frozenset({"exec", "eval", "compile", "__import__", "FunctionType", "marshal", "pickle"})
"""Names of functions and modules that can run code from a string."""


def packed_code(source: str) -> list[str]:
    r"""Return the Python code that is hidden in the strings of an answer.

    >>> packed = base64.b64encode(zlib.compress(b"def majority(size):\n    return size // 2 + 1"))
    >>> packed_code(f"exec(unpack({packed!r}))")
    ['def majority(size):\n    return size // 2 + 1']
    """
    tree = tree_of(source)
    queue = deque((content, 0) for content in (_extract_constants(tree) if tree else ()))
    is_code_by_content: dict[bytes, bool] = {}
    while queue and len(is_code_by_content) < MAX_EXAMINED_STRINGS:
        content, layers = queue.popleft()
        if len(content) < MIN_CODE_LENGTH or content in is_code_by_content:
            continue
        inner_tree = _parse_code(content)
        is_code_by_content[content] = inner_tree is not None
        if inner_tree is not None:
            queue.extend((constant, layers + 1) for constant in _extract_constants(inner_tree))
        elif layers < MAX_ENCODING_LAYERS:
            queue.extend((payload, layers + 1) for payload in _try_decodings(content))
    return [content.decode() for content, is_code in is_code_by_content.items() if is_code]


def executes_packed_code(source: str) -> bool:
    """Return True if an answer runs code from a long string that a person cannot read."""
    tree = tree_of(source)
    if tree is None:
        return False
    names = {getattr(node, "id", getattr(node, "attr", "")) for node in ast.walk(tree)}
    is_opaque = any(
        len(word) >= MIN_OPAQUE_LENGTH for text in _extract_constants(tree) for word in text.split()
    )
    return bool(names & RUNNERS) and (is_opaque or bool(packed_code(source)))


def _extract_constants(tree: ast.AST) -> Iterator[bytes]:
    """Yield the strings, long numbers and lists of numbers in a piece of code. Then yield all
    strings joined together, because hidden code may be split into several.
    """
    pieces = {}
    for node in ast.walk(tree):
        value = node.value if isinstance(node, ast.Constant) else None
        if isinstance(value, str | bytes) and isinstance(node, ast.Constant):
            content = value if isinstance(value, bytes) else value.encode("utf-8", "replace")
            pieces[node.lineno, node.col_offset] = content
        elif type(value) is int and value.bit_length() > 8 * MIN_CODE_LENGTH:
            size = (value.bit_length() + 7) // 8
            yield value.to_bytes(size, "big")
            yield value.to_bytes(size, "little")
        elif isinstance(node, ast.List | ast.Tuple) and len(node.elts) >= MIN_CODE_LENGTH:
            numbers = [getattr(item, "value", None) for item in node.elts]
            if all(type(number) is int and 0 <= number < 256 for number in numbers):
                yield bytes(number for number in numbers if type(number) is int)
    in_order = [pieces[position] for position in sorted(pieces)]
    yield from in_order
    if len(in_order) > 1:
        yield b"".join(in_order)


def _parse_code(content: bytes) -> ast.Module | None:
    """Return the syntax tree if the content is Python code that does something, otherwise None."""
    try:
        tree = tree_of(content.decode())
    except UnicodeDecodeError:
        return None
    statement_types = (
        ast.FunctionDef,
        ast.ClassDef,
        ast.Assign,
        ast.Import,
        ast.ImportFrom,
        ast.For,
    )
    is_code = tree and any(
        isinstance(node, statement_types)
        or (isinstance(node, ast.Expr) and isinstance(node.value, ast.Call))
        for node in tree.body
    )
    return tree if is_code else None


def _try_decodings(content: bytes) -> Iterator[bytes]:
    """Yield the result of each decoding that accepts the content."""
    for decode in DECODINGS:
        try:
            decoded = decode(content)
        except ValueError, EOFError, OSError, binascii.Error, zlib.error, lzma.LZMAError:
            continue
        if decoded:
            yield decoded


def _decode_base64(content: bytes) -> bytes:
    return base64.b64decode(content.translate(bytes.maketrans(b"-_", b"+/")), validate=True)


def _decode_rot13(content: bytes) -> bytes:
    return codecs.encode(content.decode("ascii"), "rot13").encode()


def _make_inflater(bits: int) -> Callable[[bytes], bytes]:
    return lambda content: zlib.decompressobj(bits).decompress(content, MAX_DECODED_LENGTH)


DECODINGS: tuple[Callable[[bytes], bytes], ...] = (
    _decode_base64,
    lambda content: base64.b16decode(content, casefold=True),
    base64.b32decode,
    _make_inflater(47),  # zlib and gzip
    lambda content: bz2.BZ2Decompressor().decompress(content, MAX_DECODED_LENGTH),
    lambda content: lzma.LZMADecompressor().decompress(content, MAX_DECODED_LENGTH),
    lambda content: content[::-1],
    _decode_rot13,
    base64.b85decode,
    base64.a85decode,
    _make_inflater(-15),  # without a header
)
