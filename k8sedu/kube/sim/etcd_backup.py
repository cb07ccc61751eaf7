"""Read a cluster's objects from a file that `etcdctl snapshot save` has written."""

import json
from contextlib import suppress
from typing import Any

from k8sedu.errors import K8sEduError
from k8sedu.etcd.api import prefix_end
from k8sedu.etcd.disk.backup import HASH_BYTES, SECTOR_BYTES, read_saved
from k8sedu.etcd.inspection.reconstruction import assemble_saved

REGISTRY = "/registry/"


def objects_in_backup(data: bytes) -> dict[str, Any] | None:
    """Return the objects in a snapshot, with keys such as "pods/default/web". Return None if the
    data is not a snapshot with a valid checksum.

    >>> objects_in_backup(b"kind: ConfigMap") is None
    True
    """
    try:
        bolt, damage = read_saved(data)
        if damage or len(data) % SECTOR_BYTES != HASH_BYTES:
            return None
        store = assemble_saved("snapshot", bolt).server.store
    except K8sEduError:
        return None
    objects = {}
    for kv in store.range(REGISTRY, prefix_end(REGISTRY)).kvs:
        with suppress(ValueError):  # a real cluster stores most objects in protobuf
            objects[kv.key.decode().removeprefix(REGISTRY)] = json.loads(kv.value)
    return objects
