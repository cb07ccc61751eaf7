"""The flags of the real kubectl, so that the built-in one can say where the two differ.

A flag that is missing here must not look like a typo, and a flag that works only here must not
become a habit. Such flags are still accepted, because stored scenarios may use them.

Source: `kubectl COMMAND --help` of version 1.35, and the deprecated flags that it hides.
"""

from collections.abc import Mapping

GLOBAL = (
    "as as-group as-uid as-user-extra cache-dir certificate-authority client-certificate"
    " client-key cluster context disable-compression insecure-skip-tls-verify kubeconfig"
    " kuberc log-flush-frequency match-server-version namespace,n password profile"
    " profile-output request-timeout server,s tls-server-name token user username v,v"
    " vmodule warnings-as-errors"
)
PRINTING = "allow-missing-template-keys output,o show-managed-fields template"
WRITING = f"{PRINTING} dry-run field-manager"
CREATING = f"{WRITING} save-config validate"
FILES = "filename,f kustomize,k recursive,R"
FLAGS: Mapping[str, str] = {
    "annotate": (
        f"{WRITING} {FILES} all all-namespaces,A field-selector list local overwrite record"
        " resource-version selector,l"
    ),
    "api-resources": (
        "api-group cached categories namespaced no-headers output,o show-managed-fields sort-by"
        " verbs"
    ),
    "api-versions": "",
    "apply": (
        f"{WRITING} {FILES} all cascade force force-conflicts grace-period openapi-patch"
        " overwrite prune prune-allowlist record selector,l server-side subresource timeout"
        " validate wait"
    ),
    "apply set-last-applied": f"{PRINTING} create-annotation dry-run filename,f",
    "apply view-last-applied": f"{FILES} all output,o selector,l",
    "auth can-i": "all-namespaces,A list no-headers quiet,q subresource",
    "auth whoami": PRINTING,
    "autoscale": f"{WRITING} {FILES} cpu cpu-percent max memory min name record save-config",
    "config current-context": "",
    "config get-contexts": "no-headers output,o",
    "config set-context": "cluster current namespace,n user",
    "config use-context": "",
    "cordon": "dry-run selector,l",
    "create": f"{CREATING} {FILES} edit raw record selector,l windows-line-endings",
    "create clusterrole": f"{CREATING} aggregation-rule non-resource-url resource resource-name verb",
    "create clusterrolebinding": f"{CREATING} clusterrole group serviceaccount user",
    "create configmap": f"{CREATING} append-hash from-env-file from-file from-literal",
    "create cronjob": f"{CREATING} image restart schedule",
    "create deployment": f"{CREATING} image port replicas,r",
    "create ingress": f"{CREATING} annotation class default-backend rule",
    "create job": f"{CREATING} from image",
    "create namespace": CREATING,
    "create poddisruptionbudget": f"{CREATING} max-unavailable min-available selector",
    "create priorityclass": f"{CREATING} description global-default preemption-policy value",
    "create quota": f"{CREATING} hard scopes",
    "create role": f"{CREATING} resource resource-name verb",
    "create rolebinding": f"{CREATING} clusterrole group role serviceaccount user",
    "create secret": (
        f"{CREATING} append-hash cert docker-email docker-password docker-server docker-username"
        " from-env-file from-file from-literal key type"
    ),
    "create service": f"{CREATING} clusterip external-name node-port tcp",
    "create serviceaccount": CREATING,
    "create token": f"{PRINTING} audience bound-object-kind bound-object-name bound-object-uid duration",
    "debug": (
        "arguments-only attach container,c copy-to custom env filename,f image"
        " image-pull-policy keep-annotations keep-init-containers keep-labels keep-liveness"
        " keep-readiness keep-startup profile quiet,q replace same-node set-image"
        " share-processes stdin,i target tty,t"
    ),
    "delete": (
        f"{FILES} all all-namespaces,A cascade dry-run field-selector force grace-period"
        " ignore-not-found interactive,i now output,o raw selector,l timeout wait"
    ),
    "describe": f"{FILES} all-namespaces,A chunk-size selector,l show-events",
    "diff": (
        f"{FILES} concurrency field-manager force-conflicts prune prune-allowlist selector,l"
        " server-side show-managed-fields"
    ),
    "drain": (
        "chunk-size delete-emptydir-data disable-eviction dry-run force grace-period"
        " ignore-daemonsets pod-selector selector,l skip-wait-for-delete-timeout timeout"
    ),
    "events": f"{PRINTING} all-namespaces,A chunk-size for no-headers types watch,w",
    "exec": "container,c filename,f pod-running-timeout quiet,q stdin,i tty,t",
    "explain": "api-version output,o recursive",
    "expose": (
        f"{WRITING} {FILES} cluster-ip external-ip labels,l load-balancer-ip name override-type"
        " overrides port protocol record save-config selector session-affinity target-port type"
    ),
    "get": (
        f"{PRINTING} {FILES} all-namespaces,A chunk-size field-selector ignore-not-found"
        " label-columns,L no-headers output-watch-events raw selector,l server-print show-kind"
        " show-labels sort-by subresource watch,w watch-only"
    ),
    "label": (
        f"{WRITING} {FILES} all all-namespaces,A field-selector list local overwrite record"
        " resource-version selector,l"
    ),
    "logs": (
        "all-containers all-pods container,c follow,f ignore-errors"
        " insecure-skip-tls-verify-backend limit-bytes max-log-requests pod-running-timeout"
        " prefix previous,p selector,l since since-time tail timestamps"
    ),
    "patch": f"{WRITING} {FILES} local patch,p patch-file record subresource type",
    "replace": f"{CREATING} {FILES} cascade force grace-period raw subresource timeout wait",
    "rollout history": f"{PRINTING} {FILES} revision selector,l",
    "rollout pause": f"{PRINTING} {FILES} field-manager selector,l",
    "rollout restart": f"{PRINTING} {FILES} field-manager selector,l",
    "rollout resume": f"{PRINTING} {FILES} field-manager selector,l",
    "rollout status": f"{FILES} revision selector,l timeout watch,w",
    "rollout undo": f"{PRINTING} {FILES} dry-run selector,l to-revision",
    "run": (
        f"{WRITING} {FILES} annotations attach cascade command env expose force grace-period"
        " image image-pull-policy labels,l leave-stdin-open override-type overrides"
        " pod-running-timeout port privileged quiet,q record restart rm save-config stdin,i"
        " timeout tty,t wait"
    ),
    "scale": (
        f"{PRINTING} {FILES} all current-replicas dry-run record replicas resource-version"
        " selector,l timeout"
    ),
    "set env": (
        f"{WRITING} {FILES} all containers,c env,e from keys list local overwrite prefix resolve"
        " selector,l"
    ),
    "set image": f"{WRITING} {FILES} all local record selector,l",
    "set resources": f"{WRITING} {FILES} all containers,c limits local record requests selector,l",
    "set selector": f"{WRITING} all filename,f local record recursive,R resource-version",
    "set serviceaccount": f"{WRITING} {FILES} all local record",
    "set subject": f"{WRITING} {FILES} all group local selector,l serviceaccount user",
    "taint": f"{WRITING} all overwrite selector,l validate",
    "top node": "no-headers selector,l show-capacity show-swap sort-by use-protocol-buffers",
    "top pod": (
        "all-namespaces,A containers field-selector no-headers selector,l show-swap sort-by sum"
        " use-protocol-buffers"
    ),
    "uncordon": "dry-run selector,l",
    "version": "client output,o",
    "wait": (
        f"{PRINTING} all all-namespaces,A field-selector filename,f for local recursive,R"
        " selector,l timeout"
    ),
}
"""Command → its flags, each with its short letter after a comma."""


def is_real(command: str, flag: str) -> bool:
    """Return whether the real command has a flag with this name or letter.

    >>> is_real("logs", "l"), is_real("logs", "context"), is_real("rollout restart", "all")
    (True, True, False)
    """
    return f" {flag} " in f" {GLOBAL} {FLAGS.get(command, '')} ".replace(",", " ")
