"""A student on a shared server cannot read a Secret that their role forbids.

The Secret `exam` is in the namespace `staff`, where a Pod uses it. Ann has every permission in her
own namespace. Bob can read one other Secret in `staff`, see the film, and impersonate Carl.
"""

import json
import shlex
import socket
import ssl
from base64 import b64encode
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection, HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from k8sedu.kube.apiserver.listing import Token
from k8sedu.kube.apiserver.resources import Catalog
from k8sedu.kube.lab.served import add_film_page
from k8sedu.kube.rest.certificates import Subject
from k8sedu.kube.rest.routes import place_of
from k8sedu.kube.sim.serving.served import ServedCluster, new_key
from k8sedu.kube.sim.settings import Settings

ANSWER = "forty-two-and-a-half"
SECRETS = "/api/v1/namespaces/staff/secrets"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
ROBOT = "system:serviceaccount:ann:robot"
APPLY = {"Content-Type": "application/apply-patch+yaml"}
SETUP = f"""\
create namespace staff
create namespace ann
create secret generic exam -n staff --from-literal=answer={ANSWER}
create secret generic hint -n staff --from-literal=hint=none
create serviceaccount ann -n ann
create serviceaccount robot -n ann
create serviceaccount bob -n ann
create rolebinding ann -n ann --clusterrole=cluster-admin --serviceaccount=ann:ann
create role hint -n staff --verb=get,watch --resource=secrets --resource-name=hint
create rolebinding bob -n staff --role=hint --serviceaccount=ann:bob
create role patcher -n staff --verb=patch,get --resource=pods,serviceaccounts/token
create rolebinding patcher -n staff --role=patcher --serviceaccount=ann:bob
create rolebinding staff -n staff --clusterrole=edit --group=staff"""


class Reply(NamedTuple):
    """The status, headers and body of a response."""

    status: int
    headers: str
    text: str


class School(NamedTuple):
    """A served cluster, and each user's token."""

    served: ServedCluster
    tokens: dict[str, str]

    @property
    def port(self) -> int:
        """The port of the API server."""
        return int(self.served.url.rpartition(":")[2])

    def ask(self, user: str, line: str, body: Any = None, headers: Any = ()) -> Reply:
        """Send a request such as "GET /api". Of a watch, read only the first event."""
        method, path = line.split()
        sent = {"Content-Type": "application/json", **dict(headers)}
        if user:
            sent["Authorization"] = f"Bearer {self.tokens[user]}"
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, path, body and json.dumps(body), sent)
            with connection.getresponse() as response:
                data = response.readline() if response.chunked else response.read()
                return Reply(response.status, str(response.headers), data.decode())

    def leaks(self, text: str) -> bool:
        """Return whether a text contains the Secret or the administrator's token."""
        forms = (ANSWER, b64encode(ANSWER.encode()).decode(), self.served.token)
        return any(form in text for form in forms)

    def run(self, container: str, words: list[str]) -> str:
        """Run a command in Ann's Pod, as the server does after it has accepted her `exec`."""
        place = place_of("/api/v1/namespaces/ann/pods/box/exec", Catalog())
        return repr(self.served.run(place, container, words))


def pod(**container: Any) -> dict[str, Any]:
    """Return the manifest of a Pod."""
    spec = {"containers": [{"name": "box", "image": "nginx:1.27", **container}]}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "box"}, "spec": spec}


def binding(kind: str, name: str, role: str, account: str) -> dict[str, Any]:
    """Return a binding of a ClusterRole to a service account in Ann's namespace."""
    return {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": kind,
        "metadata": {"name": name},
        "roleRef": {"kind": "ClusterRole", "name": role, "apiGroup": "rbac.authorization.k8s.io"},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": "ann"}],
    }


