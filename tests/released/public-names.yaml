# The public Python names, by module. A class includes its members, unless they start with an underscore.
#
# Add a name here when the manual, an example or a template starts to offer it. The next release copies it to
# offered-names.txt, and from then on it is permanent. That record also has names that only earlier releases offered.

# The client, and state machines
raft_zmq:
  - AsyncClient
  - AsyncWatch
  - Change
  - ClientConfig
  - CompactedError
  - Holder
  - Lock
  - LockBusyError
  - LockLostError
  - NotDoneError
  - NotLeaderError
  - OperationError
  - OutcomeUnknownError
  - PeerError
  - RaftClient
  - RaftLabError
  - RejectedError
  - SettingsError
  - StateMachine
  - StructMachine
  - Values
  - Watch
  - embedded_node
raft_zmq.client.config: [ClientConfig, Endpoint, load]
raft_zmq.errors:
  - InvariantError
  - LockBusyError
  - LockLostError
  - NotDoneError
  - NotLeaderError
  - OperationError
  - OutcomeUnknownError
  - PeerError
  - RaftLabError
  - RejectedError
  - SettingsError
  - StorageError
raft_zmq.state_machine.interface: [StateMachine]

# What the client's methods return or accept
raft_zmq.client.engine: [Engine]
raft_zmq.client.threads: [LockBlock]
raft_zmq.keys.pairs: [ClientKeys]
raft_zmq.local.embedded: [NodeSettings]
raft_zmq.wire.client_messages: [LogEntry, NodeStatus]

# Another Raft implementation in the nodes and the simulator
raft_zmq.core.interface: [Follower, LogView, RaftCore, RaftFactory, Role, Status, Uniform]

# Lessons
raftlab.learning:
  - AppendEntries
  - AppendReply
  - Configuration
  - Entry
  - LearnerRaft
  - Message
  - Node
  - RequestVote
  - VoteReply
raftlab.service_lesson: [Node, Request, Service]
