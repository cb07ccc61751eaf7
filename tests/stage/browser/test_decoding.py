import json

import pytest
from support import films
from support.documents import election
from support.sample_film import specimen

from k8sedu.stage import Document
from k8sedu.stage.browser.decoding import decode
from k8sedu.stage.browser.encoding import encode
from k8sedu.stage.export import Options, Pages

FILMS = {"specimen": specimen, "raft": election, "leases": lambda: films.film("etcd leases")}


@pytest.mark.parametrize("short", [False, True])
@pytest.mark.parametrize("name", FILMS)
def test_a_decoded_film_has_the_same_pages(name: str, short: bool) -> None:
    """The same steps have the same marks, up to the rounding of the encoder."""
    film: Document = FILMS[name]()
    options = Options(language="zh", short=short)
    decoded = Pages(decode(json.loads(json.dumps(encode(film)))), options)
    for ours, original in zip(decoded, Pages(film, options), strict=True):
        assert ours[:3] == original[:3]
        marks = {mark.id: mark for mark in ours.marks}
        assert marks.keys() == {mark.id for mark in original.marks}
        for mark in original.marks:
            our = marks[mark.id]
            assert (our.kind, our.text, *our.style[:2]) == (mark.kind, mark.text, *mark.style[:2])
            numbers = pytest.approx((mark.x, mark.y, mark.opacity, *mark.numbers), abs=0.1)
            assert (our.x, our.y, our.opacity, *our.numbers) == numbers
