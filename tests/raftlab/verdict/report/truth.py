"""Record what simulated nodes really held, and list what a story draws or says against it."""

import re
from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from typing import NamedTuple

from raft_zmq.core.log import RaftLog
from raft_zmq.core.raft import Raft
from raftlab.simulation.core.server import Server
from raftlab.simulation.core.trace import BEGIN_S
from raftlab.simulation.nodes.node import SimulatedNode
from raftlab.verdict.times import to_unix_s

ROUNDING_S = 2e-6  # of a timestamp
BAR_ROUNDING = 0.04  # in percent of a picture
POINTS_PER_BAR = 9


class Frame(NamedTuple):
    """A node's state from `at_s`. The entries before `first_index` are in its snapshot."""

    at_s: float
    role: str = "down"
    term: int = 0
    first_index: int = 1
    entries: tuple = ()
    commit_index: int = 0  # the highest so far, because a restart does not undo a commit


class Truth:
    """Watches the cores of either simulator, and reads none of their events. `now_s` returns the simulated time."""

    def __init__(self, monkeypatch, now_s):
        self.unsafe_deletions_s = []
        self.leaders = defaultdict(set)  # by term
        self.leaders_commits = set()  # a leader's commit index before and after each step
        self._commit_indexes = {}
        self._now_s = now_s
        self._frames = defaultdict(lambda: [Frame(-1.0)])
        self._synced = defaultdict(lambda: [(-1.0, 0)])  # when each frame had reached the disk, and its position
        self._committed_terms = {}
        self._cores = {}

        _after(monkeypatch, Raft, "__init__", self._started)
        _after(monkeypatch, Raft, "ready", self._changed)
        _after(monkeypatch, Raft, "advance", lambda core: self._settle(_name(core)))
        _after(monkeypatch, Server, "crash", lambda server: self._ended(server.node_id))
        _after(monkeypatch, SimulatedNode, "_end", lambda node: self._ended(node.name))
        _after(monkeypatch, Server, "replace_disk", lambda server: self._wiped(server.node_id))
        self._watch_deletions(monkeypatch)

    def frames_at(self, node, at_s, slack_s=ROUNDING_S):
        """During a sync, the state on the disk and the state in memory are both true."""
        frames, synced = self._frames[node], self._synced[node]
        _, first = synced[bisect_left(synced, (at_s - slack_s,)) - 1]
        return frames[first : bisect_right(frames, at_s + slack_s, key=lambda frame: frame.at_s)]

    def term_at(self, frame, index):
        if index < frame.first_index:
            return self._committed_terms[index]
        position = index - frame.first_index
        return frame.entries[position].term if position < len(frame.entries) else None

    def _started(self, core):
        self._cores[_name(core)] = core
        self._changed(core)
        self._settle(_name(core))

    def _changed(self, core):
        status, log = core.status(), core.log
        frames = self._frames[_name(core)]
        for index in range(max(frames[-1].commit_index + 1, log.first_index), status.commit_index + 1):
            self._committed_terms.setdefault(index, log.term_at(index))

        if status.role.value == "leader":
            self.leaders[status.term].add(_name(core))
            self.leaders_commits.add((self._commit_indexes.get(_name(core), 0), status.commit_index))
        self._commit_indexes[_name(core)] = status.commit_index

        entries = tuple(log.entries(log.first_index, log.last_index))
        commit_index = max(frames[-1].commit_index, status.commit_index)
        frames.append(Frame(self._now_s(), status.role.value, status.term, log.first_index, entries, commit_index))

    def _settle(self, node):
        self._synced[node].append((self._now_s(), len(self._frames[node]) - 1))

    def _ended(self, node):
        """The disk may or may not have the last write."""
        frames, now_s = self._frames[node], self._now_s()
        possible = self.frames_at(node, now_s)
        self._synced[node].append((now_s, len(frames)))
        frames += [frame._replace(at_s=now_s, role="down") for frame in possible]

    def _wiped(self, node):
        if node in self._cores:
            self._frames[node].append(Frame(self._now_s()))
            self._settle(node)

    def _watch_deletions(self, monkeypatch):
        truncate = RaftLog.truncate

        def watched(log, first):
            [core] = [core for core in self._cores.values() if core.log is log]
            self._changed(core)  # it may have appended the entries in this very round
            if first <= log.last_index and log.term_at(first) in self._terms_to_keep(core.status().term, first):
                self.unsafe_deletions_s.append(self._now_s())
            truncate(log, first)

        monkeypatch.setattr(RaftLog, "truncate", watched)

    def leader_term_at(self, at_s):
        """The highest term that has had a leader by this time."""
        frames = (frame for frames in self._frames.values() for frame in frames if frame.at_s <= at_s)
        return max((frame.term for frame in frames if frame.role == "leader"), default=0)

    def _terms_to_keep(self, term, index):
        """A node must keep an entry that is committed, or that its leader has and may have counted."""
        latest = (frames[-1] for frames in self._frames.values())
        leaders = (frame for frame in latest if (frame.role, frame.term) == ("leader", term))
        return {self._committed_terms.get(index), *(self.term_at(frame, index) for frame in leaders)}


