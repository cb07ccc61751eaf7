"""Where the lanes of the clients and the rows of the store are, for one period in one form.

The store is in the middle, with clients above and below it. Clients, keys and leases for which
there is no room share the last lane or row of their kind.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from statistics import median
from typing import NamedTuple

from k8sedu.etcd.views.key_labels import label_keys
from k8sedu.etcd.views.leadership import Incident
from k8sedu.etcd.views.requests.fault_strip import draw_faults
from k8sedu.etcd.views.requests.history import (
    NEVER,
    Exchange,
    History,
    Lease,
    Outage,
    Period,
    Value,
)
from k8sedu.etcd.views.requests.wording import name_client, name_lease
from k8sedu.language import Words, as_bilingual
from k8sedu.stage.layout.labels import label_names
from k8sedu.stage.scenes.axis import HEIGHT, TimeAxis
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.text_metrics import widest

LINE = 14.0
"""The height of a line of text. All lengths are in pixels."""
HEADER = 20.0
"""The height of the store's title bar."""
USUAL_STRIP = 44.0
"""The height assumed for the strip of faults, so that all windows have the same number of lanes."""
MIN_ROW_HEIGHT = 19.0
TALLEST_ROW = 32.0
MIN_LANE_HEIGHT = 48.0
SHORTEST_ARROW = 24.0
ROOMY_LANE = 90.0
"""Rows grow beyond their minimum only once every lane has this height."""
LONGEST_ARROW = 84.0
LABEL_OFFSET = 11.0
"""The distance between a lane and its labels, which leaves room for the bar of a pause."""
OUTAGE_LABEL = 66.0
"""The width that an outage's bar needs to hold its label."""
MAX_LANES = 4
NAME_SHARE = 0.17
"""The share of the picture's width that a name may take."""
NAME_SHARE_OF_AXES = 0.22
"""The same as a share of the time axis, if that has a given width."""
LEASE_ID = 45.0
"""The maximum width of a lease's ID."""
LANE_SHARE = 0.3
"""The share of the height that rows leave to each of the first two lanes."""
NAME_MARGIN = 8.0
MIN_PITCH = 32.0
"""With less room than this for each request, a lane has ticks and a count."""
FEW_REQUESTS = 6
COLORS = ("blue", "purple", "yellow", "grey")
"""The clients' colors. All others mean success, failure or a timeout, or resemble blue."""


class Lane(NamedTuple):
    """The line of one client, or of several."""

    id: str
    """The client's name, or "+" for a shared lane."""
    name: Words
    clients: Sequence[str]
    exchanges: Sequence[Exchange]
    y: float
    store_y: float
    """The edge of the store at which its arrows end."""
    inward: int
    """1 above the store, and -1 below it."""
    depth: float
    """The height for the labels of replies, between the line and the store."""
    lines: int
    """How many lines of text a request's label may have."""
    is_dense: bool
    """Whether it shows only ticks and a count, because it is crowded or shared."""


class Row(NamedTuple):
    """The values of a key or the grants of a lease, or those of several."""

    id: str
    name: Words
    subjects: Sequence[str]
    """Its keys, or its lease IDs."""
    spans: Sequence[Value | Lease]
    y: float = 0.0


