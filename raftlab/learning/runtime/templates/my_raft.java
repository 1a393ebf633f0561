// My Raft. Keep Figure 2 of the paper handy: https://raft.github.io/raft.pdf
//
// Add one rule at a time, and test it with: raftlab grade my_raft.java
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One server in the cluster. The scenarios read the fields up to commitIndex. */
class MyRaft {
    String me; // this server's name
    List<String> peers; // the names of the other servers
    String role = "follower"; // follower, candidate or leader

    // Figure 2, persistent state on all servers
    int currentTerm;
    String votedFor = ""; // "" if no vote has been cast
    List<Entry> log; // log.get(0) is a sentinel that precedes the first entry

    // Figure 2, volatile state on all servers. The node applies the entries up to commitIndex.
    int commitIndex;

    /** Called once at startup, after the persisted state has been loaded. */
    void start() {
    }

    /** Called when the timer set by setTimer expires (Figure 2, Rules for Servers; section 5.2). */
    void onTimer() {
    }

    /** Handle a message from another server. */
    void onMessage(String sender, Message message) {
        if (message instanceof RequestVote request) {
            // Figure 2, RequestVote RPC, receiver. Reply with VoteReply (sections 5.2, 5.4.1).
        } else if (message instanceof VoteReply reply) {
            // Figure 2, Rules for Servers, Candidates (section 5.2).
        } else if (message instanceof AppendEntries request) {
            // Figure 2, AppendEntries RPC, receiver. Reply with AppendReply (section 5.3).
        } else if (message instanceof AppendReply reply) {
            // Figure 2, Rules for Servers, Leaders (sections 5.3, 5.4.2).
        }
    }

    /** Handle a client command. Return false if this server is not the leader (section 5.3). */
    boolean onCommand(Object command) {
        return false;
    }

    // -- Messages. matchIndex is the last index at which the logs match -----------------------------------------------

    /** A log entry (section 5.3). Treat its command as opaque. An entry whose command is null is a no-op. */
    record Entry(int index, int term, Object command) {
        Entry {
            if ("".equals(command)) command = null; // so that all copies of a no-op are equal
        }
    }

    interface Message {
        int term();
    }

    record RequestVote(int term, int lastLogIndex, int lastLogTerm) implements Message {}

    record VoteReply(int term, boolean voteGranted) implements Message {}

    record AppendEntries(int term, int prevLogIndex, int prevLogTerm, List<Entry> entries, int leaderCommit)
            implements Message {}

    record AppendReply(int term, boolean success, int matchIndex) implements Message {}

    // -- What the node does for you -----------------------------------------------------------------------------------

    /** Send a message without blocking, so it needs no thread. The message may be lost, delayed or duplicated. */
    void send(String to, Message message) {
        act(Json.map("type", "send", "to", to, "message", encode(message)));
    }

    /** Call onTimer after this delay. There is only one timer, so each call resets it. */
    void setTimer(double seconds) {
        act(Json.map("type", "timer", "seconds", seconds));
    }

    /** A random number between low and high, constant within an event. Use no other source of randomness. */
    double random(double low, double high) {
        return low + drawn * (high - low);
    }

    /** Write currentTerm, votedFor and the log to disk. Required from lesson 3 on. */
    void save() {
        act(Json.map("type", "save"));
    }

    /** Add an entry to the log, replacing any at or after its index. The node does not see other log changes. */
    void append(Entry entry) {
        log.subList(entry.index() - log.get(0).index(), log.size()).clear();
        log.add(entry);
        added.removeIf(earlier -> earlier.index() >= entry.index());
        added.add(entry);
    }

    // -- JSON lines: one response for each event from the node --------------------------------------------------------

    private double drawn;
    private final List<Entry> added = new ArrayList<>();
    private final List<Object> actions = new ArrayList<>();

    private void act(Object action) {
        refuseThreads();
        actions.add(action);
    }

    private static final Thread MAIN = Thread.currentThread();

