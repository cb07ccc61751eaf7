"""`k8sedu etcd inspect DIR…`: show what the directory of a real member or a saved snapshot
contains, without running etcd. A single member is shown in full. Several members of one cluster are
compared, and Raft's guarantees are checked on them.
"""

import json
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from pathlib import Path

import click

from k8sedu.cli import InputFile
from k8sedu.cli.options import json_flag
from k8sedu.etcd.disk.bolt import NoDatabase, PageUse
from k8sedu.etcd.inspection import comparison
from k8sedu.etcd.inspection.auth_and_alarms import guards_of
from k8sedu.etcd.inspection.datadir import load, members_in
from k8sedu.etcd.inspection.one_line import one_line, summarize_value
from k8sedu.etcd.inspection.reconstruction import Member
from k8sedu.language import inflect, plural

MAX_VALUE_WIDTH = 40
"""Longer values are truncated in the table."""
MAX_HISTORY_WIDTH = 60
"""Maximum number of characters of a key's history. Only the end of a longer history is shown."""
WIDEST_KEY = 60
"""Longer keys shift the rest of their line to the right."""


@click.command("inspect")
@click.argument(
    "directories",
    nargs=-1,
    required=True,
    metavar="DIR|SNAPSHOT…",
    type=InputFile(exists=True, path_type=Path),
)
@click.option(
    "--release",
    default="",
    help=(
        "The etcd release that wrote the data, such as 3.5.21. By default, the minor release stored"
        " in the directory, such as 3.5."
    ),
)
@json_flag("Write JSON: revision, compacted_revision, raft_term, kvs, leases, and more.")
def command(directories: tuple[Path, ...], *, release: str, as_json: bool) -> None:
    """Show the contents of an etcd member's directory: keys with their history, leases, terms and
    pages.

    It also reads a snapshot saved by `etcdctl snapshot save`, a copy of member/snap/db, and the
    folder of `k8sedu etcd serve --data`.

    The command changes nothing. Given several members of one cluster, or a folder that contains
    them, it compares their logs; the exit code is 1 if they contradict each other.
    """
    members = [
        load(member, release=release)
        for directory in directories
        for member in members_in(directory)
    ]
    # `check` maps each guarantee to a sentence about its violation, which is empty if it holds.
    violations = {
        name: sentence for name, sentence in comparison.check(members).items() if sentence
    }
    if as_json:
        documents = [member.to_json() for member in members]
        stretches = [
            {"first": first, "last": last, "terms": terms}
            for first, last, terms in comparison.stretches(members)
        ]
        combined = {"members": documents, "logs": stretches, "broken": violations}
        click.echo(json.dumps(documents[0] if len(documents) == 1 else combined, indent=2))
    else:
        lines = _describe_member(members[0]) if len(members) == 1 else _compare_members(members)
        for line in lines:
            click.echo(line)
        for name, sentence in violations.items():
            click.echo(f"{name} is broken: {sentence}", err=True)
    faults = [member.fault for member in members if member.fault]
    for fault in faults:
        click.echo(fault, err=True)
    sys.exit(1 if violations or faults else 0)


def _describe_member(member: Member) -> Iterator[str]:
    store = member.server.store
    compaction = (
        f"compacted up to {store.compact_revision}"
        if store.compact_revision > 0
        else "nothing compacted"
    )
    progress = f"applied up to entry {member.server.consistent_index}"
    term = f"term {member.raft_term}" if member.raft_term else "term unknown"
    yield f"{member.name}: revision {store.revision}, {compaction}, {term}, {progress}"
    replay_count = member.server.consistent_index - member.flushed_index
    if replay_count:
        base = "newest snapshot" if isinstance(member.bolt, NoDatabase) else "database"
        yield (
            f"the {base} contained entry {member.flushed_index};"
            f" {plural(replay_count, 'committed entry', 'committed entries')} of the log"
            f" {inflect(replay_count, 'was', 'were')} applied on top"
        )
    if member.log.torn:
        yield (
            f"the log ends in a torn record at offset {member.log.torn.offset} of"
            f" {member.log.torn.segment}; it was never acknowledged"
        )
    yield from _describe_identity(member)
    yield from _describe_auth_and_alarms(member)
    yield from _describe_keys(member)
    yield from _describe_leases(member)
    yield from _describe_terms(member)
    yield from _describe_pages(member)


def _describe_identity(member: Member) -> Iterator[str]:
    identity = member.identity
    if identity.member_id:
        yield f"member {identity.member_id:x} of cluster {identity.cluster_id:x}"
    else:
        yield "a saved snapshot: it does not contain later entries of the log"
    for peer in identity.peers:
        name = peer.name or "not started"
        self_note = ", this one" if peer.member_id == identity.member_id else ""
        learner = ", a learner" if peer.is_learner else ""
        urls = " ".join(peer.client_urls)
        yield f"  {peer.member_id:>16x}  {name}{self_note}{learner}  {urls}".rstrip()
    for name, snapshot in member.snapshots.items():
        yield f"snapshot {name}: entry {snapshot.metadata.index}, term {snapshot.metadata.term}"


def _describe_auth_and_alarms(member: Member) -> Iterator[str]:
    guards = guards_of(member.bolt)
    if guards.is_authenticated:
        users = ", ".join(
            f"{user.name} ({', '.join(user.roles) or 'no role'})" for user in guards.users
        )
        yield (
            f"authentication is enabled, so every request needs a user: {users or 'no users exist'}"
        )
    for alarm in guards.alarms:
        yield (
            f"alarm {alarm.alarm} of member {alarm.memberID:x}:"
            f" {ALARMS.get(alarm.alarm, 'nothing is refused')}"
        )


