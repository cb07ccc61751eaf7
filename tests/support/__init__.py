"""What tests share: the rules of the code, the laws of pictures, and sample runs.

A rule takes the parsed source of a package and returns a sentence per violation. Read in this
order: `source` (a parsed module), `layers` (the direction of imports), `purity` (no clock and no
input or output in a core), `code_style` (size and documentation of a file).
tests/project/test_architecture.py applies them to the package, and each to a planted violation.
"""
