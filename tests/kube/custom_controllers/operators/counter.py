"""Keeps `size` Pods, and counts the ready ones in the status."""


def reconcile(shop, api):
    name, size = shop["metadata"]["name"], shop["spec"]["size"]
    pods = {pod["metadata"]["name"]: pod for pod in api.list("Pod", owner=shop)}
    wanted = [f"{name}-{number}" for number in range(size)]
    for each in wanted:
        if each not in pods:
            spec = {"containers": [{"name": "shop", "image": "shop:1"}]}
            api.create({"kind": "Pod", "metadata": {"name": each}, "spec": spec}, owner=shop)
            api.event(shop, "Created", f"Created Pod {each}")
    for each, pod in pods.items():
        if each not in wanted and "deletionTimestamp" not in pod["metadata"]:
            api.delete("Pod", each)
    ready = [pod for pod in pods.values() if is_ready(pod)]
    status = {
        "ready": len(ready),
        "nodes": sorted(pod["spec"]["nodeName"] for pod in ready),
        "observedGeneration": shop["metadata"]["generation"],
    }
    if any(shop.get("status", {}).get(field) != value for field, value in status.items()):
        api.status(shop, **status, changed=int(api.now_s))


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    return any(each["type"] == "Ready" and each["status"] == "True" for each in conditions)


def promise(shop, api):
    """All Pods are ready, and the status says so."""
    ready = [pod for pod in api.list("Pod", owner=shop) if is_ready(pod)]
    return shop["status"]["ready"] == len(ready) == shop["spec"]["size"]
