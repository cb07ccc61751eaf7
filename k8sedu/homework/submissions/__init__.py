"""Find out who handed in what: read the class list, unpack archives from learning platforms, and
identify the owner of each file.
"""
