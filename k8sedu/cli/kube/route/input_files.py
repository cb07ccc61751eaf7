"""Read the input files: manifests, or dumps saved on a node."""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from k8sedu import K8sEduError
from k8sedu.host.progress import doing
from k8sedu.kube.api.manifest import Found, ManifestError
from k8sedu.kube.api.objects.meta import ApiObject
from k8sedu.kube.proxy.iptables.dumps import BEGINNING, is_dump, read_dump
from k8sedu.kube.proxy.iptables.ruleset import Ruleset
from k8sedu.kube.proxy.iptables.saved_sets import is_sets, read_sets
from k8sedu.kube.proxy.iptables.unknown_matches import Members
from k8sedu.kube.validation.service_rules import validate_distribution

LETTER = re.compile("[A-Za-z]")
MAX_INPUT_BYTES = 256 << 20
"""Maximum size of an input file, enough for about three million rules. Larger files are rejected at
once.
"""


class RouteError(K8sEduError, ValueError):
    """Raised if the files and options of a call do not fit together."""


class Files(NamedTuple):
    """The contents of all input files."""

    objects: tuple[ApiObject, ...]
    rulesets: Mapping[str, Ruleset]
    """IP family → the rules in the dump."""
    sets: Mapping[str, Members]
    notes: tuple[str, ...]
    """Notes to print for the reader."""

    def ruleset(self, address: str) -> Ruleset | None:
        """Return the rules for the IP family of an address, or None if there is no dump."""
        if not self.rulesets:
            return None
        family = "IPv6" if ":" in address else "IPv4"
        if family not in self.rulesets:
            tool = "ip6tables-save" if family == "IPv6" else "iptables-save"
            raise RouteError(
                f"the dump has only {next(iter(self.rulesets))} rules, but {address} is an {family}"
                f" address: add the output of `{tool}`"
            )
        return self.rulesets[family]


@doing("Reading the files")
def read(files: tuple[Path, ...], *, validate: str = "strict") -> Files:
    """Read all files and detect the format of each.

    Raises:
        RouteError: a file is empty, or the files contain the dumps of two nodes.
        K8sEduError: a file cannot be read; the message names the line.
    """
    # Live pages use `Files` to check tasks, and they have no click.
    from k8sedu.cli.kube.inputs import Reader, read_input_texts, release_option

    reader = Reader(validate=validate, release=release_option(), schedules=False)
    objects: list[ApiObject] = []
    rulesets: dict[str, Ruleset] = {}
    sets: dict[str, Members] = {}
    notes: list[str] = []
    for name, text in read_input_texts(files, max_bytes=MAX_INPUT_BYTES):
        if not text.strip():
            raise RouteError(
                f"{name} is empty, expected manifests or the output of `iptables-save` (it prints"
                " nothing without root)"
            )
        if not LETTER.search(text[:BEGINNING]):
            raise RouteError(
                f"the format of {name} is not recognized; provide manifests or the output of"
                " `iptables-save`"
            )
        if is_sets(text):
            sets |= read_sets(text, name)
            continue
        if not is_dump(text, name):
            for entry in reader.read(name, text):
                objects.append(entry.object)
                reader.faults += _check_distribution(entry)
            continue
        dump = read_dump(text, name)
        notes += dump.notes
        for ruleset in dump.rulesets:
            family = "IPv6" if ruleset.is_ipv6 else "IPv4"
            if family in rulesets:
                raise RouteError(
                    f"{name} is a second iptables dump; pass the dump of only one node"
                )
            rulesets[family] = ruleset
    reader.finish()
    return Files(tuple(objects), rulesets, sets, tuple(notes))


def _check_distribution(entry: Found) -> Iterator[ManifestError]:
    """Yield the error for a misspelled value. A dump may have a value of a newer release."""
    if not entry.is_exported:
        for problem in validate_distribution(entry.object):
            yield entry.fault(problem.field, problem.sentence)
