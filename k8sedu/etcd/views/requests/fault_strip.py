"""The faults of the script: an icon for each on the time axis, and their names above the icons."""

from collections.abc import Sequence

from k8sedu.etcd.views.leadership import Incident
from k8sedu.language import say
from k8sedu.stage.layout.required_notes import ICON, NoteStrip, RequiredNote, draw_required_notes
from k8sedu.stage.scenes.axis import NOTES, TimeAxis, since
from k8sedu.stage.scenes.shapes import Group, Icon, Shape

ROWS = 2
MARGIN = 2.0


def draw_faults(faults: Sequence[Incident], axis: TimeAxis) -> NoteStrip:
    """Draw the strip at the bottom of the lanes, as high as its labels need."""
    if not faults:
        return NoteStrip()
    notes = []
    icons: list[Shape] = []
    y = axis.bottom - (ICON + MARGIN) / 2
    for fault in faults:
        color = "green" if fault.is_repair else "vermillion"
        text = fault.text
        if fault.time_us < axis.start_us:
            text = say("earlier: {t}", "此前：{t}", t=text)
        notes.append(
            RequiredNote(
                id=f"{fault.id}/note",
                time_us=fault.time_us,
                text=text,
                topic=fault.verb,
                icon=fault.icon,
                role=color,
            )
        )
        icons.append(
            Icon(
                fault.id,
                axis.x(fault.time_us),
                y,
                fault.icon,
                size=ICON,
                fill=color,
                opacity=since(fault.time_us),
                layer=NOTES,
                label=fault.text,
            )
        )
    names = draw_required_notes(notes, axis, top=0, rows=ROWS)
    height = names.height + ICON + MARGIN
    labels = Group("fault/notes", 0, axis.bottom - height, names.shapes, layer=NOTES)
    return NoteStrip((*icons, labels), height)