class Sheet:
    """The contents of a period, and their places."""

    def __init__(
        self, history: History, form: Form, period: Period, *, axis_width: float = 0
    ) -> None:
        """Divide the picture's height. With `axis_width`, the picture is as wide as that needs."""
        self.history = history
        self.form = form
        self.period = period
        self.exchanges = [exchange for exchange in history.exchanges if exchange.touches(period)]
        self.gaps = list(_find_gaps(history, period))
        self.keys = label_keys(history.keys)
        name_width = form.width * NAME_SHARE
        if axis_width:
            name_width = min(name_width, axis_width * NAME_SHARE_OF_AXES)
        self._client_names = label_names(history.clients, name_width, weight=700)
        self._key_names = label_keys(history.keys, name_width)
        self._lease_names = label_names((lease.subject for lease in history.leases), LEASE_ID)
        lanes_height = form.height - HEIGHT - HEADER - USUAL_STRIP - 2 * MIN_ROW_HEIGHT
        groups = _group_overflow(
            history.clients, min(MAX_LANES, int(lanes_height // MIN_LANE_HEIGHT))
        )
        self._colors = {
            group[0]: COLORS[index] for index, group in enumerate(groups) if len(group) == 1
        }
        left = self._measure_names(groups) + 2.5 * NAME_MARGIN
        right = left + axis_width if axis_width else form.width - NAME_MARGIN
        self.axis = TimeAxis(*period, left, right, 0, form.height - HEIGHT)
        self.faults = self._choose_faults()
        self.strip = draw_faults(self.faults, self.axis)
        self._divide_height(groups, self.axis.bottom - HEADER - self.strip.height)

    def _measure_names(self, groups: Sequence[Sequence[str]]) -> float:
        """Return the width of the widest name that a lane or row can have in any window."""
        lanes = [
            widest(name, weight=700)
            for name in (as_bilingual("etcd"), *map(self._name_lane, groups))
        ]
        rows: list[str | Words] = [
            *self._key_names.values(),
            *map(name_lease, self._lease_names.values()),
        ]
        if len(self._key_names) > 1:
            rows.append(_count_keys(len(self._key_names)))
        if len(self._lease_names) > 1:
            rows.append(_count_leases(len(self._lease_names)))
        return max(lanes + [widest(name) for name in rows])

    def _divide_height(self, groups: Sequence[Sequence[str]], height: float) -> None:
        """Set `rows`, `row_height`, `lanes`, and the store's `top` and `bottom`.

        Each group of clients is one lane. The rows get what the lanes can spare, and the lanes
        share the rest equally.
        """
        min_lanes_height = max(
            len(groups) * MIN_LANE_HEIGHT, min(len(groups), 2) * height * LANE_SHARE
        )
        rows = self._choose_rows(max(int((height - min_lanes_height) // MIN_ROW_HEIGHT), 2))
        spare_per_row = (height - len(groups) * ROOMY_LANE) / max(len(rows), 1)
        self.row_height = min(max(spare_per_row, MIN_ROW_HEIGHT), TALLEST_ROW)
        lane_height = (height - len(rows) * self.row_height) / max(len(groups), 1)
        lanes_above = (len(groups) + 1) // 2
        self.top = max(lanes_above * lane_height, 1)
        self.bottom = self.top + HEADER + len(rows) * self.row_height
        first_y = self.top + HEADER + self.row_height / 2 - 2
        self.rows = [
            row._replace(y=first_y + index * self.row_height) for index, row in enumerate(rows)
        ]
        self.lanes = [self._place_lane(groups, index, lane_height) for index in range(len(groups))]

    def is_in_strip(self, outage: Outage) -> bool:
        """Return whether an outage is named among the faults, for lack of room in its lane."""
        width = self.axis.x(outage.end_us) - self.axis.x(outage.start_us)
        shares_lane = outage.client not in self._colors
        return shares_lane or width < OUTAGE_LABEL

    def _choose_faults(self) -> list[Incident]:
        in_lanes = {
            (outage.client, time_us)
            for outage in self.history.outages
            if not self.is_in_strip(outage)
            for time_us in (outage.start_us, outage.end_us)
        }
        start_us, end_us = self.period
        faults = (fault for fault in self.history.faults if start_us <= fault.time_us <= end_us)
        in_strip = [fault for fault in faults if (fault.actor, fault.time_us) not in in_lanes]
        return [*self.history.list_lasting_faults(start_us), *in_strip]

    def choose_color(self, client: str) -> str:
        """Return the color of a client and of what it writes."""
        return self._colors.get(client, "grey")

    def choose_stroke(self, client: str) -> str:
        """Return a client's color for thin lines, for which plain yellow is too pale."""
        color = self.choose_color(client)
        return "text:yellow" if color == "yellow" else color

    def find_row(self, span: Value | Lease) -> Row | None:
        """Return the row of a value's key or of a lease."""
        kind = "key/" if isinstance(span, Value) else "lease/"
        rows = (row for row in self.rows if row.id.startswith(kind))
        return next((row for row in rows if span.subject in row.subjects), None)

    def _name_lane(self, clients: Sequence[str]) -> Words:
        if len(clients) > 1:
            return Words(f"{len(clients)} more", f"另 {len(clients)} 个")
        return name_client(self._client_names[clients[0]])

    def _place_lane(self, groups: Sequence[Sequence[str]], index: int, height: float) -> Lane:
        clients = groups[index]
        lanes_above = (len(groups) + 1) // 2
        room = height - LABEL_OFFSET
        # Requests get half of the room, as long as that leaves enough for the arrows.
        max_lines = int((room - SHORTEST_ARROW) // LINE)
        lines = max(min(round(room / 2 / LINE), max_lines), 1)
        depth = min(room - lines * LINE, LONGEST_ARROW)
        is_above = index < lanes_above
        if is_above:
            y = (index + 1) * height - depth
        else:
            y = self.bottom + (index - lanes_above) * height + depth
        exchanges = [exchange for exchange in self.exchanges if exchange.client in clients]
        xs = [self.axis.x(exchange.start_us) for exchange in exchanges]
        # The distance between requests, averaged over two, so that a close pair does not count.
        pitches = [(later - earlier) / 2 for earlier, later in zip(xs, xs[2:], strict=False)]
        is_full = len(xs) > FEW_REQUESTS and median(pitches) < MIN_PITCH
        lane_id = clients[0] if len(clients) == 1 else "+"
        store_y = self.top if is_above else self.bottom
        return Lane(
            id=lane_id,
            name=self._name_lane(clients),
            clients=clients,
            exchanges=exchanges,
            y=y,
            store_y=store_y,
            inward=1 if is_above else -1,
            depth=depth,
            lines=lines,
            is_dense=is_full or len(clients) > 1,
        )

    def _choose_rows(self, max_rows: int) -> list[Row]:
        leases = self._collect_spans(self.history.leases)
        values = self._collect_spans(self.history.values)
        # Leases get the rows that keys do not need, but at least a third.
        lease_groups = self._group_subjects(leases, max(max_rows - len(values), max_rows // 3))
        key_groups = self._group_subjects(values, max_rows - len(lease_groups))
        keys = sorted(self.history.keys)
        rows = []
        for group in lease_groups:
            spans = [span for lease in group for span in leases[lease]]
            name = _count_leases(len(group))
            if len(group) == 1:
                name = name_lease(self._lease_names[group[0]])
            rows.append(Row(f"lease/{group[0]}", name, group, spans))
        for group in key_groups:
            spans = [span for key in group for span in values[key]]
            name = _count_keys(len(group))
            if len(group) == 1:
                name = as_bilingual(self._key_names[group[0]])
            # A key can contain slashes, so its number stands for it in ids.
            rows.append(Row(f"key/{keys.index(group[0])}", name, group, spans))
        return rows

    def _collect_spans(self, spans: Iterable[Value | Lease]) -> dict[str, list[Value | Lease]]:
        """Return what exists during the period, and the older values that its reads return."""
        outdated = {exchange.outdated for exchange in self.exchanges}
        by_subject: dict[str, list[Value | Lease]] = {}
        for span in spans:
            if span.touches(self.period) or span in outdated:
                by_subject.setdefault(span.subject, []).append(span)
        return by_subject

    def _group_subjects(
        self, spans: dict[str, list[Value | Lease]], max_rows: int
    ) -> list[list[str]]:
        """Give rows first to the keys of failed comparisons and stale reads, then to busy ones."""
        decisive = set()
        uses: Counter[str] = Counter()
        for exchange in self.exchanges:
            uses.update(exchange.keys)
            if exchange.failed_comparison:
                decisive.add(exchange.failed_comparison["key"])
            if exchange.outdated:
                decisive.add(exchange.outdated.key)
        for subject, subject_spans in spans.items():
            uses[subject] += sum(span.end_us <= self.period[1] for span in subject_spans)
        ranked = sorted(spans, key=lambda subject: (subject not in decisive, -uses[subject]))
        # The rows are in alphabetical order, with the shared one last.
        return sorted(_group_overflow(ranked, max_rows), key=lambda group: (len(group), group))


def _count_keys(count: int) -> Words:
    return Words(f"{count} keys", f"{count} 个键")


def _count_leases(count: int) -> Words:
    return Words(f"{count} leases", f"{count} 个租约")


def _find_gaps(history: History, period: Period) -> Iterator[Period]:
    """Yield the times without a leader."""
    for reign, end_us in history.leaders.spans(*period):
        if reign.is_gap and end_us > reign.start_us:
            yield reign.start_us, NEVER if end_us == history.leaders.end_us else end_us


def _group_overflow[T](names: Sequence[T], max_groups: int) -> list[list[T]]:
    """Return a group for each name, except that the last one takes all that are left."""
    if not names:
        return []
    single_count = min(max(max_groups, 1), len(names)) - 1
    singles = [[name] for name in names[:single_count]]
    return [*singles, list(names[single_count:])]
