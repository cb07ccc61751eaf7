"""A manifest file without objects does not pass unnoticed."""

import pytest

from k8sedu import kube
from k8sedu.kube.api.reader import ManifestWarning
from k8sedu.kube.api.sources import ObjectsError
from k8sedu.kube.kubectl.preparation import prepare

NAMESPACE = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n"


@pytest.mark.parametrize("text", ["", "\n", "---\n# nothing yet\n"])
def test_an_empty_file_is_reported(tmp_path, text):
    """Alone, it is an error, as in kubectl. Beside other manifests, it is skipped."""
    path = tmp_path / "web.yaml"
    path.write_text(text)
    with pytest.raises(ObjectsError, match=r"web\.yaml contains no objects"):
        kube.simulate(path, duration="1s")
    with pytest.warns(ManifestWarning, match=r"skipped .*web\.yaml, which contains no objects"):
        assert "at 0s apply manifest.yaml" in prepare([path, NAMESPACE], nodes=3).lines
