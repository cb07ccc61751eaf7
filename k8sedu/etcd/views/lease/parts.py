"""The named parts of the picture of leases."""

from k8sedu.stage.scenes.parts import Parts

PARTS = Parts(
    {
        "leases": "lane|lease|leases|empty|now",
        "keys": "lane/[^/]+/(keys?|free|deleted|detached)|lease/[^/]+/(more|key)",
        "keepalives": r"(lane|now)/[^/]+/(keep_alive\w*|rhythm|renewal_ends)",
        "clients": r"client|clients|fault/[^/]+/[^/]+/\d+|(lane|now)/[^/]+/client_\w+",
        "leader": "band|name/leader|member",
        "resets": "(lane|now)/[^/]+/(reset|old|old_deadline|lessor_promoted|gap)",
        "timeline": "axis",
        "notes leases": "lane/[^/]+/(stem|lease_expired/.+/text)",
        "notes keys": "lane/[^/]+/(deleted|detached|free)/.+/text",
        "notes resets": "lane/[^/]+/(old_deadline|lessor_promoted|gap)/.+/text",
    },
    needs={
        **dict.fromkeys(["leases", "leader"], "timeline"),
        **dict.fromkeys(["keys", "keepalives", "clients", "resets"], "leases"),
    },
    has_rows=True,
    backdrops="ground|gap/.+/edge",
    things={
        "lease/([^/]+)/name": "(lease|lane)/{}|axis",
        r"lane/([^/]+/key/\d+)/name": "lane/{}|axis",
    },
)
