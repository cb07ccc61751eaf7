"""Starts Pods one after another, and replaces one at a time when the version changes."""


def reconcile(shop, api):
    name, image = shop["metadata"]["name"], f"shop:{shop['spec']['version']}"
    pods = {pod["metadata"]["name"]: pod for pod in api.list("Pod", owner=shop)}
    wanted = [f"{name}-{number}" for number in range(shop["spec"]["size"])]
    if any("deletionTimestamp" in pod["metadata"] for pod in pods.values()):
        return
    for each in sorted(pods.keys() - wanted):
        api.delete("Pod", each, uid=pods[each]["metadata"]["uid"])
        return
    for each in wanted:
        if each not in pods:
            api.create(pod_of(each, image), owner=shop)
            return
        if not is_ready(pods[each]):
            return
    for each in reversed(wanted):
        if pods[each]["spec"]["containers"][0]["image"] != image:
            api.delete("Pod", each, uid=pods[each]["metadata"]["uid"])
            return


def pod_of(name, image):
    spec = {"containers": [{"name": "shop", "image": image}]}
    return {"kind": "Pod", "metadata": {"name": name}, "spec": spec}


def is_ready(pod):
    containers = pod["status"].get("containerStatuses")
    return bool(containers) and all(container["ready"] for container in containers)


def promise(shop, api):
    """All Pods are ready, and have the version of the Shop."""
    pods = filter(is_ready, api.list("Pod", owner=shop))
    images = [pod["spec"]["containers"][0]["image"] for pod in pods]
    return images == [f"shop:{shop['spec']['version']}"] * shop["spec"]["size"]
