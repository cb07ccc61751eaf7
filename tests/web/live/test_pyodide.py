import base64
import hashlib
import io
import shutil
import tarfile
from pathlib import Path

import pytest

from k8sedu.web.live.pyodide import FILES, PyodideError, from_archive, pyodide

EMPTY_ZIP = b"PK\5\6" + bytes(18)


def test_a_folder_serves_in_place_of_npm(tmp_path: Path) -> None:
    """The files come from the folder, with NumPy's wheel in any release; the error names the first
    damaged or missing one.
    """
    wheel = "numpy-2.7.0-cp314-cp314-pyemscripten_2026_0_wasm32.whl"
    for name in (*FILES, wheel):
        (tmp_path / name).write_bytes(
            EMPTY_ZIP if name.endswith((".zip", ".whl")) else name.encode()
        )
    found = pyodide(tmp_path)
    assert found == {name: (tmp_path / name).read_bytes() for name in FILES} | {
        "numpy.whl": EMPTY_ZIP
    }
    (tmp_path / wheel).write_bytes(EMPTY_ZIP[:10])
    with pytest.raises(PyodideError, match=r"wasm32\.whl is damaged"):
        pyodide(tmp_path)
    (tmp_path / "pyodide.asm.wasm").unlink()
    with pytest.raises(PyodideError, match=r"has no pyodide\.asm\.wasm"):
        pyodide(tmp_path)


def test_only_the_expected_archive_is_opened() -> None:
    """An archive with a single changed byte is rejected."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name in (*FILES, "console.html"):
            entry = tarfile.TarInfo(f"package/{name}")
            entry.size = len(name)
            archive.addfile(entry, io.BytesIO(name.encode()))
    data = buffer.getvalue()
    sha512 = base64.b64encode(hashlib.sha512(data).digest()).decode()
    assert from_archive(data, sha512=sha512) == {name: name.encode() for name in FILES}
    with pytest.raises(PyodideError, match="SHA-512"):
        from_archive(data + b"\0", sha512=sha512)


def test_without_npm_the_way_out_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without Node.js, the message says what to install, and which option does not need it."""
    monkeypatch.setattr(shutil, "which", lambda _: None)
    with pytest.raises(PyodideError, match=r"install Node\.js, or pass a folder .* --pyodide"):
        pyodide()
