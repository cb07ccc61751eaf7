"""Write two functions of Raft yourself, compare them with Figure 2, and see the run that breaks
them.

Read the files in this order:

1. `server` - what your functions see: a server and a request, with the names of the paper
2. `figure_2` - the correct answers, and how a wrong one differs from them
3. `failed_call` - a call's arguments, and your answer beside that of Figure 2
4. `calling` - calls your functions, and explains errors in their code
5. `node` - a server that calls your functions; the model does everything else
6. `situations` - the calls in which your answers are compared
7. `examination` - the comparison, and then a search for a run that violates an invariant
8. `answer_table` - all answers of a function as plain data, for homework

Source: raft.pdf Figure 2 (RequestVote RPC and AppendEntries RPC, "Receiver implementation").
"""
