"""What students believe about resource managers, and the checks that it costs them.
`homework release managers --check` tries them.
"""

SCORE = """
def score(free, request, capacity):
    before = [have / whole for have, whole in zip(free, capacity)]
    after = [(have - need) / whole for have, need, whole in zip(free, request, capacity)]
    {returned}


def place(cell):
    free, chosen = [list(machine["free"]) for machine in cell["machines"]], []
    for request in cell["tasks"]:
        fitting = [m for m, left in enumerate(free) if {fits}]
        scores = {{m: score(free[m], request, cell["machines"][m]["capacity"]) for m in fitting}}
        best = max(fitting, key=lambda m: scores[m], default=None)
        if best is not None:
            free[best] = [have - need for have, need in zip(free[best], request)]
        chosen.append(best)
    return chosen
"""
FITS = "all(need <= have for need, have in zip(request, left))"
TURN = """
def next_turn(capacity, demands, tasks):
    used = {{name: sum(tasks[user] * demand[name] for user, demand in demands.items()) for name in capacity}}
    fitting = [user for user, demand in demands.items() if all(used[name] + demand[name] <= capacity[name] for name in capacity)]
    share = {{user: {share} for user in demands}}
    {returned}
"""
DOMINANT = "max(tasks[user] * demands[user][name] / capacity[name] for name in capacity)"
LOWEST = "return min(fitting, key=lambda user: (share[user], user), default=None)"
SCAN = """
def scan(jobs):
    lines = {{}}
    for name, user, priority, tasks in {jobs}:
        lines.setdefault({line}, {{}}).setdefault({turn}, []).extend(f"{{name}}/{{n}}" for n in range(tasks))
    found = []
    for key in sorted(lines, reverse=True):
        users = list(lines[key].values())
        for n in range(max(map(len, users))):
            found += [each[n] for each in users if n < len(each)]
    return found
"""
QUOTA = """
def admitted(jobs, grants):
    used, answers = {{}}, []
    for user, priority, cores in jobs:
        key = {key}
        left = {granted} - used.get(key, 0)
        answers.append({free}cores <= left)
        if {counts}:
            used[key] = used.get(key, 0) + cores
    return answers
"""


STARTED = """
def started(containers):
    taken, names = [], []
    for name, published in containers:
        *address, port, inner = ["", "", ""] if not published else published.split(":")
        address = address[0] if address else "0.0.0.0"
        if port and {taken}:
            continue
        taken.append((address, port, inner))
        names.append(name)
    return names
"""
ANSWERS = """
def who_answers(containers, request):
    sender, address, port = request
    if address == "127.0.0.1" and sender != "outside":
        address = {itself}
    if address == "192.168.0.10":
        return next((name for name, one in containers.items() if one["published"] == port), None)
    if {lost}:
        return None
    return next((name for name, one in containers.items() if one["address"] == address and {port}), None)
"""


def score(returned: str, fits: str = FITS) -> dict[str, str]:
    """An answer to the first task with another idea of what is good, or of what fits."""
    return {"q1": SCORE.format(returned=returned, fits=fits)}


def turn(share: str = DOMINANT, returned: str = LOWEST) -> dict[str, str]:
    """An answer to 2a with another idea of who has least."""
    return {"q2a": TURN.format(share=share, returned=returned)}


def scan(line: str = "priority", turn: str = "user", jobs: str = "jobs") -> dict[str, str]:
    """An answer to 3a with another idea of who stands in whose line."""
    return {"q3a": SCAN.format(line=line, turn=turn, jobs=jobs)}


def quota(
    key: str = "(user, priority)",
    granted: str = "grants.get(user, {}).get(str(priority), 0)",
    free: str = "priority == 0 or ",
    counts: str = "answers[-1]",
) -> dict[str, str]:
    """An answer to 3b with another idea of what counts."""
    return {"q3b": QUOTA.format(key=key, granted=granted, free=free, counts=counts)}


def answers(
    itself: str = 'containers[sender]["address"]',
    lost: str = 'sender == "outside"',
    port: str = 'one["listens"] == port',
) -> dict[str, str]:
    """An answer to 4b with another idea of who can reach whom."""
    return {"q4b": ANSWERS.format(itself=itself, lost=lost, port=port)}


