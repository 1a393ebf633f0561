// My Raft. Keep Figure 2 of the paper handy: https://raft.github.io/raft.pdf
//
// Add one rule at a time, and test it with: raftlab grade my_raft.rs
#![allow(dead_code, unused_imports, unused_variables)]
use std::io::{stdin, stdout, BufRead, Write};
use std::{eprint as print, eprintln as println}; // keeps what you print out of the responses

/// One server in the cluster. The scenarios read the fields up to commit_index. Initialize your own in main.
struct Raft {
    me: String,         // this server's name
    peers: Vec<String>, // the names of the other servers. Send in this order, because a HashMap's is random
    role: &'static str, // follower, candidate or leader

    // Figure 2, persistent state on all servers
    current_term: u64,
    voted_for: String, // "" if no vote has been cast
    log: Vec<Entry>,   // log[0] is a sentinel that precedes the first entry

    // Figure 2, volatile state on all servers. The node applies the entries up to commit_index.
    commit_index: u64,

    node: Node,
}

impl Raft {
    /// Called once at startup, after the persisted state has been loaded.
    fn start(&mut self) {}

    /// Called when the timer set by node.set_timer expires (Figure 2, Rules for Servers; section 5.2).
    fn on_timer(&mut self) {}

    /// Handle a message from another server.
    fn on_message(&mut self, sender: &str, message: Message) {
        match message {
            // Figure 2, RequestVote RPC, receiver. Reply with VoteReply (sections 5.2, 5.4.1).
            Message::RequestVote { term, last_log_index, last_log_term } => {}
            // Figure 2, Rules for Servers, Candidates (section 5.2).
            Message::VoteReply { term, vote_granted } => {}
            // Figure 2, AppendEntries RPC, receiver. Reply with AppendReply (section 5.3).
            Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit } => {}
            // Figure 2, Rules for Servers, Leaders (sections 5.3, 5.4.2).
            Message::AppendReply { term, success, match_index } => {}
        }
    }

    /// Handle a client command. Return false if this server is not the leader (section 5.3).
    fn on_command(&mut self, command: Json) -> bool {
        false
    }

    /// Add an entry to the log, replacing any entries at or after its index.
    /// Always change `log` through this method, or the node will not see the change.
    fn append(&mut self, entry: Entry) {
        self.log.truncate((entry.index - self.log[0].index) as usize);
        self.log.push(entry.clone());
        self.node.added.retain(|earlier| earlier.index < entry.index);
        self.node.added.push(entry);
    }
}

/// A log entry (section 5.3). Treat its command as opaque. An entry whose command is Json::Null is a no-op.
#[derive(Clone, Debug, Default, PartialEq)]
struct Entry {
    index: u64,
    term: u64,
    command: Json,
}

/// The requests and replies of Figure 2. match_index is the last index at which the logs match.
#[derive(Clone, Debug)]
enum Message {
    RequestVote { term: u64, last_log_index: u64, last_log_term: u64 },
    VoteReply { term: u64, vote_granted: bool },
    AppendEntries { term: u64, prev_log_index: u64, prev_log_term: u64, entries: Vec<Entry>, leader_commit: u64 },
    AppendReply { term: u64, success: bool, match_index: u64 },
}

impl Message {
    fn term(&self) -> u64 {
        match *self {
            Message::RequestVote { term, .. }
            | Message::VoteReply { term, .. }
            | Message::AppendEntries { term, .. }
            | Message::AppendReply { term, .. } => term,
        }
    }
}

/// The node methods that your server can call.
#[derive(Debug, Default)]
struct Node {
    drawn: f64,
    added: Vec<Entry>,
    actions: Vec<Json>,
}

impl Node {
    /// Send a message. It may be lost, delayed or duplicated.
    fn send(&mut self, to: &str, message: Message) {
        self.actions.push(map([("type", "send".into()), ("to", to.into()), ("message", encode(message))]));
    }

    /// Call on_timer after this delay. There is only one timer, so each call resets it.
    fn set_timer(&mut self, seconds: f64) {
        self.actions.push(map([("type", "timer".into()), ("seconds", Json::Number(seconds))]));
    }

    /// A random number between low and high, constant within an event. Use no other source of randomness.
    fn random(&self, low: f64, high: f64) -> f64 {
        low + self.drawn * (high - low)
    }

    /// Write current_term, voted_for and the log to disk. Required from lesson 3 on.
    fn save(&mut self) {
        self.actions.push(map([("type", "save".into())]));
    }
}

