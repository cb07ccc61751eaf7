"""Tests for masks: no spelling of a Secret's value remains, and everything else does."""

import base64
import json
import shlex

import pytest
from hypothesis import given
from hypothesis import strategies as st

from k8sedu.text.secret_masks import Masks

CREATE = "create secret generic db"
SPELLINGS = [
    f"at 1s {CREATE} --from-literal=pw=VALUE; at 2s get pods",
    f"{CREATE} --from-literal pw=VALUE --from-literal=other=tulip",
    f"{CREATE} --from-literal='pw=VALUE'",
    f'{CREATE} --from-literal "pw=VALUE"',
    f"{CREATE} --from-literal=pw='VALUE'",
    f"{CREATE} '--from-literal=pw=VALUE' --type=x",
    f'"--from-literal=pw=VALUE --type=x"  # {CREATE}',
    f"kubectl -n shop {CREATE} \\\n  --from-literal=pw=VALUE",
    f'run = simulate("{CREATE} --from-literal=pw=VALUE", seed="x")',
    f'lab.do("{CREATE} --from-literal=pw=\\"VALUE\\"")',
    '["create", "secret", "generic", "db", "--from-literal", "pw=VALUE"]',
    f"Script(at 1s {CREATE} --from-literal=pw=VALUE: done)",
    f"Run `{CREATE} --from-literal=pw=VALUE`.",
    "create secret docker-registry hub --docker-username=ann --docker-password VALUE",
    """patch secret db -p '{"stringData":{"pw":"VALUE"}}'""",
    """patch secret/db -p "{\\"stringData\\": {\\"pw\\": \\"VALUE\\"}}\"""",
    """patch secret db -p '{"data":{"pw":"ENCODED"}}'""",
    """patch secret db --type=json -p '[{"op":"add","value":"ENCODED","path":"/data/pw"}]'""",
    "patch secret db -p 'stringData: {pw: VALUE}'",
    "kind: Secret\nstringData:\n  other: tulip\n  pw: VALUE  # new\ntype: Opaque\n",
    "  stringData:\r\n    pw: 'VALUE'\r\n  kind: Secret",
    'text = """\nkind: Secret\nstringData:\n  pw: VALUE"""',
    '"kind: Secret\\nstringData:\\n  pw: VALUE\\n"',
    "kind: Secret\nstringData:\n  pw: |\n    ENTRY\n  other: tulip\n",
    "data:\n  pw: ENCODED\nkind: Secret\n",
    "{'kind': 'Secret', 'stringData': {'user': user, 'pw': 'VALUE'}}",
]


def encode(text: str) -> str:
    """Return a text in Base64."""
    return base64.b64encode(text.encode()).decode()


def fill(spelling: str, value: str) -> str:
    """Return a spelling with a value in it."""
    return (
        spelling.replace("VALUE", value).replace("ENTRY", value).replace("ENCODED", encode(value))
    )


@pytest.mark.parametrize("value", ["hunter2", "k9", "admin", "p@ss/w+rd", "密码一二三四"])
@pytest.mark.parametrize("spelling", SPELLINGS)
def test_only_the_value_changes(spelling: str, value: str) -> None:
    """This holds for short and ordinary values, too, and masking again changes nothing."""
    text = fill(spelling, value)
    masked = Masks(None, code=[text]).apply(text)
    assert masked == fill(spelling, "masked-1")
    assert not Masks(masked)


@given(st.text("ab1 '\"\\$&;<{é=", min_size=1, max_size=12).map(lambda middle: f"pw9{middle}Zq"))
def test_a_value_is_masked_wherever_it_appears(value: str) -> None:
    """The line stays one that a shell can read."""
    line = f"{CREATE} {shlex.quote(f'--from-literal=token={value}')}"
    masks = Masks([line])
    assert shlex.split(masks.apply(line))[-1] == "--from-literal=token=masked-1"
    assert json.loads(masks.apply(json.dumps([value]))) == ["masked-1"]
    assert masks.apply(f"prints {value}, {value[:5]}…") == "prints masked-1, masked-1…"
    assert masks.apply("--from-literal=token=pw…") == "--from-literal=token=masked-1…"
    assert masks.apply(f"auth: {encode(f'ann:{value}')}") == f"auth: {encode('ann:masked-1')}"


def test_the_files_of_a_secret_are_masked() -> None:
    """A caption may show one line of a file. Different values get different masks."""
    key = "-----BEGIN KEY-----\nMIIEvQIBADANBgkqhkiG9w0B\n-----END KEY-----\n"
    files = {"tls.key": key, "db.env": "# db\nTOKEN=abc123\n", "web.txt": "welcome to the shop"}
    lines = [
        f"{CREATE} --from-file=tls.key --from-env-file db.env",
        "create cm a --from-file=web.txt",
    ]
    masks = Masks({"files": files, "lines": lines})
    assert [*map(masks.apply, files.values())] == [
        "masked-1\n",
        "# db\nTOKEN=masked-2\n",
        files["web.txt"],
    ]
    assert masks.apply("prints: MIIEvQIBADANBgkqhkiG9w0B; …") == "prints: masked-1; …"


@pytest.mark.parametrize(
    "text",
    [
        "create configmap secret --from-literal=COLOR=turquoise",
        f'f"{CREATE} --from-literal=pw={{password}}"',
        f"{CREATE} --from-literal=KEY=VALUE --from-literal=pw=$PASSWORD",
        "kind: Secret\n---\nkind: ConfigMap\ndata:\n  COLOR: blue\n  MODE: production\n",
    ],
)
def test_what_is_no_secret_stays(text: str) -> None:
    """A ConfigMap's value is public, and code with a variable must still run."""
    assert not Masks(None, code=[text])


def test_a_value_that_is_also_a_name_is_masked_after_its_key() -> None:
    """The image and the port still work."""
    text = f"{CREATE} --from-literal=DB_PASSWORD=%s --from-literal=PORT=%s; run db --image=postgres --port=5432"
    original = text % ("postgres", "5432")
    assert Masks(original).apply(original) == text % ("masked-1", "masked-2")
