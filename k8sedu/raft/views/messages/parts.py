"""The named parts of the sequence diagram. Ids begin with the name of their part."""

from k8sedu.stage.scenes.parts import Parts

CONTENT = (
    "requests",
    "replies",
    "votes",
    "appends",
    "acks",
    "commits",
    "reads",
    "values",
    "roles",
    "faults",
    "logs",
    "heartbeats",
)
"""The parts that take rows."""

PARTS = Parts(
    {"lifelines": "lane|hidden", "times": "time", **{part: part for part in CONTENT}},
    needs=dict.fromkeys(("times", *CONTENT), "lifelines"),
    things={"lane/([^/]+)/name": "lane/{}", r"([a-z]+/\d+)/text/\d": "{}"},
    arranged=frozenset(CONTENT),
)
