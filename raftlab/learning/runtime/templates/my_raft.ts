// My Raft. Keep Figure 2 of the paper handy: https://raft.github.io/raft.pdf
//
// Add one rule at a time, and test it with: raftlab grade my_raft.ts
import { createInterface } from "node:readline";

/** A log entry (section 5.3). Treat its command as opaque. An entry whose command is null is a no-op. */
type Entry = { index: number; term: number; command?: unknown };

/** The requests and replies of Figure 2. match_index is the last index at which the logs match. */
type Message =
  | { type: "RequestVote"; term: number; last_log_index: number; last_log_term: number }
  | { type: "VoteReply"; term: number; vote_granted: boolean }
  | {
      type: "AppendEntries";
      term: number;
      prev_log_index: number;
      prev_log_term: number;
      entries: Entry[];
      leader_commit: number;
    }
  | { type: "AppendReply"; term: number; success: boolean; match_index: number };

/** One server in the cluster. The scenarios read the fields, so do not rename them. */
class MyRaft {
  me = ""; // this server's name
  peers: string[] = []; // the names of the other servers
  role: "follower" | "candidate" | "leader" = "follower";

  // Figure 2, persistent state on all servers
  current_term = 0;
  voted_for = ""; // "" if no vote has been cast
  log: Entry[] = []; // log[0] is a sentinel that precedes the first entry

  // Figure 2, volatile state on all servers. The node applies the entries up to commit_index.
  commit_index = 0;

  /** Called once at startup, after the persisted state has been loaded. */
  start(): void {}

  /** Called when the timer set by setTimer expires (Figure 2, Rules for Servers; section 5.2). */
  onTimer(): void {}

  /** Handle a message from another server. */
  onMessage(sender: string, message: Message): void {
    switch (message.type) {
      case "RequestVote": // Figure 2, RequestVote RPC, receiver. Reply with VoteReply (sections 5.2, 5.4.1).
        break;
      case "VoteReply": // Figure 2, Rules for Servers, Candidates (section 5.2).
        break;
      case "AppendEntries": // Figure 2, AppendEntries RPC, receiver. Reply with AppendReply (section 5.3).
        break;
      case "AppendReply": // Figure 2, Rules for Servers, Leaders (sections 5.3, 5.4.2).
        break;
    }
  }

  /** Handle a client command. Return false if this server is not the leader (section 5.3). */
  onCommand(command: unknown): boolean {
    return false;
  }

  // -- What the node does for you

  /** Send a message without blocking, so it needs no await. The message may be lost, delayed or duplicated. */
  send(to: string, message: Message): void {
    this.act({ type: "send", to, message: structuredClone(message) });
  }

  /** Call onTimer after this delay. There is only one timer, so each call resets it. */
  setTimer(seconds: number): void {
    this.act({ type: "timer", seconds });
  }

  /** A random number between low and high, constant within an event. Use no other source of randomness. */
  random(low: number, high: number): number {
    return low + this.drawn * (high - low);
  }

  /** Write current_term, voted_for and the log to disk. Required from lesson 3 on. */
  save(): void {
    this.act({ type: "save" });
  }

  /** Add an entry to the log, replacing any at or after its index. The node does not see other log changes. */
  append(entry: Entry): void {
    this.log.splice(entry.index - this.log[0].index, this.log.length, entry);
    this.added = this.added.filter((earlier) => earlier.index < entry.index);
    this.added.push(entry);
  }

  // -- JSON lines: one response for each event from the node

  drawn = 0;
  added: Entry[] = [];
  actions: object[] = [];
  isInEvent = false;

  act(action: object): void {
    if (!this.isInEvent) throw new Error("do not defer calls: send does not block, and setTimer replaces setTimeout");
    this.actions.push(action);
  }

  respond(event: any): object {
    this.isInEvent = true;
    this.drawn = event.random ?? 0;
    this.added = [];
    this.actions = [];
    let accepted = true;
    if (event.type === "start") {
      const { me, peers, current_term, voted_for, log } = event;
      Object.assign(this, { me, peers, current_term, log });
      if (voted_for) this.voted_for = voted_for;
      this.start();
    } else if (event.type === "timer") this.onTimer();
    else if (event.type === "message") this.onMessage(event.sender, event.message);
    else if (event.type === "command") accepted = this.onCommand(event.command);
    this.isInEvent = false;
    const { role, current_term, voted_for, commit_index, peers, added, actions } = this;
    return { role, current_term, voted_for, commit_index, peers, append: added, accepted, actions };
  }
}

const writeResponse = process.stdout.write.bind(process.stdout);
process.stdout.write = process.stderr.write.bind(process.stderr); // keeps what you print out of the responses

const decodeNoOp = (key: string, value: unknown) => (key === "command" && value === "" ? null : value);

function refuseNaN(key: string, value: unknown): unknown {
  if (Number.isNaN(value)) throw new Error(`${key} is NaN: look for a misspelled field, because no types are checked`);
  return value;
}

const raft = new MyRaft();
for await (const line of createInterface({ input: process.stdin })) {
  const response = JSON.stringify(raft.respond(JSON.parse(line, decodeNoOp)), refuseNaN);
  await new Promise((resolve) => setImmediate(resolve)); // so that an error in a promise is reported with its event
  writeResponse(response + "\n");
}
