"""`k8sedu play FILE`: convert a saved run, a scenario or a workload to an animation in one file.

The file needs no network and no Python, so you can mail it, put it into a talk, or open it in a
lecture room.

`k8sedu follow` uses `play_file`, too. `options["follow"]` is None if nothing is followed, and empty
if the user has named no object. Only `follow` sets `options["format"]`, the version of its JSON.
"""

import json
import shlex
import webbrowser
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from k8sedu.cli import InputFile
from k8sedu.cli.options import (
    OUTPUT_FILE,
    combine_options,
    json_flag,
    language_option,
    no_open_option,
    output_option,
    theme_option,
)
from k8sedu.cli.output import claim
from k8sedu.cli.runs import cluster_run_of, run_of, system_of, title_of
from k8sedu.errors import K8sEduError
from k8sedu.language import plural
from k8sedu.limits import DURATION
from k8sedu.text.control_characters import one_line
from k8sedu.trace.verbs import VerbError, verbs_of

if TYPE_CHECKING:
    from k8sedu.kube import Verdict
    from k8sedu.stage import Player
    from k8sedu.stage.export.options import Choices
    from k8sedu.trace import Trace


def _check_steps(
    _context: click.Context, _parameter: click.Parameter, text: str | None
) -> str | None:
    from k8sedu.stage.export.options import read_spans

    if text is not None and not read_spans(text):
        raise click.BadParameter(
            f"got {text[:40]!r}, expected steps such as 4-12, 4-, -12 or 0,4,7-9."
        )
    return text


def _check_duration(
    _context: click.Context, _parameter: click.Parameter, text: str | None
) -> str | None:
    from k8sedu.sim.durations import read_duration_ms

    if text is None:
        return None
    with suppress(K8sEduError):
        # Elsewhere a bare number means milliseconds, which nobody would mean here.
        if text[-1:].isalpha() and 0 < (read_duration_ms(text) or 0) <= DURATION.most:
            return text
    raise click.BadParameter(f"got {text[:40]!r}, expected a time such as 90s or 20m, up to 24h.")


export_options = combine_options(
    click.option("--start", metavar="TIME", help="Begin at this time, such as 900ms or 1.5s."),
    click.option("--end", metavar="TIME", help="Stop at this time."),
    click.option("--short", is_flag=True, help="Use the short version that slides show."),
    click.option(
        "--step", type=int, help="Only this step; -1 is the last one, which a PNG shows by default."
    ),
    click.option(
        "--steps", metavar="LIST", callback=_check_steps, help="Only these steps: 0,4,7-9."
    ),
    click.option("--title", metavar="TEXT", help="A title of your own, for all steps."),
    click.option(
        "--caption",
        type=(int, str),
        multiple=True,
        metavar="STEP TEXT",
        help="A caption of your own for one step; can be repeated.",
    ),
    click.option("--no-title", is_flag=True, help="Leave out the title."),
    click.option("--no-caption", is_flag=True, help="Leave out the captions."),
    click.option("--width", type=int, help="Width in pixels of a PNG, SVG, GIF or MP4."),
    click.option(
        "--list-steps", is_flag=True, help="Print the steps with their captions; write no file."
    ),
)
animation_options = combine_options(
    output_option(
        OUTPUT_FILE,
        "The file to write: .html, .pptx, .pdf, .gif, .mp4, .svg or .png; by default, FILE with the"
        " extension .html.",
    ),
    language_option("Language of the captions; readers of an HTML page can change it."),
    theme_option(
        "Color theme; auto follows the browser, or else is light.", "auto", "light", "dark"
    ),
    export_options,
)
duration_option = click.option(
    "--duration",
    metavar="TIME",
    callback=_check_duration,
    help=(
        "How long the manifests run in simulated time, such as 90s or 20m; by default, until the"
        " cluster settles, but at most 11 minutes."
    ),
)


class PlayCommand(click.Command):
    """Recognizes a file that was taken for the name after `--follow`."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the arguments, and suggest `k8sedu follow` if the file is missing."""
        try:
            return super().parse_args(ctx, args)
        except click.MissingParameter:
            if name := ctx.params.get("follow"):
                raise _suggest_follow(ctx, [name]) from None
            raise


