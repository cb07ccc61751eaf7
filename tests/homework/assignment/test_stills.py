"""A picture block takes what the verbs return, and an untrusted notebook shows the result."""

import json
import re
from base64 import b64decode
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from k8sedu import compare, etcd
from k8sedu.homework import picture
from k8sedu.homework.assignment.assignment import AssignmentError
from k8sedu.homework.assignment.stills import PictureError
from k8sedu.homework.reports.own_files import is_untouched
from k8sedu.homework.reports.release import release
from tests.homework.conftest import from_text, grade_answers

TEXT = """# Leases
```python setup
from k8sedu import etcd
given = {{"ttl": 3 + SEED % 2}}
```
```python helpers locked
def run_of(ttl):
    return etcd.simulate(f"at 0 timeout n1; at 1s grant 7 {{ttl}}", size=1, duration="6s")
```
```python picture
{}
```
```python q1
end = 1 + given["ttl"]
```
```python q1-tests 2 points
assert end == 1 + given["ttl"]
```
"""


def svg_in(html: str) -> str:
    """Return the one image in a picture, which must be well-formed to show in an `<img>`."""
    (data,) = re.findall(r'<img [^>]*src="data:image/svg\+xml;base64,([^"]+)">', html)
    assert "<svg" not in html
    assert ET.fromstring(b64decode(data)).tag == "{http://www.w3.org/2000/svg}svg"
    return b64decode(data).decode()


@pytest.mark.parametrize(
    "expression",
    [
        "run",
        "run.play('leases')",
        "run.play('leases').still()",
        "run.plot('leases')",
        "run.plot('leases').figure",
        "run.lab()",
        "run.to_networkx('leases')",
        "compare({'a': run, 'b': run}).plot('leases')",
        "compare({'a': run, 'b': run}).play('leases')",
        "HTML(f'<p>Look: {run.play().still()}</p>')",
        "HTML('<svg><svg><circle r=\"3\"/></svg></svg>')",
    ],
)
def test_what_a_verb_returns_becomes_an_image(expression: str) -> None:
    """Nothing is left that Jupyter would remove."""
    from IPython.display import HTML

    run = etcd.simulate("at 0 timeout n1; at 1s grant 7 3; put a 1 lease 7", size=1, duration="2s")
    svg_in(picture(eval(expression, {"run": run, "compare": compare, "HTML": HTML})).html)


def test_a_table_stays_a_table_and_other_values_are_named() -> None:
    """A mistake gets one sentence."""
    assert "<table" in picture(etcd.run_commands("put a 1").to_dataframe("trees")).html
    with pytest.raises(PictureError, match="type NoneType, expected a picture"):
        picture(None)


def test_hidden_parts_are_not_in_the_file() -> None:
    """Neither the image nor its alternative text has the words that give the answer away."""
    run = etcd.simulate("at 0 timeout n1; at 1s grant 7 3; put a 1 lease 7", size=1, duration="6s")
    assert "expired" in svg_in(picture(run.play("leases"), at="4.6s").html)
    still = picture(run.play("leases", hide="caption, notes", title="When?"), at="2s")
    assert (still.text, "expire" in svg_in(still.html)) == ("When?", False)


def test_a_released_picture_is_what_running_its_cell_shows(tmp_path: Path) -> None:
    """It may use locked helpers and several statements, and an answer may use its names."""
    assignment = from_text(TEXT.format('ttl = given["ttl"]\nrun_of(ttl).play("leases");'))
    (path,) = release(assignment, ["ada"], tmp_path, secret=b"s" * 16)
    *above, cell, _, _ = json.loads(path.read_bytes())["cells"]
    *lines, last = "\n".join("".join(one["source"]) for one in (*above[1:], cell)).split("\n")
    names: dict = {}
    exec("\n".join(lines), names)
    assert eval(last, names)._repr_html_() == cell["outputs"][0]["data"]["text/html"]
    assert is_untouched(path.read_bytes())
    assert grade_answers(assignment, {"q1": "end = 1 + ttl"}).points == 2


@pytest.mark.parametrize(
    ("code", "reason"),
    [("x = 1", "on line 10 shows nothing"), ("x = 1\nx +", "line 12 is not valid Python")],
)
def test_a_block_without_a_picture_is_named(code: str, reason: str) -> None:
    """The message has the line in the text."""
    with pytest.raises(AssignmentError, match=reason):
        from_text(TEXT.format(code))