ALARMS = {
    "NOSPACE": "puts are refused until the database is smaller and the alarm is disarmed",
    "CORRUPT": "its data differs from that of the other members",
}


def _describe_keys(member: Member) -> Iterator[str]:
    store = member.server.store
    rows = [
        (one_line(key), _format_history(history.generation_texts()), store.get(key))
        for key, history in store.index.items()
    ]
    width = min(max([24, *(len(key) for key, _, _ in rows)]), WIDEST_KEY)
    history_width = max([32, *(len(history) for _, history, _ in rows)])
    # The next heading, "version", is two characters wider than its column.
    history_heading = "revisions (t: deleted)".ljust(history_width - 2)
    yield f"\n{'keys':{width}}  {history_heading}  version  lease  value"
    for key, history, kv in rows:
        value = summarize_value(kv.value) if kv else "-"
        text = value if len(value) <= MAX_VALUE_WIDTH else value[: MAX_VALUE_WIDTH - 1] + "…"
        version = kv.version if kv else "-"
        lease = kv.lease if kv and kv.lease else ""
        yield f"{key:{width}}  {history:{history_width}}  {version:>5}  {lease:>5}  {text}".rstrip()


def _format_history(generations: Iterable[Sequence[str]]) -> str:
    """Join a key's revisions. A bar separates its generations, each of which a deletion ends."""
    text = " | ".join(" ".join(generation) for generation in generations if generation)
    if len(text) <= MAX_HISTORY_WIDTH:
        return text
    _, _, tail = text[-MAX_HISTORY_WIDTH:].partition(" ")  # drops a revision that was cut in two
    return f"… {tail}"


def _describe_leases(member: Member) -> Iterator[str]:
    yield "\nlease                 TTL s  keys"
    for lease in member.server.lessor.leases:
        yield f"{lease.lease_id:<20}  {lease.ttl_s:>5}  {' '.join(map(one_line, lease.keys))}"


def _describe_terms(member: Member) -> Iterator[str]:
    if not member.log.entries:
        return
    yield "\nterm  entries of the log  revisions"
    revisions: dict[int, list[int]] = {}
    for point in member.points():
        revisions.setdefault(point.term, []).append(point.revision)
    for term, (first, last) in member.terms().items():
        span = revisions.get(term)
        entry_range = f"{first} to {last}"
        revision_range = f"{span[0]} to {span[-1]}" if span else "not known"
        yield f"{term:>4}  {entry_range:18}  {revision_range}"
    if member.raft_term > member.last_term:
        yield (
            f"{member.raft_term:>4}  none                reached in elections; the log has no"
            " entry from this term"
        )


def _describe_pages(member: Member) -> Iterator[str]:
    """Yield the pages of the file; adjacent pages with the same use and owner share a row."""
    bolt = member.bolt
    if isinstance(bolt, NoDatabase):
        yield "\nno database: a member of the model keeps its state in its snapshots"
        return
    uses = bolt.page_map()
    counts = Counter(use.use for use in uses)
    count_list = ", ".join(f"{count} {use}" for use, count in counts.items())
    yield f"\n{plural(len(uses), 'page')} of {bolt.page_bytes} bytes: {count_list}"
    for title, group in groupby(uses, _page_title):
        pages = list(group)
        first = pages[0].number
        last = pages[-1].number
        elements = sum(page.elements for page in pages)
        page_range = f"{first} to {last}" if first < last else str(first)
        element_count = f", {plural(elements, 'element')}" if elements else ""
        yield f"{page_range:>14}  {title}{element_count}"


def _page_title(page: PageUse) -> str:
    if page.owner:
        owner = f" of {page.owner!r}"
    elif page.use in ("leaf", "branch"):
        owner = " of the root"
    else:
        owner = ""
    stale_note = f", a stale copy of a {page.stale} page" if page.stale else ""
    return f"{page.use}{owner}{stale_note}"


def _summarize_member(member: Member) -> dict[str, object]:
    """Return a member's column in the comparison, by the titles of the rows."""
    store = member.server.store
    entries = member.log.entries
    last_index = entries[-1].Index if entries else 0
    return {
        "revision": store.revision,
        "current term": member.raft_term,
        "last log term": member.last_term,
        "last entry": last_index,
        "committed": member.log.hard_state.commit,
        "hash": f"{store.hash_kv().hash:08x}",
    }


def _format_row(title: str, cells: Iterable[object], width: int) -> str:
    return f"{title:18}" + "".join(f"{cell:>{width}}" for cell in cells)


def _compare_members(members: Sequence[Member]) -> Iterator[str]:
    width = max(12, *(len(member.name) + 2 for member in members))
    yield _format_row("", [member.name for member in members], width)
    columns = [_summarize_member(member) for member in members]
    for title in columns[0]:
        yield _format_row(title, [column[title] for column in columns], width)
    yield "\nentries           term in each member's log"
    for first, last, terms in comparison.stretches(members):
        cells = ["-" if term is None else term for term in terms]
        yield _format_row(f"{first} to {last}", cells, width)
    yield ""
    yield from comparison.term_chart(members)
    yield ""
    for name, sentence in comparison.check(members).items():
        yield f"{'broken' if sentence else 'holds':8}{name.replace('_', ' ')}"
