"""The loop of the daemon. Each monitor that Pacemaker runs writes the id of its resource into a pipe: the pulse."""

import asyncio
import contextlib
import os
import signal
import sys
import time
from pathlib import Path
from typing import Awaitable, Dict, List, Optional

from pulumi_pacemaker.base.children import Children, Failure
from pulumi_pacemaker.check.running import RunningCheck
from pulumi_pacemaker.daemon import systemd
from pulumi_pacemaker.daemon.agents import Agent, read_variables, remove

# launcher.sh has systemd kill a daemon that gives no sign of life for several times as long.
WATCHDOG_SECONDS = 2
# With this exit code, systemd starts the daemon anew.
RESTART = 75
# The lines of the start of the gate: it waits for a decision, or it needs none, because the cluster is whole.
GATE_ASKS, GATE_IS_OPEN = "gate asks", "gate is open"
# Some builds of Python lack this flag of open(2).
O_PATH = 0o10000000


class Daemon:
    def __init__(self, home: Path) -> None:
        self.home = home
        self.loop = asyncio.get_event_loop()
        self.exit_code: asyncio.Future[int] = self.loop.create_future()
        self.agents: Dict[str, Agent] = {}
        self.check: Optional[RunningCheck] = None
        self.tasks: List[asyncio.Future[None]] = []
        pipe = home / "pulse"
        remove(pipe)
        os.mkfifo(pipe)
        self.pipe = os.open(pipe, os.O_RDWR | os.O_NONBLOCK)
        # A file that is open can be examined without the disk.
        code = [os.open(one, O_PATH | flag) for one in (sys.argv[0], sys.executable) for flag in (0, os.O_NOFOLLOW)]
        self.code = {one: os.fstat(one).st_ctime_ns for one in code}

    def run(self) -> int:
        for file in self.home.glob("*.settings"):
            self.pulse(file.stem)
        self.loop.add_reader(self.pipe, self.read_pulses)
        self.loop.set_exception_handler(lambda _, context: self.fail(context.get("exception")))
        self.start(self.keep_alive())
        systemd.lock_memory()
        systemd.notify("READY=1")
        return self.loop.run_until_complete(self.exit_code)

    def start(self, coroutine: Awaitable[None]) -> None:
        self.tasks.append(asyncio.ensure_future(coroutine))
        self.tasks[-1].add_done_callback(lambda task: self.fail(task.exception()))

    def fail(self, error: Optional[BaseException]) -> None:
        if error and not self.exit_code.done():
            self.exit_code.set_exception(error)

    def end(self, code: int) -> None:
        if not self.exit_code.done():
            self.exit_code.set_result(code)

    def restart(self) -> None:
        """A node that has stepped aside may be unable to start a daemon."""
        if not (self.check and self.check.sickness.is_aside):
            self.end(RESTART)

    def read_pulses(self) -> None:
        for line in set(os.read(self.pipe, 65536).decode().splitlines()):
            if line not in (GATE_ASKS, GATE_IS_OPEN):
                self.pulse(line)
            elif self.check:
                self.check.wake_gate(is_open=line == GATE_IS_OPEN)

    def pulse(self, resource: str) -> None:
        file, now = self.home / f"{resource}.settings", time.monotonic()
        variables, agent = read_variables(file), self.agents.get(resource)
        if variables is None:
            return
        if agent and agent.task == "check" and agent.variables != variables:
            self.restart()
            return
        if agent is None:
            agent = self.agents[resource] = Agent(file, variables)
        agent.variables, agent.pulsed_at = variables, now
        if agent.task != "check":
            agent.monitor(now)
        elif self.check:
            self.check.pulse(now)
        else:
            os.environ.update(variables)
            self.check = RunningCheck(resource, self.home, agent.report)
            for coroutine in self.check.coroutines():
                self.start(coroutine)

    async def keep_alive(self) -> None:
        while self.is_needed():
            systemd.notify("WATCHDOG=1")
            is_replaced = any(os.fstat(one).st_ctime_ns != changed_at for one, changed_at in self.code.items())
            if is_replaced or not os.fstat(self.pipe).st_nlink:
                self.restart()
            await asyncio.sleep(WATCHDOG_SECONDS)
            remove(self.home / "starting", self.home / "failed")
        if self.check:
            with contextlib.suppress(Failure):
                await Children().start(self.check.withdraw, 2 * WATCHDOG_SECONDS)
        self.end(0)

    def is_needed(self) -> bool:
        self.agents = {resource: one for resource, one in self.agents.items() if one.file.exists()}
        if self.check and self.check.check not in self.agents:
            return False
        now = time.monotonic()
        return any(one.is_monitored(now) for one in self.agents.values()) or bool(self.check and self.check.is_needed())


def run() -> int:
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    asyncio.set_event_loop(asyncio.new_event_loop())
    return Daemon(Path(os.environ["DAEMON_HOME"])).run()