UNSEEN = {"the cell that you know is filled well": 3, "a cell that you have not seen": 2}
OTHER_INPUTS = {"all rules, on other inputs": 1}
MISCONCEPTIONS: dict[str, tuple[dict[str, str], dict[str, float]]] = {
    "spread the load": (
        score("return sum(after)"),
        {
            "large tasks find empty machines": 3,
            "no resources are stranded": 3,
            "a machine's last core is used": 3,
            **UNSEEN,
        },
    ),
    "best fit is enough": (score("return -sum(after)"), {"no resources are stranded": 3, **UNSEEN}),
    "the first that fits": (
        score("return 0"),
        {
            "large tasks find empty machines": 3,
            "no resources are stranded": 3,
            "a machine's last core is used": 3,
            **UNSEEN,
        },
    ),
    "a core is a gigabyte": (
        score("return -sum(have - need for have, need in zip(free, request))"),
        {"a machine's last core is used": 3, **UNSEEN},
    ),
    "one resource must fit": (
        score("return -sum(after)", fits="request[0] <= left[0] or request[1] <= left[1]"),
        {"no resources are stranded": 3, "a machine's last core is used": 3, **UNSEEN},
    ),
    "who runs the fewest tasks": (
        turn(share="tasks[user]"),
        {"the lowest dominant share": 4, "equal shares": 1, **OTHER_INPUTS},
    ),
    "who has the fewest cores": (
        turn(share='tasks[user] * demands[user]["cpu"] / capacity["cpu"]'),
        {"the lowest dominant share": 4, "equal shares": 1, **OTHER_INPUTS},
    ),
    "who has the least of everything together": (
        turn(share="sum(tasks[user] * demands[user][name] / capacity[name] for name in capacity)"),
        {"the lowest dominant share": 4, "equal shares": 1, **OTHER_INPUTS},
    ),
    "whether it fits is not asked": (
        turn(returned="return min(demands, key=lambda user: (share[user], user))"),
        {"the cluster is almost full": 2, **OTHER_INPUTS},
    ),
    "the poorest who does not fit ends it": (
        turn(
            returned=(
                "poorest = min(demands, key=lambda user: (share[user], user))\n    return poorest"
                " if poorest in fitting else None"
            )
        ),
        {"the cluster is almost full": 2, **OTHER_INPUTS},
    ),
    "of equals whoever came first": (
        turn(returned="return min(fitting, key=lambda user: share[user], default=None)"),
        {"equal shares": 1, **OTHER_INPUTS},
    ),
    "refusals are forgotten at once": (
        {"q2b": 'one, two = given["q2b"]["running"]\noffered = [one, one, one, one]'},
        {
            "the framework with the lowest share is first": 1,
            "the master remembers a refusal": 1,
            "the framework returns the rest of an offer": 1,
            "refusals expire": 1,
        },
    ),
    "cores are what counts": (
        {"q2b": 'one, two = given["q2b"]["running"]\noffered = [two, one, None, two]'},
        {
            "the framework with the lowest share is first": 1,
            "the master remembers a refusal": 1,
            "refusals expire": 1,
        },
    ),
    "a refusal is for ever": (
        {"q2b": 'one, two = given["q2b"]["running"]\noffered = [one, two, None, None]'},
        {"refusals expire": 1},
    ),
    "the rest goes on being offered": (
        {"q2b": 'one, two = given["q2b"]["running"]\noffered = [one, two, two, one]'},
        {"the framework returns the rest of an offer": 1},
    ),
    "the order of arrival": (
        {
            "q3a": (
                'def scan(jobs):\n    return [f"{name}/{n}" for name, _, _, tasks in jobs for n in'
                " range(tasks)]"
            )
        },
        {
            "high priority first": 1,
            "users take turns": 2,
            "a user has several jobs": 2,
            **OTHER_INPUTS,
        },
    ),
    "within a priority the order of arrival": (
        scan(turn='""'),
        {"users take turns": 2, **OTHER_INPUTS},
    ),
    "jobs take turns": (scan(turn="name"), {"a user has several jobs": 2, **OTHER_INPUTS}),
    "everybody takes turns with everybody": (
        scan(line='""', jobs="sorted(jobs, key=lambda job: -job[2])"),
        {"high priority first": 1, **OTHER_INPUTS},
    ),
    "users in the order of the alphabet": (
        scan(jobs="sorted(jobs, key=lambda job: job[1])"),
        {"users take turns": 2, **OTHER_INPUTS},
    ),
    "low numbers first": (
        scan(line="-priority"),
        {"high priority first": 1, **OTHER_INPUTS},
    ),
    "what was admitted is forgotten": (
        quota(counts="False"),
        {"jobs use up a quota": 1, "a quota for each user and priority": 1, **OTHER_INPUTS},
    ),
    "asking costs": (
        quota(counts="True"),
        {"jobs use up a quota": 1, "a quota for each user and priority": 1, **OTHER_INPUTS},
    ),
    "one quota for all priorities": (
        quota(granted='grants.get(user, {}).get("200", 0)', key="user"),
        {"a quota for each user and priority": 1, "jobs without a grant": 1, **OTHER_INPUTS},
    ),
    "priority 0 is a priority like others": (
        quota(free=""),
        {"jobs without a grant": 1, **OTHER_INPUTS},
    ),
    "whoever comes later waits behind all": (
        {
            "q3c": (
                "jobs = given['q3c']['jobs']\nlooks = [jobs[0][3], jobs[0][3]]\nwaits = ['one/0'] +"
                " [f'batch/{n}' for n in range(given['q3c']['cores'] - jobs[2][3], jobs[0][3])]"
            )
        },
        {"in the order of arrival": 1, "with turns": 1, "the tasks that wait after one pass": 2},
    ),
    "turns between priorities": (
        {"q3c": "jobs = given['q3c']['jobs']\nlooks = [jobs[0][3] + jobs[2][3], 1]\nwaits = []"},
        {"with turns": 1, "the tasks that wait after one pass": 2},
    ),
    "the port of the container can be taken, too": (
        {"q4a": STARTED.format(taken="any(inner == there for *_, there in taken)")},
        {
            "a host port can be used only once": 1,
            "the host has several addresses": 2,
            **OTHER_INPUTS,
        },
    ),
    "a port is taken on all addresses": (
        {"q4a": STARTED.format(taken="any(port == other for _, other, _ in taken)")},
        {"the host has several addresses": 2, **OTHER_INPUTS},
    ),
    "containers can talk only to their host": (
        answers(lost="True"),
        {"requests from a container": 2, "127.0.0.1 in a container": 1, **OTHER_INPUTS},
    ),
    "everybody knows the address of a container": (
        answers(lost="False"),
        {"requests from another machine": 2, **OTHER_INPUTS},
    ),
    "a container also listens on the port of the host": (
        answers(port='port in (one["listens"], one["published"])'),
        {"requests from a container": 2, "127.0.0.1 in a container": 1, **OTHER_INPUTS},
    ),
    "127.0.0.1 is the host": (
        answers(itself='"192.168.0.10"'),
        {"127.0.0.1 in a container": 1, **OTHER_INPUTS},
    ),
    "the share includes the next task": (
        turn(share=DOMINANT.replace("tasks[user]", "(tasks[user] + 1)")),
        {
            "the lowest dominant share": 4,
            "equal shares": 1,
            "the cluster is almost full": 2,
            **OTHER_INPUTS,
        },
    ),
    "one sum for all users": (
        quota(key="priority"),
        {"a quota for each user and priority": 1, **OTHER_INPUTS},
    ),
    "no grant means no limit": (
        quota(granted="grants.get(user, {}).get(str(priority), 99)"),
        {"jobs without a grant": 1, **OTHER_INPUTS},
    ),
    "all addresses are just another address": (
        {"q4a": STARTED.format(taken="any((address, port) == one[:2] for one in taken)")},
        {"the host has several addresses": 2, **OTHER_INPUTS},
    ),
    "only the later container can hold all addresses": (
        {
            "q4a": STARTED.format(
                taken="any(port == one[1] and address in ('0.0.0.0', one[0]) for one in taken)"
            )
        },
        {"the host has several addresses": 2, **OTHER_INPUTS},
    ),
    "a container answers itself on any port": (
        answers(port='(one["listens"] == port or request[1] == "127.0.0.1")'),
        {"127.0.0.1 in a container": 1, **OTHER_INPUTS},
    ),
}
"""What students think → their answers, and the checks that they lose with the points of each."""

ALTERNATIVES = {
    "a score in percent": score(
        "return 100 * (min(after) - sum(after) + sum(before) / 2 - min(before))"
    ),
    "stranded is the difference between the shares": score(
        "return abs(before[0] - before[1]) - abs(after[0] - after[1]) - sum(after)"
    ),
    "leave little of every resource": score("return -max(after)"),
    "fitting counts more than stranding": score(
        "return (abs(before[0] - before[1]) - abs(after[0] - after[1])) / 2 - sum(after)"
    ),
    "sort the users first": turn(
        returned="return min(sorted(fitting), key=share.get) if fitting else None"
    ),
    "the waiting tasks from last to first": {
        "q3c": (
            "(*_, many), _, (*_, top) = given['q3c']['jobs']\nlooks = [top + many, top + 1]\n"
            "waits = [f'batch/{many - 1 - n}' for n in range(many + 1 + top - given['q3c']['cores'])]"
        )
    },
    "the share of one task, times the tasks": turn(
        share="tasks[user] * max(demands[user][name] / capacity[name] for name in capacity)"
    ),
    "a quota of infinity": quota(
        free="",
        granted="(grants.get(user, {}).get(str(priority), 0) if priority else float('inf'))",
    ),
}
"""Other right answers."""
