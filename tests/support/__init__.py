"""The rules of the code as functions: each takes the parsed source of a package and returns a
sentence per violation.

Read in this order: `source` (a parsed module), `floors` (the direction of imports), `purity` (no
clock and no input or output in a core), `shape` (size and documentation of a file).
tests/project/test_architecture.py applies them to the package, and each of them to a planted violation.
"""
