"""A pool of processes for a long job. They exit when the work is done, on Ctrl-C, or when the
parent process exits.

Each worker has its own pipe, and a thread in the parent process sends it one call after the other.
Workers do not share locks, so you can kill one at any time without a deadlock; only its current
call is lost. Workers of `concurrent.futures` share locks, and if one is interrupted at a bad
moment, all others may hang. So all pools in this package come from here.

A worker that is not a copy of this process is started by loky, which does not run the user's script
again. Calls and results travel by cloudpickle, which can send the functions of a notebook.

Ctrl-C reaches all processes of a terminal at once. Here, only the parent handles it and kills its
workers without waiting for their current calls.

Left out: replacing a dead worker. The others continue, and the caller can submit the lost call
again.
"""

import contextlib
import gc
import marshal
import math
import multiprocessing
import os
import pickle
import queue
import signal
import sys
import threading
import time
import traceback
import warnings
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import CancelledError, Executor, Future
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager
from io import BytesIO
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from types import CodeType
from typing import Any, NamedTuple

from k8sedu.errors import K8sEduError
from k8sedu.host.interrupts import defer_ctrl_c
from k8sedu.host.operating_system import (
    MAX_WAIT_S,
    block_ctrl_c,
    can_fork,
    has_process_groups,
    kill_process,
    usable_cpus,
)
from k8sedu.limits import WORKERS

GRACE_S = 0.5
"""Number of seconds that workers have to clean up (remove a folder, close a browser) before they
are killed.
"""

"""The type of a caller's executor, which need not be a subclass of
`concurrent.futures.Executor`.
"""

_WORKER_DIED = "a worker process died unexpectedly: it was killed, or there was not enough memory"


class PoolError(K8sEduError, RuntimeError):
    """Raised if the operating system cannot start more processes or threads."""


@contextmanager
def pool(workers: int, *, fork: bool = False) -> Iterator[Executor]:
    """Yield a pool of processes. At the end of the block, it waits for all calls; after an error or
    Ctrl-C, it stops at once.

    Args:
        workers: number of processes.
        fork: whether workers are copies of this process, where the operating system supports it.
            This starts fast. Otherwise, workers do not share the parent's memory.

    Raises:
        LimitError: there are too many workers.
        PoolError: the user's process limit is reached.
    """
    WORKERS.check("the number of workers", workers)
    executor = _Pool()
    try:
        with defer_ctrl_c(), _use_safe_path():
            executor.begin(workers, forks=fork and can_fork())
        yield executor
        executor.shutdown()
    except BaseException:
        with defer_ctrl_c():
            executor.give_up()
        raise


@contextmanager
def choose_executor[ExecutorT](
    executor: ExecutorT | None, *, workers: int | None, runs: int
) -> Iterator[ExecutorT | Executor | None]:
    """Yield the executor for a number of runs: the caller's executor, which stays open, or
    otherwise a new pool of processes. Yield None if this process is enough.

    Args:
        executor: the caller's executor, from concurrent.futures or Dask.
        workers: maximum number of processes; by default, one per CPU.
        runs: number of runs; the pool never has more processes.
    """
    count = min(processors() if workers is None else max(workers, 1), runs)
    # A worker may not start processes of its own.
    if executor is not None or count <= 1 or multiprocessing.current_process().daemon:
        yield executor
        return
    with pool(count, fork=True) as processes:
        yield processes


def processors() -> int:
    """Return the default number of workers: one for each CPU that this process may use."""
    return min(usable_cpus(), WORKERS.most)


def pack(value: object) -> bytes:
    """Pickle a value for another process, including functions that it cannot import."""
    import cloudpickle  # a live page has no processes, and lacks this package

    class Packer(cloudpickle.Pickler):  # type: ignore[misc]  # cloudpickle has no types
        def reducer_override(self, part: object) -> Any:
            # cloudpickle drops the file name of code, without which an error cannot quote its line.
            if isinstance(part, CodeType):
                return marshal.loads, (marshal.dumps(part),)
            return super().reducer_override(part)

    buffer = BytesIO()
    Packer(buffer).dump(value)
    return buffer.getvalue()


def visit_parts(value: object, visit: Callable[[object], None]) -> None:
    """Call `visit` with each instance that `pack` would send, such as a function's globals."""
    import cloudpickle  # a live page has no processes, and lacks this package

    class Visitor(cloudpickle.Pickler):  # type: ignore[misc]  # cloudpickle has no types
        def reducer_override(self, part: object) -> Any:
            visit(part)
            return super().reducer_override(part)

    Visitor(BytesIO()).dump(value)


def end_all() -> None:
    """Kill all workers of this process now."""
    _terminate_workers(multiprocessing.active_children())


