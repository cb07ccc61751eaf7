"""Save the reader's actions in a laboratory, and restore them when the cell runs again.

The file `.k8sedu-laboratories.json` is in the notebook's folder. It contains only the reader's
actions, because the notebook's own code runs again anyway. Each list of actions belongs to a cell
and to the arguments with which the cell opened the laboratory. If you change the arguments, you get
a new laboratory; if you change them back, your actions are restored.

A newer release may turn the same actions into a different run. So the file also has a digest of the
run that the reader last saw, and the laboratory says if the run has changed.

Left out: the position in the film, because a restored laboratory continues at the end, and the
actions in notebooks that are renamed.
"""

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from k8sedu.host.files import read_progress, write_whole
from k8sedu.text.secret_values import list_secrets

FILE = ".k8sedu-laboratories.json"
FORMAT = 1
type Action = list[Any]


class Session:
    """The stored actions from one laboratory. If the folder is read-only, nothing is stored.

    >>> import tempfile
    >>> folder = Path(tempfile.mkdtemp())
    >>> Session("cell-1 kube.lab", folder).keep([[5_000_000, 3, None, None, "command", "get pods"]])
    >>> Session("cell-1 kube.lab", folder).recall()
    [[5000000, 3, None, None, 'command', 'get pods']]
    """

    def __init__(self, key: str, folder: Path) -> None:
        """Set the laboratory's key and the folder. Each use reads the file, because other notebooks
        write to it, too.
        """
        self.key = key
        self._file = folder / FILE

    def recall(self) -> list[Action]:
        """Return the stored actions. A damaged entry counts as empty."""
        try:
            entry = self._read_section("sessions").get(self.key)
        except OSError:
            return []
        return entry if isinstance(entry, list) and all(map(_is_action, entry)) else []

    def keep(self, actions: Iterable[Iterable[Any]], digest: str = "") -> None:
        """Store the actions of this laboratory and the digest of their run; an empty list deletes
        its entry.
        """
        rows = [list(action) for action in actions]
        try:
            sessions = self._read_section("sessions")
            runs = self._read_section("runs")
            sessions.pop(self.key, None)
            runs.pop(self.key, None)
            if rows:
                sessions[self.key] = rows
                runs[self.key] = digest
            record = {"format": FORMAT, "sessions": sessions, "runs": runs}
            text = json.dumps(record, ensure_ascii=False) + "\n"
            write_whole(self._file, text, private=bool(list_secrets(rows)))
        except OSError:
            return

    def recall_digest(self) -> str | None:
        """Return the digest of the run to which the stored actions led, if the file has one."""
        try:
            return self._read_section("runs").get(self.key)
        except OSError:
            return None

    def _read_section(self, name: str) -> dict[str, Any]:
        """Return one part of the file, which has an entry for each laboratory."""
        entries = read_progress(self._file, FORMAT).get(name)
        return entries if isinstance(entries, dict) else {}


def _is_action(entry: object) -> bool:
    """Return whether an entry has the first fields of an `Event`: its time and its step."""
    if not isinstance(entry, list) or not 2 <= len(entry) <= 7:  # an `Event` has seven fields
        return False
    time_us, step = entry[:2]
    return type(time_us) is int and type(step) is int
