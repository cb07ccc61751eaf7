"""One instant of a picture, as data.

Read in this order:

- `motion`: numbers and strings that change with simulated time
- `shapes`: circles, tokens and labels, each with a stable id and a color role; `box`: a rectangle
  for several of them
- `theme`, `icons`, `outlines`, `text_metrics`: the colors of roles, paths, and the width of text
- `scene`: one instant as shapes, with a caption that explains it; `axis`: its time axis
- `emphasis`: the bold, italic and code parts of a caption
- `parts`: which shapes are the servers, the timers and so on
- `forms`: the paper of one drawing on a page, a slide and a phone; `panels`: the layout of a wide
  scene on a phone
"""