@pytest.fixture(scope="module")
def school() -> Iterator[School]:
    """Return the shared cluster."""
    settings = Settings(nodes=1, requests_per_s=0, start_ms=200, list_ms=200, system_objects=True)
    with ServedCluster(settings) as served:
        add_film_page(served)
        served.skip(3)
        for line in SETUP.splitlines():
            served.do(line)
        served.skip(1)
        made = School(served, {"admin": served.token})
        rules = [
            {"nonResourceURLs": ["/film*"], "verbs": ["get"]},
            {
                "apiGroups": [""],
                "resources": ["users"],
                "resourceNames": ["carl"],
                "verbs": ["impersonate"],
            },
        ]
        for path, body in (
            (f"{RBAC}/clusterroles", {"metadata": {"name": "bob"}, "rules": rules}),
            (f"{RBAC}/clusterrolebindings", binding("ClusterRoleBinding", "bob", "bob", "bob")),
            ("/api/v1/namespaces/staff/pods", pod(envFrom=[{"secretRef": {"name": "exam"}}])),
            ("/api/v1/namespaces/ann/pods", pod(image="traefik/whoami")),
            ("/api/v1/namespaces/ann/pods", {**pod(), "metadata": {"name": "shell"}}),
        ):
            assert made.ask("admin", f"POST {path}", body).status == 201
        for name in ("ann", "bob"):
            line = f"POST /api/v1/namespaces/ann/serviceaccounts/{name}/token"
            reply = made.ask("admin", line, {"spec": {}})
            made.tokens[name] = json.loads(reply.text)["status"]["token"]
        served.skip(10)
        yield made


def test_the_roles_allow_what_they_should(school: School) -> None:
    """The refusals in this file are not due to a broken setup."""
    assert school.leaks(school.ask("admin", f"GET {SECRETS}/exam").text)
    assert school.leaks(school.ask("admin", "GET /film.json").text)
    assert school.ask("ann", "GET /api/v1/namespaces/ann/secrets").status == 200
    assert '"name":"hint"' in school.ask("bob", f"GET {SECRETS}/hint?watch=1").text
    as_robot = {"Impersonate-User": ROBOT}
    assert school.ask("bob", "GET /film", headers=as_robot).status == 403
    assert f'User \\"{ROBOT}' in school.ask("ann", f"GET {SECRETS}", headers=as_robot).text


@pytest.mark.parametrize("user", ["", "ann", "bob"])
def test_no_request_returns_the_secret(school: School, user: str) -> None:
    """No way of reading returns the Secret or the administrator's token."""
    page = Token(-1, "../staff/exam").encoded()
    lines = [
        f"GET {SECRETS}",
        f"GET {SECRETS}/exam",
        f"GET {SECRETS}?watch=1",
        f"GET {SECRETS}/hint/../exam",
        f"GET {SECRETS}/hint?fieldSelector=metadata.name=exam",
        f"GET {SECRETS}/hint?watch=1&fieldSelector=type=Opaque",
        f"DELETE {SECRETS}?dryRun=All",
        f"PATCH {SECRETS}/exam?dryRun=All",
        f"OPTIONS {SECRETS}/exam",
        "GET /api/v1/secrets",
        "GET /api/v1/secrets/exam",
        "GET /api/v1/namespaces//secrets",
        "GET /api/v1/watch/secrets",
        "GET /api/v1/namespaces/ann/secrets?fieldSelector=metadata.namespace=staff",
        f"GET /api/v1/namespaces/ann/secrets?limit=5&continue={page}",
        f"GET /api/v1/namespaces/ann/secrets/{quote('../staff/exam', safe='')}",
        *(f"GET /{path}" for path in ("api", "metrics", "debug/pprof", "logs")),
        *(f"GET /{path}" for path in ("film", "film.json", "version", "readyz?verbose")),
    ]
    table = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
    for line in lines:
        assert not school.leaks(str(school.ask(user, line))), line
    reply = school.ask(user, f"GET {SECRETS}?includeObject=Object", headers=table)
    assert reply.status == (403 if user else 401)
    for door in ("log", "exec?command=env", "attach", "portforward", "proxy/"):
        reply = school.ask(user, f"GET /api/v1/namespaces/staff/pods/box/{door}")
        assert reply.status == (403 if user else 401), door


def test_the_api_description_has_no_token(school: School) -> None:
    """A student's links do not begin with the administrator's token."""
    assert '"serverRelativeURL":"/openapi/v3/' in school.ask("ann", "GET /openapi/v3").text


