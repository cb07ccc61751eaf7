"""At each moment, the picture, the table and the graph agree with the state that a run recorded."""

import re
from itertools import pairwise

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from matplotlib.colors import to_hex
from support import run_laws, user_scripts
from support.part_laws import check_parts
from support.picture_laws import said, shown

from k8sedu import borg, etcd, raft, scheduler, service
from k8sedu.etcd.views.stores import newest_member
from k8sedu.kube.scheduler.builders import node, pod
from k8sedu.kube.scheduler.views.run_board import RunBoards
from k8sedu.raft.views.paper_figures.log_pictures import Block
from k8sedu.raft.views.words import term_role
from k8sedu.stage.plots.charts import term_colour
from k8sedu.stage.plots.ordinary_axes import title_of
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.theme import colour
from k8sedu.workload import Job, Machine, Resources, Workload
from k8sedu.workload.pods import RunPods

MACHINES = [Machine(f"m{n}", Resources.of(cpu="4", memory="8Gi")) for n in (1, 2, 3)]
BATCH = Job("batch", "bob", Resources.of(cpu="2"), tasks=4, priority=100)
WEB = Job("web", "ann", Resources.of(cpu="3"), tasks=2, priority=200, arrival_ms=3_000)


def scripts(lines: list[str], *, start_ms: int, gap_ms: int) -> st.SearchStrategy[list[str]]:
    chosen = st.lists(st.sampled_from(lines), min_size=2, max_size=5)
    return chosen.map(lambda some: [f"at {start_ms + n * gap_ms} {x}" for n, x in enumerate(some)])


def quiet_steps(run, gap_us: int) -> list:
    """Return the steps after which nothing happens for a while, and the last one."""
    return [
        *(a for a, b in pairwise(run) if b.time_us - a.time_us > gap_us),
        run[-1],
    ]


def check_placements(run, step, expected: dict[str, str]) -> None:
    """The table and the graph have these tasks, each on its machine or else pending."""
    rows = run.to_dataframe("placements")
    rows = rows[(rows.queued_ms <= step.time_ms) & ~(rows.end_ms <= step.time_ms)]
    machines = rows.machine.where(rows.start_ms <= step.time_ms, "")
    replaced = [f"{row.job}/{row.pod}" for row in rows.itertuples()]
    names = rows.task.mask(rows.task.duplicated(keep="last"), replaced)
    assert dict(zip(names, machines, strict=True)) == expected
    graph = run.to_networkx(at=step)
    tasks = (name for name, kind in graph.nodes(data="kind") if kind == "task")
    assert {task: "".join(graph[task]) for task in tasks} == expected


NODE_FAULTS = ["crash m1", "restart m1", "pause m2", "resume m2"]
ORDERS = ["drain m1", "delete batch/0", "taint m3 a=b:NoExecute"]


@pytest.mark.filterwarnings("ignore:toleration_s= has no effect")  # not every script fails a node
@user_scripts.examples(4)
@example(["at 10s crash m1"])
@example(["at 10s pause m2 until 70s"])
@given(scripts([*NODE_FAULTS, *ORDERS], start_ms=4_000, gap_ms=31_000))
def test_pods_are_where_the_api_server_has_them(script) -> None:
    """A Pod stays on an unreachable node until its eviction, and none waits before it exists."""
    workload = Workload.of(MACHINES, [BATCH, WEB])
    run = scheduler.simulate(workload, script, duration="200s", toleration_s=20)
    boards = RunBoards(run.parameters)
    for step in quiet_steps(run, 100_000):
        pods = step.frame.more.pods
        board = boards.board(step.frame, step.time_us)
        drawn = {t.name: row.name for row in board.rows for t in row.tasks if t.state != "planned"}
        drawn |= {task.name: "" for section in board.queue for task in section.tasks}
        assert drawn == {key.removeprefix("default/"): pod.node for key, pod in pods.items()}
        states = RunPods(run).at(step).values()
        newest = {state.task: state for state in states}
        expected = {}
        for state in states:
            name = state.task if newest[state.task] is state else f"{state.job}/{state.name}"
            # On an unreachable node, a placement ends with the eviction.
            if not state.terminating or name in step.frame.machines[state.node].tasks:
                expected[name] = state.node
        check_placements(run, step, expected)


