"""Laboratories in a page with its own Python, so that readers do not have to install anything.

`save(laboratory, "raft.html")` writes one file for a colleague; `k8sedu page --live` and
`k8sedu site --live` write pages that share a `python.js`. Read in this order:

1. `laboratories`: the laboratories that a page can open, and the messages between them
2. `markup`: turns a film of a notebook into such a laboratory; `task_markup` adds the lesson's
   tasks, which `tasks` checks
3. `pyodide`: Python for browsers, from its npm package or a folder
4. `bundle`: everything that a page needs, as scripts; `bytecode`: makes Python start faster;
   `file`: one laboratory and its Python in a single page
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.web.live.file import save as save

attach(__name__)
