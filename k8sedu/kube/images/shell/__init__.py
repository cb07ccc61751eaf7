"""The shell in a container, which parses, expands and runs scripts, and the programs that scripts
can call.

Read in this order: `script_tokens`, `script` and `expansion` parse a script, `running` executes it,
with `call_stack`, `script_clock`, `script_output` and `signals`; `dispatch` chooses the program for
a command: `builtin_commands`, `tools` and `text_tools` have the usual ones, `nginx` and `redis`
those of two images, and `unknown_programs` handles all others.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.images.inside import Inside as Inside
    from k8sedu.kube.images.inside import Output as Output
    from k8sedu.kube.images.inside import Process as Process
    from k8sedu.kube.images.known_images.systems import ROOT as ROOT

attach(__name__)
