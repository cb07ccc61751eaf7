"""The generated parts of the manual, as a Sphinx extension.

The pages are plain Markdown, and comments mark the text that is derived from the code.
`make reference` stores its text between `<!-- make reference: steps -->` and `<!-- end -->`, so it
can be read in a checkout, and a test keeps it current. The docstrings of the API and the gallery's
pictures are too large for that: they replace `<!-- make docs: gallery -->` only in the built site.

- `extension`: what Sphinx calls
- `reference`: what `make reference` runs
- `gallery`: runs the examples of `docs/gallery/` and draws their results
- `api`, `commands`, `faults`, `steps`: the reference
- `screenshot`: takes the picture of a slide in `docs/images/`
- `record_lab`: records the lab that the READMEs show
- `pages`: builds the manual and the live core path for the Pages workflow
- `search`: makes the names in the reference searchable
- `markdown`: tables, anchors and docstrings as Markdown
"""
