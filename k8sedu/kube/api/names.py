"""Validation of names, labels and namespaces.

Names become parts of host names and URL paths, so the rules are those of DNS. Each function returns
the API server's error message, or an empty string if the name is valid.

Source: kubernetes, staging/src/k8s.io/apimachinery/pkg/util/validation/validation.go; RFC 1123.
"""

import re
from functools import lru_cache
from random import Random

LABEL = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?")
SUBDOMAIN = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
QUALIFIED = re.compile(r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]")
VALUE = re.compile(r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?")
SERVICE = re.compile(r"[a-z]([-a-z0-9]*[a-z0-9])?")
LETTERS = "bcdfghjklmnpqrstvwxz2456789"
"""The characters of generated names: no vowels, so that no words appear, and no characters that are
easily confused.
"""
MAX_PREFIX_LENGTH = 63 - 5
"""The longest prefix of a generated name: a DNS label, without the five random characters."""

_LABEL_MESSAGE = (
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must"
    " start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for"
    " validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
)
_SUBDOMAIN_MESSAGE = (
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.',"
    " and must start and end with an alphanumeric character (e.g. 'example.com', regex used for"
    " validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
)
_SERVICE_MESSAGE = (
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an"
    " alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123',"
    " regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"
)
_VALUE_MESSAGE = (
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.',"
    " and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or"
    " '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
)
_QUALIFIED_MESSAGE = (
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an"
    " alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for"
    " validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
)


def label_problem(name: str) -> str:
    """Return what is wrong with the name of a namespace or container.

    >>> label_problem("my-name"), label_problem("x" * 64), label_problem("a.b")
    ('', 'must be no more than 63 characters', 'must not contain dots')
    """
    # The message is used only for an invalid label. If that is a valid subdomain, it has dots.
    has_dots = SUBDOMAIN.fullmatch(name) is not None
    return _find_problem(name, LABEL, 63, "must not contain dots" if has_dots else _LABEL_MESSAGE)


def subdomain_problem(name: str) -> str:
    """Return what is wrong with the name of an object of most kinds."""
    return _find_problem(name, SUBDOMAIN, 253, _SUBDOMAIN_MESSAGE)


def service_problem(name: str) -> str:
    """Return what is wrong with the name of a Service: a DNS label that begins with a letter."""
    return _find_problem(name, SERVICE, 63, _SERVICE_MESSAGE)


def segment_problem(name: str) -> str:
    """Return what is wrong with a name that only has to be a valid path segment, such as
    `system:node`.

    >>> segment_problem("Reader"), segment_problem("a/b")
    ('', "may not contain '/'")
    """
    if name in {".", ".."}:
        return f"may not be '{name}'"
    return next((f"may not contain '{letter}'" for letter in "/%" if letter in name), "")


def port_problems(name: str) -> list[str]:
    """Return everything that is wrong with the name of a container port, which has the form of a
    service name in RFC 6335.

    >>> port_problems("http"), port_problems("my-very-long-port-name")
    ([], ['must be no more than 15 characters'])
    """
    problems = []
    if len(name) > 15:
        problems.append("must be no more than 15 characters")
    if not re.fullmatch("[-a-z0-9]+", name):
        problems.append("must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)")
    if not re.search("[a-z]", name):
        problems.append("must contain at least one letter (a-z)")
    if "--" in name:
        problems.append("must not contain consecutive hyphens")
    if name.startswith("-") or name.endswith("-"):
        problems.append("must not begin or end with a hyphen")
    return problems


@lru_cache(maxsize=4096)  # cached, because labels, selectors and Pods contain the same values
def label_value_problem(value: str) -> str:
    """Return what is wrong with the value of a label.

    >>> label_value_problem("a b")[:60]
    'a valid label must be an empty string or consist of alphanum'
    """
    return _find_problem(value, VALUE, 63, _VALUE_MESSAGE)


@lru_cache(maxsize=4096)
def qualified_name_problem(name: str) -> str:
    """Return what is wrong with the key of a label, taint or resource: a name with an optional
    domain and slash before it.

    >>> qualified_name_problem("app.kubernetes.io/name"), qualified_name_problem("/x")
    ('', 'prefix part must be non-empty')
    """
    prefix, slash, last = name.rpartition("/")
    if slash and not prefix:
        return "prefix part must be non-empty"
    if "/" in prefix:
        return (
            "a qualified name has at most one '/', after an optional DNS subdomain (e.g."
            " 'example.com/MyName')"
        )
    if slash and subdomain_problem(prefix):
        return f"prefix part {subdomain_problem(prefix)}"
    problem = (
        _find_problem(last, QUALIFIED, 63, _QUALIFIED_MESSAGE) if last else "must be non-empty"
    )
    return f"name part {problem}" if problem else ""


def _find_problem(text: str, pattern: re.Pattern[str], max_length: int, message: str) -> str:
    if len(text) > max_length:
        return f"must be no more than {max_length} characters"
    return "" if pattern.fullmatch(text) else message


def generate_random_name(prefix: str, rng: Random) -> str:
    """Return a name with that prefix and a random suffix.

    >>> generate_random_name("web-", Random(1))
    'web-gx87d'
    """
    return prefix[:MAX_PREFIX_LENGTH] + "".join(
        LETTERS[rng.randrange(len(LETTERS))] for _ in range(5)
    )
