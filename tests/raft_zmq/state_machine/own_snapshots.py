"""State machines with their own `snapshot` and `restore`. Each stores the operations that it has applied."""

import pickle
import sqlite3
import weakref
from concurrent.futures import ThreadPoolExecutor


class Pickled:
    def __init__(self):
        self.state = []

    def apply(self, operation):
        self.state.append(operation)
        return b""

    def query(self, query):
        return b"".join(self.state)

    def snapshot(self):
        return iter([pickle.dumps(self.state)])

    def restore(self, chunks):
        self.state = pickle.loads(b"".join(chunks))


class Typo(Pickled):
    def restore(self, chunks):
        self.state = []
        self.stat = pickle.loads(b"".join(chunks))


class Generator(Pickled):
    def snapshot(self):
        yield from self.state

    def restore(self, chunks):
        self.state = list(chunks)


class Pooled(Pickled):
    def __init__(self):
        super().__init__()
        self.pool = ThreadPoolExecutor(1)

    def snapshot(self):
        return self.pool.map(pickle.dumps, [list(self.state)])


class Database:
    def __init__(self, path=":memory:"):
        self.connection = sqlite3.connect(path, autocommit=True)
        weakref.finalize(self, self.connection.close)
        self.connection.executescript("drop table if exists operations; create table operations (data)")

    def apply(self, operation):
        self.connection.execute("insert into operations values (?)", [operation])
        return b""

    def query(self, query):
        return b"".join(self.snapshot())

    def snapshot(self):
        for (data,) in self.connection.execute("select data from operations"):
            yield data

    def restore(self, chunks):
        self.connection.execute("delete from operations")
        for chunk in chunks:
            self.apply(chunk)
