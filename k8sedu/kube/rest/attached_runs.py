"""A warning for `kubectl run -i` with a command, but without `--restart=Never`.

kubectl attaches only to a Pod that is ready or has finished. With the default restart policy, a Pod
whose command ends at once is neither, so kubectl waits silently for a minute. That is kubectl's own
behavior, but it looks like a fault of the simulation.

Source: kubectl, pkg/cmd/run/run.go (handleAttachPod).
"""

from k8sedu.kube.api.objects.pod import Pod
from k8sedu.kube.apiserver.handling.requests import ApiRequest
from k8sedu.kube.images.programs import is_prompt

MAY_TIME_OUT = (
    "this simulation expects kubectl to time out after a minute if the command ends at once, as"
    " it often does with a real cluster: the Pod keeps restarting. For a single run, add"
    " --restart=Never"
)


def run_warnings(request: ApiRequest, result: object) -> tuple[str, ...]:
    """Return the warning for a new Pod to which `kubectl run` may be unable to attach."""
    if request.verb != "create" or not isinstance(result, Pod):
        return ()
    container = result.spec.containers[0]
    is_from_run = request.options.get("fieldManager") == "kubectl-run"
    # `kubectl run` sets `stdinOnce` only if it attaches.
    is_attached = is_from_run and container.document().get("stdinOnce")
    has_command = (container.command or container.args) and not is_prompt(container)
    restarts = result.spec.restart_policy == "Always"
    return (MAY_TIME_OUT,) if is_attached and has_command and restarts else ()
