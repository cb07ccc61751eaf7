"""Image pulls: whether a container's image has to be pulled, whether that is allowed, and when a
failed pull is retried.

With the policy `Always` the kubelet contacts the registry for each start, with `IfNotPresent` only
if the image is missing, and with `Never` not at all. A failed pull is retried after 10 s, 20 s, 40
s … 300 s; in between, the container waits with the reason `ImagePullBackOff`.

Source: kubernetes 1.35, pkg/kubelet/images/image_manager.go.
Left out: credentials, and names that refer to more than one image.
"""

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.api.times import duration_text
from k8sedu.kube.controllers.runtime.backoff import Backoff
from k8sedu.kube.images.known_images.tags import name_problem
from k8sedu.kube.kubelet.container_status import Failure
from k8sedu.kube.kubelet.records import Call, ContainerEvent, Finding
from k8sedu.kube.kubelet.runtime import ContainerRuntime
from k8sedu.trace import Frozen

SLOW_PULL_MS = 5_000
"""A pull that takes less is an ordinary part of a start, and so gets no finding."""


def pull_policy(container: Container) -> str:
    """Return the container's pull policy, or the default for its tag.

    >>> [
    ...     pull_policy(Container(name="a", image=image))
    ...     for image in ("nginx", "nginx:latest", "nginx:1.29", "registry:5000/nginx")
    ... ]
    ['Always', 'Always', 'IfNotPresent', 'Always']
    """
    if container.image_pull_policy:
        return container.image_pull_policy
    tag = container.image.rpartition("/")[2].partition(":")[2]
    return "Always" if tag in {"", "latest"} and "@" not in container.image else "IfNotPresent"


def _build_warning(
    reason: str, container: str, message: str, *, field: str, finding: Finding
) -> ContainerEvent:
    return ContainerEvent("Warning", reason, container, message, field=field, finding=finding)


class ImageManager:
    """Pulls the images for the containers of one Pod.

    Args:
        runtime: the container runtime, which pulls the images.
    """

    def __init__(self, runtime: ContainerRuntime) -> None:
        self.runtime = runtime
        self._backoff = Backoff()
        self._failed: dict[str, tuple[int, str]] = {}
        """Image → the time and the error of the last failed pull."""

    def need(
        self, container: Container, now_ms: int
    ) -> tuple[list[Call | ContainerEvent], Failure | None, bool]:
        """Check whether a container's image has to be pulled. Return the actions taken, the reason
        why the container cannot start yet, and whether a pull has begun.
        """
        name = container.name
        image = container.image
        policy = pull_policy(container)
        if problem := name_problem(image):
            message = (
                f'Failed to apply default image tag "{image}": couldn\'t parse image name "{image}":'
                f" {problem}"
            )
            finding = Finding("start", "refused", Frozen(message=message))
            event = _build_warning("InspectFailed", name, message, field="image", finding=finding)
            return [event], Failure("InvalidImageName", message), False
        is_present = image in self.runtime.present
        if is_present and policy != "Always":
            message = (
                f'Container image "{image}" already present on machine and can be accessed by'
                " the pod"
            )
            return [ContainerEvent("Normal", "Pulled", name, message)], None, False
        if policy == "Never":
            message = f'Container image "{image}" is not present with pull policy of Never'
            finding = self._note_pull("never_pull", container)
            event = _build_warning(
                "ErrImageNeverPull", name, message, field="imagePullPolicy", finding=finding
            )
            return [event], Failure("ErrImageNeverPull", message), False
        if image in self._failed and self.until_ms(image, now_ms) is not None:
            _, error = self._failed[image]
            message = f'Back-off pulling image "{image}"'
            event = ContainerEvent("Normal", "BackOff", name, message)
            return [event], Failure("ImagePullBackOff", f"{message}: ErrImagePull: {error}"), False
        event = ContainerEvent("Normal", "Pulling", name, f'Pulling image "{image}"')
        takes_ms = self.runtime.source(image).takes_ms
        if takes_ms >= SLOW_PULL_MS:
            event = event._replace(finding=self._note_pull("pulling", container, takes_ms=takes_ms))
        return [event, Call("PullImage", image)], None, True

    def _note_pull(self, reason: str, container: Container, **facts: object) -> Finding:
        is_present = container.image in self.runtime.present
        return Finding("start", reason, Frozen(facts, image=container.image, is_present=is_present))

    def check_secrets(self, pod: Pod) -> list[ContainerEvent]:
        """Return a warning if `imagePullSecrets` are missing. The kubelet pulls without them."""
        names = [secret.get("name") for secret in pod.spec.image_pull_secrets]
        lookup = self.runtime.files.known
        missing = [name for name in names if name and lookup("Secret", pod.namespace, name) is None]
        if not missing:
            return []
        message = (
            f"Unable to retrieve some image pull secrets ({', '.join(missing)}); attempting to pull"
            " the image may not succeed."
        )
        return [ContainerEvent("Warning", "FailedToRetrieveImagePullSecret", "", message)]

    def until_ms(self, image: str, now_ms: int) -> int | None:
        """Return the time when a failed pull is retried, or None if there is no wait."""
        if image not in self._failed:
            return None
        failed_ms, _ = self._failed[image]
        return self._backoff.until_ms(image, failed_ms=failed_ms, now_ms=now_ms)

    def finish(self, container: Container, now_ms: int) -> tuple[ContainerEvent, Failure | None]:
        """Finish a pull. Return the event about its result, and the failure, if any."""
        image = container.image
        error = self.runtime.pull(image)
        if error:
            self._backoff.raise_(image, failed_ms=now_ms, now_ms=now_ms)
            self._failed[image] = (now_ms, error)
            message = f'Failed to pull image "{image}": {error}'
            finding = self._note_pull("pull_failed", container, error=error)
            event = _build_warning(
                "Failed", container.name, message, field="image", finding=finding
            )
            return event, Failure("ErrImagePull", error)
        source = self.runtime.source(image)
        duration = duration_text(source.takes_ms)
        message = (
            f'Successfully pulled image "{image}" in {duration} ({duration} including waiting). Image size:'
            f" {source.size_bytes} bytes."
        )
        return ContainerEvent("Normal", "Pulled", container.name, message), None
