"""Run one Maelstrom node as a server: maelstrom-bridge.py INDEX CLIENT_ADDRESS PEER,PEER,... COMMAND...

The node reads and writes JSON lines, as it does under Maelstrom, and the bridge carries them to the other nodes over
TCP. Each client connection carries one request and its response, both as message bodies.
"""

import asyncio
import contextlib
import itertools
import json
import os
import random
import sys
from typing import Any, NoReturn

LINE_BYTES_MAX = 64 << 20
QUEUED_MAX = 1000  # messages per peer; any more are dropped
RESPONSE_S = 10.0
NODE_NOT_FOUND = 1  # a Maelstrom error code

Body = dict[str, Any]


def stop(code: int, problem: str = "") -> NoReturn:
    """Exit without asyncio's traceback, which would hide the node's own last lines."""
    if problem:
        print(problem, file=sys.stderr, flush=True)
    os._exit(code)


def split(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host, int(port)


class Bridge:
    """Routes the messages of one node."""

    def __init__(self, index: int, peers: list[str], node_input: asyncio.StreamWriter) -> None:
        self._addresses = {f"n{number}": split(address) for number, address in enumerate(peers, 1)}
        self._names = list(self._addresses)
        self._me, self._node_input = self._names[index], node_input
        self._queues = {name: asyncio.Queue[bytes](QUEUED_MAX) for name in self._names if name != self._me}
        self._waiting: dict[str, asyncio.Future[Body]] = {}  # by client
        # Any node may respond to a client, so the client's number encodes the bridge where it is waiting. Numbering
        # starts at random, so that a response from before a restart cannot reach the wrong client.
        self._clients = itertools.count(random.randrange(1 << 24) * len(peers) + index, len(peers))

    async def serve(self, client_address: str) -> None:
        """Initialize the node, then accept peers and clients."""
        response = await self._request({"type": "init", "node_id": self._me, "node_ids": self._names})
        if response.get("type") != "init_ok":
            stop(1, f"The node did not respond to init with init_ok: {json.dumps(response)}")
        await asyncio.start_server(self._serve_peer, *self._addresses[self._me], limit=LINE_BYTES_MAX)
        server = await asyncio.start_server(self._serve_client, *split(client_address))
        await asyncio.gather(server.serve_forever(), *map(self._send_to, self._queues))

    def route(self, line: bytes) -> None:
        """Deliver a message from this node or from a peer."""
        try:
            message = json.loads(line)
            receiver, body = str(message["dest"]), dict(message["body"])
        except (ValueError, LookupError, TypeError):
            stop(1, f"The node printed a line that is not a message. Log to stderr instead: {line[:200]!r}")
        is_client = receiver[:1] == "c" and receiver[1:].isdecimal()
        home = self._names[int(receiver[1:]) % len(self._names)] if is_client else receiver
        if home in self._queues:
            with contextlib.suppress(asyncio.QueueFull):
                self._queues[home].put_nowait(line)
        elif receiver == self._me:
            self._node_input.write(line)
        elif not is_client:
            text = f"{receiver} does not exist: raftlab does not provide Maelstrom's services"
            print(text, file=sys.stderr)
            error = {"type": "error", "in_reply_to": body.get("msg_id"), "code": NODE_NOT_FOUND, "text": text}
            self._deliver(receiver, error)
        elif (response := self._waiting.get(receiver)) and not response.done():
            response.set_result(body)

    def _deliver(self, sender: str, body: Body) -> None:
        self._node_input.write(json.dumps({"id": 0, "src": sender, "dest": self._me, "body": body}).encode() + b"\n")

    async def _request(self, body: Body) -> Body:
        number = next(self._clients)
        client = f"c{number}"
        self._waiting[client] = asyncio.get_running_loop().create_future()
        self._deliver(client, body | {"msg_id": number})
        try:
            return await self._waiting[client]
        finally:
            del self._waiting[client]

    async def _send_to(self, peer: str) -> None:
        queue = self._queues[peer]
        while True:
            line = await queue.get()
            with contextlib.suppress(OSError):  # the message is lost, and the next one reconnects
                _, writer = await asyncio.open_connection(*self._addresses[peer])
                with contextlib.closing(writer):
                    while True:
                        writer.write(line)
                        await writer.drain()
                        line = await queue.get()

    async def _serve_peer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while (line := await reader.readline()).endswith(b"\n"):
                self.route(line)

    async def _serve_client(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.TimeoutError, ValueError):
            body = json.loads(await reader.readline())
            writer.write(json.dumps(await asyncio.wait_for(self._request(body), RESPONSE_S)).encode() + b"\n")
            await writer.drain()


async def main(index: str, client_address: str, peers: str, *command: str) -> None:
    """Run until the node exits, and exit with its code."""
    pipe = asyncio.subprocess.PIPE
    try:
        node = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, limit=LINE_BYTES_MAX)
    except OSError as error:
        stop(1, f"Cannot run {command[0]}: {error.strerror}. Correct the command at the end of `node` in server.yaml.")
    assert node.stdin is not None
    bridge = Bridge(int(index), peers.split(","), node.stdin)

    async def read_node() -> None:
        assert node.stdout is not None
        async for line in node.stdout:
            if line.strip():
                bridge.route(line)
        code = await node.wait()
        stop(code if code >= 0 else 128 - code)

    await asyncio.gather(bridge.serve(client_address), read_node())


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
