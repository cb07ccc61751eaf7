"""What students believe about controllers, and the checks that it costs them.
`homework release controllers --check` tries them.
"""

PODS = """
def reconcile_pods(shop, api):
    wanted = [f"{{shop['metadata']['name']}}-{{number}}" for number in range(shop["spec"]["size"])]
    known = [pod["metadata"]["name"] for pod in api.list("Pod"{whose})]
    for name in {missing}:
        api.create(new_pod(name), owner=shop)
    for name in known:
        if {surplus}:
            api.delete("Pod", name)


def pod_calls(names):
    return every_call(reconcile_pods, shops(names))
"""
DATA = """
def reconcile_data(shop, api):
    metadata, finalizer = shop["metadata"], {finalizer}
    finalizers = metadata.get("finalizers", [])

    def write(names):
        metadata["finalizers"] = names
        api.update(shop)

    def delete():
        {delete}

    def create():
        if api.get("Bucket", metadata["name"]) is None:
            api.create({{"kind": "Bucket", "metadata": {{"name": metadata["name"]}}}})

    if "deletionTimestamp" not in metadata:
        {begin}
    elif finalizer in finalizers:
        {end}
    return 10


def data_calls(names):
    return every_call(reconcile_data, shops(names) + shops(names[:1], finalizers=["example.com/audit"]))
"""
ADD = "if finalizer not in finalizers:\n            write([*finalizers, finalizer])"
REMOVE = "write([name for name in finalizers if name != finalizer])"
DELETE = """try:
            api.delete("Bucket", metadata["name"])
        except LookupError:
            pass"""
IF_KNOWN = """if api.get("Bucket", metadata["name"]) is not None:
            api.delete("Bucket", metadata["name"])"""

RESIZED, SHOPS = "a shop can change its size", "two shops leave each other alone"
DELETED, EARLY = "a deleted shop goes away with its bucket", "a shop can be deleted at any moment"
SHARED = "a shop can have other finalizers"
SEARCH = "the search finds no mistake"


def _pods(
    whose: str = ", owner=shop",
    missing: str = "[name for name in wanted if name not in known]",
    surplus: str = "name not in wanted",
) -> dict[str, str]:
    return {"q1": PODS.format(whose=whose, missing=missing, surplus=surplus)}


def _data(
    begin: str = f"{ADD}\n        create()",
    end: str = f"delete()\n        {REMOVE}",
    delete: str = DELETE,
    finalizer: str = 'given["finalizer"]',
) -> dict[str, str]:
    return {"q2": DATA.format(begin=begin, end=end, delete=delete, finalizer=finalizer)}


MISCONCEPTIONS = {
    "the number of Pods says which one is missing": (
        _pods(missing="wanted[len(known) :]"),
        {RESIZED: 3, SEARCH: 4},
    ),
    "a shop only grows": (_pods(surplus="False"), {RESIZED: 3, SEARCH: 4}),
    "all Pods are mine": (_pods(whose=""), {SHOPS: 3, SEARCH: 4}),
    "the data comes first, and then its finalizer": (
        _data(begin=f"create()\n        {ADD}"),
        {EARLY: 2, SEARCH: 4},
    ),
    "the finalizer goes first, and then the data": (
        _data(end=f"{REMOVE}\n        delete()"),
        {SEARCH: 4},
    ),
    "all finalizers are mine": (_data(end="delete()\n        write([])"), {SHARED: 2}),
    "the cache knows what exists": (_data(delete=IF_KNOWN), {EARLY: 2, SEARCH: 4}),
    "Kubernetes deletes the data": (
        _data(begin="create()"),
        {DELETED: 2, SHARED: 2, EARLY: 2, SEARCH: 4},
    ),
    "a finalizer removes itself": (
        _data(end="delete()"),
        {DELETED: 2, SHARED: 2, EARLY: 2, SEARCH: 4},
    ),
}

ALTERNATIVES = {
    "list the Pods once": _pods(),
    "add the finalizer in one call, and the data in the next": _data(
        begin=f"{ADD}\n        else:\n            create()"
    ),
}
"""Other right answers."""