def _terminate_workers(processes: Iterable[BaseProcess]) -> None:
    """Let worker processes clean up for a short time, then kill them."""
    workers = list(processes)
    for process in workers:
        process.terminate()
    deadline_s = time.monotonic() + GRACE_S
    for process in workers:
        process.join(max(0.0, deadline_s - time.monotonic()))
    for process in workers:
        if process.pid and process.is_alive():
            kill_process(process.pid)  # loky's processes lack `kill`
        process.join()


@contextmanager
def _use_safe_path() -> Iterator[None]:
    """Make new Python processes find the standard modules first, not a `random.py` in the current
    folder.
    """
    if "PYTHONSAFEPATH" in os.environ:
        yield
        return
    os.environ["PYTHONSAFEPATH"] = "1"
    try:
        yield
    finally:
        del os.environ["PYTHONSAFEPATH"]


def _loky_context() -> Any:
    """Return the context that starts workers which are not copies of this process."""
    from multiprocessing import resource_tracker as python_tracker

    from loky.backend import get_context, resource_tracker

    # Start loky's trackers now, because their start unblocks Ctrl-C for the workers after them.
    resource_tracker.ensure_running()
    if has_process_groups():  # Windows has only loky's
        python_tracker.ensure_running()
    block_ctrl_c(is_blocked=True)
    return get_context("loky")


# -- parent process --------------------------------------------------------------------------------


class _InterruptibleFuture(Future[Any]):
    """A future result. Waiting for it is interrupted regularly, so that Ctrl-C works."""

    def result(self, timeout: float | None = None) -> Any:
        """Return the value or raise the error."""
        self._wait_until_done(timeout)
        return super().result(0)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        """Return the error, or None."""
        self._wait_until_done(timeout)
        return super().exception(0)

    def _wait_until_done(self, timeout: float | None) -> None:
        deadline_s = math.inf if timeout is None else time.monotonic() + timeout
        while not self.done() and (remaining_s := deadline_s - time.monotonic()) > 0:
            with contextlib.suppress(TimeoutError, CancelledError):
                super().exception(min(remaining_s, MAX_WAIT_S))


class _Call(NamedTuple):
    future: _InterruptibleFuture
    work: tuple[Callable[..., Any], tuple[Any, ...], dict[str, Any]]


class _Pool(Executor):
    """Workers, a queue of calls, and one thread per worker."""

    def __init__(self) -> None:
        self._calls: queue.SimpleQueue[_Call | None] = queue.SimpleQueue()
        self._workers: list[tuple[BaseProcess, Connection]] = []
        self._lifeline: list[Connection] = []
        """The ends of an unused pipe. The workers see it close when this process dies."""
        self._threads: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._live_workers = 0

    def begin(self, workers: int, *, forks: bool) -> None:
        """Start the pool. If this fails, raise an error with the reason."""
        try:
            self.start(workers, forks=forks)
        except (BlockingIOError, RuntimeError) as error:
            # Python has no class for its error "can't start new thread".
            if isinstance(error, RuntimeError) and "new thread" not in str(error):
                raise
            problem = f"cannot start {workers} processes ({error})"
            raise PoolError(
                f"{problem}; close other programs, or raise the user's limit: ulimit -u 4096"
            ) from None

    def start(self, workers: int, *, forks: bool) -> None:
        """Start all processes before the threads. A copy of a process with threads may inherit a
        lock that is never released.
        """
        context: Any = multiprocessing.get_context("fork") if forks else _loky_context()
        lifeline, lifeline_writer = context.Pipe(duplex=False)
        self._lifeline += (lifeline, lifeline_writer)
        # garbage collection in the copies would modify the shared memory
        gc.freeze()
        for _ in range(workers):
            parent_end, worker_end = context.Pipe()
            # A fork inherits the parent's end of every pipe, and has to close them.
            parent_ends = [pipe for _, pipe in self._workers] + [parent_end, lifeline_writer]
            inherited = parent_ends if forks else []
            process = context.Process(
                target=_run_worker, args=(worker_end, lifeline, inherited), daemon=True
            )
            with warnings.catch_warnings():
                # A kernel always has other threads, so each sweep in a notebook would warn.
                warnings.filterwarnings("ignore", ".* is multi-threaded", DeprecationWarning)
                process.start()
            worker_end.close()
            self._workers.append((process, parent_end))
        gc.unfreeze()
        for process, pipe in self._workers:
            self._threads.append(
                threading.Thread(target=self._feed_worker, args=(process, pipe), daemon=True)
            )
            self._live_workers += 1
        for thread in self._threads:
            thread.start()

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> _InterruptibleFuture:
        """Add a call to the queue, and return its future result."""
        future = _InterruptibleFuture()
        with self._lock:
            if not self._live_workers:
                raise BrokenProcessPool(_WORKER_DIED)
            self._calls.put(_Call(future, (fn, args, kwargs)))
        return future

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:  # noqa: FBT001, FBT002 (as in concurrent.futures)
        """Stop accepting calls, and wait for the results of the submitted ones."""
        if cancel_futures:
            self._fail_queued_calls()
        for _ in self._threads:
            self._calls.put(None)
        if wait:
            for thread in self._threads:
                while thread.is_alive():
                    thread.join(MAX_WAIT_S)
            with defer_ctrl_c():
                self._release_resources()

    def give_up(self) -> None:
        """Kill the workers now."""
        self._fail_queued_calls()
        _terminate_workers(process for process, _ in self._workers)
        self.shutdown()

    def _release_resources(self) -> None:
        """Release the resources of the processes now. During garbage collection, a Ctrl-C in a
        callback would be lost.
        """
        while self._workers:
            process, _ = self._workers.pop()
            process.join()
            with contextlib.suppress(AttributeError):  # loky's processes lack this, too
                process.close()
        while self._lifeline:
            self._lifeline.pop().close()

    def _feed_worker(self, process: BaseProcess, pipe: Connection) -> None:
        """Send one worker one call after the other, in a thread. A worker exits when its pipe is
        closed.
        """
        with pipe:
            for call in iter(self._calls.get, None):
                is_wanted = call.future.set_running_or_notify_cancel()
                if is_wanted and not _run_in_worker(call, process, pipe):
                    break
        with self._lock:
            self._live_workers -= 1
        if not self._live_workers:
            self._fail_queued_calls()

    def _fail_queued_calls(self) -> None:
        """Cancel the waiting calls, because no worker is left."""
        with contextlib.suppress(queue.Empty):
            while True:
                call = self._calls.get_nowait()
                if call and call.future.set_running_or_notify_cancel():
                    call.future.set_exception(BrokenProcessPool(_WORKER_DIED))


