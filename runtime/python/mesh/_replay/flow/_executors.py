"""Follows async work into executors, where it goes on after asyncio has cancelled its await."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
from typing import Any, Callable, Optional

_Jobs = set["concurrent.futures.Future[Any]"]
_JobsOfCaller = Callable[[], Optional[_Jobs]]


def _add_job(jobs: _Jobs | None, job: concurrent.futures.Future[Any]) -> concurrent.futures.Future[Any]:
    """Keeps a job in a set until that job is done."""
    if jobs is not None:
        jobs.add(job)
        job.add_done_callback(jobs.discard)
    return job


class _WatchedExecutors:
    """The run_in_executor() of one loop, which asyncio.to_thread() uses, too.

    The future of that method cannot tell whether a cancelled job still runs. A default executor could, but it would
    replace the one that the program has chosen.

    jobs_of_caller: returns None for a caller that is not watched
    """

    def __init__(self, loop: asyncio.AbstractEventLoop, jobs_of_caller: _JobsOfCaller) -> None:
        self._loop = loop
        self._run_in_executor = loop.run_in_executor
        self._jobs_of_caller = jobs_of_caller

    @staticmethod
    def install(loop: Any, jobs_of_caller: _JobsOfCaller) -> None:
        if not isinstance(loop.run_in_executor, _WatchedExecutors):
            with contextlib.suppress(AttributeError):  # a loop in C may take no attributes
                loop.run_in_executor = _WatchedExecutors(loop, jobs_of_caller)

    def __call__(self, executor: concurrent.futures.Executor | None, func: Callable[..., Any],
                 *args: Any) -> asyncio.Future[Any]:
        def work() -> Any:
            if not job.set_running_or_notify_cancel():
                return None
            try:
                return func(*args)
            finally:
                job.set_result(None)

        if (jobs := self._jobs_of_caller()) is None:
            return self._run_in_executor(executor, func, *args)
        if executor is not None:  # a pool of processes could not pickle work()
            return asyncio.wrap_future(_add_job(jobs, executor.submit(func, *args)), loop=self._loop)
        job: concurrent.futures.Future[None] = concurrent.futures.Future()
        awaited = self._run_in_executor(None, work)
        awaited.add_done_callback(lambda _: job.cancel())
        _add_job(jobs, job)
        return awaited
