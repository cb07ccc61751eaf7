"""The behavior of a container, derived from its command or its image. A scenario can override it.

Most Pods in tutorials run a line of shell, such as `echo starting; sleep 5; exit 1`. The simulation
executes such scripts (`running`). It also has the programs that tutorials use: one computes π in a
Job, one exceeds its memory or CPU limit, and one is a server that becomes unhealthy after ten
seconds. Any other program in a manifest is assumed to run forever.

The shell and its tools take long to import, so they load only for a container with a command.

Source: Kubernetes documentation, "Define a Command and Arguments for a Container", "Assign Memory
Resources to Containers and Pods", "Configure Liveness, Readiness and Startup Probes"; stress(1).
"""

import re
from collections.abc import Callable, Mapping
from itertools import count, pairwise

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.api.quantity import Quantity, QuantityError
from k8sedu.kube.api.times import TimeError, duration_ms
from k8sedu.kube.images.installed import CLIENTS, LONG_RUNNING_PROGRAMS, SHORT_LIVED_PROGRAMS
from k8sedu.kube.images.known_images.entrypoints import DEFAULT_SHELLS, command_line
from k8sedu.kube.kubelet.behavior import Answer, Behavior, Run
from k8sedu.kube.kubelet.registry import knows_image, short_name

type Words = tuple[str, ...]
INTERPRETERS = {"node", "perl", "php", "python", "python3", "ruby"}
"""The simulation does not execute programs in these languages, and adds a remark about this."""
OWN_PROGRAM = {"agnhost"}
"""Images whose own program the simulation executes."""
BPI = re.compile(r"print bpi\((\d{1,4})\)")
"""The Perl code that computes π."""
HELLO = (
    "",
    "Hello from Docker!",
    "This message shows that your installation appears to be working correctly.",
    "",
)
UNHEALTHY_AFTER_MS = 10_000
MOST_CPUS = 1_000


def behavior_of(container: Container) -> Behavior | None:
    """Return the behavior derived from a container's command, or None if it is not known.

    >>> behavior_of(
    ...     Container(name="app", command=("sh", "-c", "echo starting; sleep 5; exit 1"))
    ... ).command[-1]
    'echo starting; sleep 5; exit 1'
    >>> behavior_of(Container(name="web", command=("nginx", "-g", "daemon off;")))
    >>> behavior_of(Container(name="web", image="agnhost:2.40", args=("liveness",))).answer(
    ...     "liveness", 10_000
    ... )
    False
    """
    argv = (*container.command, *container.args)
    image = short_name(container.image)
    # Without a `command`, the arguments go to the image's entrypoint. `agnhost liveness` is not
    # executed, because `PROGRAMS` has a fixed behavior for it.
    if not container.command and image in OWN_PROGRAM and argv[-1:] != ("liveness",):
        return Behavior(command=command_line(container))
    if not container.command and image == "curl" and argv and not _is_installed(argv[0]):
        # This image passes its arguments to curl, unless they begin with another program.
        return Behavior(command=("curl", *argv))
    name = argv[0].rpartition("/")[2] if container.command else image
    if name in PROGRAMS and (behavior := PROGRAMS[name](argv)) is not None:
        return behavior
    if is_prompt(container):
        # An interactive shell waits for input, so it runs forever, like an unknown program.
        return None
    if not argv:
        return Behavior(command=("sh",)) if image in DEFAULT_SHELLS else None
    if _is_subcommand(container):
        return None
    name = argv[0].rpartition("/")[2]
    # A program in a volume, such as a script from a ConfigMap, can be read and executed.
    is_mounted = any(
        argv[0].startswith(f"{mount.mount_path.rstrip('/')}/") for mount in container.volume_mounts
    )
    is_known = (
        is_mounted or _is_installed(name) or name in INTERPRETERS or name.startswith("agnhost")
    )
    return Behavior(command=argv) if is_known else None


def _is_subcommand(container: Container) -> bool:
    """Return whether the first argument is meant for the entrypoint of an unknown image, although a
    system program that does nothing here has the same name.

    >>> [
    ...     _is_subcommand(Container(image=name, args=("patch",)))
    ...     for name in ("shop/certs", "alpine")
    ... ]
    [True, False]
    """
    from k8sedu.kube.images.shell.tools import TOOLS

    if container.command or knows_image(container.image) or container.args[0] in TOOLS:
        return False
    return container.args[0] in SHORT_LIVED_PROGRAMS or container.args[0] in LONG_RUNNING_PROGRAMS


