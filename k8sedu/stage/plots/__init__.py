"""Charts in matplotlib.

- `charts`: their style, and reproducible files; `incidents`: the faults on a time axis
- `figure`: a scene as a figure; `time_chart`: the drawing of an animation over time
- `recording`: a figure as a scene; `chart_styles`: its colors and hatches
- `ordinary_axes`: titles, and stacks of charts; `legends`: a legend that fits
- `plain_text`: no formula between two `$`
"""
