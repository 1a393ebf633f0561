"""The Raft state machine, without I/O: time, randomness and messages are inputs.

The caller (a node or the simulator) repeats these steps:

1. Call `raft.step(now_s, input)` for each message, command or tick that has arrived. They share one sync.
2. Call `ready = raft.ready()`, which returns the work to do.
3. Send `ready.messages`. The leader may send entries before it has synced them (thesis 10.2.1).
4. Write `ready.hard_state` and `ready.entries` (replacing the log from entries[0].index on, or the whole log if
   `ready.reset_log_to` is set), and sync once. If the sync fails, stop the node.
5. Send `ready.messages_after_sync`. Votes and append replies must not be sent before the sync (Figure 2).
6. Apply `ready.committed` in order. Then respond to the clients waiting for these entries, and to the reads in
   `ready.reads` whose index is applied.
7. Call `raft.advance()`. From now on the leader counts its own copy. Step a Tick no later than `raft.wake_at_s()`.
8. Write `ready.snapshot_chunks` to a temporary file. After the chunk with `done`, check, sync and rename the file,
   restore the state machine from it, and step `SnapshotInstalled` or `SnapshotFailed`. Rounds may continue meanwhile.

A leader's caller also limits its proposals by `ready.full_memory` (backpressure.py). If it keeps compacted entries on
disk for followers that lag (`LogKept`), it answers `ready.log_reads` with `EntriesRead`.

The same inputs to Raft(config, uniform=rng.uniform, …) always give the same outputs.
"""
