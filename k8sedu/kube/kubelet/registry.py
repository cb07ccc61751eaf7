"""The image registries. They have every image except those that tutorials use to show errors. This
module also describes well-known images, such as their size and the first lines of their log.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from hashlib import sha256
from typing import NamedTuple

from k8sedu.kube.api.objects.pod import Container, Probe
from k8sedu.kube.kubelet.behavior import Behavior
from k8sedu.kube.kubelet.image_gc import DEFAULT_IMAGE_BYTES

MISSING = "manifest unknown"
_MISSING_IMAGE_NAME = re.compile(r"nosuch|doesnotexist|non-?existent|:broken$|:404$|:1\.161$")
"""The names and tags with which tutorials show a failed pull."""
STARTUP_LOG_LINES = {
    "nginx": (
        "/docker-entrypoint.sh: Configuration complete; ready for start up",
        "[notice] 1#1: start worker processes",
    ),
}
"""Image → the first lines of its log."""
SERVERS = {
    "caddy", "cassandra", "elasticsearch", "envoy", "etcd", "fluentd", "gb-frontend",
    "gb-redis-follower", "goproxy", "grafana", "haproxy", "hpa-example", "httpd", "kafka",
    "mariadb", "memcached", "mongo", "mysql", "nginx", "pause", "postgres", "prometheus",
    "rabbitmq", "redis", "registry", "tomcat", "traefik", "wordpress", "zookeeper",
}  # fmt: skip
"""Images whose program runs until it is stopped, even in a Pod that should run to completion."""
SYSTEMS = {
    "alpine",
    "amazonlinux",
    "bash",
    "busybox",
    "centos",
    "debian",
    "fedora",
    "rockylinux",
    "ubuntu",
}
"""Images whose program is a shell, which exits at once without a terminal."""
LANGUAGES = {"golang", "node", "openjdk", "perl", "php", "python", "python3", "ruby"}
"""The official images of programming languages."""
WITH_FILES = {*SYSTEMS, "agnhost", "httpd", "nginx", "redis"}
"""Images in which a file that the simulation does not have counts as missing."""
SIZES = {
    "alpine": 3_802_452,
    "busybox": 2_223_685,
    "debian": 49_279_531,
    "httpd": 45_184_201,
    "mysql": 277_412_650,
    "nginx": 59_795_293,
    "perl": 353_961_245,
    "redis": 52_494_283,
    "ubuntu": 29_724_688,
}
"""Image → its approximate compressed size in bytes. The sizes were not looked up."""
SMALLEST = 20 * 2**20
"""The smallest size of any other image."""
BASED_ON = {"nginx-slim": "nginx", "nginxhttps": "nginx", "nginx-unprivileged": "nginx"}
"""Image → the well-known image with the same program and files."""
REQUEST_US = 1_000
"""The default CPU time per request, in microseconds."""
REQUESTS_US = {"hpa-example": 50_000}
"""Image → its CPU time per request. The example of the autoscaling tutorial computes a million
square roots for each request.
"""
IMAGE_FOLDERS = ("/bin/", "/etc/", "/lib/", "/opt/", "/sbin/", "/usr/", "/var/")
"""The folders in which a real image has files that the simulation lacks."""
FIXED = {"-c", "exit", "false", "sh", "sleep", "true"}
"""The words of commands that need no files and have the same result in every image."""
PAGES = (None, "", "/", "/index.html")
"""The paths that lead to the only page of a known server."""


class ImageSource(NamedTuple):
    """The behavior of a registry when an image is pulled."""

    takes_ms: int = 0
    failures: int = 0
    """The number of pulls that fail before the first success, or -1 if all fail."""
    message: str = "manifest unknown"
    size_bytes: int = DEFAULT_IMAGE_BYTES


def size_of(image: str) -> int:
    """Return the compressed size of an image in bytes. If the size is not known, derive one from
    the name.

    >>> size_of("busybox:1.37"), 20 * 2**20 < size_of("shop/web:2") < 200 * 2**20
    (2223685, True)
    """
    if known_size := SIZES.get(software(image)):
        return known_size
    name_hash = int(sha256(image.encode()).hexdigest()[:7], 16)  # below 256 Mi
    return SMALLEST + name_hash * 2 // 3


def is_missing(image: str) -> bool:
    """Return whether no registry has this image.

    >>> is_missing("nginx:1.29"), is_missing("nginx:1.161"), is_missing("shop/web:broken")
    (False, True, True)
    """
    return _MISSING_IMAGE_NAME.search(image) is not None


def short_name(image: str) -> str:
    """Return an image's name without its registry, tag and digest.

    >>> short_name("registry.example.com:5000/shop/web:2"), short_name("nginx@sha256:1234")
    ('web', 'nginx')
    """
    return image.rpartition("/")[2].partition("@")[0].partition(":")[0]


def software(image: str) -> str:
    """Return the well-known image on which an image is based, or its own short name.

    >>> software("registry.k8s.io/nginx-slim:0.24"), software("shop/web:2")
    ('nginx', 'web')
    """
    name = short_name(image)
    return BASED_ON.get(name, name)


def is_rebuilt(image: str) -> bool:
    """Return whether an image has a well-known name, but its own user, files and configuration."""
    return "bitnami" in image


def knows_image(image: str) -> bool:
    """Return whether the simulation has the files of an image that tutorials use.

    >>> [knows_image(image) for image in ("alpine:3", "nginx", "bitnami/nginx", "shop/web:2")]
    [True, True, False, False]
    """
    return software(image) in WITH_FILES and not is_rebuilt(image)


def is_placeholder(image: str) -> bool:
    """Return whether an image is a made-up name for any server. No real image has such a name, so
    its program cannot do anything else.

    >>> [is_placeholder(image) for image in ("web:1", "shop/web:1", "python:3.12", "busybox")]
    [True, False, False, False]
    """
    return "/" not in image and short_name(image) not in SERVERS | SYSTEMS | LANGUAGES


def is_server(container: Container) -> bool:
    """Return whether the container runs a known server with the default command of its image."""
    return short_name(container.image) in SERVERS and not container.command


def knows_files(container: Container, words: Iterable[str]) -> bool:
    """Return whether the simulation knows the files that a command looks for. It does not know all
    files in an image.

    >>> web, own = Container(image="nginx:1.29"), Container(image="shop/web:2")
    >>> (
    ...     knows_files(web, ["cat", "/tmp/ready"]),
    ...     knows_files(web, ["cat", "/etc/nginx/nginx.conf"]),
    ...     knows_files(own, ["cat", "/tmp/ready"]),
    ...     knows_files(own, ["/bin/sh", "-c", "exit 1"]),
    ... )
    (True, False, False, True)
    """
    parts = [part for word in words for part in word.split()]
    if all(part.rpartition("/")[2] in FIXED or part.isdecimal() for part in parts):
        return True
    is_known = short_name(container.image) in SERVERS | SYSTEMS
    return is_known and not any(part.startswith(IMAGE_FOLDERS) for part in parts)


def request_us(image: str) -> int:
    """Return the CPU time that this image takes to serve a request.

    >>> request_us("registry.k8s.io/hpa-example"), request_us("nginx:1.29")
    (50000, 1000)
    """
    return REQUESTS_US.get(short_name(image), REQUEST_US)


def lacks_page(container: Container, probe: Probe) -> bool:
    """Return whether a probe requests a page that a known server does not have."""
    return (
        short_name(container.image) in STARTUP_LOG_LINES
        and probe.http_get is not None
        and probe.http_get.path not in PAGES
    )


def known_server_behavior(container: Container) -> Behavior | None:
    """Return the behavior of a known server, with the first lines of its log and the probes that
    fail because it lacks their page. Return None for other images.

    >>> asked = {
    ...     "name": "web",
    ...     "image": "nginx:1.27",
    ...     "readinessProbe": {"httpGet": {"path": "/healthz", "port": 80}},
    ... }
    >>> known_server_behavior(Container.of(asked)).answer("readiness", 0)
    False
    """
    lines = STARTUP_LOG_LINES.get(short_name(container.image))
    if lines is None:
        return None
    probes = {
        "readiness": container.readiness_probe,
        "liveness": container.liveness_probe,
        "startup": container.startup_probe,
    }
    # Each timeline has one entry: from 0 ms on, the probe fails.
    failing_probes = {
        kind: ((0, False),)
        for kind, probe in probes.items()
        if probe is not None and lacks_page(container, probe)
    }
    return Behavior(prints=tuple((0, line) for line in lines), answers=failing_probes)


@lru_cache(maxsize=1_000)
def digest_of(image: str) -> str:
    """Return an image name with its digest, which identifies the image even if the same name later
    refers to a different one.

    >>> [
    ...     digest_of(image).partition(":")[0]
    ...     for image in ("nginx:1.29", "shop/web:2", "registry.k8s.io/pause:3.10")
    ... ]
    ['docker.io/library/nginx@sha256', 'docker.io/shop/web@sha256', 'registry.k8s.io/pause@sha256']
    """
    name, _, digest = image.partition("@")
    folder, slash, last = name.rpartition("/")
    host = folder.partition("/")[0]
    if not slash:
        folder = "docker.io/library"
    elif "." not in host and ":" not in host and host != "localhost":
        # The first part is not a host, but a user of Docker Hub.
        folder = f"docker.io/{folder}"
    repository = last.partition(":")[0]
    digest = digest or f"sha256:{sha256(name.encode()).hexdigest()}"
    return f"{folder}/{repository}@{digest}"
