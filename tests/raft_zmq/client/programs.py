"""A simulated process with either client. Coroutines run as tasks or, without ever suspending, as threads."""

import asyncio
from contextlib import asynccontextmanager, suppress

from greenlet import getcurrent

from raft_zmq import AsyncClient, RaftClient, RaftLabError

PROMPT_S = 0.3
CANCELLED = (KeyboardInterrupt, asyncio.CancelledError)
ENDED = (StopIteration, StopAsyncIteration)


class Activity:
    """A thread or task. `outcome` is its result or its error."""

    done, outcome, cancel = False, None, None

    def __init__(self, cluster):
        self.cluster = cluster

    async def run(self, work):
        try:
            outcome = work()
            self.outcome = await outcome if asyncio.iscoroutine(outcome) else outcome
        except (RaftLabError, TimeoutError, *CANCELLED, *ENDED) as error:
            self.outcome = error
        self.done = True

    def wait(self, within_s=PROMPT_S):
        self.cluster.run_until(lambda: self.done, "the end of the call", within_s)
        return self.outcome


class Program:
    def __init__(self, cluster, **options):
        self.cluster, self.host = cluster, cluster.client_host()
        self.client = self.kind(cluster.client_config(), host=self.host, **options)

    def start(self, work, *arguments, **options):
        activity = Activity(self.cluster)
        self.spawn(activity, lambda: work(*arguments, **options))
        self.cluster.run_until(lambda: activity.cancel)
        return activity

    def call(self, work, *arguments, **options):
        return self.start(work, *arguments, **options).wait(10)

    def claim(self, name=b"job", *, checks=True, cleanup_s=0.0, **options):
        """Hold the lock until `leave` is set. `lock` is None while it waits."""

        async def hold():
            async with self.lock(name, **options) as activity.lock:
                try:
                    while not activity.leave and (activity.lock.held or not checks or self.kind is AsyncClient):
                        await self.sleep(0.05)
                finally:
                    await self.sleep(cleanup_s)
                    activity.cleaned_up = True

        activity = Activity(self.cluster)
        activity.lock, activity.leave, activity.cleaned_up = None, False, False
        self.spawn(activity, hold)
        self.cluster.run_for(PROMPT_S)
        return activity


class Blocking(Program):
    """Cancelling a thread is Ctrl-C."""

    kind = RaftClient

    def spawn(self, activity, work):
        def run():
            thread = getcurrent()
            activity.cancel = lambda: activity.done or thread.throw(KeyboardInterrupt)
            with suppress(StopIteration):
                activity.run(work).send(None)

        self.host.start_thread("test", run)

    async def sleep(self, seconds):
        self.host.sleep(seconds)

    async def close(self):
        self.client.close()

    @asynccontextmanager
    async def lock(self, name, **options):
        with self.client.lock(name, **options) as lock:
            yield lock

    def watch(self):
        return self.call(self.client.watch)


class Async(Program):
    kind = AsyncClient
    sleep = staticmethod(asyncio.sleep)

    def __init__(self, cluster, **options):
        super().__init__(cluster, **options)
        self.lock, self.close, self.loop = self.client.lock, self.client.close, self.host.new_loop()
        self.loop.set_exception_handler(self.fail)
        self.host.start_thread("loop", lambda: self.loop.run(asyncio.Event().wait()))

    def fail(self, _loop, context):
        self.cluster.scheduler.failure = AssertionError(context)

    def spawn(self, activity, work):
        def run():
            task = self.loop.create_task(activity.run(work))
            task.add_done_callback(asyncio.Task.result)
            activity.cancel = lambda: self.loop.call_soon_threadsafe(task.cancel)

        self.loop.call_soon_threadsafe(run)

    def watch(self):
        return self.call(self.client.watch().__aenter__)


def restore(cluster, file):
    cluster.wipe(*cluster.nodes)
    cluster.start(*cluster.nodes)
    cluster.succeed("restore", str(file))
    cluster.wait_for_voters()