// -- JSON lines: one response for each event from the node ------------------------------------------------------------

fn main() {
    let mut raft = Raft {
        me: String::new(),
        peers: vec![],
        role: "follower",
        current_term: 0,
        voted_for: String::new(),
        log: vec![],
        commit_index: 0,
        node: Node::default(),
    };
    for line in stdin().lock().lines() {
        let event = Reader { text: line.unwrap().into_bytes(), at: 0 }.value();
        let response = respond(&mut raft, &event).to_string();
        writeln!(stdout(), "{response}").unwrap();
    }
}

fn respond(raft: &mut Raft, event: &Json) -> Json {
    raft.node = Node { drawn: event.get("random").number(), ..Node::default() };
    let mut accepted = true;
    match event.get("type").text().as_str() {
        "start" => {
            raft.me = event.get("me").text();
            raft.peers = event.get("peers").list().iter().map(Json::text).collect();
            raft.current_term = event.get("current_term").integer();
            raft.voted_for = event.get("voted_for").text();
            raft.log = entries(event.get("log"));
            raft.start();
        }
        "timer" => raft.on_timer(),
        "message" => raft.on_message(&event.get("sender").text(), decode(event.get("message"))),
        "command" => accepted = raft.on_command(event.get("command").clone()),
        _ => {}
    }
    map([
        ("role", raft.role.into()),
        ("current_term", raft.current_term.into()),
        ("voted_for", raft.voted_for.as_str().into()),
        ("commit_index", raft.commit_index.into()),
        ("peers", Json::List(raft.peers.iter().map(|peer| peer.as_str().into()).collect())),
        ("append", encode_entries(&raft.node.added)),
        ("accepted", Json::Bool(accepted)),
        ("actions", Json::List(std::mem::take(&mut raft.node.actions))),
    ])
}

fn decode(message: &Json) -> Message {
    let field = |name| message.get(name).integer();
    let term = field("term");
    match message.get("type").text().as_str() {
        "RequestVote" => {
            Message::RequestVote { term, last_log_index: field("last_log_index"), last_log_term: field("last_log_term") }
        }
        "VoteReply" => Message::VoteReply { term, vote_granted: message.get("vote_granted").truth() },
        "AppendEntries" => Message::AppendEntries {
            term,
            prev_log_index: field("prev_log_index"),
            prev_log_term: field("prev_log_term"),
            entries: entries(message.get("entries")),
            leader_commit: field("leader_commit"),
        },
        _ => Message::AppendReply { term, success: message.get("success").truth(), match_index: field("match_index") },
    }
}

fn encode(message: Message) -> Json {
    match message {
        Message::RequestVote { term, last_log_index, last_log_term } => map([
            ("type", "RequestVote".into()),
            ("term", term.into()),
            ("last_log_index", last_log_index.into()),
            ("last_log_term", last_log_term.into()),
        ]),
        Message::VoteReply { term, vote_granted } => {
            map([("type", "VoteReply".into()), ("term", term.into()), ("vote_granted", Json::Bool(vote_granted))])
        }
        Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit } => map([
            ("type", "AppendEntries".into()),
            ("term", term.into()),
            ("prev_log_index", prev_log_index.into()),
            ("prev_log_term", prev_log_term.into()),
            ("entries", encode_entries(&entries)),
            ("leader_commit", leader_commit.into()),
        ]),
        Message::AppendReply { term, success, match_index } => map([
            ("type", "AppendReply".into()),
            ("term", term.into()),
            ("success", Json::Bool(success)),
            ("match_index", match_index.into()),
        ]),
    }
}

fn entries(list: &Json) -> Vec<Entry> {
    let entry = |each: &Json| Entry {
        index: each.get("index").integer(),
        term: each.get("term").integer(),
        command: match each.get("command") {
            Json::Text(text) if text.is_empty() => Json::Null, // so that all copies of a no-op are equal
            command => command.clone(),
        },
    };
    list.list().iter().map(entry).collect()
}

fn encode_entries(entries: &[Entry]) -> Json {
    let encoded = |each: &Entry| {
        map([("index", each.index.into()), ("term", each.term.into()), ("command", each.command.clone())])
    };
    Json::List(entries.iter().map(encoded).collect())
}

/// A minimal JSON codec, because Rust's standard library does not include one.
#[derive(Clone, Debug, Default, PartialEq)]
enum Json {
    #[default]
    Null,
    Bool(bool),
    Number(f64),
    Text(String),
    List(Vec<Json>),
    Map(Vec<(String, Json)>),
}