def _run_in_worker(call: _Call, process: BaseProcess, pipe: Connection) -> bool:
    """Run a call in a worker. Return False if the worker has died."""
    try:
        pipe.send_bytes(pack(call.work))
        wait([pipe, process.sentinel])
        if not pipe.poll():
            raise EOFError
        succeeded, answer = pipe.recv()
    except EOFError, OSError:
        call.future.set_exception(BrokenProcessPool(_WORKER_DIED))
        return False
    except Exception as error:  # a pickle error belongs to the call that caused it
        call.future.set_exception(error)
        return True
    if succeeded:
        call.future.set_result(answer)
    else:
        call.future.set_exception(answer)
    return True


# -- worker process --------------------------------------------------------------------------------


class _Ended(BaseException):
    """Raised in a worker when the parent process wants it to exit."""


def _run_worker(pipe: Connection, lifeline: Connection, inherited: list[Connection]) -> None:
    """The main function of a worker."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    block_ctrl_c(is_blocked=False)  # a program started here may enable Ctrl-C again
    for parent_end in inherited:
        parent_end.close()  # so that the worker notices a closed pipe
    if numpy_random := sys.modules.get("numpy.random"):
        numpy_random.seed()  # unlike Python's own generator, NumPy's is not reseeded after a fork
    threading.Thread(target=_exit_with_parent, args=(lifeline,), daemon=True).start()
    try:
        signal.signal(signal.SIGTERM, _raise_ended)
        while _serve_one_call(pipe):
            pass
    except _Ended:
        pass


def _exit_with_parent(lifeline: Connection) -> None:
    wait([lifeline])
    os._exit(1)


def _raise_ended(*_: object) -> None:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)  # do not interrupt the cleanup
    raise _Ended


def _serve_one_call(pipe: Connection) -> bool:
    """Receive a call and send back the answer. Return False if there are no more calls."""
    try:
        message = pipe.recv_bytes()
    except EOFError, OSError:
        return False
    answer = _execute_call(message)
    try:
        pipe.send_bytes(pack(answer))
    except OSError:
        return False
    except Exception as error:  # what cannot be pickled
        pipe.send((False, TypeError(f"a worker's result cannot be sent: {error}")))
    return True


def _execute_call(message: bytes) -> tuple[bool, Any]:
    try:
        function, args, kwargs = pickle.loads(message)
        return True, function(*args, **kwargs)
    except _Ended:
        raise
    except BaseException as error:  # a SystemExit is also an answer
        error.add_note(f"In the worker process:\n{traceback.format_exc()}")
        return False, error
