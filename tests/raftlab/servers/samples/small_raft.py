"""A key-value store with Raft, and a switch for each of eleven mistakes: small_raft.py NUMBER MISTAKE HOST:PORT…

Two switches are no mistakes: with status-200, it says in JSON whether an operation was done; with tells-address, the
nodes tell each other their own addresses, and use these.
"""

import contextlib
import http.client
import json
import os
import random
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

HEARTBEAT_S, ELECTION_S = 0.1, (0.6, 1.2)
BEGUN = 20  # entries in the log when clients work
# Of an operation. Clients that wait long for an isolated leader would not always write enough to show its mistake.
LIMITS_S = {"done-after-time-limit": 1.0, "nothing-after-time-limit": 1.0, "acknowledges-alone": 0.2}


class Raft:
    def __init__(self, number, mistake, peers):
        self.number, self.mistake, self.peers = number, mistake, peers
        self.changed = threading.Condition()
        self.term, self.vote, self.log = 0, None, []  # on disk; an entry is [term, key, value], a read has no value
        self.role, self.commit, self.applied, self.data, self.results = "follower", 0, 0, {}, {}
        self.heard_s, self.votes, self.next, self.match = time.monotonic(), set(), {}, {}
        if mistake != "forgets" and Path("disk").exists():
            for line in Path("disk").read_text(encoding="utf-8").splitlines():
                self.remember(*json.loads(line))
        self.disk = os.open("disk", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        threading.Thread(target=self.watch, daemon=True).start()
        for peer in set(range(len(peers))) - {number}:
            threading.Thread(target=self.talk, args=(peer,), daemon=True).start()

    def remember(self, term, vote, start, entries):
        self.term, self.vote, self.log[start:] = term, vote, entries

    def store(self, term, vote, start, entries=()):
        os.write(self.disk, json.dumps([term, vote, start, list(entries)]).encode() + b"\n")
        try:
            if self.mistake != "never-syncs":
                os.fsync(self.disk)
        except OSError:
            if self.mistake != "ignores-failed-syncs":
                raise
        self.remember(term, vote, start, entries)

    def follow(self, term):
        if term > self.term:
            self.store(term, None, len(self.log))
        self.role = "follower"
        self.changed.notify_all()

    def last(self):
        return [self.log[-1][0] if self.log else 0, len(self.log)]

    def execute(self, key, value):
        """Returns a status and a text; 421 means that another node must do it."""
        with self.changed:
            if self.mistake == "stale-reads" and value is None:
                return 200, self.data.get(key)
            if self.role != "leader":
                return 421, None
            term, index = self.term, len(self.log) + 1
            self.store(term, self.vote, index - 1, [[term, key, value]])
            self.changed.notify_all()
            if self.mistake == "acknowledges-alone" and value is not None:
                return 200, None
            self.changed.wait_for(
                lambda: self.applied >= index or self.role != "leader", LIMITS_S.get(self.mistake, 10)
            )
            if self.applied < index or self.log[index - 1][0] != term:
                answered = "nothing-after-time-limit" if value is None else "done-after-time-limit"
                return (200 if self.mistake == answered else 503), None
            return 200, self.results[0 if self.mistake == "mixed-answers" else index]

    def on_vote(self, term, candidate, last):
        splits = self.mistake == "votes-twice" and len(self.log) > BEGUN
        if term > self.term:
            self.follow(term)
            if splits and self.number < 3:  # with three leaders, each one still has a majority
                self.run_for_leader(term)
        is_free = self.vote in (None, candidate) and last >= self.last()
        granted = term == self.term and (is_free or (splits and candidate < 3))
        if granted:
            self.store(term, candidate, len(self.log))
            self.heard_s = time.monotonic()
        return {"term": self.term, "ok": granted}

    def on_append(self, term, start, before, entries, commit):
        goes_on = self.mistake == "votes-twice" and self.role == "candidate" and self.number < 3  # it also wins
        if term < self.term or (term == self.term and (self.role == "leader" or goes_on)):
            return {"term": self.term, "ok": False, "end": start}
        self.follow(term)
        self.heard_s = time.monotonic()
        if start > len(self.log) or (start and self.log[start - 1][0] != before):
            return {"term": term, "ok": False, "end": min(len(self.log), start - 1)}
        if [entry[0] for entry in self.log[start : start + len(entries)]] != [entry[0] for entry in entries]:
            self.store(term, self.vote, start, entries)
        self.apply(min(commit, start + len(entries)))
        return {"term": term, "ok": True, "end": start + len(entries)}

    def on_address(self):
        return self.peers[self.number]

    def apply(self, commit):
        for index in range(self.applied + 1, commit + 1):
            _, key, value = self.log[index - 1]
            if value is not None:
                self.data[key] = value
            self.results[index] = self.results[0] = None if value is not None else self.data.get(key)
        self.applied = max(self.applied, commit)
        self.changed.notify_all()

    def watch(self):
        """Start an election when no leader is heard."""
        limit_s, woke_s = random.uniform(*ELECTION_S), time.monotonic()
        while True:
            time.sleep(0.02)
            with self.changed:
                while self.mistake == "hangs-after-pause" and time.monotonic() - woke_s > 1.0:
                    time.sleep(1.0)
                woke_s = time.monotonic()
                if self.role != "leader" and woke_s - self.heard_s > limit_s:
                    limit_s = random.uniform(*ELECTION_S)
                    self.run_for_leader(self.term + 1)

    def run_for_leader(self, term):
        self.store(term, self.number, len(self.log))
        self.role, self.votes, self.heard_s = "candidate", {self.number}, time.monotonic()
        print(f"candidate of term {term}", flush=True)
        self.changed.notify_all()

    def lead(self):
        if self.mistake == "loses-newest":
            self.store(self.term, self.vote, max(0, len(self.log) - 60))
            self.applied, self.data = 0, {}
        self.role = "leader"
        self.next, self.match = dict.fromkeys(range(len(self.peers)), len(self.log)), {}
        self.store(self.term, self.vote, len(self.log), [[self.term, "", None]])
        print(f"leader of term {self.term}", flush=True)
        self.changed.notify_all()

    def address_of(self, peer):
        """The address in the command; with tells-address, the one that the node itself names."""
        while self.mistake == "tells-address":
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection = http.client.HTTPConnection(self.peers[peer], timeout=0.5)
                connection.request("POST", "/address", "[]")
                return json.loads(connection.getresponse().read())
            time.sleep(0.02)
        return self.peers[peer]

    def talk(self, peer):
        """Ask one node for its vote, or send it entries."""
        connection = http.client.HTTPConnection(self.address_of(peer), timeout=0.5)
        while True:
            with self.changed:
                self.changed.wait_for(lambda: self.role == "leader" and self.next[peer] < len(self.log), HEARTBEAT_S)
                term, role, start = self.term, self.role, self.next.get(peer, 0)
                if role == "follower":
                    continue
                before = self.log[start - 1][0] if start else 0
                append = [term, start, before, self.log[start : start + 200], self.commit]
                body = json.dumps([term, self.number, self.last()] if role == "candidate" else append)
            try:
                connection.request("POST", "/vote" if role == "candidate" else "/append", body)
                reply = json.loads(connection.getresponse().read())
            except (OSError, http.client.HTTPException, ValueError):
                connection.close()
                time.sleep(0.02)
                continue
            with self.changed:
                if reply["term"] > self.term:
                    self.follow(reply["term"])
                elif (term, role) == (self.term, self.role):
                    self.count(peer, reply)
            if not reply["ok"]:
                time.sleep(0.02)  # another leader of the same term rejects everything

    def count(self, peer, reply):
        majority = len(self.peers) // 2 + 1
        if self.role == "candidate":
            self.votes |= {peer} if reply["ok"] else set()
            if len(self.votes) >= majority:
                self.lead()
            return
        self.next[peer] = reply["end"]
        if reply["ok"]:
            self.match[peer] = reply["end"]
            stored = sorted([len(self.log), *self.match.values()], reverse=True)
            if len(stored) >= majority and self.log[stored[majority - 1] - 1][0] == self.term:
                self.commit = stored[majority - 1]
                self.apply(self.commit)


class Handler(BaseHTTPRequestHandler):
    protocol_version, wbufsize, disable_nagle_algorithm = "HTTP/1.1", -1, True

    def do_GET(self):
        self.tell(*raft.execute(self.path, None))

    def do_PUT(self):
        self.tell(*raft.execute(self.path, self.body()))

    def tell(self, status, text):
        if raft.mistake == "status-200":
            error = {200: None, 421: "not leader", 503: "timeout"}[status]
            status, text = 200, json.dumps({"ok": error is None, "error": error, "value": text})
        self.answer(status, text)

    def do_POST(self):
        message = json.loads(self.body())
        with raft.changed:
            reply = {"/vote": raft.on_vote, "/append": raft.on_append, "/address": raft.on_address}[self.path](*message)
        self.answer(200, json.dumps(reply))

    def body(self):
        return self.rfile.read(int(self.headers["Content-Length"])).decode()

    def answer(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text or "")))
        self.end_headers()
        self.wfile.write((text or "").encode())

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    raft = Raft(int(sys.argv[1]), sys.argv[2], sys.argv[3:])
    host, port = raft.peers[raft.number].split(":")
    ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