fn map<const N: usize>(fields: [(&str, Json); N]) -> Json {
    Json::Map(fields.into_iter().map(|(name, value)| (name.to_string(), value)).collect())
}

impl Json {
    fn get(&self, name: &str) -> &Json {
        let Json::Map(fields) = self else { return &Json::Null };
        fields.iter().find(|(known, _)| known == name).map_or(&Json::Null, |(_, value)| value)
    }

    fn text(&self) -> String {
        if let Json::Text(text) = self { text.clone() } else { String::new() }
    }

    fn number(&self) -> f64 {
        if let Json::Number(number) = self { *number } else { 0.0 }
    }

    fn integer(&self) -> u64 {
        self.number() as u64
    }

    fn truth(&self) -> bool {
        *self == Json::Bool(true)
    }

    fn list(&self) -> &[Json] {
        if let Json::List(values) = self { values } else { &[] }
    }
}

impl From<&str> for Json {
    fn from(text: &str) -> Json {
        Json::Text(text.to_string())
    }
}

impl From<u64> for Json {
    fn from(number: u64) -> Json {
        Json::Number(number as f64)
    }
}

impl std::fmt::Display for Json {
    fn fmt(&self, out: &mut std::fmt::Formatter) -> std::fmt::Result {
        match self {
            Json::Null => write!(out, "null"),
            Json::Bool(truth) => write!(out, "{truth}"),
            Json::Number(number) => write!(out, "{number}"),
            Json::Text(text) => {
                let escape = |each: char| match each {
                    '"' | '\\' | '\0'..='\u{1f}' => format!("\\u{:04x}", each as u32),
                    _ => each.to_string(),
                };
                write!(out, "\"{}\"", text.chars().map(escape).collect::<String>())
            }
            Json::List(values) => {
                let parts: Vec<String> = values.iter().map(Json::to_string).collect();
                write!(out, "[{}]", parts.join(","))
            }
            Json::Map(fields) => {
                let parts: Vec<String> =
                    fields.iter().map(|(name, value)| format!("{}:{value}", Json::from(name.as_str()))).collect();
                write!(out, "{{{}}}", parts.join(","))
            }
        }
    }
}

struct Reader {
    text: Vec<u8>,
    at: usize,
}

impl Reader {
    fn value(&mut self) -> Json {
        match self.text[self.at] {
            b'{' => {
                let mut fields = vec![];
                self.at += 1;
                while !self.skip(b'}') {
                    let name = self.string();
                    self.skip(b':');
                    fields.push((name, self.value()));
                    self.skip(b',');
                }
                Json::Map(fields)
            }
            b'[' => {
                let mut values = vec![];
                self.at += 1;
                while !self.skip(b']') {
                    values.push(self.value());
                    self.skip(b',');
                }
                Json::List(values)
            }
            b'"' => Json::Text(self.string()),
            _ => self.word(),
        }
    }

    fn skip(&mut self, expected: u8) -> bool {
        let found = self.text[self.at..].first() == Some(&expected);
        self.at += found as usize;
        found
    }

    fn string(&mut self) -> String {
        let mut found = vec![];
        self.at += 1;
        while !self.skip(b'"') {
            let mut next = self.text[self.at];
            self.at += 1;
            if next == b'\\' {
                next = self.text[self.at];
                self.at += 1;
                if next == b'u' {
                    let digits = std::str::from_utf8(&self.text[self.at..self.at + 4]).unwrap();
                    let code = char::from_u32(u32::from_str_radix(digits, 16).unwrap()).unwrap_or('?');
                    found.extend(code.to_string().into_bytes());
                    self.at += 4;
                    continue;
                }
                next = match next {
                    b'b' => 8,
                    b'f' => 12,
                    b'n' => b'\n',
                    b'r' => b'\r',
                    b't' => b'\t',
                    other => other,
                };
            }
            found.push(next);
        }
        String::from_utf8(found).unwrap()
    }

    fn word(&mut self) -> Json {
        let start = self.at;
        while self.at < self.text.len() && !b",]}".contains(&self.text[self.at]) {
            self.at += 1;
        }
        match std::str::from_utf8(&self.text[start..self.at]).unwrap() {
            "true" => Json::Bool(true),
            "false" => Json::Bool(false),
            "null" => Json::Null,
            number => Json::Number(number.parse().unwrap()),
        }
    }
}
