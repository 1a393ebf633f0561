"""Run a student's Raft in the browser, which cannot start processes, with the same results as `processes.ProgramHost`.

Each server has its own copy of the module and its own random numbers, and exchanges only JSON with the lessons.
"""

import random
import sys
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from raftlab.base.texts import Text, from_json, to_json
from raftlab.learning.runtime.endless import LIMIT, EndlessLoopError, check_failures
from raftlab.learning.runtime.guest import Guest, GuestEvent
from raftlab.learning.runtime.kinds import RAFT, Here, describe
from raftlab.learning.runtime.limits import CALL_S_MAX, IMPORT_S_MAX, IMPORT_SEED
from raftlab.learning.runtime.load import MODULE, class_in, compile_file
from raftlab.learning.runtime.printing import Printing
from raftlab.learning.runtime.program import Print, Program, ProgramError, ProgramResponse
from raftlab.learning.runtime.responses import explain_invalid
from raftlab.learning.runtime.sources import imports_of

NAME = Text("Your class")

_encode = msgspec.json.Encoder(enc_hook=to_json).encode
_decode_event = msgspec.json.Decoder(GuestEvent).decode
_decode_response = msgspec.json.Decoder(ProgramResponse, dec_hook=from_json).decode


class InProcessHost:
    """The host for one file. `program` is its server class. Raises SettingsError and EndlessLoopError.

    With `gives_up`, it starts no more servers after a few infinite loops.
    """

    def __init__(self, file: Path, *, gives_up: bool = True) -> None:
        self._file = file.resolve()
        self._gives_up = gives_up
        self._code = compile_file(file)
        self.libraries = {name.partition(".")[0] for _, name in imports_of(file)}
        self.failures = 0  # infinite loops
        LIMIT.watch(self._code)
        self.program = Program.of(self._file, self._start_server, *describe(self._import()))

    def _import(self) -> type:
        """Run the file again, for a class that shares no variable with the earlier ones."""
        if "logging" in self.libraries:  # each copy would add its handlers to the same loggers
            import logging

            logging.root.handlers.clear()
            logging.root.manager.loggerDict.clear()
        random.seed(IMPORT_SEED)
        with LIMIT.of(IMPORT_S_MAX), Printing(len):
            return class_in(self._code, self._file, RAFT.method)

    def _start_server(self, watched: bool, report: Print) -> _Server:
        if self._gives_up:
            check_failures(self.failures, NAME)
        return _Server(self, Here(partial(Guest, self._import(), str(self._file)), watched, report))


class _Server:
    """One server, with the state that would belong to its process."""

    def __init__(self, host: InProcessHost, here: Here) -> None:
        self._host = host
        self._here = here
        self._module = sys.modules[MODULE]
        self._random_state = random.getstate() if "random" in host.libraries else None  # switching it is slow

    def ask(self, event: dict[str, Any]) -> ProgramResponse:
        """Let the class handle an event. Raises ProgramError."""
        line = b""
        response = self._handle(msgspec.structs.asdict(_decode_event(_encode(event))))
        try:
            line = _encode(response)
            return _decode_response(line)
        except (msgspec.MsgspecError, NotImplementedError, TypeError, ValueError) as error:
            raise ProgramError(explain_invalid(NAME, line, error)) from None

    def _handle(self, event: dict[str, Any]) -> Any:
        sys.modules[MODULE] = self._module  # pickle looks up classes there
        if self._random_state:
            random.setstate(self._random_state)
        try:
            with LIMIT.of(CALL_S_MAX):
                return self._here.ask(event)
        except EndlessLoopError:
            self._host.failures += 1
            raise
        finally:
            if self._random_state:
                self._random_state = random.getstate()
