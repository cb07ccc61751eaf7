"""Replace the values of Kubernetes Secrets in any text, also where they are escaped, cut off or in
Base64. Scripts, manifests and code stay valid, so a lab can still run them.

>>> masks = Masks(["create secret generic db --from-literal=PASSWORD=hunter2"])
>>> masks.apply("printenv prints hunter2, and get prints aHVudGVyMg==")
'printenv prints masked-1, and get prints bWFza2VkLTE='

A value such as `admin`, `5432` or `postgres` may also be a user, a port or an image. It is masked
only after its key and in Base64, because a run would break without the others.
"""

import base64
import re
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import cache
from itertools import count

from k8sedu.text.secret_values import MASK, Secret, decode_base64, list_secrets, list_strings

MIN_LENGTH = 8
MIN_PASSWORD_LENGTH = 4
"""A shorter value is too likely to be an ordinary word, or the start of one."""
PASSWORD_KEY = re.compile(r"pass|pw|token|secret|key|auth|credential", re.IGNORECASE)
ORDINARY = re.compile(r"\d{,5}|secret|password|pass|default|admin|root|test|true|false|localhost")
NAME = re.compile(r"""\b(?:image|name|namespace)["']?\s*[:=]\s*["']?([\w.-]+)""")
ELLIPSIS = r"(?:…|\.\.\.)"

# The value can also follow an escaped line end, or a short option as in `mysql -pVALUE`.
_START = r"(?:(?<![A-Za-z0-9])|(?<=\\n)|(?<= -[a-z]))"
_END = r"(?![A-Za-z0-9])"
_SEPARATOR = r"""[\\"']*(?:\s*[=:]\s*(?:[|>][-+]?\s+)?|\s)[\\"']*"""
_ENCODED = re.compile(rf"{_START}(?P<text>[A-Za-z0-9+/]{{2,}}={{,2}})(?P<cut>{ELLIPSIS})?")


class Masks:
    """The masks for the Secrets in some data. The arguments are those of `list_secrets`."""

    def __init__(self, data: object, code: Collection[str] = ()) -> None:
        self._masks: dict[str, str] = {}
        self._rules: list[tuple[re.Pattern[str], str]] = []
        self._distinct_values: list[str] = []
        secrets = list_secrets(data, code)
        texts = "\n".join(text for _, text in list_strings([data, *code])) if secrets else ""
        masks = (MASK.format(number) for number in count(1))
        unused_masks = (mask for mask in masks if mask not in texts)
        for value in dict.fromkeys(secret.value for secret in secrets):
            # The API server checks that some values, such as `.dockerconfigjson`, are JSON.
            is_json = value.startswith("{") and value.endswith("}")
            self._masks[value] = "{}" if is_json else next(unused_masks)
        names = set(NAME.findall(texts))
        for secret in sorted(secrets, key=lambda secret: -len(secret.value)):
            self._add_rules(secret, is_distinct=_is_distinct(secret) and secret.value not in names)
        self.apply: Callable[[str], str] = cache(self._apply)
        """Returns a text with the masks in it."""

    def __bool__(self) -> bool:
        """Return whether there is anything to mask."""
        return bool(self._masks)

    def _add_rules(self, secret: Secret, *, is_distinct: bool) -> None:
        mask = self._masks[secret.value]
        after_key = rf"{_START}{re.escape(secret.key)}{_SEPARATOR}"
        before = _START if is_distinct else after_key
        pattern = re.compile(f"({before}){_match_any_spelling(secret.value)}{_END}")
        self._rules.append((pattern, mask))
        cut_off = (
            rf"({after_key}){re.escape(secret.value[0])}[^\s…]{{,{MIN_LENGTH}}}?(?={ELLIPSIS})"
        )
        self._rules.append((re.compile(cut_off), mask))
        if not is_distinct:
            return
        # A caption can show a single line of a long value, such as a private key.
        lines = [line.strip() for line in secret.value.splitlines()]
        for line in (line for line in lines if len(line) >= 2 * MIN_LENGTH or len(lines) == 1):
            self._masks.setdefault(line, mask)
            self._distinct_values.append(line)

    def _apply(self, text: str) -> str:
        text = _ENCODED.sub(self._mask_encoded, text)
        for pattern, mask in self._rules:
            text = pattern.sub(rf"\g<1>{mask}", text)
        for value in self._distinct_values:
            text = self._mask_beginning(value, text)
        return text

    def _mask_beginning(self, value: str, text: str) -> str:
        """Mask a line of a value, or as much of it as fits before an ellipsis."""
        if value[:MIN_PASSWORD_LENGTH] not in text:
            return text
        lengths = range(len(value), MIN_PASSWORD_LENGTH - 1, -1)
        beginnings = (value[:length] for length in lengths if value[:length] in text)
        cut_off = "|".join(map(re.escape, beginnings))
        pattern = rf"{_START}(?:{re.escape(value)}{_END}|(?:{cut_off})(?= ?{ELLIPSIS}))"
        return re.sub(pattern, self._masks[value], text)

    def _mask_encoded(self, match: re.Match[str]) -> str:
        encoded = match["text"]
        cut = match["cut"] or ""
        if cut:
            encoded = encoded[: len(encoded) // 4 * 4]
        with suppress(ValueError):  # it is not Base64
            text = decode_base64(encoded) + cut
            masked = self._masks.get(text.strip()) or text
            if masked == text and len(text) >= MIN_PASSWORD_LENGTH:
                masked = self.apply(text)
            if masked != text:
                data = masked.removesuffix(cut).encode(errors="surrogateescape")
                return base64.b64encode(data).decode() + cut
        return match[0]


def _is_distinct(secret: Secret) -> bool:
    """Return whether a value is unlikely to mean anything else in the same run."""
    key, value = secret
    min_length = MIN_PASSWORD_LENGTH if PASSWORD_KEY.search(key) else MIN_LENGTH
    is_ordinary = ORDINARY.fullmatch(value.lower()) or value.lower() in key.lower()
    return len(value) >= min_length and not is_ordinary


def _match_any_spelling(value: str) -> str:
    """Return a pattern for a value as it is written in a shell, in JSON, in Python or in YAML."""
    pieces = []
    for piece in re.findall(r"[A-Za-z0-9]+|\s+|.", value, re.DOTALL):
        if piece.isspace():
            pieces.append(r"(?:\s|\\+[nrt ])+")
        elif piece.isascii() and piece.isalnum():
            pieces.append(piece)
        elif piece == "'":
            pieces.append(r"""(?:'[\\"]+'[\\"]*'|''|\\*')""")
        else:
            pieces.append(rf"(?:\\*{re.escape(piece)}|\\+u{ord(piece):04x})")
    return "".join(pieces)