@user_scripts.examples(2)
@given(scripts(NODE_FAULTS, start_ms=4_000, gap_ms=4_000))
def test_borgs_tasks_are_where_the_master_has_them(script) -> None:
    """Here, the tasks of a lost machine are pending again."""
    run = borg.simulate(Workload.of(MACHINES, [BATCH, WEB]), script, duration="24s")
    for step in [each for each in quiet_steps(run, 100_000) if each.time_ms > 4_000][::5]:
        placed = {task: name for name, each in step.frame.machines.items() for task in each.tasks}
        check_placements(run, step, dict.fromkeys(step.frame.queue, "") | placed)


@pytest.mark.parametrize(
    ("jobs", "script", "end", "title"),
    [
        ([BATCH], "", None, "4 Pods are placed; the longest wait is 29 ms"),
        ([BATCH, WEB], "", None, "web preempts 2 Pods of batch"),
        ([BATCH], "at 10s crash m1", None, "m1 crashes; 2 Pods are placed again within 355.1 s"),
        ([BATCH], "at 10s crash m1", "99s", "m1 crashes; 2 Pods are still assigned to it"),
        (
            [BATCH],
            "at 5s pause m1 until 15s; at 10s crash m1",
            "99s",
            "m1 crashes; 2 Pods are still assigned to it",
        ),
        (
            [WEB],
            "at 1s cordon m1; at 1s cordon m2",
            "9s",
            "1 Pod of web is still pending after 6 s",
        ),
    ],
)
def test_the_scheduling_chart_says_what_happened(jobs, script, end, title) -> None:
    """It knows nothing of the time after its period."""
    run = scheduler.simulate(Workload.of(MACHINES, jobs), script, duration="400s")
    assert title_of(run.plot(end=end)) == title


def find_shaded_lanes(ax, time_s: float) -> set[str]:
    boxes = [box for c in ax.collections if c.get_gid() == "outages" for box in c.get_paths()]
    return {
        label.get_text()
        for y, label in zip(ax.get_yticks(), ax.get_yticklabels(), strict=True)
        if any(box.contains_point((time_s, y)) for box in boxes)
    }


@user_scripts.examples(2)
@example(["at 1s pause m1 until 3s", "at 2s crash m1 until 5s", "at 4s pause m2"])
@given(scripts([*NODE_FAULTS, "crash m2"], start_ms=1_000, gap_ms=1_000))
def test_a_lane_is_shaded_exactly_while_its_machine_is_out(script) -> None:
    """The shade begins with the fault, before any manager notices it, and ends with its repair."""
    workload = Workload.of(MACHINES, [BATCH])
    for system, field, link in ((scheduler, "nodes", "reachable"), (borg, "borglets", "answers")):
        run = system.simulate(workload, script, duration="7s")
        ax = run.plot()
        for time_ms in range(990, 7_000, 505):
            machines = run.at_ms(time_ms).frame.more[field]
            out = {name for name, each in machines.items() if not (each.works and each[link])}
            assert find_shaded_lanes(ax, time_ms / 1000) == out


def test_a_pod_on_an_unreachable_node_counts_toward_the_utilization() -> None:
    """The curve has the requests of the Pods that are bound and not evicted."""
    workload = Workload.of(MACHINES, [BATCH])
    run = scheduler.simulate(workload, "at 1s crash m1", duration="90s", toleration_s=20)
    curve = run.plot("utilization").lines[0].get_xydata()
    for step in quiet_steps(run, 100_000):
        bound = [p for p in step.frame.more.pods.values() if p.node and p.phase != "Terminating"]
        percent = curve[curve[:, 0] <= step.time_us / 1e6][-1, 1]
        assert percent == pytest.approx(100 * 2 * len(bound) / 12)


