"""`k8sedu homework collect DOWNLOAD.zip --students class.csv`: sort a platform's download into one
folder per student.
"""

from __future__ import annotations

from pathlib import Path

import click

from k8sedu.cli.homework.graded import table_for
from k8sedu.cli.options import (
    OUTPUT_FOLDER,
    groups_option,
    students_option,
    zone_option,
)
from k8sedu.cli.output import OutputOption, note
from k8sedu.text.control_characters import escaped


@click.command("collect")
@click.argument("download", type=click.Path(exists=True, path_type=Path))
@students_option()
@click.option(
    "-o",
    "--output",
    cls=OutputOption,
    type=OUTPUT_FOLDER,
    default="submissions",
    show_default=True,
    help="Folder for the sorted submissions; it must be new or empty.",
)
@click.option(
    "--assignment",
    default="",
    metavar="NAME",
    help="Name of the assignment; by default, the one stored in the notebooks.",
)
@zone_option("`grade` asks for it")
@groups_option
def command(
    download: Path,
    students: Path | None,
    output: Path,
    assignment: str,
    zone: str | None,
    groups: Path | None,
) -> None:
    """Sort DOWNLOAD, the submissions from Canvas, Moodle, Blackboard, Brightspace, Gradescope or
    GitHub Classroom, by student. List students who are missing, unknown or duplicated.
    """
    from k8sedu.homework.marking.groups import groups_in, read_groups
    from k8sedu.homework.reports.collect import collect
    from k8sedu.homework.submissions.class_list import ClassList, read_class
    from k8sedu.homework.submissions.times import zone_of
    from k8sedu.text.code_pages import NAMED_PAGE

    listed = read_class(students) if students else ClassList(())
    for guess in listed.notes:
        note(guess)
    together = read_groups(groups, listed.students, note=note) if groups else None
    perhaps = groups_in(students, listed.students) if students else None
    place = zone_of(zone) if zone else None
    collection = collect(
        download,
        output,
        assignment=assignment,
        students=listed.students,
        zone=place,
        groups=together,
        listed_groups=perhaps,
    )
    for line in collection.told(listed.students):
        click.echo(escaped(line))
    words = [str(output)]
    if students:
        words += ["--students", str(students)]
    if encoding := NAMED_PAGE.get():
        words += ["--encoding", encoding]
    words += ["-o", str(table_for(collection.assignment))]
    typed = " ".join(f'"{word}"' if " " in word else word for word in words)
    click.echo(f"{output}: next, k8sedu homework grade {typed}")
