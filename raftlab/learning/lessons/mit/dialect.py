"""Translate between Figure 2's messages and a solution's own RPC structs.

A short three-server run reveals which RPCs the solution has and how it fills them in. Scenarios that depend on anything
left ambiguous are skipped, because a request that the solution misinterprets would prove nothing.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from raftlab.base.texts import Text
from raftlab.learning import AppendEntries, Entry, RequestVote
from raftlab.learning.lessons.mit.simulation import AppliedCommand, Body, Called, GoSimulation, Replied, StateChanged
from raftlab.learning.runtime.failure import NoLogError, UnreadableError

OBSERVE_S = 10.0  # for an election and one command
SETTLE_S = 1.0  # after the command, until the followers know that it is committed
COMMAND = "first command"

# Patterns for lowercase field names, keyed by the name in Figure 2. The first match wins.
ROUTING = {"term": "^(cur(rent)?|leaders?|candidates?)?term$", "receiver": "^(to|target|receiver)(id)?$"}
VOTE_ARGS = ROUTING | {
    "lastLogIndex": "last.*(index|idx)",
    "lastLogTerm": "last.*term",
    "sender": "^cand|^(from|sender|id|me)$",
}
APPEND_ARGS = ROUTING | {
    "leaderCommit": "commit",
    "prevLogIndex": "^pre.*(index|idx)|index.*before",
    "prevLogTerm": "^pre.*term|term.*before",
    "entries": "entries|^logs?$|^entry$",
    "sender": "^leader(id|idx|index)?$|^(from|sender|id|me)$",
}
OUTCOME = ("grant|^voted?$", "^(is)?(succ|ok$|accept)", "^(err|status|result|code)$")
REPLY_TERM = re.compile("^(cur(rent)?|reply|follower)?term$")


class Exchange(NamedTuple):
    """One RPC from the observed run."""

    sender: int
    call: Called
    reply: Body


class Rpc:
    """One RPC of the solution. `granted` is an exchange with a positive reply."""

    def __init__(self, exchanges: Sequence[Exchange], granted: Exchange, patterns: Mapping[str, str]) -> None:
        self.method = granted.call.method
        self._args = granted.call.args
        self._granted = granted.reply
        self.fields: dict[str, str] = {}  # the solution's name, by Figure 2 name
        for field in self._args:
            name = next((name for name, pattern in patterns.items() if re.search(pattern, _plain(field))), "")
            if name:
                self.fields.setdefault(name, field)
        self._unfillable = [field for each in exchanges for field in self._unexplained(each)]

    def _unexplained(self, exchange: Exchange) -> Iterable[str]:
        """The fields that the lessons could not fill in."""
        args = exchange.call.args
        yield from self._unknown(args)
        for name, expected in (("sender", exchange.sender), ("receiver", exchange.call.to)):
            if name in self.fields and args[self.fields[name]] != expected:
                yield self.fields[name]

    def _unknown(self, args: Body) -> list[str]:
        """The fields in use that are not in Figure 2. Strings are assumed to be labels for debug logging."""
        others = {field: value for field, value in args.items() if field not in self.fields.values()}
        return [field for field, value in others.items() if value and not isinstance(value, str)]

    def args(self, sender: int, receiver: int, **values: object) -> Body:
        """Arguments with these values. A field may be missing if its value is zero, as in a part A solution."""
        if self._unfillable:
            problem = Text(t"The grader does not know how to fill in the {self._unfillable[0]} field of {self.method}.")
            raise UnreadableError(problem)
        for name, value in values.items():
            if value and name not in self.fields:
                raise _missing(self.method, name, UnreadableError if name == "term" else NoLogError)

        values |= {"sender": sender, "receiver": receiver}
        return self._args | {field: values[name] for name, field in self.fields.items()}

    def number(self, args: Body, name: str) -> int:
        """The value of this Figure 2 field in the arguments.

        A missing field counts as zero, unless an unknown one may hold its value.
        """
        if name not in self.fields and self._unknown(args):
            raise _missing(self.method, name)
        return int(args[self.fields[name]]) if name in self.fields else 0

    def outcome(self, reply: Body) -> tuple[int, bool]:
        """The term of a reply, and whether it is positive."""
        term = next((field for field in reply if REPLY_TERM.search(_plain(field))), "")
        outcome = next((field for pattern in OUTCOME for field in reply if re.search(pattern, _plain(field))), "")
        if not term or not outcome:
            raise _missing(self.method, "success/voteGranted" if term else "term")
        value = reply[outcome]
        return int(reply[term]), value if isinstance(value, bool) else value == self._granted[outcome]


class Dialect:
    """Translates between Figure 2's messages and a solution's RPCs, whose format it infers from an observed run.

    Raises UnreadableError unless the solution's first election and first command look like Figure 2.
    """

    def __init__(self, exchanges: Sequence[Exchange], leader: int, *, has_applied: bool = False) -> None:
        methods = list(dict.fromkeys(each.call.method for each in exchanges))
        if leader < 0:
            raise UnreadableError(Text("The solution does not elect a leader yet, so its RPCs are unknown."))
        if len(methods) != 2:
            problem = Text(t"Expected the two RPCs from Figure 2, but the servers call: {', '.join(methods)}.")
            raise UnreadableError(problem)

        vote_method, append_method = methods
        votes = [each for each in exchanges if each.call.method == vote_method]
        appends = [each for each in exchanges if each.call.method == append_method]
        carrying = next((each for each in appends if _entry_with_command(each.call.args)), appends[-1])
        self.vote = Rpc(votes, next(each for each in votes if each.sender == leader), VOTE_ARGS)
        self.append = Rpc(appends, carrying, APPEND_ARGS)
        self._entry = _entry_with_command(carrying.call.args)
        self._placeholder = self._placeholder_in(appends[-1].call.args)
        self.replicates = has_applied or bool(self._entry)  # a solution for part A does not

        # Scenarios count terms from 0, as the paper does. Some solutions start in term 1.
        first_election_term = min(self.vote.number(each.call.args, "term") for each in votes)
        self.first_term = max(0, first_election_term - 1)

        # An empty log ends with entry 0 of term 0 in the paper. Some solutions use -1 for either.
        empty = votes[0].call.args
        self._start = Entry(self.vote.number(empty, "lastLogIndex"), self.vote.number(empty, "lastLogTerm"))
        if self._start.index not in (0, -1):
            raise _unknown_numbering()

        self._entry_index = self._check_numbering(appends, carrying) if self._entry else 0
        self.has_no_op = self._entry_index == 2  # whether a new leader appends a no-op entry

    def _placeholder_in(self, heartbeat: Body) -> list[Body]:
        """The entries that only mark a heartbeat. All real entries of the observed run are from the leader's term."""
        entries = list(heartbeat.get(self.append.fields.get("entries", "")) or [])
        term = heartbeat.get(self.append.fields.get("term", ""))
        is_real = any(not isinstance(entry, dict) or entry.get(_term_field(entry)) == term for entry in entries)
        if is_real or _entry_with_command(heartbeat):
            return []

        commands = [entry.get(field) for entry in entries for field, value in self._entry.items() if value == COMMAND]
        if any(isinstance(command, int) for command in commands):  # it would arrive as a float64
            raise UnreadableError(Text("The grader cannot send heartbeats whose entry has a number as its command."))
        return entries

    def _check_numbering(self, appends: Sequence[Exchange], carrying: Exchange) -> int:
        """The index of the observed command. All fields must count entries in the same way."""
        if "entries" not in self.append.fields or not _term_field(self._entry):
            raise _missing(self.append.method, "entries")

        request = self._decode_append(carrying.call.args)
        position = self._entries(carrying.call.args).index(self._entry)
        index = request.entries[position].index

        terms = [request.prev_log_term, *(entry.term for entry in request.entries)]
        follows_no_op = index == 2 and terms[position] == request.term
        commits = {self._decode_append(each.call.args).leader_commit for each in appends}
        if not (index == 1 or follows_no_op) or min(commits) != 0 or max(commits) not in (0, index):
            raise _unknown_numbering()
        return index

    def _entries(self, args: Body) -> list[Body]:
        entries = list(args.get(self.append.fields.get("entries", "")) or [])
        return [] if entries == self._placeholder else entries

    def encode(self, message: RequestVote | AppendEntries, sender: int, receiver: int) -> tuple[str, Body]:
        """The method and the arguments of a request."""
        current_term = message.term + self.first_term
        if isinstance(message, RequestVote):
            index, term = self._encode_place(message.last_log_index, message.last_log_term)
            args = self.vote.args(sender, receiver, term=current_term, lastLogIndex=index, lastLogTerm=term)
            return self.vote.method, args
        index, term = self._encode_place(message.prev_log_index, message.prev_log_term)
        return self.append.method, self.append.args(
            sender,
            receiver,
            term=current_term,
            prevLogIndex=index,
            prevLogTerm=term,
            entries=[self._encode_entry(entry) for entry in message.entries] or self._placeholder,
            leaderCommit=message.leader_commit + self._start.index,
        )

    def _encode_place(self, index: int, term: int) -> tuple[int, int]:
        own_term = term + self.first_term if index else self._start.term
        return index + self._start.index, own_term

    def _encode_entry(self, entry: Entry) -> Body:
        if not self._entry:
            raise NoLogError(Text(t"Found no slice of log entries in the arguments of {self.append.method}."))

        encoded = self._entry | {_term_field(self._entry): entry.term + self.first_term}
        for field, observed in self._entry.items():
            if observed == COMMAND:
                encoded[field] = command_of(entry)
            elif re.search("index|idx", _plain(field)):  # as in the RPCs, or as on the apply channel
                is_as_in_rpcs = observed == self._entry_index + self._start.index
                encoded[field] = entry.index + (self._start.index if is_as_in_rpcs else 0)
        return encoded

    def decode(self, call: Called) -> RequestVote | AppendEntries | None:
        """Translate a call to RequestVote or AppendEntries.

        Returns None for any other RPC, which is assumed to be InstallSnapshot.
        """
        if call.method != self.vote.method:
            return self._decode_append(call.args) if call.method == self.append.method else None

        term = self.vote.number(call.args, "term")
        last_index = self.vote.number(call.args, "lastLogIndex")
        last_term = self.vote.number(call.args, "lastLogTerm")
        return RequestVote(self._decode_term(term), *self._decode_place(last_index, last_term))

    def _decode_append(self, args: Body) -> AppendEntries:
        term = self.append.number(args, "term")
        commit = self.append.number(args, "leaderCommit")
        own_index = self.append.number(args, "prevLogIndex")
        own_term = self.append.number(args, "prevLogTerm")
        previous, previous_term = self._decode_place(own_index, own_term)

        numbered = enumerate(self._entries(args), previous + 1)
        entries = tuple(Entry(index, self._decode_term(entry[_term_field(entry)]), b"x") for index, entry in numbered)
        return AppendEntries(self._decode_term(term), previous, previous_term, entries, commit - self._start.index)

    def _decode_place(self, index: int, term: int) -> tuple[int, int]:
        if index == self._start.index:
            return 0, 0
        return index - self._start.index, self._decode_term(term)

    def _decode_term(self, term: int) -> int:
        """Convert a solution's term to the scenarios' numbering. A field that the solution has not set remains 0."""
        return term - self.first_term if term else 0

    def outcome(self, method: str, reply: Body) -> tuple[int, bool]:
        rpc = self.vote if method == self.vote.method else self.append
        term, is_positive = rpc.outcome(reply)
        return self._decode_term(term), is_positive