    /** Exit if another thread could act, and so miss the response. A parallel stream leaves only idle daemons. */
    private static synchronized void refuseThreads() {
        Thread[] threads = new Thread[Thread.activeCount()];
        boolean hasOthers = Thread.currentThread() != MAIN;
        for (int i = Thread.enumerate(threads) - 1; i >= 0; i--) {
            hasOthers |= threads[i] != MAIN && !threads[i].isDaemon();
        }
        if (hasOthers) {
            new Error("do not start threads: send does not block, and setTimer replaces sleeping").printStackTrace();
            System.exit(1);
        }
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream output = System.out;
        System.setOut(System.err); // keeps what you print out of the responses
        MyRaft raft = new MyRaft();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String response = Json.write(raft.respond(new Json(line).value())) + "\n";
            output.write(response.getBytes(StandardCharsets.UTF_8));
            output.flush();
        }
    }

    private Object respond(Object event) {
        drawn = Json.get(event, "random") instanceof Double number ? number : 0;
        added.clear();
        actions.clear();
        boolean accepted = true;
        switch ((String) Json.get(event, "type")) {
            case "start" -> {
                me = (String) Json.get(event, "me");
                peers = new ArrayList<>(Json.list(event, "peers").stream().map(String.class::cast).toList());
                currentTerm = Json.integer(event, "current_term");
                if (Json.get(event, "voted_for") instanceof String vote && !vote.isEmpty()) {
                    votedFor = vote;
                }
                log = entries(event, "log");
                start();
            }
            case "timer" -> onTimer();
            case "message" -> onMessage((String) Json.get(event, "sender"), decode(Json.get(event, "message")));
            case "command" -> accepted = onCommand(Json.get(event, "command"));
            default -> { }
        }
        refuseThreads();
        return Json.map("role", role, "current_term", currentTerm, "voted_for", votedFor, "commit_index", commitIndex,
                "peers", peers, "append", encode(added), "accepted", accepted, "actions", actions);
    }

    private static Message decode(Object message) {
        int term = Json.integer(message, "term");
        return switch ((String) Json.get(message, "type")) {
            case "RequestVote" ->
                new RequestVote(term, Json.integer(message, "last_log_index"), Json.integer(message, "last_log_term"));
            case "VoteReply" -> new VoteReply(term, (Boolean) Json.get(message, "vote_granted"));
            case "AppendEntries" -> new AppendEntries(term, Json.integer(message, "prev_log_index"),
                    Json.integer(message, "prev_log_term"), entries(message, "entries"),
                    Json.integer(message, "leader_commit"));
            default ->
                new AppendReply(term, (Boolean) Json.get(message, "success"), Json.integer(message, "match_index"));
        };
    }

    private static Object encode(Message message) {
        Map<String, Object> fields = Json.map("type", message.getClass().getSimpleName(), "term", message.term());
        if (message instanceof RequestVote request) {
            fields.put("last_log_index", request.lastLogIndex());
            fields.put("last_log_term", request.lastLogTerm());
        } else if (message instanceof VoteReply reply) {
            fields.put("vote_granted", reply.voteGranted());
        } else if (message instanceof AppendEntries request) {
            fields.put("prev_log_index", request.prevLogIndex());
            fields.put("prev_log_term", request.prevLogTerm());
            fields.put("entries", request.entries() == null ? List.of() : encode(request.entries()));
            fields.put("leader_commit", request.leaderCommit());
        } else if (message instanceof AppendReply reply) {
            fields.put("success", reply.success());
            fields.put("match_index", reply.matchIndex());
        }
        return fields;
    }

    private static List<Entry> entries(Object fields, String name) {
        List<Entry> found = new ArrayList<>();
        for (Object entry : Json.list(fields, name)) {
            found.add(new Entry(Json.integer(entry, "index"), Json.integer(entry, "term"), Json.get(entry, "command")));
        }
        return found;
    }

    private static List<Object> encode(List<Entry> entries) {
        List<Object> encoded = new ArrayList<>();
        for (Entry entry : entries) {
            encoded.add(Json.map("index", entry.index(), "term", entry.term(), "command", entry.command()));
        }
        return encoded;
    }
}

/** A minimal JSON codec for maps, lists, strings, numbers and booleans. The JDK does not include one. */
class Json {
    private final String text;
    private int at;

    Json(String text) {
        this.text = text;
    }

    static Object get(Object map, String name) {
        return ((Map<?, ?>) map).get(name);
    }

    static int integer(Object map, String name) {
        return ((Double) get(map, name)).intValue();
    }

    static List<?> list(Object map, String name) {
        return (List<?>) get(map, name);
    }

    static Map<String, Object> map(Object... namesAndValues) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            map.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return map;
    }

    Object value() {
        char first = text.charAt(at);
        if (first == '{') {
            Map<String, Object> map = new LinkedHashMap<>();
            for (at++; text.charAt(at) != '}'; skip(',')) {
                String name = (String) value();
                skip(':');
                map.put(name, value());
            }
            at++;
            return map;
        }
        if (first == '[') {
            List<Object> list = new ArrayList<>();
            for (at++; text.charAt(at) != ']'; skip(',')) {
                list.add(value());
            }
            at++;
            return list;
        }
        return first == '"' ? string() : word();
    }

    private void skip(char separator) {
        if (text.charAt(at) == separator) {
            at++;
        }
    }

    private String string() {
        StringBuilder found = new StringBuilder();
        for (at++; text.charAt(at) != '"'; at++) {
            char next = text.charAt(at);
            if (next == '\\') {
                next = text.charAt(++at);
                int known = "bfnrt".indexOf(next);
                if (next == 'u') {
                    next = (char) Integer.parseInt(text.substring(at + 1, at + 5), 16);
                    at += 4;
                } else if (known >= 0) {
                    next = "\b\f\n\r\t".charAt(known);
                }
            }
            found.append(next);
        }
        at++;
        return found.toString();
    }

    private Object word() {
        int start = at;
        while (at < text.length() && ",]}".indexOf(text.charAt(at)) < 0) {
            at++;
        }
        String word = text.substring(start, at);
        return switch (word) {
            case "true" -> true;
            case "false" -> false;
            case "null" -> null;
            default -> Double.valueOf(word);
        };
    }

    static String write(Object value) {
        StringBuilder out = new StringBuilder();
        write(value, out);
        return out.toString();
    }

    private static void write(Object value, StringBuilder out) {
        if (value instanceof Map<?, ?> map) {
            String separator = "{";
            for (Map.Entry<?, ?> each : map.entrySet()) {
                out.append(separator);
                write(each.getKey(), out);
                out.append(':');
                write(each.getValue(), out);
                separator = ",";
            }
            out.append(map.isEmpty() ? "{}" : "}");
        } else if (value instanceof Collection<?> list) {
            String separator = "";
            out.append('[');
            for (Object each : list) {
                out.append(separator);
                write(each, out);
                separator = ",";
            }
            out.append(']');
        } else if (value instanceof String text) {
            out.append('"');
            for (char each : text.toCharArray()) {
                boolean special = each == '"' || each == '\\' || each < ' ';
                out.append(special ? String.format("\\u%04x", (int) each) : String.valueOf(each));
            }
            out.append('"');
        } else if (value instanceof byte[] bytes) {
            write(Base64.getEncoder().encodeToString(bytes), out);
        } else if (value instanceof Enum<?> constant) {
            write(constant.name(), out);
        } else {
            out.append(value instanceof Double number && number == Math.rint(number) ? (Object) number.longValue() : value);
        }
    }
}
