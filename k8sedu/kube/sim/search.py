"""The search for a run that violates an invariant. It tries random commands and faults, and then
reduces them to the fewest lines that still violate it.

With all rules switched on, the search finds nothing, as it should. With a rule switched off, it
returns a short run that you can step through:

    kube.find_violation(without=["expectations"])

With a controller that you have written yourself, it looks for a run that breaks your controller:

    kube.find_violation(controller=reconcile, definition=shop_yaml, watches=["Pod"])

Each try has its own stream of random numbers, so you can repeat it from its number and the seed.
"""

from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from random import Random

from k8sedu.host.progress import counting
from k8sedu.kube.api.examples import DEPLOYMENT
from k8sedu.kube.sim.custom.search.entry import ControllerSource, find_mistake
from k8sedu.kube.sim.custom.search.own_promises import Predicate
from k8sedu.kube.sim.run import simulate
from k8sedu.language import Words
from k8sedu.limits import REPETITIONS, check_numbers
from k8sedu.sim.seeds import stream
from k8sedu.sim.shrinking import shrink_by_chunks
from k8sedu.trace import Trace

COMMANDS = (
    "set image deployment/web web=web:2",
    "set image deployment/web web=web:3",
    "scale deployment/web --replicas={}",
    "rollout undo deployment/web",
    "rollout pause deployment/web",
    "rollout resume deployment/web",
    "rollout restart deployment/web",
    "drain node-1 --force",
    "uncordon node-1",
)
TARGETS = (
    "kube-scheduler",
    "kube-controller-manager",
    "kube-apiserver",
    "etcd-1",
    "etcd-2",
    "node-1",
    "node-2",
    "kubelet/node-3",
)
SPAN_MS = 20_000
LINES = (3, 9)
"""The minimum and maximum number of lines in one try."""
SEARCHING = Words("Searching", "正在搜索")
RUNS = Words("runs", "次运行")


def generate_random_script(rng: Random) -> tuple[str, ...]:
    """Return the random lines of one try.

    >>> generate_random_script(Random(1))[0]
    'at 18651ms stop kube-controller-manager until 21240ms'
    """
    lines = []
    for _ in range(rng.randint(*LINES)):
        at_ms = rng.randrange(SPAN_MS)
        if rng.random() < 0.6:
            template = rng.choice(COMMANDS)
            replicas = rng.randint(0, 6)
            lines.append(f"at {at_ms}ms {template.format(replicas)}")
        else:
            target = rng.choice(TARGETS)
            until_ms = at_ms + rng.randint(500, 8_000)
            lines.append(f"at {at_ms}ms stop {target} until {until_ms}ms")
    return tuple(lines)


def find_violation(
    *,
    controller: ControllerSource | None = None,
    definition: str | Path = "",
    watches: Sequence[str] | None = None,
    promises: Predicate | Iterable[Predicate] = (),
    without: Iterable[str] = (),
    seed: int = 0,
    tries: int = 20,
    manifest: str = DEPLOYMENT,
) -> Trace | None:
    """Return the first run that violates one of `kube.sim.invariants`, with as few lines as
    possible, or None if no try does. With a controller, return the shortest run in which it breaks
    a promise.

    Args:
        controller: your function `reconcile(object, api)`, a `kube.Controller`, or the path of a
            file such as `shop.py`.
        definition: the CustomResourceDefinition of its kind, as text or as the path of a file.
        watches: the kinds of objects that it owns; by default only Pods.
        promises: what else your controller promises: functions with the same arguments, which
            return whether the promise is kept at the end of a run.
        without: rules of `kube.sim.rules` to switch off; with a controller, built-in promises that
            it does not make, such as "works once", or "long names" or "namesakes".
        seed: the seed of all tries.
        tries: the number of random runs; each one simulates about half a minute.
        manifest: the manifest to apply at the start. With a controller, the default is an example
            of its kind.

    Raises:
        ControllerError, ManifestError, SearchError: the controller or an argument is not valid.
    """
    if controller is not None:
        return find_mistake(
            controller,
            definition=definition,
            watches=watches,
            promises=promises,
            without=without,
            seed=seed,
            tries=tries,
            manifest="" if manifest == DEPLOYMENT else manifest,
        )
    check_numbers(seed=seed)
    REPETITIONS.check("tries", tries)
    with counting(SEARCHING, tries, RUNS) as advance:
        return _search_random_runs(
            manifest, tuple(without), seed=seed, tries=tries, advance=advance
        )


def _search_random_runs(
    manifest: str, rules: tuple[str, ...], *, seed: int, tries: int, advance: Callable[[], None]
) -> Trace | None:
    for number in range(tries):
        rng = stream(seed, "search", str(number))
        lines = generate_random_script(rng)
        watch_ms = rng.choice((5, 60, 300))

        def run_script(
            lines: Sequence[str], number: int = number, watch_ms: int = watch_ms
        ) -> Trace | None:
            trace = simulate(
                manifest,
                faults=lines,
                duration_s=2 * SPAN_MS / 1_000,
                seed=number,
                without=rules,
                watch_ms=watch_ms,
                requests_per_s=0,
            )
            return trace if trace.steps[-1].kind == "violation" else None

        candidate = run_script(lines)
        if candidate is not None:
            return _shrink_run(candidate, lines, run_script)
        advance()
    return None


def _shrink_run(
    trace: Trace, lines: Sequence[str], run: Callable[[Sequence[str]], Trace | None]
) -> Trace:
    """Return a run with only those lines that it needs to violate the invariant."""
    runs = [trace]

    def attempt(subset: tuple[str, ...]) -> tuple[str, ...] | None:
        shorter = run(subset)
        if shorter is None:
            return None
        runs.append(shorter)
        return subset

    shrink_by_chunks(tuple(lines), attempt)
    return runs[-1]
