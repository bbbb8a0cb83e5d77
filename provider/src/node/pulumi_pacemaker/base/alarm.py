"""Lets a coroutine sleep until a moment that others can bring forward."""

import asyncio
import math
import time
from typing import Optional


class Alarm:
    def __init__(self, moment: float = math.inf) -> None:
        self.moment = moment
        self.sleep: Optional[asyncio.Future[None]] = None

    def set(self, moment: float = 0) -> None:
        """The earliest moment counts. Without one, the alarm rings at once."""
        if moment < self.moment:
            self.moment = moment
            self.interrupt()

    def clear(self) -> None:
        self.moment = math.inf

    def interrupt(self) -> None:
        if self.sleep and not self.sleep.done():
            self.sleep.set_result(None)

    async def wait(self) -> None:
        loop = asyncio.get_event_loop()
        while time.monotonic() < self.moment:
            self.sleep = loop.create_future()
            timer = loop.call_at(self.moment, self.interrupt) if self.moment < math.inf else None
            await self.sleep
            if timer:
                timer.cancel()
        self.clear()
