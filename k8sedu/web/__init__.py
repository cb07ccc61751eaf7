"""Notebooks as web pages.

Read in this order:

1. `pages/`: one notebook as HTML
2. `contents/`: its formulas, diagrams, charts and files
3. `live/`: Python in a page, so that labs work without an installation
4. `website/`: the whole course as a site
"""
