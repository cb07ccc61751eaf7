"""etcd's pictures on the runs that users write, and on the questions that they ask."""

import re
import warnings

import pytest
from hypothesis import given, note
from hypothesis import strategies as st
from support import run_laws, user_scripts
from support.description_laws import check_descriptions
from support.picture_laws import broken, said, shown

from k8sedu import etcd
from k8sedu.etcd.commands import parse
from k8sedu.etcd.etcdserver.server import Server
from k8sedu.etcd.faults import FAULTS
from k8sedu.etcd.views.film import FILMS
from k8sedu.etcd.views.key_labels import HEADLINE_ROOM
from k8sedu.etcd.views.leadership import Leadership
from k8sedu.etcd.views.trees.moments import read_run
from k8sedu.sim.faults import Fault
from k8sedu.stage.scenes.descriptions import join_rows, mask_description
from k8sedu.stage.scenes.text_metrics import widest

KEYS = user_scripts.KEYS[0]
LEASES = (7587869753134561007, 7587869753134562007)
COMMANDS = [
    *(f"put {key} v lease {LEASES[n % 2]}" for n, key in enumerate(KEYS)),
    *(f"{verb} {key}" for verb in ("get", "delete", "watch") for key in KEYS[:2]),
    *(f"{verb} {LEASES[0]}" for verb in ("revoke", "keep_alive", "time_to_live")),
    f"txn if create {KEYS[0]} = 0 then put {KEYS[0]} mine",
    "delete /registry/pods/ prefix",
    "compact 3",
    "alarm list",
    "defrag",
]
SETUP = [*(f"grant {lease} 2" for lease in LEASES), *COMMANDS[:3]]
WORDS = {
    "node": ["n1", "n2", "n3", "leader", "follower"],
    "nodes": ["n2 n3", "n1 n2"],
    "learners": ["n1"],
    "groups": ["leader", "n1 n3", "n1 | n2"],
    "text": [f'"{command}"' for command in SETUP],
    "name": ["heartbeat", "append_entries", "request_vote"],
    "number": ["1", "2", "9"],
    "time": ["200", "1100", "1600"],
    "ratio": ["0.1", "0.5"],
    "ppm": ["-200000", "500"],
    "switch": ["on", "off"],
}
SHARES = 4


def simulate(script: str, duration_ms: int, **settings):
    lines = ["at 0 timeout n1", *filter(None, script.split("; "))]
    with warnings.catch_warnings(action="ignore"):  # of a role that no member has
        return etcd.simulate(faults=lines, duration_ms=duration_ms, **settings)


def check_entries(run, film) -> None:
    """The box of an entry stands where there is a leader. Only a forced new cluster writes its
    membership changes before it has one.
    """
    leaders = Leadership.of(run)
    forced = run.where("force_new_cluster")
    for frame, _, chip in run_laws.find_shapes(film, r"entry/(\d+)#entry-\d+"):
        if hasattr(chip, "shapes"):
            time_us = frame.scene.axis.time_at(chip.x)
            is_forced = "membership change" in chip.label.en and any(
                step.time_us <= time_us for step in forced
            )
            assert not leaders.at(time_us).is_gap or is_forced, chip.id


def read_rows(frame) -> dict[str, str]:
    return dict(row.text.en.split(": ", 1) for row in frame.scene.description)


def check_headlines(film) -> None:
    """A headline cuts a name only if it needs the room, and names no lease without a lane."""
    longest = max(map(widest, KEYS))
    for frame in film.frames:
        title = frame.scene.title.en
        assert "…" not in title or widest(title) + title.count("…") * longest > HEADLINE_ROOM
    for frame in (*film.frames, *film.lecture.frames) if "leases" in film.parts.names else ():
        lanes = {shape.id for shape in frame.scene.shapes}
        for lease in re.findall(r"[Ll]ease (\d+)\b(?!…)", str(frame.scene.title)):
            assert f"lane/{lease}" in lanes


