r"""Find the values of Kubernetes Secrets in script lines and manifests.

The text can be a script, Python code, prose or a printed table, so no parser fits. Patterns find
the options of `create secret`, and the fields `stringData` and `data` in YAML, JSON and Python.

>>> list_secrets(["create secret generic db --from-literal 'PASSWORD=hunter 2'"])
[Secret(key='PASSWORD', value='hunter 2')]
>>> list_secrets(["kind: Secret\ndata:\n  token: YWJj\n"])
[Secret(key='token', value='abc')]

Left out: a password that is in no Secret, such as one in a Pod's `env`.
"""

import base64
import json
import re
import shlex
from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

MASK = "masked-{}"
"""Replaces a value. It needs no quotes in any language, and its number tells two values apart."""
EXAMPLES = re.compile(rf"tulip|orchid|VALUE|PASSWORD|<.*>|\{{\}}|{MASK.format(r'\d+')}")
"""Values that are no secrets: the passwords of the lessons, placeholders and masks."""
BASE64 = re.compile(r"(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")
MIN_BINARY_LENGTH = 24
"""A shorter word that is valid Base64, such as `blue`, is more likely a ConfigMap's value."""

_QUOTED = r""""(?:[^"\\]|\\.)*"|'[^']*'"""
# A quote that does not begin a word or a value ends the Python string around the line.
_WORD = rf"""(?:[\w.-]+=)?(?:(?:{_QUOTED})(?:(?:\\'|"'")'[^']*')*|(?:\\.|[^\s'"`;\\])+)"""
_OPTION = re.compile(
    r"--(?P<name>from-literal|docker-password|from-file|from-env-file|key)"
    rf"""(?:=|[\s\\]+|["'],\s*)(?P<word>{_WORD})"""
)
_QUOTED_OPTION = re.compile(r"""(['"])(--(?:from-literal|docker-password)=)(?!(?:(?!\1).)* --)""")
"""Matches a quote around a whole option, unless it is that of a Python string with several."""
_ESCAPED_OPENING = re.compile(r'(?:--[\w-]+[= ](?:[\w.-]+=)?|[dD]ata\\*": ?\{|: )\\+"')
"""Matches a line or a manifest that is inside another string."""
_CREATED_KIND = re.compile(r"\bcreate\b.{0,80}?\b(secret|configmap|cm)\b", re.DOTALL)
_FIELD = re.compile(
    r"""(?:^(?P<indent> *)|\b)(?P<name>stringData|data)["']?\s*[:=] *"""
    rf"""(?:\{{+(?P<flow>(?:{_QUOTED}|[^{{}}"'])*)"""
    r"|(?:#.*)?\n(?P<block>(?:(?:(?P=indent) .*)?(?:\n|$))*))",
    re.MULTILINE,
)
_FLOW_ENTRY = re.compile(rf"""(?P<key>["']?[\w.-]+["']?)\s*:\s*(?P<value>{_QUOTED}|[^,\n]+)""")
_BLOCK_ENTRY = re.compile(
    r"""^(?P<indent> +)["']?(?P<key>[\w.-]+)["']?: *"""
    r"(?:[|>][-+]?\n(?P<lines>(?:(?:(?P=indent) .*)?(?:\n|$))*)"
    rf"""|(?P<value>{_QUOTED}|.+?(?= #|\"\"\"|'''|["'][,)]*$|$)))""",
    re.MULTILINE,
)
_PATCH_OPERATION = re.compile(
    r"""\{(?=[^{}]*/(?P<name>stringData|data)/(?P<key>[\w.-]+))"""
    rf"""[^{{}}]*?\bvalue["']?\s*:\s*(?P<value>{_QUOTED}|[^,}}\s]+)"""
)
_ENV_LINE = re.compile(r"^\s*([\w.-]+)=(.*)", re.MULTILINE)
_PLACEHOLDER = re.compile(r'\{[^"]*\}|^\$[({A-Z]|^%s$')


class Secret(NamedTuple):
    """One entry of a Secret, in plain text."""

    key: str
    value: str


