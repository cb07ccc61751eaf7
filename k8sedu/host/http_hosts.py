"""Decide whether an HTTP request is meant for this server, from its headers Host and Origin.

Any web page can make a browser send requests to this computer. The browser names the page in
Origin, so the server refuses every origin except its own. A page can also point its own DNS name at
this computer (DNS rebinding); then Host has that name, so the server refuses names that it does not
know. It never looks a name up, because the owner of the page controls the answer.

>>> hosts = Hosts("127.0.0.1", "127.0.0.1")
>>> hosts.knows("localhost:8001"), hosts.knows("other.example:8001")
(True, False)

Source: Jupyter Server, ServerApp.allow_remote_access and local_hostnames; RFC 6454; RFC 6761.
"""

import ipaddress
import os
import re
import socket
from functools import cached_property

VARIABLE = "K8SEDU_ALLOWED_HOSTS"
"""The environment variable with more names of this computer, separated by commas."""
_AUTHORITY = re.compile(r"(?:\[(?P<ipv6>[0-9a-f:.]+)\]|(?P<name>[a-z0-9_.-]+))(?::[0-9]{1,5})?")


class Hosts:
    """The names under which a server accepts requests.

    Args:
        name: the name or address on which the user asked the server to listen.
        address: the IP address on which the server listens.
    """

    def __init__(self, name: str, address: str) -> None:
        self.is_local = ipaddress.ip_address(address).is_loopback
        """Whether only this computer can connect."""
        allowed_names = {
            _parse_host_name(entry.strip()) for entry in os.environ.get(VARIABLE, "").split(",")
        }
        self._allowed_names = allowed_names - {""}
        self._listen_name = _parse_host_name(name)

    def knows(self, host: str) -> bool:
        """Return whether the value of a Host header names this server. Its port does not matter,
        because an SSH tunnel or a container may change it.
        """
        name = _parse_host_name(host)
        if not name:
            return False
        if name in ("localhost", self._listen_name) or name in self._allowed_names:
            return True
        try:
            address = ipaddress.ip_address(name)
        except ValueError:
            return not self.is_local and name in self._own_names
        # An address cannot be rebound, and behind a router the server does not know its public one.
        return address.is_loopback or not self.is_local

    def is_own_origin(self, origin: str, host: str) -> bool:
        """Return whether the value of an Origin header names a page of this server."""
        scheme, _, authority = origin.lower().partition("://")
        if scheme not in ("http", "https") or not _parse_host_name(authority):
            return False
        # A reverse proxy may replace Host, but the browser still names the proxy in Origin.
        return authority == host.lower() or _parse_host_name(authority) in self._allowed_names

    @cached_property
    def _own_names(self) -> set[str]:
        """The names of this computer. They are read late, because `getfqdn` may wait for DNS."""
        name = socket.gethostname()
        short_name = name.partition(".")[0]
        return {
            _parse_host_name(alias)
            for alias in (name, short_name, f"{short_name}.local", socket.getfqdn())
        }


def foreign_host(host: str) -> str:
    """Return the sentence that refuses a Host."""
    return (
        f"got a request for the host {host[:100]!a}, expected an address or a name of this"
        f" computer; to allow another name, start the server with {VARIABLE}=NAME."
    )


def foreign_origin(origin: str) -> str:
    """Return the sentence that refuses an Origin."""
    return (
        f"got a request from the web page {origin[:100]!a}, expected one from a page of this"
        " server or from a program that sends no Origin."
    )


def _parse_host_name(authority: str) -> str:
    """Return the name or address in "HOST:PORT", or an empty string if the form is not valid."""
    match = _AUTHORITY.fullmatch(authority.lower())
    return (match["ipv6"] or match["name"]).removesuffix(".") if match else ""
