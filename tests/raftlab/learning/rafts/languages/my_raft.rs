    fn start(&mut self) {
        self.restart_timer();
    }

    fn restart_timer(&mut self) {
        self.node.set_timer(self.node.random(0.25, 0.5));
    }

    fn on_timer(&mut self) {
        if self.role == "leader" {
            return self.send_to_all();
        }
        self.restart_timer();
        self.role = "candidate";
        self.current_term += 1;
        self.voted_for = self.me.clone();
        self.votes = vec![self.me.clone()];
        self.node.save();
        for peer in &self.peers {
            let (last_log_index, last_log_term) = (self.last().index, self.last().term);
            self.node.send(peer, Message::RequestVote { term: self.current_term, last_log_index, last_log_term });
        }
    }

    fn on_message(&mut self, sender: &str, message: Message) {
        let (Message::RequestVote { term, .. }
        | Message::VoteReply { term, .. }
        | Message::AppendEntries { term, .. }
        | Message::AppendReply { term, .. }) = message;
        if term > self.current_term {
            self.current_term = term;
            self.voted_for.clear();
            self.node.save();
            self.follow();
        }
        let current = term == self.current_term;
        match message {
            Message::RequestVote { last_log_index, last_log_term, .. } => {
                let up_to_date = (last_log_term, last_log_index) >= (self.last().term, self.last().index);
                let vote_granted = current && ["", sender].contains(&self.voted_for.as_str()) && up_to_date;
                if vote_granted {
                    self.voted_for = sender.to_string();
                    self.node.save();
                    self.restart_timer();
                }
                self.node.send(sender, Message::VoteReply { term: self.current_term, vote_granted });
            }
            Message::VoteReply { vote_granted, .. } => {
                if self.role == "candidate" && current && vote_granted && !self.votes.iter().any(|vote| vote == sender) {
                    self.votes.push(sender.to_string());
                    if self.is_majority(self.votes.len()) {
                        self.role = "leader";
                        self.next_index = self.peers.iter().map(|peer| (peer.clone(), self.last().index + 1)).collect();
                        self.match_index.clear();
                        self.on_command("".into());
                    }
                }
            }
            Message::AppendEntries { prev_log_index, prev_log_term, entries, leader_commit, .. } => {
                let mut match_index = 0;
                if current {
                    self.follow();
                    self.restart_timer();
                    match_index = prev_log_index.min(self.last().index + 1).saturating_sub(1);
                }
                let success = current && self.has(prev_log_index, prev_log_term);
                if success {
                    match_index = prev_log_index + entries.len() as u64;
                    for entry in entries {
                        if !self.has(entry.index, entry.term) {
                            self.append(entry);
                        }
                    }
                    self.commit_index = self.commit_index.max(leader_commit.min(match_index));
                    self.node.save();
                }
                self.node.send(sender, Message::AppendReply { term: self.current_term, success, match_index });
            }
            Message::AppendReply { success, match_index, .. } => {
                if self.role != "leader" || !current {
                    return;
                }
                if success {
                    let known = self.match_index.entry(sender.to_string()).or_default();
                    *known = match_index.max(*known);
                    self.next_index.insert(sender.to_string(), *known + 1);
                    self.commit();
                } else if match_index + 1 < self.next_index[sender] {
                    self.next_index.insert(sender.to_string(), match_index + 1);
                    self.send_entries(sender);
                }
            }
        }
    }

    fn on_command(&mut self, command: Json) -> bool {
        if self.role != "leader" {
            return false;
        }
        self.append(Entry { index: self.last().index + 1, term: self.current_term, command });
        self.node.save();
        self.send_to_all();
        true
    }

    fn follow(&mut self) {
        if self.role == "leader" {
            self.restart_timer();
        }
        self.role = "follower";
    }

    fn last(&self) -> &Entry {
        &self.log[self.log.len() - 1]
    }

    fn has(&self, index: u64, term: u64) -> bool {
        self.log.get(index as usize).is_some_and(|entry| entry.term == term)
    }

    fn is_majority(&self, count: usize) -> bool {
        2 * count > self.peers.len() + 1
    }

    fn send_to_all(&mut self) {
        self.node.set_timer(0.075);
        for peer in self.peers.clone() {
            self.send_entries(&peer);
        }
    }

    fn send_entries(&mut self, peer: &str) {
        let next = self.next_index[peer] as usize;
        let previous = &self.log[next - 1];
        let request = Message::AppendEntries {
            term: self.current_term,
            prev_log_index: previous.index,
            prev_log_term: previous.term,
            entries: self.log[next..].to_vec(),
            leader_commit: self.commit_index,
        };
        self.node.send(peer, request);
    }

    fn commit(&mut self) {
        for index in (self.commit_index + 1..=self.last().index).rev() {
            let stored = self.match_index.values().filter(|&&known| known >= index).count() + 1;
            if self.log[index as usize].term == self.current_term && self.is_majority(stored) {
                self.commit_index = index;
                return;
            }
        }
    }