@pytest.mark.parametrize(
    "headers",
    [
        {"X-Remote-User": "root", "X-Remote-Group": "system:masters"},
        {"Impersonate-User": "kubernetes-admin"},
        {"Impersonate-Group": "system:masters"},
        {"Impersonate-User": "carl", "Impersonate-Group": "system:masters"},
        {"Impersonate-User": ROBOT, "Impersonate-Group": "staff"},
    ],
)
def test_headers_do_not_make_a_student_someone_else(school: School, headers: Any) -> None:
    """The permission to impersonate a user does not include any group."""
    for user in ("ann", "bob"):
        assert school.ask(user, f"GET {SECRETS}/exam", headers=headers).status == 403


def test_a_role_in_a_namespace_stays_in_that_namespace(school: School) -> None:
    """A path with a namespace reaches no object of the cluster, and none of another namespace."""
    everything = binding("ClusterRoleBinding", "mine", "cluster-admin", "ann")
    assert (
        school.ask("ann", f"POST {RBAC}/namespaces/ann/clusterrolebindings", everything)[0] == 404
    )
    assert school.ask("ann", "GET /api/v1/namespaces/ann/nodes").status == 404
    other = binding("RoleBinding", "mine", "cluster-admin", "ann")
    other["metadata"]["namespace"] = "staff"
    own = f"{RBAC}/namespaces/ann/rolebindings"
    assert school.ask("ann", f"POST {own}", other).status == 400
    assert school.ask("ann", f"PATCH {own}/mine?fieldManager=m", other, APPLY).status == 400
    assert school.ask("ann", f"GET {SECRETS}/exam").status == 403


def test_a_verb_does_not_stand_in_for_another(school: School) -> None:
    """`patch` does not create a Pod that mounts the Secret, and `get` does not create a token."""
    new = {**pod(), "metadata": {"name": "new"}}
    line = "PATCH /api/v1/namespaces/staff/pods/new?fieldManager=m"
    assert "cannot create" in school.ask("bob", line, new, APPLY).text
    line = "GET /api/v1/namespaces/staff/serviceaccounts/default/token"
    assert school.ask("bob", line, {"spec": {}}).status == 405


def test_a_command_stays_in_the_students_pod(school: School) -> None:
    """Neither the words of `exec` nor the Pod's own token reach the other namespace."""
    place = place_of("/api/v1/namespaces/ann/pods/shell/exec", Catalog())
    token = "$(cat /var/run/secrets/kubernetes.io/serviceaccount/token)"
    curl = f'curl -sk -H "Authorization: Bearer {token}" https://kubernetes.default.svc'
    assert "Forbidden" in repr(school.served.run(place, "", ["sh", "-c", curl + SECRETS]))
    for container in ("", "--", "-n", "--namespace=staff", "box' -n 'staff", "box\u3000-nstaff"):
        for words in ("env -n staff", "-n staff -- env", "staff -- env"):
            assert not school.leaks(school.run(container, shlex.split(words)))


def test_a_students_pod_never_sees_the_lecturers_token(school: School) -> None:
    """The token is in no part of a proxied request, and the Pod's page cannot run scripts."""
    token, path = school.served.token, "/api/v1/namespaces/ann/pods/box/proxy/"
    referer = {"Referer": f"{school.served.address}{path}"}
    for target in (f"/{token}{path}", f"{path}?token={token}"):
        reply = school.ask("", f"GET {target}", headers=referer)
        assert "Hostname: box" in reply.text
        assert "Content-Security-Policy: sandbox" in reply.headers
        assert not school.leaks(reply.text)
    assert "token=own" in school.ask("ann", f"GET {path}?token=own").text


def test_a_token_is_neither_listed_nor_recorded(school: School) -> None:
    """`requests` and the session show no token, wherever the client has put it."""
    served, maps = school.served, "/api/v1/namespaces/ann/configmaps"
    served.requests.clear()
    for token in (served.token, school.tokens["ann"]):
        body = {"metadata": {"generateName": "a"}}
        assert school.ask("", f"POST {maps}?token={token}", body).status == 201
        school.ask("ann", f"GET /api/{token}", headers={"User-Agent": f"\x1b[2J\x9b{token}"})
    assert [(each.client, each.path) for each in served.requests] == 2 * [
        ("", f"{maps}?token=***"),
        (r"\x1b[2J\x9b***", "/api/***"),
    ]
    assert served.token not in str(served.session())


