"""The named parts of the picture of a Service."""

from dataclasses import replace

from k8sedu.stage.scenes.parts import Parts

# The first table maps names of parts to a pattern for the ids of their shapes; see `Parts`.
PARTS = Parts(
    {
        "pods": "pod|pods",
        "clients": "client|outside",
        "service": "service",
        "endpoints": "slice",
        "dns": "dns",
        "rules": "rule|rules|node/(name|ip|zone|line)",
        "connections": "line|dot|failed|rule/[^/]+/out",
        "counters pods": "pod/[^/]+/(client|others|outside|all|open)",
        "counters clients": "(client|outside)/(sent|lost|mark|open)",
        "counters": "strip|customers",
        "nodes": "nodes|others",
        "notes": "signposts|arrows|clock",
        "endpoints service": "arrow/slice|selects",
        "dns service": "arrow/dns",
        "dns clients": "step/1/(arrow|back)|client/command",
        "rules endpoints": "arrow/rules|writes",
        "connections clients": "nodeport|step/2/address",
        "counters nodes": "others/[^/]+/(sent|lost|mark)",
        "notes dns clients": "step/1",
        "notes connections": "step/2|dots",
        "notes rules": "step/3",
        "notes service endpoints connections nodes": "acting",
    },
    needs={"connections": "clients rules pods"},
    arranged=frozenset({"dns"}),
    has_rows=True,
    things={
        "(?:pod|slice)/([^/]+)/(?:name|pod)": "(pod|rule|slice|line|line/outside)[/#]{}",
        "(client|outside)/name": "(line/)?{}",
        "others/([^/]+)/name": "(others|node)/{}",
        "(node)/name": "node/(name|ip|zone|line)|rules|rule|client",
    },
    fleeting="connections",
)
PARTS_WITH_DIRECT = replace(
    PARTS, ids={**PARTS.ids, "direct": "direct"}, needs={**PARTS.needs, "direct": "clients pods"}
)
"""The parts of a picture in which the client also connects to one Pod without the Service."""
