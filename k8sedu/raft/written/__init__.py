"""Write two functions of Raft yourself, and let the search find the run that breaks them.

Read the files in this order:

1. `server` - what your functions see: a server and a request, with the names of the paper
2. `calling` - calls your functions, and explains errors in their code in one sentence
3. `figure_2` - the correct answers, and how a wrong one differs from them
4. `node` - a server that calls your functions; the model does everything else
5. `examination` - a normal run, and then a search for one that violates an invariant

Source: raft.pdf Figure 2 (RequestVote RPC and AppendEntries RPC, "Receiver implementation").
"""