def _name(core):
    return core.state.config.node_id


def _after(monkeypatch, owner, name, observe):
    original = getattr(owner, name)

    def observed(self, *arguments, **named):
        result = original(self, *arguments, **named)
        observe(self)
        return result

    monkeypatch.setattr(owner, name, observed)


def _time_s(label, zero_s):
    if label.endswith(" s"):
        return zero_s + float(label.removesuffix(" s"))
    return to_unix_s(f"1970-01-01T{label}Z")  # a simulation begins at midnight


class Audit:
    """Compares stories with the truth. `kill_s` is how long the lab takes to kill a node."""

    def __init__(self, truth, kill_s=ROUNDING_S):
        self.errors = []
        self.compared = Counter()
        self._truth = truth
        self._kill_s = kill_s

    def read(self, story, timeline, axis_begin_s):
        if not story.period:
            return

        zero_s = axis_begin_s - BEGIN_S
        begin_s, end_s = (zero_s + at for at in story.period)
        self._read_picture(story.picture, zero_s + timeline.zero, zero_s + timeline.end)
        for table in story.logs:
            self.read_table(table)
        self.read_sentences(story.outcome, begin_s, end_s)

    def read_sentences(self, text, begin_s, end_s):
        truth = self._truth
        if any(begin_s <= at_s <= end_s + ROUNDING_S for at_s in truth.unsafe_deletions_s):
            self._expect("unsafe deletion", not re.search(r"(?<!not )\bsafe\b", text), text)

        for node, term in re.findall(r"(n\d+)(?: heard from no leader, and|, which)? won term (\d+)", text):
            self._expect("winner", node in truth.leaders[int(term)], text)
        for term in re.findall(r"term (\d+), so nobody won", text):
            self._expect("winner", not truth.leaders[int(term)], text)
        for node, term in re.findall(r"(n\d+) remained the leader of term (\d+)", text):
            states = {(frame.role, frame.term) for frame in truth.frames_at(node, end_s, self._kill_s)}
            self._expect("same leader", ("leader", int(term)) in states, text)
        for first, own in re.findall(r"committed entr\w+ (\d+)[ to\d]* only together with entry (\d+)", text):
            is_one_step = any(old < int(first) and int(own) <= new for old, new in truth.leaders_commits)
            self._expect("inherited", is_one_step, text)

    def read_table(self, table):
        for row in table.rows:
            if not row.ts:  # the simulator has saved the log itself
                continue

            at_s = to_unix_s(row.ts) - BEGIN_S
            role, term = re.match(r"([\w-]+)(?:, term (\d+))?", row.state).groups("0")
            self._read_role(row.node, at_s, role.replace("-", "_"), int(term))
            for column, cell in zip(table.columns, row.cells, strict=True):
                for index in column:
                    self._read_cell(row.node, at_s, index, cell)

    def _read_cell(self, node, at_s, index, cell):
        kind = "deleted cell" if cell and cell.is_deleted else "cell"
        if cell and cell.term is None:
            self.compared[f"unknown {kind}"] += 1
            return

        frames = self._truth.frames_at(node, at_s)
        terms = {self._truth.term_at(frame, index) for frame in frames}
        where = f"entry {index} of {node} at {at_s:.6f} s"
        self._expect(kind, (cell and cell.term) in terms, f"{where} is drawn as {cell}, but had term {terms}")
        if cell and cell.is_committed:
            self._expect("commit", any(index <= frame.commit_index for frame in frames), where)

    def _read_picture(self, picture, zero_s, run_end_s):
        """Takes the times from the axis, as a reader does."""
        first, *_, last = picture.ticks
        first_s, last_s = (_time_s(tick.text, zero_s) for tick in (first, last))
        percent_s = (last_s - first_s) / (last.left - first.left)

        bars = ((row.node, bar) for row in picture.rows for bar in row.bars if bar.width > 2 * BAR_ROUNDING)
        for node, bar in bars:
            step = (bar.width - 2 * BAR_ROUNDING) / (POINTS_PER_BAR - 1)
            for point in range(POINTS_PER_BAR):
                at_s = first_s + (bar.left - first.left + BAR_ROUNDING + point * step) * percent_s
                if at_s <= run_end_s:
                    self._read_role(node, at_s, bar.kind, bar.term)

    def _read_role(self, node, at_s, role, term):
        if role == "unknown":
            self.compared["unknown role"] += 1
            return

        if role == "stale_leader":
            role = "leader"
            self._expect("role", self._truth.leader_term_at(at_s + ROUNDING_S) > term, f"{node} is not stale at {at_s}")

        is_down = role in ("down", "stopped")
        frames = self._truth.frames_at(node, at_s, self._kill_s if is_down else ROUNDING_S)
        true = {(frame.role, frame.term) for frame in frames}
        is_right = any(frame.role == "down" for frame in frames) if is_down else (role, term) in true
        self._expect("role", is_right, f"{node} at {at_s:.6f} s is drawn as {role} of term {term}, but was {true}")

    def _expect(self, kind, is_right, error):
        self.compared[kind] += 1
        if not is_right:
            self.errors.append(f"{kind}: {error}")
