"""Serve the calls that connection.py sends from another process as JSON lines, until the input closes."""

import asyncio
import inspect
import sys
from typing import IO, Any

import msgspec

LINE_BYTES_MAX = 1 << 24


async def open_input() -> tuple[str, asyncio.StreamReader]:
    """Return the settings from the first input line, and a reader for the calls that follow."""
    reader = await open_pipe(sys.stdin, LINE_BYTES_MAX)
    return msgspec.json.decode(await reader.readline(), type=str), reader


async def open_pipe(pipe: IO[Any] | None, line_bytes_max: int) -> asyncio.StreamReader:
    """Read a pipe without blocking the loop."""
    reader = asyncio.StreamReader(line_bytes_max)
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), pipe)
    return reader


async def serve(calls: asyncio.StreamReader, target: object) -> None:
    """Call the target's methods one at a time, and print their results."""
    async for line in calls:
        if line == b"\n":  # sent just before the input closes
            continue
        name, arguments, options = msgspec.json.decode(line)
        result = getattr(target, name)(*arguments, **options)
        if inspect.isawaitable(result):
            result = await result
        sys.stdout.buffer.write(msgspec.json.encode(result) + b"\n")
        sys.stdout.buffer.flush()