@pytest.mark.parametrize(
    ("script", "tolerations", "bound_to", "is_tolerated"),
    [
        ("at 1s cordon n1", ["node.kubernetes.io/unschedulable"], "n1", True),
        ("at 1s cordon n1", [], "", False),
        ("", ["node.kubernetes.io/unschedulable"], "n1", False),
        ("at 2006 cordon n1", [], "n1", False),
    ],
)
def test_only_a_toleration_tolerates_a_cordon(script, tolerations, bound_to, is_tolerated) -> None:
    """A Pod also passes a cordon that the scheduler's watch has not reported yet."""
    arrivals = [("2s", [pod("db"), pod("web", cpu="1", tolerations=tolerations)])]
    run = scheduler.simulate(script, objects=[node("n1")], arrivals=arrivals, duration="3s")
    assert run.where("pop")[-1].frame.more.nodes["n1"].unschedulable == bool(script)
    assert run[-1].frame.more.pods["default/web"].node == bound_to
    *_, frame = (each for each in run.play().film.frames if each.kind == "filter")
    assert ("cordon is tolerated" in said(frame)["node/n1/verdict"]) == is_tolerated


KEY_LINES = ["put job a lease 7", "put job b", "delete job", "revoke 7", "put other c"]


@user_scripts.examples(4)
@example(["at 3000 delete job", "at 4000 put job b"])
@given(scripts(KEY_LINES, start_ms=3_000, gap_ms=1_000))
def test_a_key_has_a_bar_exactly_while_it_exists(script) -> None:
    """The bar is blue while the store has the key on its lease, and gray while it has no lease."""
    opening = ["at 0 timeout n1", "at 1700 grant 7 3", "put job a lease 7"]
    run = etcd.simulate([*opening, *script], duration="8s")
    film = run.play("leases").film
    scene = film.frames[-1].scene
    bars = []
    for shape in walk(scene.shapes):
        if re.fullmatch(r"lane/7/key/0/\d+", shape.id):
            bars.append((7, shape.x, shape.w))
        elif re.fullmatch(r"lane/7/free/0/\d+", shape.id):
            bars.append((0, shape.x, float(re.search(r"H([\d.]+)", shape.d)[1])))
    for time_ms in range(2_750, 8_000, 1_000):
        leases = [row[-1] for row in newest_member(run.at_ms(time_ms))["kvs"] if row[0] == "job"]
        x = scene.axis.x(time_ms * 1_000)
        assert [lease for lease, left, wide in bars if left <= x <= left + wide] == leases
        assert run.to_networkx("leases", at=time_ms).has_edge("lease 7", "key job") == (7 in leases)
    check_parts(film)


def test_leases_without_a_lane_are_counted_and_their_clients_have_a_row() -> None:
    """Those that have expired count, too. The leader's band has no client's crash."""
    script = [f"at {3 + n}s crash c{n + 1}" for n in range(5)]
    run = etcd.simulate(script, clients=etcd.Clients(keepers=6, ttl_s=2), duration="11s")
    last = run.play("leases").film.frames[-1]
    assert said(last)["leases/more"] == "+3 more leases"
    assert sum(bool(re.fullmatch(r"fault/[\d/]+", own)) for own in shown(last)) == 5
    assert not [s for s in last.scene.find("band/notes").shapes if s.id.startswith("fault")]


SERVER_FAULTS = ["crash leader", "partition leader", "partition follower", "heal", "restart n1"]


@user_scripts.examples(3)
@example(["at 400 partition follower"])
@given(scripts(SERVER_FAULTS, start_ms=400, gap_ms=400))
def test_servers_have_their_recorded_roles_and_terms(script) -> None:
    """A term lasts as long as its leader, and each election on a slide follows its campaign."""
    run = raft.simulate(script, duration="2.4s")
    film = run.play().film
    roles, terms = run.to_dataframe("election"), run.to_dataframe("terms").set_index("term")
    for time_ms in range(390, 2_400, 400):
        nodes = run.at_ms(time_ms).frame.nodes
        graph = run.to_networkx(at=time_ms)
        rows = roles[(roles.start_ms <= time_ms) & (time_ms < roles.end_ms)].set_index("server")
        shapes = shown(film.frame_at(time_ms * 1_000))
        for name, server in nodes.items():
            leads = (server.status, server.role) == ("up", "leader")
            assert (f"node/{name}/crown" in shapes) == leads
            assert graph.nodes[name]["term"] == rows.term[name] == server.term
            assert not leads or terms.start_ms[server.term] <= time_ms < terms.end_ms[server.term]
    slides = [(frame.kind, frame.actor) for frame in film.lecture.frames]
    for place, frame in enumerate(film.lecture.frames):
        if frame.kind == "become_leader" and "skipped" not in frame.scene.caption.en:
            assert ("become_candidate", frame.actor) in slides[:place]
    check_parts(film)


