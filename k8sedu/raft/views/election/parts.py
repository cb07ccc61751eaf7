"""The named parts of Raft's picture, each with a regular expression for the IDs of its shapes.

A key of several words is for shapes that belong to all of those parts.
"""

from k8sedu.raft.views.election.details import LOG, STATE
from k8sedu.stage.scenes.parts import Parts

PARTS = Parts(
    {
        "servers": "node|role/[^/]+/(role|note)|servers|halo|card|clients",
        "messages": "message|lost",
        "timers": "timer|left",
        "votes": "vote|votes$|ballot|count/votes",
        "terms": "role|node/[^/]+/term",
        "logs": "logs|entry|index|earlier|snapshot|count|client",
        "partitions": "wall|link|side|cut",
        "timeline": "axis|lanes|lane|switch|group|led|gap|leader|fault|notes",
        "notes": "note|silence|rule",
        "messages timeline": "arrow|arrows",
        "timers timeline": "timeout|lane/.+/timer",
        "votes messages": "late",
        "votes terms": r"votes/(earlier|\d+(-pre)?$)",
        "votes messages timeline": "close-up",
        "timers votes messages timeline": "close-up/(timeout|lane/.+/timer)",
        "terms logs": r"entry/[^/]+/\d+/\d+/term",
        "terms timeline": "term|terms",
        "partitions timeline": r"cut/\d+",
        "notes messages": "note/asked",
    },
    needs={
        **dict.fromkeys(["messages", "timers", "votes", "terms", "logs", "partitions"], "servers"),
        "notes": "timeline",
    },
    detachable={
        "logs": "",
        "terms": "timeline|logs",
        **dict.fromkeys(["messages", "timers", "partitions"], "timeline"),
    },
    things={
        "(?:node|switch|logs)/([^/]+)/name": (
            "(node|role|timer|left|ballot|logs|entry|earlier|snapshot|lane|switch)/{}"
        ),
        "clients?/([^/]+)/name": "clients?/{}",
    },
    arranged=frozenset({"servers", "votes", "logs", "timeline"}),
    fleeting="messages",
    details={LOG: "logs", STATE: "logs"},
)
