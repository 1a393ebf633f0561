  votes = new Set<string>();
  nextIndex = new Map<string, number>();
  matchIndex = new Map<string, number>();

  start(): void {
    this.restartTimer();
  }

  restartTimer(): void {
    this.setTimer(this.random(0.25, 0.5));
  }

  onTimer(): void {
    if (this.role === "leader") return this.sendToAll();
    this.restartTimer();
    this.role = "candidate";
    this.current_term++;
    this.voted_for = this.me;
    this.votes = new Set([this.me]);
    this.save();
    const { index, term } = this.last();
    const request = { term: this.current_term, last_log_index: index, last_log_term: term };
    for (const peer of this.peers) this.send(peer, { type: "RequestVote", ...request });
  }

  onMessage(sender: string, message: Message): void {
    if (message.term > this.current_term) {
      this.current_term = message.term;
      this.voted_for = "";
      this.save();
      this.follow();
    }
    const term = this.current_term;
    switch (message.type) {
      case "RequestVote": {
        const last = this.last();
        const newer = message.last_log_term - last.term || message.last_log_index - last.index;
        const granted = message.term === term && ["", sender].includes(this.voted_for) && newer >= 0;
        if (granted) {
          this.voted_for = sender;
          this.save();
          this.restartTimer();
        }
        return this.send(sender, { type: "VoteReply", term, vote_granted: granted });
      }
      case "VoteReply":
        if (this.role !== "candidate" || message.term < term || !message.vote_granted) return;
        this.votes.add(sender);
        if (this.isMajority(this.votes.size)) {
          this.role = "leader";
          this.nextIndex = new Map(this.peers.map((peer) => [peer, this.last().index + 1]));
          this.matchIndex = new Map();
          this.onCommand("");
        }
        return;
      case "AppendEntries": {
        if (message.term < term) {
          return this.send(sender, { type: "AppendReply", term, success: false, match_index: 0 });
        }
        this.follow();
        this.restartTimer();
        const success = this.log[message.prev_log_index]?.term === message.prev_log_term;
        let match = Math.min(message.prev_log_index, this.last().index + 1) - 1;
        if (success) {
          for (const entry of message.entries) {
            if (this.log[entry.index]?.term !== entry.term) this.append(entry);
          }
          match = message.prev_log_index + message.entries.length;
          this.commit_index = Math.max(this.commit_index, Math.min(message.leader_commit, match));
          this.save();
        }
        return this.send(sender, { type: "AppendReply", term, success, match_index: Math.max(0, match) });
      }
      case "AppendReply":
        if (this.role !== "leader" || message.term < term) return;
        if (message.success) {
          const match = Math.max(this.matchIndex.get(sender) ?? 0, message.match_index);
          this.matchIndex.set(sender, match);
          this.nextIndex.set(sender, match + 1);
          this.commit();
        } else if (message.match_index + 1 < this.nextIndex.get(sender)!) {
          this.nextIndex.set(sender, message.match_index + 1);
          this.sendEntries(sender);
        }
    }
  }

  onCommand(command: unknown): boolean {
    if (this.role !== "leader") return false;
    this.append({ index: this.last().index + 1, term: this.current_term, command });
    this.save();
    this.sendToAll();
    return true;
  }

  follow(): void {
    if (this.role === "leader") this.restartTimer();
    this.role = "follower";
  }

  last(): Entry {
    return this.log[this.log.length - 1];
  }

  isMajority(count: number): boolean {
    return 2 * count > this.peers.length + 1;
  }

  sendToAll(): void {
    this.setTimer(0.075);
    for (const peer of this.peers) this.sendEntries(peer);
  }

  sendEntries(peer: string): void {
    const previous = this.log[this.nextIndex.get(peer)! - 1];
    this.send(peer, {
      type: "AppendEntries",
      term: this.current_term,
      prev_log_index: previous.index,
      prev_log_term: previous.term,
      entries: this.log.slice(previous.index + 1),
      leader_commit: this.commit_index,
    });
  }

  commit(): void {
    for (let index = this.last().index; index > this.commit_index; index--) {
      const stored = [...this.matchIndex.values()].filter((match) => match >= index).length + 1;
      if (this.log[index].term === this.current_term && this.isMajority(stored)) this.commit_index = index;
    }
  }
