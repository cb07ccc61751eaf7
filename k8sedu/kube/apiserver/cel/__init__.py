"""CEL, the Common Expression Language: rules of custom resources and admission policies.

An expression is a condition over an object, such as `self.minReplicas <= self.replicas`. It always
terminates and has no side effects, so the API server can evaluate it for every write.

Read in this order:

1. `values`: types, and how a schema gives them to the fields of an object
2. `functions`, `extensions`: the functions of the language, and those that Kubernetes adds
3. `syntax`: from text to a tree
4. `checking`: the type check, when a definition or a policy is written
5. `evaluation`: the value of an expression, when an object is written

Source: github.com/google/cel-spec; kubernetes, staging/src/k8s.io/apiserver/pkg/cel/library.
Left out: cost estimates, unsigned integers, named time zones, and the authorizer.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.apiserver.cel.evaluation import evaluate as evaluate
    from k8sedu.kube.apiserver.cel.syntax import compiled as compiled
    from k8sedu.kube.apiserver.cel.syntax import library as library
    from k8sedu.kube.apiserver.cel.values import MISSING as MISSING
    from k8sedu.kube.apiserver.cel.values import CelError as CelError
    from k8sedu.kube.apiserver.cel.values import NoCelError as NoCelError

attach(__name__)
