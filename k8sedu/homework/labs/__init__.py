"""Questions that students solve in a lab. The answer is the lab's script, as text in a cell.

Read in this order:

1. `scripts` - the forms of an answer, and the lines that they stand for
2. `answer_cells` - what the answer cell of a running notebook says
3. `sizes` - the limits on an answer and its run
4. `question` - `LabQuestion`, and the judges of its checks
5. `answer_lab` - the lab that opens from an answer, and its card with "Use as my answer"
"""
