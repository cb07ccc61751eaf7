"""Create a kernel in which a student's own files cannot shadow a package.

Otherwise a student's `six.py` in the folder of the notebooks would be imported by matplotlib
instead of the package six. So Python searches the notebook's folder last. A notebook can still
import its own modules, but a file with the name of a package does not replace the package.
"""

import sys
from pathlib import Path

FOLDER_LAST = [
    "--InteractiveShellApp.ignore_cwd=True",
    "--InteractiveShellApp.exec_lines=__import__('sys').path.append('')",
]
"""Arguments that make IPython search the folder after the installed packages instead of before
them.
"""


def write(folder: Path) -> None:
    """Write a kernel called python3 for this Python into a folder for `JUPYTER_PATH`. It takes
    precedence over other kernels of that name.
    """
    from ipykernel.kernelspec import write_kernel_spec

    command = [
        sys.executable,
        "-P",
        "-m",
        "ipykernel_launcher",
        "-f",
        "{connection_file}",
        *FOLDER_LAST,
    ]
    (folder / "kernels").mkdir()
    write_kernel_spec(folder / "kernels" / "python3", overrides={"argv": command})
