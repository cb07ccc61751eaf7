"""The code that runs inside the sandbox. A student's code can read these files of the course, but
no others.

1. `worker`: runs cells and calls, and writes plain values; `patience` and `run_queue` adjust its
   time limits, and `partial_cells` continues a cell after a failed statement
2. `jupyter`: what Jupyter adds to plain Python; `ipython` has the real magics and shell commands
3. `confine`: gives up all privileges before the worker runs: namespaces, capabilities, limits
4. `seccomp`: the list of system calls that the kernel rejects
5. `landlock`: isolation without namespaces; `supervisor` covers what Landlock ignores, and
   `scratch` measures the folder
6. `zygote`: imports everything, and forks a child for each submission; `usage` adds up what the
   programs of a submission use
7. `stand_ins`: replacements that let threads, `multiprocessing` and /tmp work as they do at home
8. `limits`: the limits for runs without a sandbox, which are available on other systems, too
9. `emscripten`: the start of the worker in WebAssembly
10. `serving`: answers the requests of tests; `copies` notices where a copy may change a verdict
"""

FIGURES = "_figures"
"""The name under which every notebook has a function that returns the open figures as pictures."""
GIVEN = "_given"
"""The name of a function that returns the given names with their original values."""
JUDGE = "_judge"
"""The name of the object that replaces the judges of an assignment."""
NOBODY = 65_534
"""The user and the group without any rights."""
PYTHONS = "/programs"
"""The folder in which shell commands find `python`."""
SCRATCH = "/scratch"
"""The only folder in which a student's code may write."""
