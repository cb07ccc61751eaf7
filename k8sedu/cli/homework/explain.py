"""`k8sedu homework explain grades.csv ada`: show how a student's grade follows from the record."""

from pathlib import Path

import click

from k8sedu.cli.homework.graded import explain_foreign_table, find_student, suggest_settling
from k8sedu.cli.options import grades_argument
from k8sedu.cli.output import note


@click.command("explain")
@grades_argument
@click.argument("student")
def command(grades: Path, student: str) -> None:
    """Show how the grade of STUDENT in GRADES is calculated, with all submissions and decisions.
    Each of these has a number, which `manual withdraw` takes.
    """
    from k8sedu.homework.record.explanation import explain_grade
    from k8sedu.homework.record.grades import derive_grade
    from k8sedu.homework.record.store import Store, results_folder

    store = Store(results_folder(grades))
    if warning := explain_foreign_table(grades, store):
        note(warning)
    student_id = find_student(grades, store, student)
    facts = store.facts
    grade = derive_grade(facts, student_id)
    for line in (*explain_grade(facts, grade), *suggest_settling(grades, store, [grade])):
        click.echo(line)