def list_secrets(data: object, code: Collection[str] = ()) -> list[Secret]:
    """Return the entries of all Secrets in nested lists and dicts. `code` has texts in which a
    value can be a variable, as in an f-string.
    """
    entries = list(list_strings(data))
    files = dict(entries)
    secrets = [secret for _, text in entries for secret in _scan_text(text, files)]
    secrets += _scan_objects(data)
    in_code = (secret for text in code for secret in _scan_text(text, files))
    secrets += (secret for secret in in_code if not _PLACEHOLDER.search(secret.value))
    trimmed = (Secret(key, value.strip()) for key, value in secrets)
    return [
        secret
        for secret in dict.fromkeys(trimmed)
        if secret.value and not EXAMPLES.fullmatch(secret.value)
    ]


def list_strings(data: object, key: object = "") -> Iterator[tuple[object, str]]:
    """Yield each string in nested lists and dicts, with the key under which it is stored."""
    if isinstance(data, str):
        yield key, data
    elif isinstance(data, Mapping):
        for name, item in data.items():
            yield from list_strings(item, name)
    elif isinstance(data, list | tuple):
        for item in data:
            yield from list_strings(item)


def decode_base64(text: str) -> str:
    """Return the text that Base64 stands for. Other bytes become lone surrogates."""
    return base64.b64decode(text).decode(errors="surrogateescape")


def _scan_objects(data: object) -> Iterator[Secret]:
    if isinstance(data, Mapping):
        if data.get("kind") == "Secret":
            for field in ("stringData", "data"):
                for key, value in list_strings(data.get(field)):
                    yield from _read_entry(field, str(key), value)
        data = list(data.values())
    if isinstance(data, list | tuple):
        for item in data:
            yield from _scan_objects(item)


def _scan_text(text: str, files: Mapping[object, str]) -> Iterator[Secret]:
    if "secret" not in text.lower() and "stringData" not in text:
        return
    text = text.replace("\r\n", "\n")
    if _ESCAPED_OPENING.search(text):
        text = re.sub(r'\\+"', '"', text)
    yield from _scan_options(text, files)
    text = text.replace("\\n", "\n") if re.search(r"[dD]ata:\\n", text) else text
    for field in _FIELD.finditer(text):
        for key, value in _split_entries(field):
            yield from _read_entry(field["name"], key, value)
    for operation in _PATCH_OPERATION.finditer(text):
        for key in (operation["key"], "value"):
            yield from _read_entry(operation["name"], key, _unquote(operation["value"]))


def _scan_options(text: str, files: Mapping[object, str]) -> Iterator[Secret]:
    text = _QUOTED_OPTION.sub(r"\2\1", text)
    for option in _OPTION.finditer(text):
        kinds = _CREATED_KIND.findall(text, 0, option.start())
        if kinds and kinds[-1] != "secret":
            continue
        word = option["word"]
        with suppress(ValueError):
            # Punctuation at the end may belong to the sentence around the line.
            word = "".join(shlex.split(word.rstrip(".,:)…*。")))
        key, _, value = word.partition("=")
        match option["name"]:
            case "from-literal":
                yield Secret(key, value)
            case "docker-password":
                yield Secret("password", word)
            case "from-env-file":
                yield from map(Secret._make, _ENV_LINE.findall(files.get(word, "")))
            case _:
                yield Secret(key, files.get(value or key, ""))


def _split_entries(field: re.Match[str]) -> Iterator[tuple[str, str]]:
    for entry in _FLOW_ENTRY.finditer(field["flow"] or ""):
        key = entry["key"].strip("\"'")
        is_python_expression = key != entry["key"] and entry["value"][0] not in "\"'"
        if not is_python_expression:
            yield key, _unquote(entry["value"].strip())
    for entry in _BLOCK_ENTRY.finditer(field["block"] or ""):
        yield entry["key"], entry["lines"] or _unquote(entry["value"] or "")


def _unquote(value: str) -> str:
    if not re.fullmatch(_QUOTED, value):
        return value
    with suppress(ValueError):  # the escapes of YAML and Python are mostly those of JSON
        return str(json.loads(value))
    return value[1:-1]


def _read_entry(field: str, key: str, value: str) -> Iterator[Secret]:
    """Yield an entry of `stringData`, or one of `data` unless it seems to belong to a ConfigMap."""
    if field == "stringData":
        yield Secret(key, value)
    elif BASE64.fullmatch(encoded := "".join(value.split())):
        text = decode_base64(encoded)
        if "".join(text.split()).isprintable() or len(encoded) >= MIN_BINARY_LENGTH:
            yield Secret(key, text)