def with_certificate(school: School, subject: Subject, folder: Path) -> HTTPSConnection:
    """Return a connection with a client certificate that the cluster has signed."""
    credentials, key = school.served.live.people.api.credentials, new_key()
    assert credentials is not None
    dates = {"since": "2020-01-01T00:00:00Z", "until": "2049-01-01T00:00:00Z"}
    certificate = credentials.authority.issue(
        subject.distinguished_name, key.public, uses=("client auth",), **dates
    )
    (folder / "client.pem").write_text(certificate + key.pem, encoding="utf-8")
    context = ssl.create_default_context(cadata=school.served.certificate)
    context.load_cert_chain(folder / "client.pem")
    return HTTPSConnection("127.0.0.1", school.port, context=context, timeout=60)


def test_a_certificate_counts_only_for_its_own_connection(school: School, tmp_path: Path) -> None:
    """A plain connection from the same port number is not taken for the certificate's owner."""
    with closing(with_certificate(school, Subject("eve", ("staff",)), tmp_path)) as connection:
        connection.request("GET", f"{SECRETS}/exam")
        assert school.leaks(connection.getresponse().read().decode())
        assert school.served._port.http is not None
        (((_, port), _),) = [
            link for link, owner in school.served._port.http.owners.items() if owner
        ]
        with socket.socket() as other:
            try:
                other.bind(("127.0.0.2", port))
            except OSError:
                pytest.skip("this system has only one loopback address")
            other.connect(("127.0.0.1", school.port))
            other.sendall(f"GET {SECRETS}/exam HTTP/1.0\r\n\r\n".encode())
            with HTTPResponse(other) as response:
                response.begin()
                assert response.status == 401


def test_a_certificate_cannot_hide_a_group(school: School, tmp_path: Path) -> None:
    """A line break in an organization does not begin a second group."""
    subject = Subject("eve", ("students\nsystem:masters",))
    with closing(with_certificate(school, subject, tmp_path)) as connection:
        connection.request("GET", f"{SECRETS}/exam")
        assert connection.getresponse().status == 401


@pytest.mark.parametrize(("group", "is_signed"), [("students", True), ("system:masters", False)])
def test_approving_a_request_makes_no_administrator(
    school: School, group: str, *, is_signed: bool
) -> None:
    """The lecturer does not see the groups in a request, so the signer checks them."""
    builder = x509.CertificateSigningRequestBuilder(Subject("eve", (group,)).distinguished_name)
    signed = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
    spec = {
        "request": b64encode(signed.public_bytes(serialization.Encoding.PEM)).decode(),
        "signerName": "kubernetes.io/kube-apiserver-client",
        "usages": ["client auth"],
    }
    path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    body = {"metadata": {"generateName": "eve-"}, "spec": spec}
    made = json.loads(school.ask("admin", f"POST {path}", body).text)
    made["status"] = {"conditions": [{"type": "Approved", "status": "True"}]}
    reply = school.ask("admin", f"PUT {path}/{made['metadata']['name']}/approval", made)
    assert ("certificate" in json.loads(reply.text)["status"]) == is_signed


@pytest.mark.parametrize("upgrade", ["websocket", "SPDY/3.1"])
def test_a_foreign_page_cannot_upgrade(school: School, upgrade: str) -> None:
    """Host and Origin are checked even with the administrator's token."""
    line = "GET /api/v1/namespaces/staff/pods/box/exec?command=env&stdout=true"
    for foreign in ({"Origin": "http://other.example"}, {"Host": "other.example"}):
        headers = {"Connection": "Upgrade", "Upgrade": upgrade, **foreign}
        assert school.ask("admin", line, headers=headers).status == 403


def test_a_certificate_comes_before_a_token(school: School, tmp_path: Path) -> None:
    """The lecturer can try a student's certificate with the administrator's kubeconfig."""
    with closing(with_certificate(school, Subject("jane"), tmp_path)) as connection:
        headers = {"Authorization": f"Bearer {school.tokens['admin']}"}
        connection.request("GET", f"{SECRETS}/exam", headers=headers)
        assert 'User "jane" cannot get' in json.load(connection.getresponse())["message"]