@user_scripts.examples(3)
@given(scripts(["put a 1", "put b 2", "delete a", "put c 3"], start_ms=500, gap_ms=300))
def test_terms_and_trees_have_the_recorded_revisions(script) -> None:
    """The trees also show a member's crash and restart."""
    run = etcd.simulate(["at 0 timeout n1", *script, "at 2s crash n2 until 2.2s"], duration="2.5s")
    terms, trees = (run.play(view).film for view in ("terms", "trees"))
    for time_ms in range(700, 2_500, 300):
        revision = newest_member(run.at_ms(time_ms))["revision"]
        records = {f"record {main}.0" for main in range(2, revision + 1)}
        ids = shown(trees.frame_at(time_ms * 1_000))
        assert {
            own.replace("/", " ") for own in ids if re.fullmatch(r"record/[\d.]+", own)
        } == records
        assert {
            n for n in run.to_networkx("trees", at=time_ms) if n.startswith("record")
        } == records
        assert said(terms.frame_at(time_ms * 1_000))["now/revision"] == str(revision)
    assert len(run.to_dataframe("trees")) == len(records)
    assert [frame.kind for frame in trees.lecture.frames[-2:]] == ["crash", "restart"]
    check_parts(terms)
    check_parts(trees)


@user_scripts.examples(3)
@given(scripts(["unready web-2", "ready web-2", "unready web-3"], start_ms=500, gap_ms=700))
def test_a_services_rules_are_the_same_in_the_picture_and_the_graph(script) -> None:
    """Both lead from the node to the same Pods."""
    run = service.simulate(["at 1s kill web-1", *script], duration="4s", requests_per_s=1)
    film = run.play(node="node-1").film
    for time_ms in range(450, 4_000, 350):
        pods = run.at_ms(time_ms).frame.pods
        rules = re.findall(r"rule#([\d.]+):", " ".join(shown(film.frame_at(time_ms * 1_000))))
        assert set(rules) == {pods[name].ip for name in run.to_networkx(at=time_ms)["node-1"]}
    check_parts(film)


def test_a_term_has_one_color() -> None:
    """It is the same in Raft's chart and in etcd's pictures, wherever these begin."""
    run = etcd.simulate("at 0 timeout n1; at 1s crash n1", duration="5s")
    won = run.where("become_leader")[-1]
    expected = colour(f"term-{won.detail.term}")
    assert expected in {to_hex(bar.get_facecolor()).upper() for bar in run.plot("election").patches}
    for view in ("terms", "leases"):
        band = run.play(view, start="4s").film.frames[-1].scene.find("band")
        assert colour(band.shapes[-1].fill) == expected


def test_the_watch_chart_has_the_colors_of_the_terms() -> None:
    """An election has that of its term, and an event that of the term that wrote its revision."""
    clients = etcd.Clients(writers=1, watchers=1)
    run = etcd.simulate("at 0 timeout n1; at 2s transfer to n2", clients=clients, duration="4s")
    ax = run.plot("watches")
    lines = {line.get_gid(): line.get_color() for line in ax.lines}
    for won in run.where("become_leader"):
        assert lines[f"leader/{won.time_us}"] == term_colour(won.detail.term)
    colors = {p.revision: term_colour(p.term) for p in reversed(etcd.views.points(run))}
    expected = [colors[step.detail.last] for step in run.where("watch_event")]
    assert [to_hex(face).upper() for face in ax.collections[1].get_facecolors()] == expected
    assert len(set(expected)) == 2


def test_the_colors_of_terms_repeat_alike() -> None:
    """A figure of logs and a user's own chart agree with the animations, also after term 5."""
    for term in range(13):
        box, *_ = Block("log", 0, 0).box(0, 1, term)
        assert colour(box.fill) == term_colour(term) == colour(term_role(term))


def test_a_slide_shows_the_rejection_before_a_repair() -> None:
    """The follower that drops an entry has first failed the consistency check."""
    logs = raft.Situation("A: 1\nB: 1 1 2\nC: 1 1 3")
    film = raft.simulate("at 0 timeout C", situation=logs, duration="200ms").play().film
    story = " ".join(text for _, text in run_laws.slides_of(film))
    assert re.search("B rejects AppendEntries: its entry 3 has another term.*B drops", story)


