"""A transcript's file: prose and Python in doctest syntax, each statement with its output."""

import doctest
import io
import warnings
from contextlib import redirect_stdout
from pathlib import Path

from k8sedu import borg, etcd, kube, raft, scheduler, service, stage
from k8sedu.errors import K8sEduError
from k8sedu.language import using_language
from transcripts.commands import NAMES, Reader

FOLDER = Path(__file__).parent
PACKAGES = {
    "borg": borg,
    "etcd": etcd,
    "kube": kube,
    "raft": raft,
    "scheduler": scheduler,
    "service": service,
    "stage": stage,
}


def list_transcripts() -> list[Path]:
    """Return the files of all transcripts."""
    return sorted(FOLDER.glob("*/*.txt"))


def read_outputs(path: Path) -> list[str]:
    """Return the stored lines of output, without the prose and the statements."""
    examples = doctest.DocTestParser().get_examples(path.read_text(encoding="utf-8"))
    return [line for example in examples for line in example.want.splitlines()]


def replay(path: Path) -> str:
    """Run a transcript's statements, and return its text with today's output."""
    reader = Reader()
    namespace = PACKAGES | {name: getattr(reader, name) for name in NAMES}
    namespace["read"] = lambda name: (path.parent / name).read_text(encoding="utf-8")
    pieces = []
    for piece in doctest.DocTestParser().parse(path.read_text(encoding="utf-8")):
        if isinstance(piece, str):
            pieces.append(piece)
            continue
        first, *others = piece.source.splitlines()
        lines = [f"{'>' * 3} {first}", *(f"... {line}" for line in others)]
        lines += _run_statement(piece.source, f"{path.name}:{piece.lineno + 1}", namespace)
        pieces += [f"{line.rstrip()}\n" for line in lines]
    return "".join(pieces)


def _run_statement(source: str, place: str, namespace: dict) -> list[str]:
    """Return what a statement prints, with its warnings and its error."""
    with (
        redirect_stdout(io.StringIO()) as output,
        warnings.catch_warnings(record=True) as caught,
        using_language("en"),
    ):
        warnings.simplefilter("always", UserWarning)
        try:
            exec(compile(source, place, "single"), namespace)
        except K8sEduError as error:
            print(f"error: {error}")
        for warning in caught:
            print(f"warning: {warning.message}")
    # In doctest syntax, an empty line would end the output.
    return [line for line in output.getvalue().splitlines() if line.strip()]