def check_cluster_rows(run, terms, leases) -> None:
    """The last descriptions agree with the members' state and with the table of leases."""
    rows = read_rows(terms.frames[-1])
    for name, node in run[-1].frame.nodes.items():
        assert ("down" in rows[name]) == (node.status == "stopped")
        assert node.status == "stopped" or rows[name].endswith(f"at revision {node.revision}")
    rows = read_rows(leases.frames[-1])
    for lease in run.to_dataframe("leases").drop_duplicates("lease", keep="last").itertuples():
        row = rows[f"Lease {lease.lease}"]
        assert row.startswith(f"TTL {lease.ttl_s} s")
        assert all((end in row) == (lease.outcome == end) for end in ("expired", "revoked"))


@pytest.mark.parametrize("share", range(SHARES))
@user_scripts.examples(1)
@given(data=st.data())
def test_every_form_shows_a_cluster_truly(share, data) -> None:
    """Every line and leader is shown or counted. All shares together have every kind of line."""
    kinds = list(FAULTS)[share::SHARES]
    lines = data.draw(user_scripts.scripts(FAULTS, WORDS, range(600, 3000, 200), including=kinds))
    commands = [*SETUP, *data.draw(st.permutations(COMMANDS[share::SHARES]))]
    lines += [f"at {100 + 25 * n * n} {command}" for n, command in enumerate(commands)]
    note("; ".join(lines))
    run = simulate("; ".join(lines), 4_500, seed=share)
    faults = [Fault.parse(line, "etcd") for line in run.parameters.faults]
    results = {"request": "“|[Ll]ease|Entries", "partition": "cut off", "heal": "reconnected"}
    wanted = [(f.at_us, results.get(f.kind, "")) for f in faults if f.at_us < run.duration_us]
    terms, leases, member = (FILMS["etcd"][view](run) for view in ("terms", "leases", "member"))
    for film in (terms, leases):
        run_laws.check_lines(film, wanted)
        check_descriptions(film)
        check_headlines(film)
        assert broken(film, most=3, lines=2) == []
    for film in (terms, leases, member):
        run_laws.check_pauses(film)
    if not run.where("force_new_cluster"):  # it can give a term a second leader
        run_laws.check_total(terms, "is elected", len(run.where("become_leader")))
        check_cluster_rows(run, terms, leases)
    check_entries(run, terms)
    names = {(n, shape.text) for _, n, shape in run_laws.find_shapes(leases, r"lease/(\d+)/name")}
    assert len(names) == len(dict(names)) == len({text for _, text in names}) == 2


@user_scripts.examples(2)
@given(commands=st.permutations(COMMANDS))
def test_every_form_shows_a_store_truly(commands) -> None:
    """Every command is shown or counted, and each key has a label of its own."""
    run = etcd.run_commands([*SETUP, *commands])
    film = FILMS["etcd-store"]["trees"](run)
    run_laws.check_lines(film, [(s.time_us, "") for s in run if s.kind in ("answer", "refused")])
    run_laws.check_pauses(film)
    run_laws.check_labels(film, r"key-name/(.+)")
    # The words "leaf pages" and "branch page" give way to the thread, and state no fact.
    check_descriptions(film, ignored="backend/(leaves|branch)$")
    check_headlines(film)
    stored = {
        (row.revision, row.key, row.is_tombstone) for row in run.to_dataframe("trees").itertuples()
    }
    text = join_rows(film.frames[-1].scene.description).en
    records = re.findall(r"revision (\d+)[.\d]* \((tombstone of )?(/[^ )]+)", text)
    assert records
    assert {(int(main), key, bool(tombstone)) for main, tombstone, key in records} <= stored
    assert broken(film, most=3, lines=2) == []


def test_a_log_shows_or_counts_every_line() -> None:
    """Repeated appends fold, so that the tear and its repair keep their slides."""
    run = etcd.write_log([*(f"append 1 {n} put a {n}" for n in range(1, 13)), "tear 21", "repair"])
    film = FILMS["etcd-wal"]["log"](run)
    run_laws.check_total(film, "", len(run))
    run_laws.check_pauses(film)


