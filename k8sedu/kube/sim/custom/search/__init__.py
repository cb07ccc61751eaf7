"""The search that tries to break a controller that you have written yourself.

Read in this order:

1. `examples`: an initial object, and possible changes to it; `plans`: what people do, and which
   faults happen; `users`: their less usual ideas; `variants`: the manifests for those
2. `runs`: one run, with the data that is needed to judge it; `baselines`: the same run without
   faults, or with a new object; `equivalence`: what must be the same in both
3. `promises`, `comparisons`, `final_state` and `repetitions`: what every controller promises;
   `own_promises`: what yours promises as well; `breaches`: a broken promise
4. `controller_search`: tries the plans; `shortening`: shortens the run that breaks a promise
5. `sentences`: describes the mistake; `entry`: the entry point, from a controller to the film
6. `kubernetes`: the same search for the controllers of Kubernetes
"""