def _is_installed(name: str) -> bool:
    """Return whether this simulation knows a program."""
    from k8sedu.kube.images.shell.builtin_commands import BUILTINS
    from k8sedu.kube.images.shell.tools import TOOLS

    return any(
        name in group
        for group in (BUILTINS, TOOLS, CLIENTS, SHORT_LIVED_PROGRAMS, LONG_RUNNING_PROGRAMS)
    )


def is_prompt(container: Container) -> bool:
    """Return whether the container's program shows a prompt, as the shell of `kubectl run -it`
    does. It runs until you type `exit`.

    >>> [
    ...     is_prompt(Container.of({"image": image, "stdin": True}))
    ...     for image in ("busybox:1.28", "nginx")
    ... ]
    [True, False]
    """
    argv = (*container.command, *container.args)
    is_shell = short_name(container.image) in DEFAULT_SHELLS
    if argv:
        from k8sedu.kube.images.shell.interactive import is_interactive

        is_shell = is_interactive(list(argv))
    return is_shell and any(container.document().get(key) for key in ("stdin", "tty"))


# -- programs that tutorials use -------------------------------------------------------------------


def _simulate_perl(argv: Words) -> Behavior | None:
    match = BPI.search(argv[-1]) if argv else None
    if match is None:
        return None
    digits = int(match[1])
    return Behavior(runs=(Run(ends_after_ms=0),), prints=((0, pi(digits)),))


def _simulate_agnhost(argv: Words) -> Behavior | None:
    """Simulate `agnhost liveness`, which is healthy for ten seconds and then returns the status
    500.
    """
    if argv[-1:] != ("liveness",):
        return None
    timeline: tuple[tuple[int, Answer], ...] = ((0, True), (UNHEALTHY_AFTER_MS, False))
    return Behavior(
        answers=dict.fromkeys(("startup", "readiness", "liveness"), timeline),
        error_status=500,
        port=8080,
    )


def _simulate_stress(argv: Words) -> Behavior | None:
    """Simulate `stress`, which uses the amounts of memory and CPU in its arguments."""
    options = {name.lstrip("-"): value for name, value in pairwise(argv) if name.startswith("-")}
    try:
        processes = int(options.get("vm", options.get("m", "0")))
        bytes_per_process = _parse_size(options.get("vm-bytes", "256M"))
        cpus = int(options.get("cpus", options.get("cpu", options.get("c", "0"))))
        timeout = options.get("timeout", options.get("t", ""))
        if timeout.isdecimal():
            timeout += "s"
        runs = (Run(duration_ms(timeout)),) if timeout else (Run(),)
        memory = processes * bytes_per_process + _parse_size(options.get("mem-total", "0"))
    except ValueError, QuantityError, TimeError:
        return None
    # Each process that allocates memory also keeps a CPU busy, unless `--vm-hang` lets it sleep.
    busy_cpus = cpus + (0 if "vm-hang" in options else processes)
    return Behavior(runs=runs, memory_bytes=memory, cpu_milli=1_000 * min(busy_cpus, MOST_CPUS))


def _parse_size(text: str) -> int:
    """Convert a size as `stress` does, with powers of two, so that 150M means 150 Mi."""
    return Quantity(f"{text}i" if text[-1:] in {"M", "G"} else text.replace("K", "Ki")).value


def _simulate_hello_world(_: Words) -> Behavior:
    """Simulate `docker run hello-world`."""
    return Behavior(runs=(Run(0),), prints=tuple((0, line) for line in HELLO))


PROGRAMS: Mapping[str, Callable[[Words], Behavior | None]] = {
    "agnhost": _simulate_agnhost,
    "hello-world": _simulate_hello_world,
    "perl": _simulate_perl,
    "stress": _simulate_stress,
}
"""Program, or image with this program → the function that parses its arguments."""


def pi(digits: int) -> str:
    """Return π to this number of digits, using Machin's formula: π/4 = 4 arctan(1/5) -
    arctan(1/239).

    >>> pi(20)
    '3.1415926535897932385'
    """
    unit = 10 ** (digits + 10)  # fixed-point arithmetic, with extra digits against rounding errors
    scaled_pi = 4 * (4 * _arctan_of_inverse(5, unit) - _arctan_of_inverse(239, unit))
    rounded = scaled_pi + 5 * 10**10  # half of the last digit that is kept
    return f"3.{str(rounded)[1:digits]}"


def _arctan_of_inverse(inverse: int, unit: int) -> int:
    """Return the arc tangent of 1 / inverse as a fixed-point number, from its Taylor series."""
    power = unit // inverse
    total = 0
    for exponent in count(1, 2):
        if not power:
            break
        # x - x³/3 + x⁵/5 - …
        total += power // exponent if exponent % 4 == 1 else -(power // exponent)
        power //= inverse * inverse
    return total