def test_the_size_of_the_file_is_that_of_the_server() -> None:
    """A delete grows the file, compaction frees pages, and only defrag shrinks it."""
    puts = [f"put k{n} {'x' * 300 * n}y" for n in range(12)]
    commands = [*puts, "delete k prefix", "delete a", "compact 14", "defrag"]
    run = etcd.run_commands(commands)
    server = Server(page_records=run.parameters.page_records)
    sizes = []
    for command in commands:
        server.do(parse(command), now_ms=0)
        sizes.append(server.quota.size_bytes // 1024)
    answers = [moment for moment in read_run(run.steps) if moment.kind == "answer"]
    assert [moment.size.after_kib for moment in answers[-4:]] == sizes[-4:]
    last = FILMS["etcd-store"]["trees"](run).frames[-1]
    assert said(last)["answer"] == f"file {sizes[-2]} → {sizes[-1]} KiB"


@pytest.mark.parametrize(
    ("view", "script", "slide", "label"),
    [
        ("terms", "at 500 delete b", "“delete b” makes no revision", "there is no key b"),
        ("terms", "at 100 crash n2; at 100 crash n3", "the term climbs to 2", "term 2"),
        ("terms", "at 900 transfer to n2", "n1 transfers leadership", "transfer to n2"),
        ("leases", "at 900 put a 2 lease 7", "does not renew lease 7", "put: no renewal"),
        ("leases", "at 900 time_to_live 7", "rounded down", "returns 1 s"),
        ("leases", "at 2200 grant 7 2", "lease already exists", "grant: rejected"),
        ("members", "at 300 get a", "“get a” returns 1", ""),
    ],
)
def test_the_picture_shows_the_answer(view, script, slide, label) -> None:
    """A line that changes nothing has a slide, and a label in the last picture."""
    script = f"at 50 grant 7 2; at 60 put a 1 lease 7; {script}"
    film = FILMS["etcd"][view](
        simulate(script, 400 if view == "members" else 4_000, pre_vote=False)
    )
    assert slide in str(run_laws.slides_of(film))
    assert label in str(said(film.frames[-1]).values())


def test_writes_that_wait_for_a_leader_stand_in_its_term() -> None:
    """Entries that are committed together line up after the election."""
    lines = [f'at 500 request "put k{n} 1" to c{n}' for n in (1, 2, 3)]
    run = etcd.simulate(duration_ms=6_000, clients=etcd.Clients(guests=3), faults=lines)
    film = FILMS["etcd"]["terms"](run)
    assert {f"entry/1/{n}/index" for n in (1, 2, 3, 4)} <= shown(film.frames[-1]).keys()
    check_entries(run, film)


def test_no_title_doubts_healthy_clients() -> None:
    """A client that still waits for the answer to its grant has not stopped renewing."""
    run = simulate("", 2_000, clients=etcd.Clients(keepers=3, keys_per_lease=1))
    titles = [frame.scene.title.en for frame in FILMS["etcd"]["leases"](run).frames]
    assert "No client" not in str(titles)
    assert titles[-1] == "KeepAlives renew 3 leases"


def test_the_lease_of_a_title_has_a_lane() -> None:
    """That holds with more leases than lanes, with `only`, and long after the lease has ended."""
    run = simulate("; ".join(f"at {500 * n} grant {n} 2" for n in range(1, 7)), 37_000, size=1)
    film = FILMS["etcd"]["leases"](run)
    check_headlines(film)
    assert film.frames[-1].scene.title.en.startswith("Lease 6 expired")
    for options, name in (({}, "Lease 6"), ({"only": 2}, "Lease 2")):
        ax = run.plot("leases", language="en", **options)
        assert ax.get_title(loc="left").startswith(f"{name} expired")
        assert name in run_laws.list_chart_texts(ax)


def test_a_description_has_neither_hidden_parts_nor_the_future() -> None:
    """A question about the revision is not answered by the rows of the terms and the log."""
    film = FILMS["etcd"]["terms"](simulate("at 100 put a 1; at 300 crash n1", 400))
    visible = film.parts.choose(hide="revisions, members")
    for frame in film.frames:
        text = join_rows(mask_description(frame.scene.description, visible)).en
        assert "revision" not in text.lower()
        assert ("n1 crashes" in text) == (frame.time_us >= 300_000)
