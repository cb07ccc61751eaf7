"""What well-known images contain: their files, and the program that they start.

Read in this order: `tags`, which decides whether an image exists, then `systems`, `files`,
`entrypoints`, `first_lines`, `failed_starts` and `http`.
"""

from k8sedu.loading.lazy import attach

attach(__name__)
