"""The Python side of a live page accepts an address that a browser has written."""

import base64
import gzip
import json
from pathlib import Path

from k8sedu.web.live.laboratories import PageLabs

address = (Path(__file__).parent.parent / "labs/address.txt").read_text(encoding="utf-8")
packed = address.strip().removeprefix("#k8sedu=")
content = json.loads(gzip.decompress(base64.urlsafe_b64decode(packed + "==")))
messages = []
page = PageLabs(lambda text: messages.append(json.loads(text)))
page.hear(json.dumps([content["laboratory"], content["recipe"], content["step"], {"show": True}]))
print([kind for _, kind, _ in messages])
print([(line.kind, *line.targets) for line in page.opened[content["laboratory"]].trace.script])
