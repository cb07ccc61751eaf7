"""What people put into notebooks, as HTML that needs no kernel and no network.

Whatever cannot be shown leaves a notice in its place, and the author gets a remark that names it.

Read in this order:

1. `notebook`: cells as values; `notices`: the notice for something that cannot be shown
2. `embedding`: pictures, videos and other files become part of the page; `data_addresses`: and
   of a Markdown cell
3. `bundles`: finds MathJax, Mermaid and plotly.js in the installed packages
4. `formulas`, `diagrams`, `charts`: LaTeX, Mermaid and Plotly; `terminal`: printed text
5. `prose`: Markdown with all of these; `needed`: the earlier lines that a piece of code needs
"""
