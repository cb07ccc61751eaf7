"""Tests for `tar`, with which `kubectl cp` copies files."""

import tarfile
from io import BytesIO

import pytest

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.inside import Inside
from k8sedu.kube.images.shell.running import run
from k8sedu.kube.kubelet.volumes import Files, Site


def test_a_folder_survives_an_archive() -> None:
    """Files, folders and modes are the same after `tar` has packed and unpacked them."""
    inside = Inside(Site(Pod(), Container(), "1"), Files(), {})
    text = (
        "mkdir -p /a/empty; echo één > /a/b; chmod 600 /a/b; tar cf - /a | tar xf - -C /tmp;"
        " cat /tmp/a/b; stat -c %a /tmp/a/b; tar cf /x.tar /a; tar tf /x.tar; tar xf /etc/passwd"
    )
    output = run(inside, ["sh", "-c", text])
    assert output.text.split() == ["één", "600", "a/", "a/b", "a/empty/"]
    assert output.error == "tar: invalid tar magic"


@pytest.mark.parametrize("form", [tarfile.PAX_FORMAT, tarfile.GNU_FORMAT])
def test_no_name_is_lost(form: int) -> None:
    """Long and non-ASCII names arrive whole, and a link or a damaged header is reported."""
    names, packed = ["作业.txt", "答案.txt", "résumé.txt", "n" * 114], BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=form, encoding="utf-8") as archive:
        for name in names:
            member = tarfile.TarInfo(name)
            member.size = len(name.encode())
            archive.addfile(member, BytesIO(name.encode()))
        link = tarfile.TarInfo("link")
        link.type, damaged_at = tarfile.SYMTYPE, packed.tell()
        archive.addfile(link)
    inside, data = Inside(Site(Pod(), Container(), "1"), Files(), {}), packed.getvalue()
    inside.files.write(inside.site, "/a.tar", data.decode(errors="surrogateescape"))
    assert run(inside, ["tar", "xf", "/a.tar", "-C", "/in"]).error.startswith(
        "tar: skipping 'link'"
    )
    run(inside, ["sh", "-c", "tar cf - /in | tar xf - -C /out"])
    assert [inside.read(f"/out/in/{name}") for name in names] == names
    damaged = data[:damaged_at] + b"x" * tarfile.BLOCKSIZE
    inside.files.write(inside.site, "/a.tar", damaged.decode(errors="surrogateescape"))
    assert run(inside, ["tar", "xf", "/a.tar"]).error == "tar: invalid tar magic"