def test_compaction_names_every_removed_change_of_a_transaction() -> None:
    """Revision 5.0 went with its page, so no page lists it as a hole."""
    txn = "txn if create z = 0 then put a 2 and put b 2 and put c 2"
    run = etcd.run_commands(f"put a 1; put b 1; put c 1; {txn}; put a 3; put b 3; compact 7")
    assert "2–4, 5.0 and 5.1" in said(run.play().film.frames[-1])["backend/state"]


def story_of(run, view: str | None = None) -> str:
    return " | ".join(run.play(view).short().captions().values())


@pytest.mark.parametrize(
    ("script", "cause"),
    [
        ("at 1s crash n1", "election_timeout"),
        ("at 1s transfer to n2", "timeout_now"),
        ("at 1s transfer to n2; at 2s transfer to n1", "timeout_now"),
        ("at 1050 transfer to n2; at 1050 timeout n2", "election_timeout"),
    ],
)
def test_only_a_timeout_is_named_as_the_cause_of_an_election(script, cause) -> None:
    """After a transfer it is not, unless the winner was a candidate already and ignored it."""
    run = etcd.simulate(f"at 0 timeout n1; {script}", duration="4s")
    won = run.where("become_leader")[-1]
    own = [step.kind for step in run[: won.index] if step.actor == won.actor]
    assert [kind for kind in own if kind in ("election_timeout", "timeout_now")][-1] == cause
    elected = f"{won.actor} is elected in term {won.detail.term}"
    story = story_of(run, "terms")
    assert elected in story
    assert (f"{elected} after its election timeout" in story) == (cause == "election_timeout")


def test_the_band_of_terms_has_no_clients_crash() -> None:
    """It stands beside the writes."""
    run = etcd.simulate("at 3s crash c1", clients=1, duration="4s")
    scene = run.play("terms").film.frames[-1].scene
    assert [shape.text.en for shape in scene.find("clients").shapes[1:]] == ["c1 crashes"]
    assert not [s for s in scene.find("band/notes").shapes if s.id.startswith("fault")]


def test_a_pod_waits_from_its_creation() -> None:
    """It is in the queue at once, even while the scheduler is down."""
    arrivals = [("5s", [pod("web", cpu="1")])]
    run = scheduler.simulate(
        "at 2s crash scheduler until 12s", objects=[node("n1")], arrivals=arrivals
    )
    assert said(run.play().film.frame_at(6_000_000))["queue/pod/web/name"] == "web"
    assert "after waiting 7 s" in story_of(run)


def test_a_scheduler_shows_causes_first() -> None:
    """A command precedes its deletion, and a task finishes before another takes its room."""
    run = scheduler.simulate("at 5s delete big", objects=[node("n1", cpu="4"), pod("big", cpu="9")])
    assert re.search(r"runs delete big \| big is not replaced", story_of(run))
    jobs = [
        Job(f"job{n}", "ann", Resources.of(cpu="4"), duration_ms=2_000 * n) for n in range(1, 5)
    ]
    run = borg.simulate(Workload.of(MACHINES, jobs), duration="9s")
    kinds = [frame.kind for frame in run.play().film.lecture.frames]
    assert "refuse finish place" in " ".join(kinds)


def test_an_expired_lease_waits_for_a_quorum() -> None:
    """The ending names that cause."""
    script = "at 0 timeout n1; at 1s grant 7 2; put k v lease 7; at 2.9s crash n2 n3"
    assert story_of(etcd.simulate(script, duration="8s"), "leases").endswith("is not committed.")


def test_a_service_that_publishes_unready_pods_does_not_lag() -> None:
    """Its EndpointSlice will never drop the Pod."""
    manifest = """{apiVersion: v1, kind: Service, metadata: {name: web},
        spec: {selector: {app: web}, ports: [{port: 80}], publishNotReadyAddresses: true}}"""
    objects = [
        manifest,
        "{apiVersion: v1, kind: Pod, metadata: {name: web-1, labels: {app: web}},"
        " spec: {containers: [{name: web, image: web}]}}",
    ]
    film = service.simulate("at 1s unready web-1", objects=objects, duration="3s").play().film
    assert film.frames[-1].scene.title.en.startswith("publishNotReadyAddresses keeps web-1")
