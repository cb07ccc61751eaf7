"""`k8sedu site -o DIR`: build the whole course as static pages and slides in both languages, for a
USB stick or any web server.
"""

import re
import sys
from pathlib import Path

import click

from k8sedu.cli.options import OUTPUT_FOLDER, live_options, output_option, unmeasured_option
from k8sedu.cli.output import claim
from k8sedu.language import plural


def _check_address(_context: click.Context, _option: click.Parameter, address: str) -> str:
    """Return the address if it is an absolute URL."""
    if address and not re.fullmatch(r"https?://[^\s/?#]+[^\s?#]*", address):
        raise click.BadParameter(
            f"got {address!r}, expected an address such as https://example.org/k8sedu/"
        )
    return address


def _claim_files(folder: Path, *, is_live: bool, has_preview: bool) -> None:
    """Claim each file that a build may replace or delete. Shared files are named by their hash."""
    from k8sedu.outputs import kinds
    from k8sedu.publishing.website import build_cache, hosting, outline
    from k8sedu.web.live import bundle

    names = dict.fromkeys(outline.pages_of(outline.entries()), kinds.PAGE)
    if is_live:
        names |= dict.fromkeys((bundle.NAME, bundle.KUBE), kinds.PYTHON)
    # Compressed copies are deleted or replaced with their pages.
    for name, kind in names.items():
        claim(folder / name, kind)
        claim(folder / f"{name}.gz", kinds.make_gzip_kind(kind))
    claim(folder / hosting.SITEMAP, kinds.SITEMAP)
    if has_preview:
        is_known = hosting.PREVIEW in build_cache.Record(folder).pages
        claim(folder / hosting.PREVIEW, kinds.Kind("a picture", lambda _: is_known))


@click.command()
@output_option(OUTPUT_FOLDER, "Folder for the website.", default="site")
@click.option(
    "--only",
    metavar="LESSONS",
    multiple=True,
    help="Build only these lessons: parts, numbers, ranges or names, separated by commas, such as"
    " raft,6-8,lease,lecture_raft. Name your own lessons by their sources: all,votes.md.",
)
@click.option(
    "--jobs",
    type=click.IntRange(min=1),
    help="Number of notebooks to run at once; one per CPU by default.",
)
@click.option(
    "--address",
    default="",
    callback=_check_address,
    help="Address of the site on the web, for its sitemap and its preview picture.",
)
@click.option(
    "--compressed",
    is_flag=True,
    help="Write a .gz copy next to each file, for servers that serve precompressed files.",
)
@unmeasured_option
@live_options
def command(
    output: Path,
    only: tuple[str, ...],
    jobs: int | None,
    address: str,
    compressed: bool,
    unmeasured: bool,
    live: bool,
    pyodide: Path | None,
) -> None:
    """Build a website of all lessons and lectures in both languages."""
    from tqdm import tqdm

    from k8sedu.course import lessons
    from k8sedu.publishing.website import build as site
    from k8sedu.publishing.website import outline

    course = outline.select_entries(",".join(only).split(",")) if only else None
    _claim_files(
        output, is_live=bool(live or pyodide), has_preview=bool(address) and not unmeasured
    )
    python = site.write_python(output, pyodide) if live or pyodide else ""
    seconds = 0.1 if sys.stderr.isatty() else 20  # in a log, print a line from time to time
    with tqdm(
        unit="notebook", mininterval=seconds, maxinterval=seconds, leave=False, file=sys.stderr
    ) as bar:

        def show_progress(done_count: int, total: int) -> None:
            bar.total = total
            bar.update(done_count - bar.n)
            if sys.stderr.isatty() or not done_count:
                bar.refresh()

        remarks = site.build(
            lessons.home(),
            output,
            course=course,
            jobs=jobs,
            measured=not unmeasured,
            python=python,
            address=address,
            compressed=compressed,
            on_progress=show_progress,
        )
    for remark in remarks:
        click.echo(f"note: {remark}", err=True)
    page_count = sum(1 for _ in output.rglob("*.html"))
    click.echo(f"{output / 'index.html'}: {plural(page_count, 'page')}")
