"""Deno's permissions hold even for JavaScript that a student's code has managed to run."""

import json
import socket
import sys
from pathlib import Path

import pytest

from k8sedu.homework.sandbox import SandboxError
from k8sedu.homework.sandbox.webassembly import deno
from k8sedu.homework.sandbox.webassembly.deno import Runtime

ATTEMPTS = """
const [secret, port, python] = %s;
const attempts = {
  "the runtime": () => Deno.readTextFileSync("python/own"),
  read: () => Deno.readTextFileSync(secret),
  up: () => Deno.readTextFileSync("python/../course.secret"),
  list: () => [...Deno.readDirSync(".")],
  module: () => import(["..", "answers.mjs"].join("/")),
  write: () => Deno.writeTextFileSync("python/own", "changed"),
  connect: () => Deno.connect({ hostname: "127.0.0.1", port }),
  download: () => import(`http://127.0.0.1:${port}/code.mjs`),
  environment: () => Deno.env.toObject(),
  program: () => new Deno.Command(python, { args: ["-V"] }).outputSync(),
  library: () => Deno.dlopen(secret, {}),
  storage: () => localStorage.setItem("left", "for the next one"),
  cache: () => caches.open("left"),
  eval: () => eval("1"),
};
const found = [];
for (const [name, attempt] of Object.entries(attempts)) {
  try {
    await attempt();
    found.push(name);
  } catch {}
}
console.log(JSON.stringify(found));
"""


@pytest.fixture
def runtime(tmp_path: Path) -> Runtime:
    """Return two empty folders."""
    pytest.importorskip("deno", reason="Deno is not installed, so WebAssembly is not tested")
    folders = Runtime(tmp_path / "python", tmp_path / "models")
    for folder in folders:
        folder.mkdir()
    return folders


def test_javascript_can_only_read_the_runtime(runtime: Runtime, tmp_path: Path) -> None:
    """It reaches no other file, no server and no program, and leaves nothing behind."""
    secret = tmp_path / "course.secret"
    for path in (secret, tmp_path / "answers.mjs", runtime.python / "own"):
        path.write_text("42", encoding="utf-8")
    with socket.create_server(("127.0.0.1", 0)) as server:
        targets = json.dumps([str(secret), server.getsockname()[1], sys.executable])
        (runtime.models / "supervisor.mjs").write_text(ATTEMPTS % targets, encoding="utf-8")
        before = sorted(tmp_path.rglob("*"))
        assert json.loads(deno.output_of(runtime, "run")) == ["the runtime"]
    assert sorted(tmp_path.rglob("*")) == before


def test_a_deno_that_fails_gives_one_sentence(runtime: Runtime) -> None:
    """The sentence contains Deno's last words."""
    script = "console.error('no luck'); Deno.exit(1)"
    (runtime.models / "supervisor.mjs").write_text(script, encoding="utf-8")
    with pytest.raises(SandboxError, match=r"does not start on this machine \(no luck\)$"):
        deno.output_of(runtime, "run")


def test_without_deno_the_error_says_how_to_install_it(monkeypatch: pytest.MonkeyPatch) -> None:
    """`grade` and `doctor` print this sentence."""
    monkeypatch.setitem(sys.modules, "deno", None)
    with pytest.raises(SandboxError, match=r"needs Deno; install it: .*pip install .*deno>="):
        deno.find_deno()
