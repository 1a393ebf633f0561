    java.util.Set<String> votes = new java.util.HashSet<>();
    Map<String, Integer> nextIndex = new java.util.HashMap<>();
    Map<String, Integer> matchIndex = new java.util.HashMap<>();

    void start() {
        restartTimer();
    }

    void restartTimer() {
        setTimer(random(0.25, 0.5));
    }

    void onTimer() {
        if (role.equals("leader")) {
            sendToAll();
            return;
        }
        restartTimer();
        role = "candidate";
        currentTerm++;
        votedFor = me;
        votes.clear();
        votes.add(me);
        save();
        for (String peer : peers) {
            send(peer, new RequestVote(currentTerm, last().index(), last().term()));
        }
    }

    void onMessage(String sender, Message message) {
        if (message.term() > currentTerm) {
            currentTerm = message.term();
            votedFor = "";
            save();
            follow();
        }
        if (message instanceof RequestVote request) {
            boolean upToDate = request.lastLogTerm() > last().term()
                    || request.lastLogTerm() == last().term() && request.lastLogIndex() >= last().index();
            boolean free = votedFor.isEmpty() || votedFor.equals(sender);
            boolean granted = request.term() == currentTerm && free && upToDate;
            if (granted) {
                votedFor = sender;
                save();
                restartTimer();
            }
            send(sender, new VoteReply(currentTerm, granted));
        } else if (message instanceof VoteReply reply) {
            if (role.equals("candidate") && reply.term() == currentTerm && reply.voteGranted()) {
                votes.add(sender);
                if (isMajority(votes.size())) {
                    role = "leader";
                    matchIndex.clear();
                    peers.forEach(peer -> nextIndex.put(peer, last().index() + 1));
                    onCommand("");
                }
            }
        } else if (message instanceof AppendEntries request) {
            onAppendEntries(sender, request);
        } else if (message instanceof AppendReply reply && role.equals("leader") && reply.term() == currentTerm) {
            if (reply.success()) {
                int match = Math.max(matchIndex.getOrDefault(sender, 0), reply.matchIndex());
                matchIndex.put(sender, match);
                nextIndex.put(sender, match + 1);
                commit();
            } else if (reply.matchIndex() + 1 < nextIndex.get(sender)) {
                nextIndex.put(sender, reply.matchIndex() + 1);
                sendEntries(sender);
            }
        }
    }

    void onAppendEntries(String leader, AppendEntries request) {
        if (request.term() < currentTerm) {
            send(leader, new AppendReply(currentTerm, false, 0));
            return;
        }
        follow();
        restartTimer();
        int match = Math.min(request.prevLogIndex(), last().index() + 1) - 1;
        boolean success = has(request.prevLogIndex(), request.prevLogTerm());
        if (success) {
            for (Entry entry : request.entries()) {
                if (!has(entry.index(), entry.term())) {
                    append(entry);
                }
            }
            match = request.prevLogIndex() + request.entries().size();
            commitIndex = Math.max(commitIndex, Math.min(request.leaderCommit(), match));
            save();
        }
        send(leader, new AppendReply(currentTerm, success, Math.max(0, match)));
    }

    boolean onCommand(Object command) {
        if (!role.equals("leader")) {
            return false;
        }
        append(new Entry(last().index() + 1, currentTerm, command));
        save();
        sendToAll();
        return true;
    }

    void follow() {
        if (role.equals("leader")) {
            restartTimer();
        }
        role = "follower";
    }

    Entry last() {
        return log.get(log.size() - 1);
    }

    boolean has(int index, int term) {
        return index < log.size() && log.get(index).term() == term;
    }

    boolean isMajority(long count) {
        return 2 * count > peers.size() + 1;
    }

    void sendToAll() {
        setTimer(0.075);
        peers.forEach(this::sendEntries);
    }

    void sendEntries(String peer) {
        int next = nextIndex.get(peer);
        Entry previous = log.get(next - 1);
        List<Entry> entries = List.copyOf(log.subList(next, log.size()));
        send(peer, new AppendEntries(currentTerm, previous.index(), previous.term(), entries, commitIndex));
    }

    void commit() {
        for (int index = last().index(); index > commitIndex; index--) {
            int wanted = index;
            long stored = matchIndex.values().stream().filter(match -> match >= wanted).count() + 1;
            if (log.get(index).term() == currentTerm && isMajority(stored)) {
                commitIndex = index;
            }
        }
    }
