"""Pages at the addresses that the site had up to 0.5.0, so that a course's links keep working."""

from pathlib import Path

from sphinx.application import Sphinx

GUIDES = (
    "cluster controllers course exams export follow homework homework-writing kubectl pictures"
    " practice protocols python raft slides"
)
REFERENCE = (
    "command-line homework-reference kubectl-reference lesson-format limits real-inputs"
    " scenario-format"
)
MOVED = {
    **{name: f"guides/{name}" for name in GUIDES.split()},
    **{name: f"reference/{name}" for name in REFERENCE.split()},
    **{f"tutorial-{role}": f"tutorials/{role}" for role in ("student", "lecturer", "assistant")},
    "films": "guides/animations",
    "trust": "reference/accuracy",
}
PAGE = """<!doctype html>
<title>Moved</title>
<script>location.replace("{0}" + location.hash)</script>
<meta http-equiv="refresh" content="1; url={0}">
<a href="{0}">This page has moved.</a>
"""


def write_pages(app: Sphinx, error: Exception | None) -> None:
    """Write a page that leads on for each former address."""
    if error or app.builder.format != "html":
        return
    for former, current in MOVED.items():
        text = PAGE.format(f"{current}.html")
        (Path(app.outdir) / f"{former}.html").write_text(text, encoding="utf-8")
