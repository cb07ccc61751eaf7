"""`k8sedu homework vary NAME`: create a variant of an assignment, in which the public solutions
are wrong.
"""

from pathlib import Path

import click

from k8sedu.cli.options import OUTPUT_FILE, language_option, output_option
from k8sedu.cli.output import claim
from k8sedu.language import inflect, plural


@click.command("vary")
@click.argument("name")
@click.option("--seed", metavar="WORD", help="Seed that selects the changes; random by default.")
@output_option(OUTPUT_FILE, "The new notebook; by default, NAME-SEED.ipynb.")
@language_option("Language of the notebook.", default="en")
def command(name: str, seed: str | None, output: Path | None, language: str) -> None:
    """Write a variant of the course's assignment NAME: an instructor's notebook in which some
    questions have a different rule. The public solutions lose points there.

    Read it, change it if you like, and test it with `k8sedu homework release FILE --check`.
    """
    import re
    import secrets

    from k8sedu.homework.reports import own_files, variants
    from k8sedu.outputs.private import write_private

    seed = seed or secrets.token_hex(2)
    if not re.fullmatch(r"\w+", seed):
        raise click.BadParameter(f"{seed!r}, expected a word", param_hint="--seed")
    target = output or Path(f"{name}-{seed}.ipynb")
    # `grade` looks for a file with the variant's name.
    variant = variants.make_variant(name, seed=seed, language=language, new_name=target.stem)
    content = variant.notebook.content
    write_private(claim(target, own_files.VARIANT, content), content)
    click.echo(
        f"{target}: {plural(len(variant.rules), 'question')} of {name}"
        f" {inflect(len(variant.rules), 'has', 'have')} a new rule"
    )
    for question, rule in variant.rules.items():
        click.echo(f"  {question}: {rule}")
