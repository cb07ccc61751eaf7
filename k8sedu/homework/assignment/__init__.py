"""Assignments: the instructor's notebook, its questions, and the rules for judging answers."""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.homework.assignment.assignment import REFERENCE as REFERENCE
    from k8sedu.homework.assignment.assignment import Assignment as Assignment
    from k8sedu.homework.assignment.assignment import AssignmentError as AssignmentError
    from k8sedu.homework.assignment.assignment import Question as Question
    from k8sedu.homework.assignment.assignment import RubricItem as RubricItem
    from k8sedu.homework.assignment.assignment import assemble as assemble
    from k8sedu.homework.assignment.assignment import faults as faults
    from k8sedu.homework.assignment.assignment import given_of as given_of
    from k8sedu.homework.assignment.assignment import is_trusted as is_trusted
    from k8sedu.homework.assignment.assignment import load as load
    from k8sedu.homework.assignment.assignment import rehearse as rehearse
    from k8sedu.homework.assignment.assignment import seed_line as seed_line
    from k8sedu.homework.assignment.assignment import trusted_names as trusted_names

attach(__name__)
