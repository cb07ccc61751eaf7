"""Validation and defaults: the rules for valid objects, and the values that the API server fills in
before it stores an object.
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.kube.validation.validation import BY_NAME as BY_NAME
    from k8sedu.kube.validation.validation import CHECKS as CHECKS
    from k8sedu.kube.validation.validation import NAMES as NAMES
    from k8sedu.kube.validation.validation import PERCENT as PERCENT
    from k8sedu.kube.validation.validation import STATEFUL_UPDATE as STATEFUL_UPDATE
    from k8sedu.kube.validation.validation import UPDATES as UPDATES
    from k8sedu.kube.validation.validation import problems_of as problems_of
    from k8sedu.kube.validation.validation import problems_of_status as problems_of_status
    from k8sedu.kube.validation.validation import problems_of_update as problems_of_update

attach(__name__)
