"""Promise: a Shop has `size` Pods; one that is gone has none."""

from k8sedu.kube.api.errors import NotFoundError

WATCH = ("Pod",)


def reconcile(shop, api):
    name = shop["metadata"]["name"]
    try:
        size = int(api.read("Shop", name)["spec"]["size"])
    except NotFoundError:  # any other error says nothing about the Shop: try again later
        size = 0  # there is no such Shop any more
    known = {pod["metadata"]["name"] for pod in api.list("Pod", owner=shop)}
    wanted = {f"{name}-{number}" for number in range(size)}
    for missing in sorted(wanted - known):
        api.create(pod_of(missing), owner=shop)
    for surplus in sorted(known - wanted):
        api.delete("Pod", surplus)


def pod_of(name):
    return {
        "kind": "Pod",
        "metadata": {"name": name},
        "spec": {"containers": [{"name": "shop", "image": "shop:1"}]},
    }
