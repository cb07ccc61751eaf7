"""The rules that decide whether an image exists. They work offline: no registry is contacted.

An image is refused only if a real registry would certainly refuse it:

    nginx:1.91, redis:77          a well-known image, but no such version
    nginx:lastest                 a well-known image, but no such tag
    ngnix, busyboks               nearly the name of a well-known image
    kubernetes-bootcamp:v10       the tutorial's example of a missing version

All other images exist, as if you had pushed them to your own registry: `web:1`, `shop/cart:7`,
`registry.example.com/api`. `image NAME cannot be pulled` in a scenario changes this.

Source: the tags on Docker Hub in December 2025, with room for the releases of a few years.
"""

import re
from collections.abc import Mapping
from difflib import SequenceMatcher

NEWEST = {
    "alpine": "3.30",
    "busybox": "1.45",
    "debian": "15",
    "httpd": "2.6",
    "mariadb": "14",
    "memcached": "1.9",
    "mongo": "10",
    "mysql": "11",
    "nginx": "1.40",
    "node": "32",
    "postgres": "22",
    "python": "3.20",
    "rabbitmq": "6",
    "redis": "10",
    "tomcat": "14",
    "ubuntu": "30",
}
"""Official image → a version number that its releases will not reach for some years."""
MOST_PATCHES = 30
"""The highest patch number that is accepted for the images in `FEW_PATCHES`."""
FEW_PATCHES = {"alpine", "busybox", "nginx"}
"""Images whose third version number has always stayed far below the limit above."""
NO_IMAGE = re.compile(r"not-?exist|not-?found|no-such|^(bad|fake|invalid|missing|wrong)-?image")
"""The names that exercises use for an image that does not exist."""
TUTORIAL_TAGS = {
    "kubernetes-bootcamp": re.compile("v[12]|latest"),
    "hello-app": re.compile(r"[12]\.0|latest"),
}
"""Image from a tutorial → its tags."""
OFFICIAL_TAG_PART = re.compile(
    r"v?\d[\w.]*|latest|stable|mainline|edge|lts|current|rolling|devel|testing|unstable|sid"
    r"|alpine[\d.]*|slim|perl|otel|bookworm|bullseye|buster|stretch|jessie|wheezy|trixie|forky"
    r"|oldstable|oldoldstable|backports|experimental|rc|beta|alpha|glibc|musl|uclibc|oracle\w*"
    r"|debian|ubi\d*|focal|jammy|noble|bionic|xenial|trusty|oracular|plucky|questing|resolute"
    r"|management|windowsservercore|nanoserver|ltsc\d+|servercore|jdk\d*|jre\d*|openjdk"
    r"|temurin|corretto|al\d+|argon|boron|carbon|dubnium|erbium|fermium|gallium|hydrogen|iron|jod"
    r"|krypton|innovation|32bit|noarch|full|minimal|onbuild"
)
"""Matches one part of an official tag. Hyphens separate the parts."""
MALFORMED = re.compile(r"[^\w./:\[\]-]|//|^[/:.-]|[/:]$|:[^/]*:[^/]*$|:[.-]")
"""Matches names such as `nginx=1.29`, `https://host/app`, `nginx:` and `nginx::1`."""
SHORTEST = 5
"""Shorter image names are never compared, because they resemble too many others."""
MIN_SIMILARITY = 0.8
"""The share of letters that a misspelled name has in common with the right one: four of five."""
REAL_WORDS = {"mango", "mongol", "radis", "tomato"}
"""Names that resemble an official image, but are probably not misspelled."""


def image_problem(image: str) -> str:
    """Return the registry's error for an image, or an empty string if the image can be pulled.

    >>> [bool(image_problem(image)) for image in ("nginx:1.91", "nginx:1.29-alpine", "nginx")]
    [True, False, False]
    >>> [bool(image_problem(image)) for image in ("ngnix", "busyboks", "mynginx", "web:1")]
    [True, True, False, False]
    >>> print(image_problem("redis:lastest").rpartition(": docker")[2])
    .io/library/redis:lastest: not found
    """
    name, _, tag = image.partition("@")[0].removeprefix("docker.io/").partition(":")
    short_name = name.removeprefix("library/")
    tag = tag or "latest"
    base_name = short_name.rpartition("/")[2]
    repository = name if "/" in name else f"library/{name}"
    reference = f"docker.io/{repository}:{tag}"
    failure = (
        f'failed to pull and unpack image "{reference}": failed to resolve reference "{reference}"'
    )
    lacks_official_tag = short_name in NEWEST and not _has_tag(short_name, tag)
    lacks_tutorial_tag = (
        base_name in TUTORIAL_TAGS and TUTORIAL_TAGS[base_name].fullmatch(tag) is None
    )
    if lacks_official_tag or lacks_tutorial_tag:
        return f"rpc error: code = NotFound desc = {failure}: {reference}: not found"
    if "/" not in short_name and (
        _is_misspelled(short_name, NEWEST) or NO_IMAGE.search(short_name)
    ):
        return (
            f"{failure}: pull access denied, repository does not exist or may require authorization:"
            " server message: insufficient_scope: authorization failed"
        )
    return ""


def _has_tag(name: str, tag: str) -> bool:
    """Return whether an official image has a tag."""
    if any(OFFICIAL_TAG_PART.fullmatch(part) is None for part in tag.split("-")):
        return False
    version = re.match(r"\d+(\.\d+)*", tag)
    if version is None:
        return True
    numbers = [int(part) for part in version[0].split(".")]
    newest = [int(part) for part in NEWEST[name].split(".")]
    is_late_patch = name in FEW_PATCHES and len(numbers) > 2 and numbers[2] > MOST_PATCHES
    return numbers[: len(newest)] <= newest and not is_late_patch


def _is_misspelled(name: str, official_images: Mapping[str, str]) -> bool:
    """Return whether a name is almost the name of a known image, but does not contain that name.
    A doubled last letter is a typo, too.
    """
    if name[:-1] in official_images and name[-1] == name[-2]:
        return True
    # A typo can be one letter shorter than the name that was meant.
    if len(name) < SHORTEST - 1 or name in REAL_WORDS:
        return False
    return any(_is_typo_of(name, official) for official in official_images)


def _is_typo_of(name: str, official: str) -> bool:
    if len(official) < SHORTEST or name[0] != official[0] or official in name:
        return False
    return SequenceMatcher(None, name, official).ratio() >= MIN_SIMILARITY


def name_problem(image: str) -> str:
    """Return why an image's name is not valid, or an empty string if it is.

    >>> name_problem("Nginx"), name_problem("registry:5000/nginx:A")
    ('invalid reference format: repository name (library/Nginx) must be lowercase', '')
    """
    name = _strip_tag(image)
    if name != name.lower():
        repository = name if "/" in name else f"library/{name}"
        return f"invalid reference format: repository name ({repository}) must be lowercase"
    is_malformed = MALFORMED.search(image.partition("@")[0])
    return "invalid reference format" if is_malformed or " " in image else ""


def _strip_tag(image: str) -> str:
    folder, slash, name_and_tag = image.partition("@")[0].rpartition("/")
    return f"{folder}{slash}{name_and_tag.partition(':')[0]}"
