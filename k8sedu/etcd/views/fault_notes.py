"""The strip below the leader's band, which names the faults that have no room at their marks."""

from collections.abc import Iterable

from k8sedu.etcd.views.client_faults import is_of_client
from k8sedu.etcd.views.leadership import Incident
from k8sedu.stage.layout.required_notes import NoteStrip, RequiredNote, draw_required_notes
from k8sedu.stage.scenes.axis import TimeAxis
from k8sedu.stage.scenes.forms import Form
from k8sedu.stage.scenes.scene import walk
from k8sedu.stage.scenes.shapes import Shape

ROWS = {"page": 2, "slide": 2, "phone": 4}


def find_named(incidents: Iterable[Incident], shapes: tuple[Shape, ...]) -> set[Incident]:
    """Return the faults that have a label among the shapes of the band or of the clients' row."""
    ids = {shape.id for shape in walk(shapes)}
    return {incident for incident in incidents if f"{incident.id}/text" in ids}


def draw_fault_notes(
    incidents: Iterable[Incident], axis: TimeAxis, form: Form, top: float
) -> NoteStrip:
    """Name these faults from `top` down."""
    notes = []
    for incident in incidents:
        owner = "clients" if is_of_client(incident) else "band"
        name = f"{owner}/note/{incident.step}/{incident.actor or incident.verb}"
        role = "green" if incident.is_repair else "vermillion"
        notes.append(
            RequiredNote(
                id=name,
                time_us=incident.time_us,
                text=incident.text,
                topic=incident.verb,
                icon=incident.icon,
                role=role,
            )
        )
    return draw_required_notes(notes, axis, top=top, rows=ROWS[form.name])
