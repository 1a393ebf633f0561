"""Translate Jepsen and Maelstrom operations into this project's format, in which values are strings."""

from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
from msgspec import UNSET

from raft_zmq.errors import SettingsError
from raft_zmq.wire.invocations import Invocation, Result
from raftlab.base.history import Operation, Output, begin
from raftlab.verdict.facts import ANY_VALUE, Histories, Model
from raftlab.verdict.parsers.edn import Name, read_edn
from raftlab.verdict.parsers.jepsen_file import HistoryEntry, JepsenCall, read_calls
from raftlab.verdict.words import shortened

RESULTS: dict[str, Result] = {"ok": "ok", "fail": "fail", "info": "unknown"}
# Porcupine and MIT's labs use "get" and "put".
READS = ("read", "r", "get")
WRITES = ("write", "w", "put")
ELLE = "elle-cli (https://github.com/ligurio/elle-cli)"
TRANSACTIONS = f"Transactions were checked key by key only. To check their atomicity and isolation, use {ELLE}."


class Part(NamedTuple):
    """An operation, or a part of a transaction."""

    f: Any
    key: Any
    value: Any


class JepsenExchange(NamedTuple):
    """A part's invocation, and its completion if the result is ok."""

    call: JepsenCall
    id: str | int
    request: Part
    response: Part | None


def read_jepsen(path: Path, initial_value: str | None = None) -> Histories:
    """Read the history. `initial_value` is in EDN. Raises SettingsError for operations that the lab cannot check."""
    try:
        calls = read_calls(path)
        exchanges = list(_exchanges(calls))
        translator = Translator(exchanges)
        operations = sorted(map(translator.operation, exchanges), key=lambda operation: operation.call)
        initial_value = translator.initial(initial_value)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise SettingsError(f"Cannot check {path.name}: {error}.") from None

    limit = TRANSACTIONS if any(isinstance(exchange.id, str) for exchange in exchanges) else ""
    return Histories(operations, limit=limit, model=translator.model, initial_value=initial_value, by_jepsen=True)


class Translator:
    """Maps a history's values to strings so that distinct values stay distinct: 4 is not "4", and :on is not "on"."""

    def __init__(self, exchanges: Sequence[JepsenExchange]) -> None:
        requests = [exchange.request for exchange in exchanges]
        read = [exchange.response.value for exchange in exchanges if exchange.response and exchange.request.f in READS]
        written = [part.value for part in requests if part.f not in READS]

        self._reads_lists = any(isinstance(value, list) for value in read)
        self.model: Model = "register"
        if any(part.f == "add" for part in requests):
            self.model = "set" if self._reads_lists else "counter"

        self._is_text = not self._reads_lists and _are_strings([*written, *read])
        self._has_text_keys = _are_strings(part.key for part in requests)
        self._writes_empty = "" in written

    def initial(self, edn: str | None) -> str | None:
        """The string for the initial value of the keys."""
        if edn is None or edn == ANY_VALUE:
            return edn
        try:
            (value,) = read_edn(edn)
            return self._read(value)
        except ValueError:
            raise ValueError(f"the initial value `{edn}` is not valid for a {self.model}") from None

    def operation(self, exchange: JepsenExchange) -> Operation:
        """Convert a Jepsen invocation and its completion to an operation in this project's format.

        Each part of a transaction may take effect at any point during the transaction. Raises ValueError.
        """
        call, name, request, response = exchange
        try:
            begun = begin(call.begin.process, name, self._invocation(request), call.begin.time)
            output = self._output(request, response) if response else UNSET
        except ValueError:
            shown = msgspec.json.encode((response or request).value, enc_hook=str).decode()
            raise ValueError(
                f"entry {call.number} is `{request.f} {shortened(shown)}`, but raftlab checks only read, write, "
                f"cas and append of single values, counters and sets. For other workloads, use {ELLE}"
            ) from None

        if not call.end or call.end.type == "info":
            return begun
        return msgspec.structs.replace(begun, return_=call.end.time, result=RESULTS[call.end.type], output=output)

    def _invocation(self, part: Part) -> Invocation:
        key = self.model if part.key is UNSET else _scalar(part.key, self._has_text_keys)
        match self.model, part.f, part.value:
            case (_, f, _) if f in READS:
                return Invocation("get", key)
            case ("counter", "add", amount):
                return Invocation("incr", key, int(_scalar(amount)))
            case ("set", "add", element):
                return Invocation("append", key, _element(element))
            case ("register", f, value) if f in WRITES:
                return Invocation("put", key, _scalar(value, self._is_text))
            case ("register", "append", value):
                return Invocation("append", key, value if self._is_text and value else f" {_scalar(value)}")
            case ("register", "cas", [expected, value]) if not isinstance(expected, list):
                return Invocation("cas", key, _scalar(value, self._is_text), self._read(expected))
        raise ValueError

    def _output(self, request: Part, response: Part) -> Output:
        if request.f not in READS:
            return True if request.f == "cas" else UNSET
        if response.key != request.key:
            raise ValueError
        is_missing = request.f == "get" and response.value == "" and not self._writes_empty
        return self._read(None if is_missing else response.value)

    def _read(self, value: Any) -> str | None:
        """Convert a key's value. A set becomes a JSON array, and a list the concatenation of its elements."""
        if self.model == "set":
            if not isinstance(value, list | None):
                raise ValueError
            return f"[{','.join(map(_element, value or ()))}]"
        if self.model == "counter":
            return str(int(_scalar(value or 0)))
        if isinstance(value, list):
            return "".join(f" {_scalar(element)}" for element in value) or None
        return None if value is None else _scalar(value, self._is_text)


