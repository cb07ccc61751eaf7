"""What a notebook shows.

Read in this order:

- `player`: the live widget; `clocks`: players side by side; `unsent`: exports by ipywidgets
- `film_trait`, `distant_past`: the compressed past of a long run
- `connection`, `turns`, `reruns`: a bad network, a second thread, and a cell that runs again
- `explore`: a player with menus and controls that rerun the simulation
- `history`, `sessions`, `on_screen`: the actions in a lab, their file, and what the reader has seen
- `stored_actions`, `stored_forms`: how the saved actions of any release are repeated
- `front_end`: a notice if Jupyter lacks an extension
"""