def _suggest_follow(context: click.Context, files: list[str]) -> click.UsageError:
    return click.UsageError(
        "--follow takes the name of an object, and comes after the files. To follow your"
        f" manifests, run: k8sedu follow {one_line(shlex.join(files))}",
        context,
    )


@click.command(cls=PlayCommand)
@click.argument("file", type=InputFile(path_type=Path, exists=True))
@click.argument("more", nargs=-1, metavar="[FILE]…", type=InputFile(path_type=Path, exists=True))
@animation_options
@click.option(
    "--view",
    help=(
        "Which view to show, for systems with several: terms or messages of Raft;"
        " members, messages, leases or txn of an etcd cluster;"
        " trees or txn of its store; cluster, scaling, ordinals, trees, scheduling, terms or"
        " routing of a Kubernetes cluster."
    ),
)
@click.option(
    "--follow",
    metavar="[NAME]",
    is_flag=False,
    flag_value="",
    help=(
        "Like `k8sedu follow FILE --only NAME`, but the exit code is 0 even if the verdict fails."
    ),
)
@duration_option
@click.option(
    "--manager",
    metavar="NAME",
    default="",
    help="Cluster manager for a workload: mesos, swarm-spread, borg (the default), kube, …",
)
@no_open_option
@json_flag()
def command(file: Path, **options: Any) -> None:
    """Convert FILE to an animation and open it in a browser.

    FILE is a saved run, or a scenario or workload, which is run first. With -o, the suffix
    chooses the format: slides, a PDF, a video or a picture. Only an HTML page is opened.
    """
    name = options["follow"]
    if name is None and options["duration"] is not None:
        raise click.UsageError("Got --duration without --follow; a scenario sets its own duration.")
    if name and name.endswith((".yaml", ".yml", ".json")) and Path(name).is_file():
        # In `play --follow a.yaml b.yaml`, click takes the first file for the name.
        files = [name, str(file), *map(str, options["more"])]
        raise _suggest_follow(click.get_current_context(), files)
    play_file(file, options)


def play_file(file: Path, options: dict[str, Any]) -> Verdict | None:
    """Write and report the animation of a file. Return the verdict if a Pod is followed."""
    from k8sedu.host.progress import doing
    from k8sedu.outputs.kinds import ANIMATION, PAGE
    from k8sedu.stage.export.formats import HTML, format_of

    manager = options["manager"]
    as_json = options["as_json"]
    choices = _read_export_choices(options)
    if manager and options["follow"] is not None:
        raise click.UsageError("Got both --manager and --follow, expected one of them.")

    is_followed = options["follow"] is not None
    if not is_followed and (options["more"] or file.is_dir()):
        raise click.UsageError("Got a folder or several files, expected one file, or --follow.")

    def run() -> Trace:
        if not is_followed:
            return run_of(file, manager=manager)
        return cluster_run_of(file, *options["more"], duration=options["duration"])

    if options["list_steps"]:
        trace = run()
        player = _create_player(trace, file, options)
        verdict = _find_verdict(trace, options)
        _list_steps(player.short() if options["short"] else player, as_json=as_json)
        if verdict:  # with --json, standard output holds only the list
            click.echo(f"\n{verdict.text(options['language'])}", err=as_json)
        return verdict
    if file.suffix == ".html":
        # This raises "… is a page", which helps more than `claim`'s refusal to replace an input.
        run_of(file, manager=manager)
    stem = file.resolve().stem if file.is_dir() else file.stem
    requested_path = options["output"] or Path(f"{stem}.html")
    # An input as the output is the worse mistake, so `claim` reports it before the suffix.
    target = claim(
        requested_path,
        PAGE if requested_path.suffix.lower() in {"", ".html", ".htm"} else ANIMATION,
    )
    is_page = format_of(target) is HTML
    with doing(f"Playing {file.name}"):
        trace = run()
        player = _create_player(trace, file, options)
        player.save(target, force=True, **choices)  # `claim` has checked the file
    is_excerpt = choices or options["start"] or options["end"] or is_followed
    verdict = _find_verdict(trace, options)
    # `play` has always counted the steps of the run, and `follow` counts those of its animation.
    steps = len(player.film.frames) if "format" in options else len(trace)
    _print_summary(
        trace, target, verdict, options, steps=steps, is_whole=is_page and not is_excerpt
    )
    if is_page and not options["no_open"]:
        _open_in_browser(target)
    return verdict


