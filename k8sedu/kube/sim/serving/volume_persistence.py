"""The files on the volumes of a served cluster, in the folder `volumes` of its data folder.

A restart of the server is like a power failure of all nodes. What was on a disk is still there:
PersistentVolumes, `hostPath` folders, and the `emptyDir` volumes of Pods that still exist. The
containers start again with the files of their images.

Each volume is one JSON file that only its owner can read. It is replaced atomically before a client
learns of the change, so it survives `kill -9`. A PersistentVolume is stored under its UID, not
under the name of its claim, so a later claim with the same name never finds these files.
"""

import json
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.files import read_record, write_whole
from k8sedu.kube.kubelet.volumes import Contents, Place, Scope
from k8sedu.kube.sim.disks import owner_of
from k8sedu.kube.sim.serving.time_shift import shift_text_times

if TYPE_CHECKING:
    from k8sedu.kube.sim.cluster import Cluster

FOLDER = "volumes"


class VolumeFileError(K8sEduError, ValueError):
    """Raised if the file of a volume is damaged."""


class VolumeId(NamedTuple):
    """The identity of a volume, which stays the same as long as the volume exists."""

    scope: Scope
    owner: str
    """The UID of a PersistentVolume or a Pod, or the name of a node."""
    volume: str

    @property
    def file_name(self) -> str:
        """The name of the volume's file. It contains no text from a manifest."""
        return f"{sha256(json.dumps(self).encode()).hexdigest()[:32]}.json"


class PersistentVolumes:
    """Stores the files of a cluster's volumes, and gives them back to the next cluster.

    Args:
        cluster: a cluster with the stored objects, in which no time has passed.
        data: the data folder.
        report: a function that prints a sentence in the server's window.

    Raises:
        VolumeFileError: the file of a volume is damaged.
    """

    def __init__(self, cluster: Cluster, data: Path, report: Callable[[str], None]) -> None:
        self.kubelets = cluster.kubelets
        self.folder = data / FOLDER
        self.report = report
        self.clock_ms = cluster.clock_ms or 0
        self._stored: dict[VolumeId, Contents] = {}
        self._deleted: list[VolumeId] = []
        for unfinished in self.folder.glob(".*.part"):
            unfinished.unlink()
        for path in sorted(self.folder.glob("*.json")):
            volume, contents = self._read_volume(path)
            self._stored[volume] = contents
        self._restore_files()

    def save(self) -> None:
        """Write the volumes that have changed; O(files). If a write fails, report it, and try again
        the next time.
        """
        volumes = self._collect_volumes()
        self._deleted = [volume for volume in self._stored if volume not in volumes]
        for volume, contents in volumes.items():
            if contents == self._stored.get(volume):
                continue
            document = {**volume._asdict(), "clock_ms": self.clock_ms, **contents._asdict()}
            try:
                self.folder.mkdir(mode=0o700, exist_ok=True)
                write_whole(self.folder / volume.file_name, json.dumps(document), private=True)
            except OSError as error:
                self.report(
                    f"cannot store a volume in {self.folder} ({error.strerror}); its newest files"
                    " will be lost if the server stops now"
                )
            else:
                self._stored[volume] = contents

    def prune(self) -> None:
        """Delete the files of the volumes that the last `save` did not find. Call this after the
        deletion of their objects was stored, so that a crash never leaves an emptied volume.
        """
        while self._deleted:
            volume = self._deleted.pop()
            (self.folder / volume.file_name).unlink(missing_ok=True)
            del self._stored[volume]

    def _collect_volumes(self) -> dict[VolumeId, Contents]:
        """Return the volumes that have files."""
        disks = self.kubelets.disks
        volumes = disks.files.on_disks()
        uids = {owner_of(pv): pv.metadata.uid for pv in disks.volumes.cache if volumes}
        current = {}
        for place, contents in volumes.items():
            owner = uids.get(place.owner) if place.scope == "claim" else place.owner
            if owner is not None:
                current[VolumeId(place.scope, owner, place.volume)] = contents
        return current

    def _restore_files(self) -> None:
        """Put the files back on the volumes that still exist."""
        disks = self.kubelets.disks
        disks.sync_caches()
        claims = {pv.metadata.uid: owner_of(pv) for pv in disks.volumes.cache}
        pods = {pod.metadata.uid: pod.metadata.uid for pod in self.kubelets.pods.cache}
        nodes = {name: name for name in self.kubelets.on}
        # Scope → the owner as it is stored → the owner as the running cluster names it.
        owners = {"claim": claims, "pod": pods, "node": nodes}
        for volume, contents in self._stored.items():
            owner = owners.get(volume.scope, {}).get(volume.owner)
            if owner is not None:
                disks.files.restore(Place(volume.scope, owner, volume.volume), contents)

    def _read_volume(self, path: Path) -> tuple[VolumeId, Contents]:
        """Read the file of a volume, and convert its times to the clock of this cluster."""
        try:
            stored = read_record(path)
            volume = VolumeId(*(stored[name] for name in VolumeId._fields))
            if volume.file_name != path.name:
                raise KeyError(path.name)
            clock_ms = int(stored["clock_ms"])
            shift_ms = clock_ms - self.clock_ms
            owners = stored.get("owners", {})  # earlier releases stored none
            files = {
                name: self._convert_dates(text, clock_ms) for name, text in stored["files"].items()
            }
            modes = {name: int(mode) for name, mode in stored["modes"].items()}
            times = {name: int(time_ms) + shift_ms for name, time_ms in stored["times"].items()}
            owner_ids = {name: (int(user), int(group)) for name, (user, group) in owners.items()}
            return volume, Contents(files, modes, times, owner_ids)
        except ValueError, LookupError, TypeError, AttributeError, RecursionError:
            raise VolumeFileError(
                f"{path} is damaged, expected the files of a volume; restore it from a backup, or"
                " delete it to start with an empty volume"
            ) from None

    def _convert_dates(self, text: str, clock_ms: int) -> str:
        """Return a file whose dates clients see as before. `date >>log` writes simulated dates,
        which the server shifts in every output, and each start has a different shift.
        """
        try:
            return shift_text_times(shift_text_times(text, clock_ms), -self.clock_ms)
        except ValueError, OverflowError:  # it only looked like a date
            return text
