"""Find a student's answers, wherever they are in the notebook."""