def readdressed(args: Body, sender: int, receiver: int) -> Body:
    """Rewrite the sender and receiver fields in any RPC's arguments."""
    new = {APPEND_ARGS["sender"]: sender, APPEND_ARGS["receiver"]: receiver}
    return args | {field: new[pattern] for field in args for pattern in new if re.search(pattern, _plain(field))}


def command_of(entry: Entry) -> str:
    """A command that identifies its entry, so that it can be recognized on the apply channel and in the Persister."""
    return f"entry {entry.index} of term {entry.term};"


def index_of(command: str) -> int:
    """The inverse of `command_of`; 0 for an entry that the solution created itself."""
    found = re.fullmatch(r"entry (\d+) of term \d+;", command)
    return int(found[1]) if found else 0


def observe(simulation: GoSimulation) -> Dialect:
    """Deliver the RPCs of three servers until they have applied one command. Raises UnreadableError."""
    instances = [simulation.make(me, 3) for me in range(3)]
    handling: dict[int, list[tuple[int, Called]]] = {instance: [] for instance in instances}
    exchanges = []
    leader = -1
    end_s = OBSERVE_S
    has_applied = False

    while simulation.now_s < end_s:
        if simulation.events:
            simulation.run(0.001, until_event=False)
        else:
            simulation.run(end_s - simulation.now_s)

        for event in simulation.take():
            me = instances.index(event.instance)
            if isinstance(event, Called):
                handling[instances[event.to]].append((me, event))
                simulation.request(instances[event.to], event.method, event.args)
            elif isinstance(event, Replied):
                exchanges.append(Exchange(*handling[event.instance].pop(0), event.reply))
                simulation.reply(exchanges[-1].call, event.reply)
            elif isinstance(event, StateChanged) and event.is_leader and leader < 0:
                leader = me
                simulation.start(event.instance, COMMAND)
            elif isinstance(event, AppliedCommand):
                end_s = min(end_s, simulation.now_s + SETTLE_S)
                has_applied = True
    return Dialect(exchanges, leader, has_applied=has_applied)


def _plain(field: str) -> str:
    return field.lower().replace("_", "")


def _term_field(entry: Body) -> str:
    return next((field for field in entry if "term" in _plain(field)), "")


def _entry_with_command(args: Body) -> Body:
    entries = (entry for value in args.values() if isinstance(value, list) for entry in value)
    return next((entry for entry in entries if isinstance(entry, dict) and COMMAND in entry.values()), {})


def _missing(method: str, name: str, kind: type[UnreadableError] = UnreadableError) -> UnreadableError:
    return kind(Text(t"{method} has no field whose name resembles Figure 2's {name}."))


def _unknown_numbering() -> UnreadableError:
    return UnreadableError(Text("The grader cannot determine how the RPCs number log entries."))
