"""The manifests behind `create configmap` and `create secret`: named values from the command line
and from files.

Source: kubernetes, staging/src/k8s.io/kubectl/pkg/cmd/create (create_configmap.go,
create_secret*.go), pkg/util/hash/hash.go.
"""

import base64
import json
from collections.abc import Iterator
from hashlib import sha256
from typing import Any

from k8sedu.kube.api.errors import CommandError
from k8sedu.kube.kubectl.call import Call
from k8sedu.kube.kubectl.flags import pairs
from k8sedu.kube.validation.config_rules import key_problem

type Document = dict[str, Any]
LETTERS = str.maketrans("013ae", "ghkmt")
"""Replacements that keep offensive words out of a hash."""
REGISTRY = "https://index.docker.io/v1/"
NO_FILE = "error reading {}: no such file or directory"
NO_REGISTRY = (
    "either --from-file or the combination of --docker-username, --docker-password and"
    " --docker-server is required"
)


def _read_entries(call: Call) -> Iterator[tuple[str, str]]:
    """Return the data of a ConfigMap or Secret, from literals and files."""
    yield from pairs(
        call.flags.get("from-literal", ()), "invalid literal source {}, expected key=value"
    )
    for word in call.flags.get("from-file", ()):
        # The word is `PATH` or `KEY=PATH`. By default, the key is the name of the file.
        name, _, path = word.rpartition("=")
        folder_files = call.files_in(path)
        if folder_files and name:
            raise CommandError("cannot give a key name for a directory path")
        for file in folder_files or [path]:
            yield name or file.rpartition("/")[2], call.file(file, NO_FILE)
    for path in call.flags.get("from-env-file", ()):
        lines = map(str.strip, call.file(path, NO_FILE).splitlines())
        for line in lines:
            if line and not line.startswith("#"):
                name, _, value = line.partition("=")
                yield name, value


def _collect_data(call: Call, kind: str, duplicate_message: str) -> dict[str, str]:
    data: dict[str, str] = {}
    for name, value in _read_entries(call):
        if problem := key_problem(name):
            raise CommandError(f'"{name}" is not a valid key name for a {kind}: {problem}')
        if name in data:
            raise CommandError(duplicate_message.format(name))
        data[name] = value
    return data


def _append_hash(call: Call, name: str, document: Document) -> Document:
    """With `--append-hash`, append a hash of the data to the name, so that changing the data
    creates a new object.
    """
    if not call.has("append-hash"):
        return document
    hashed = {
        "data": "",
        **{part: value for part, value in document.items() if part != "apiVersion"},
        "name": name,
    }
    text = json.dumps(hashed, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
    suffix = sha256(text.encode()).hexdigest()[:10].translate(LETTERS)
    return document | {"metadata": {"name": f"{name}-{suffix}"}}


def config_map(call: Call, name: str) -> Document:
    """Return a ConfigMap."""
    data = _collect_data(
        call,
        "ConfigMap",
        'cannot add key "{}", another key by that name already exists in Data for ConfigMap'
        f' "{name}"',
    )
    return _append_hash(
        call, name, {"apiVersion": "v1", "kind": "ConfigMap"} | ({"data": data} if data else {})
    )


def secret(call: Call, name: str) -> Document:
    """Return a Secret. Its values are encoded in Base64, which does not hide them."""
    subtype = call.words[0]
    if subtype == "tls":
        entries = _read_tls_files(call)
        secret_type = "kubernetes.io/tls"
    elif subtype == "docker-registry":
        entries = _build_docker_config(call)
        secret_type = "kubernetes.io/dockerconfigjson"
    else:
        entries = _collect_data(
            call, "Secret", "cannot add key {}, another key by that name already exists"
        )
        secret_type = call.text("type")
    data = {key: base64.b64encode(value.encode()).decode() for key, value in entries.items()}
    document: Document = {"apiVersion": "v1", "kind": "Secret"}
    if data:
        document["data"] = data
    if secret_type:
        document["type"] = secret_type
    return _append_hash(call, name, document)


def _read_tls_files(call: Call) -> dict[str, str]:
    if not call.text("cert") or not call.text("key"):
        raise CommandError("key and cert must be specified")
    missing = "Cannot read file {0}, open {0}: no such file or directory"
    certificate = call.file(call.text("cert"), missing)
    key = call.file(call.text("key"), missing)
    for label, text in (("certificate", certificate), ("key", key)):
        if "-----BEGIN " not in text:
            raise CommandError(f"tls: failed to find any PEM data in {label} input")
    return {"tls.crt": certificate, "tls.key": key}


def _build_docker_config(call: Call) -> dict[str, str]:
    """Return the credentials for an image registry."""
    if "from-file" in call.flags:
        return {".dockerconfigjson": next(text for _, text in _read_entries(call))}
    user = call.text("docker-username")
    password = call.text("docker-password")
    if not user or not password:
        raise CommandError(NO_REGISTRY)
    email = {"email": call.text("docker-email")} if call.text("docker-email") else {}
    entry = {
        "username": user,
        "password": password,
        **email,
        "auth": base64.b64encode(f"{user}:{password}".encode()).decode(),
    }
    return {
        ".dockerconfigjson": json.dumps(
            {"auths": {call.text("docker-server", REGISTRY): entry}}, separators=(",", ":")
        )
    }
