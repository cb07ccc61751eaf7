"""Requests that queue at Pods, in plain SimPy: the naive twin of `kube.sim.customers`.

Every customer and every request is a process. There are no rules, no probes and no record but one
row for each customer, so the twin is also the baseline of the benchmark.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

import simpy


@dataclass
class Shop:
    """Customers of some Pods. `rate` turns a time in seconds into new customers per second."""

    rate: Callable[[float], float]
    pods: int = 3
    work_s: float = 0.1
    timeout_s: float = 1e9
    retries: int = 0
    policy: str = "random"
    seed: int = 0
    rows: list[tuple[float, float | None]] = field(default_factory=list)
    """The arrival of each customer who has left, and the latency if there was an answer."""

    def run(self, until_s):
        """Simulate up to a time, and return the shop."""
        self.env = simpy.Environment()
        self.rng = Random(self.seed)
        self.turn = 0
        self.servers = [simpy.Resource(self.env) for _ in range(self.pods)]
        self.env.process(self.send_customers())
        self.env.run(until_s)
        return self

    def choose_server(self):
        """Return the Pod that the policy chooses."""
        self.turn += 1
        if self.policy == "rr":
            return self.servers[self.turn % self.pods]
        count = {"random": 1, "two": 2, "least": self.pods}[self.policy]
        candidates = self.rng.sample(self.servers, count)
        return min(candidates, key=lambda server: server.count + len(server.queue))

    def serve(self, server, work_s):
        """Do the work, even if the client has given up."""
        with server.request() as turn:
            yield turn
            yield self.env.timeout(work_s)

    def send_customers(self):
        """Start a visit at each arrival of a Poisson process."""
        while True:
            yield self.env.timeout(self.rng.expovariate(self.rate(self.env.now)))
            self.env.process(self.visit())

    def visit(self):
        """Ask until a Pod answers in time, or no retry is left."""
        arrival_s = self.env.now
        for _ in range(1 + self.retries):
            work_s = self.rng.expovariate(1 / self.work_s)
            answer = self.env.process(self.serve(self.choose_server(), work_s))
            yield answer | self.env.timeout(self.timeout_s)
            if answer.processed:
                self.rows.append((arrival_s, self.env.now - arrival_s))
                return
        self.rows.append((arrival_s, None))
