"""`k8sedu homework collect DOWNLOAD.zip --students class.csv`: sort a platform's download into one
folder per student.
"""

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
from k8sedu.text.control_characters import escape_controls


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
    from k8sedu.homework.tables.named_encoding import NAMED_PAGE

    class_list = read_class(students) if students else ClassList(())
    for guess in class_list.notes:
        note(guess)
    explicit_groups = read_groups(groups, class_list.students, note=note) if groups else None
    class_list_groups = groups_in(students, class_list.students) if students else None
    time_zone = zone_of(zone) if zone else None
    collection = collect(
        download,
        output,
        assignment=assignment,
        students=class_list.students,
        zone=time_zone,
        groups=explicit_groups,
        listed_groups=class_list_groups,
    )
    for line in collection.summarize(class_list.students):
        click.echo(escape_controls(line))
    arguments = [str(output)]
    if students:
        arguments += ["--students", str(students)]
    if encoding := NAMED_PAGE.get():
        arguments += ["--encoding", encoding]
    arguments += ["-o", str(table_for(collection.assignment))]
    command_line = " ".join(
        f'"{argument}"' if " " in argument else argument for argument in arguments
    )
    click.echo(f"{output}: next, k8sedu homework grade {command_line}")
