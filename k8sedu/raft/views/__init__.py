"""Films, charts and tables of Raft runs: each is a function of a trace, and never runs a
simulation.

- `election_scene`: one moment of a run as shapes; `caption`: one sentence on why a step happened
- `election_cdf`: a matplotlib chart; it takes `ax=` and returns Axes
- `table`, `log_table`, `quorum_table`: pandas; `role_diagram`: the roles, drawn from the state
  machine's own table; `log_repair`, `figure_8`: two figures of the paper
- `situation_figure`: your own servers and logs, as on an exam sheet
- `verdict`: the run that shows the mistake in a student's functions

Read `captions` first: explaining each step is the hardest part, and the rest is drawing.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.raft.views.election.scene import election_scene as election_scene
    from k8sedu.raft.views.narration import captions as captions
    from k8sedu.raft.views.narration.captions import caption as caption
    from k8sedu.raft.views.paper_figures.diagram import role_diagram as role_diagram
    from k8sedu.raft.views.paper_figures.log_pictures import figure_8 as figure_8
    from k8sedu.raft.views.paper_figures.log_pictures import log_repair as log_repair
    from k8sedu.raft.views.paper_figures.own_figure import situation_figure as situation_figure
    from k8sedu.raft.views.plots.cdf import election_cdf as election_cdf
    from k8sedu.raft.views.tables import log_table as log_table
    from k8sedu.raft.views.tables import quorum_table as quorum_table
    from k8sedu.raft.views.tables import table as table
    from k8sedu.raft.views.verdict import verdict as verdict

attach(__name__)
