"""The replicated state machine: applies committed entries.

`interface.StateMachine` is the interface for your own service. `kv.KeyValueStore` is the service that the node runs.
`replica.Replica` adds client sessions, locks and the digest. `clock.ClusterClock` expires sessions and locks.
"""