def _are_strings(values: Iterable[Any]) -> bool:
    parts = (part for value in values for part in (value if isinstance(value, list) else [value]))
    return all(part is None or part is UNSET or type(part) is str for part in parts)


def _scalar(value: Any, is_text: bool = False) -> str:
    """Convert a single value. Strings are quoted unless the history contains only strings. Raises ValueError."""
    if not isinstance(value, str | int | float):
        raise ValueError
    if isinstance(value, Name):
        return value.written
    return str(value) if is_text else _element(value)


def _element(value: Any) -> str:
    """Encode the value as JSON. History converters sometimes write 3 as 3.0, and not consistently."""
    is_whole = isinstance(value, float) and value.is_integer()
    return msgspec.json.encode(int(value) if is_whole else value, enc_hook=lambda name: {"edn": name.written}).decode()


def _exchanges(calls: Sequence[JepsenCall]) -> Iterable[JepsenExchange]:
    # A set element can itself be a pair, so only the reads reveal whether the history has keys.
    has_adds = any(call.begin.f == "add" for call in calls)
    reads = [call for call in calls if has_adds and call.begin.f in READS]
    has_keys = any(_has_key(call.begin) for call in reads or calls)

    for call in calls:
        requests = _parts(call.begin, has_keys)
        responses = _parts(call.end, has_keys) if call.end and call.end.type == "ok" else [None] * len(requests)
        for number, (request, response) in enumerate(zip(requests, responses, strict=True)):
            name = f"{call.number}.{number}" if len(requests) > 1 else call.number
            yield JepsenExchange(call, name, request, response)


def _parts(entry: HistoryEntry, has_keys: bool) -> Sequence[Part]:
    if _is_transaction(entry):
        return [Part(*part) for part in entry.value]
    if has_keys and _is_pair(entry.value):
        return [Part(entry.f, *entry.value)]
    return [Part(entry.f, UNSET if entry.key is None else entry.key, entry.value)]


def _is_transaction(entry: HistoryEntry) -> bool:
    if not isinstance(entry.value, list) or (not entry.value and entry.f != "txn"):  # a read of an empty set
        return False
    return all(isinstance(part, list) and len(part) == len(Part._fields) and _is_name(part[0]) for part in entry.value)


def _is_name(value: Any) -> bool:
    return value in (*READS, *WRITES, "append", "cas")


def _has_key(entry: HistoryEntry) -> bool:
    """Whether the value is prefixed with a key, as in `jepsen.independent`. A cas's arguments are also a pair."""
    if _is_transaction(entry) or not _is_pair(entry.value):
        return False
    return entry.f != "cas" or _is_pair(entry.value[1])


def _is_pair(value: Any) -> bool:
    return isinstance(value, list) and len(value) == 2
