"""`runAsNonRoot`: the kubelet does not create a container that would run as root.

Source: kubernetes 1.35, pkg/kubelet/kuberuntime/security_context.go (verifyRunAsNonRoot).
Left out: the users of images other than the official ones below, which are assumed to be fine.
"""

from k8sedu.kube.api.objects.pod import Container, Pod
from k8sedu.kube.images.known_images.systems import security_of
from k8sedu.kube.kubelet.registry import LANGUAGES, SYSTEMS, short_name

OFFICIAL = ("", "library/", "docker.io/", "docker.io/library/")
"""The prefixes of Docker's official images."""
ROOT = SYSTEMS | LANGUAGES | {
    "caddy", "httpd", "mariadb", "mongo", "mysql", "nginx", "postgres", "redis", "registry",
    "tomcat", "wordpress",
}  # fmt: skip
"""Official images whose containers start as root."""


def is_official(image: str) -> bool:
    """Return whether an image is one of Docker's official ones, if such an image exists."""
    return image.partition(short_name(image))[0] in OFFICIAL


def root_problem(pod: Pod, container: Container) -> str:
    """Return why a container must not run, or an empty string if it may.

    >>> pod = Pod.of({"metadata": {"name": "web"}, "spec": {"securityContext": {"runAsUser": 0}}})
    >>> rule = {"runAsNonRoot": True}
    >>> print(root_problem(pod, Container(name="c", image="nginx:1.29", security_context=rule)))
    container's runAsUser breaks non-root policy (pod: "web_default()", container: c)
    >>> root_problem(Pod(), Container(name="c", image="shop/web:1", security_context=rule))
    ''
    """
    context = security_of(pod, container)
    user = context.get("runAsUser")
    name = short_name(container.image)
    if not context.get("runAsNonRoot") or user:  # root is the user 0
        return ""
    if user is None and not (is_official(container.image) and name in ROOT):
        return ""
    reason = (
        "container has runAsNonRoot and image will run as root"
        if user is None
        else "container's runAsUser breaks non-root policy"
    )
    pod_id = f"{pod.name}_{pod.namespace or 'default'}({pod.metadata.uid})"
    return f'{reason} (pod: "{pod_id}", container: {container.name})'