def _read_export_choices(options: dict[str, Any]) -> Choices:
    """Return the export options that were given, after checking them."""
    from k8sedu.stage.export.options import options_of

    if options["title"] is not None and options["no_title"]:
        raise click.UsageError("Got both --title and --no-title, expected one of them.")
    values = {name: options[name] for name in ("step", "steps", "width", "title")}
    values = {name: value for name, value in values.items() if value is not None}
    values |= {name: False for name in ("title", "caption") if options[f"no_{name}"]}
    if options["caption"]:
        values["captions"] = dict(options["caption"])
    if options["short"]:
        values["short"] = True
    choices = cast("Choices", values)
    options_of(choices)  # raises an error for invalid choices
    return choices


def _create_player(trace: Trace, file: Path, options: dict[str, Any]) -> Player:
    system_of(trace.system)  # reports a file from a later version
    view = options["view"]
    if trace.system == "etcd" and view in {None, "members"}:
        # The command's default view, "members", is called "election" in the library.
        view = "election"
    system_views = verbs_of(trace.system).views.values()
    animations = {system_view.animation for system_view in system_views if system_view.animation}
    view_options = {name: options[name] for name in ("start", "end", "language", "theme")}
    if options["follow"] is not None:
        view = view or "follow"
        view_options["only"] = options["follow"] or None
    # The full version has a headline for each step, which says more than the scenario's title.
    title = title_of(file) if options["short"] else None
    try:
        return trace.play(view, title=title, **view_options)
    except VerbError:
        if view is None or len(animations) > 1:
            raise
        raise click.UsageError(
            f"--view {view} is not valid: a run of {trace.system} has only one view."
        ) from None


def _find_verdict(trace: Trace, options: dict[str, Any]) -> Verdict | None:
    return None if options["follow"] is None else trace.verdict(options["follow"] or None)


def _list_steps(player: Player, *, as_json: bool) -> None:
    captions = player.captions()
    if as_json:
        click.echo(json.dumps([{"step": step, "caption": text} for step, text in captions.items()]))
        return
    for step, text in captions.items():
        click.echo(f"{step:4}  {one_line(text)}")


def _print_summary(
    trace: Trace,
    target: Path,
    verdict: Verdict | None,
    options: dict[str, Any],
    *,
    steps: int,
    is_whole: bool,
) -> None:
    as_json = options["as_json"]
    size = target.stat().st_size
    summary = {
        "file": str(target),
        "bytes": size,
        "system": trace.system,
        "steps": steps,
        "digest": trace.digest(),
    }
    if "format" in options:
        summary = {"format": options["format"], **summary}
    if verdict:
        summary["verdict"] = verdict.to_dict(options["language"])
    extent = plural(len(trace), "step") if is_whole else "a run"
    line = f"{target}: {extent} of {trace.system}, {size // 1000} kB"
    click.echo(json.dumps(summary) if as_json else line)
    if verdict and not as_json:
        click.echo(f"\n{verdict.text(options['language'])}")
    if trace.system == "kube":
        _print_command_problems(trace, verdict)


def _print_command_problems(trace: Trace, verdict: Verdict | None) -> None:
    """Print the errors and warnings with which a cluster has answered the run's commands."""
    for step in trace.where("answer"):
        command_step = trace[step.detail.because]
        command = command_step.detail.text
        if verdict and command.startswith("apply "):
            # The verdict has the rejected objects, with their lines.
            for line in step.detail.problem.splitlines():
                if line.startswith("Warning: "):
                    click.echo(line, err=True)
        elif step.detail.problem:  # the run continued after it, and so does the film
            click.echo(
                f"{command!r} at {step.time_ms / 1_000:g} s: {step.detail.problem}", err=True
            )


def _open_in_browser(target: Path) -> None:
    from k8sedu.host.browser_files import is_readable_by_browser
    from k8sedu.host.files import is_stream

    if is_stream(target):
        return
    if not is_readable_by_browser(target):
        click.echo(
            "If the browser shows nothing: a browser installed as a snap can read only files in"
            " your home directory. Choose one there with -o.",
            err=True,
        )
    webbrowser.open(target.resolve().as_uri())
