package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.RecordText;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Drives a core into a scenario's initial state, using only ordinary inputs. For example: `n1
/// leader of n1 n2 n3, term 4, log 1@1 2@2 3@4, durable 3, commit 1`. Entries are written as
/// index@term. Election timeouts have no jitter, and node nX has incarnation X by default.
///
/// - `follower`: with `leader n2`, it has just heard from n2 on stream 1. `verified 3` sets the
///   matched prefix, which defaults to the commit index. `voted n2` sets its vote.
/// - `pre-candidate`, `candidate`: it has just requested votes. With `ballot pending`, its own vote
///   is not yet durable.
/// - `leader`: it was just elected, uses stream 1 and round 1, and starts its term with a no-op.
///   All entries were sent, and match indexes are 0 unless set by `match n2=3`. With `probing`, no
///   follower has answered its first probe.
/// - `durable 2`: later entries are written but not durable. By default, all are durable.
/// - `time 7000`: the replicated time of the last durable entry, in milliseconds.
/// - `with preVote=false`: overrides components of [CoreConfig].
final class ScenarioSetup {
  private static final Pattern ROLE_CLAUSE =
      Pattern.compile("(\\S+) (follower|pre-candidate|candidate|leader) of (.+)");
  private static final String DEFAULT_CONFIG =
      "CoreConfig heartbeatNanos=100ms electionTimeoutNanos=1s maxInflightBytes=1000"
          + " maxInflightMessages=4 maxBatchBytes=400 maxUncommittedBytes=1000 maxWaitingReads=10"
          + " preVote=true checkQuorum=true ";

  private final Map<String, String> options = new HashMap<>();
  private final String role;
  private final NodeId self;
  private final Membership members;
  private final long term;
  private final EntryBatch log;
  private final ScenarioCoreHarness world;

  /// The sequence number of each log write issued during setup, keyed by the last log index in that
  /// write.
  private final TreeMap<Long, Long> logWrites = new TreeMap<>();

  private long ballotWrite;

  private ScenarioSetup(String text) {
    String[] parts = text.split(", *", -1);
    Matcher first = ROLE_CLAUSE.matcher(parts[0]);
    if (!first.matches()) {
      throw new IllegalArgumentException(
          "cannot parse '" + parts[0] + "'; expected a form like 'n1 leader of n1 n2 n3'");
    }
    for (int i = 1; i < parts.length; i++) {
      String[] words = parts[i].split(" ", 2);
      options.put(words[0], words.length == 1 ? "" : words[1]);
    }
    self = NodeId.of(first.group(1));
    role = first.group(2);
    members = members(first.group(3));
    term = number("term", 1);
    log = entries(option("log", ""));
    world = new ScenarioCoreHarness(core());
  }

  static ScenarioCoreHarness world(String text) {
    ScenarioSetup setup = new ScenarioSetup(text);
    setup.reachInitialState();
    long commit = setup.world.status().commitIndex();
    if (commit != setup.number("commit", commit)) {
      throw new IllegalArgumentException(
          "unexpected commit index " + commit + " after setup: " + text);
    }
    return setup.world;
  }

  // ---- parsing

  private String option(String name, String otherwise) {
    return options.getOrDefault(name, otherwise);
  }

  private long number(String name, long otherwise) {
    return Long.parseLong(option(name, "" + otherwise));
  }

  private Membership members(String text) {
    Effect read = RecordText.read("MembershipChanged membership={" + text + "}", Effect.class);
    Membership membership = ((Effect.MembershipChanged) read).membership();
    List<Member> named =
        membership.members().stream()
            .map(m ->
                m.peer() != null ? m : m.withIncarnation(ScenarioCoreHarness.incarnationOf(m.id())))
            .toList();
    return new Membership(named, membership.settings());
  }

  private static EntryBatch entries(String text) {
    if (text.isEmpty()) {
      return EntryBatch.EMPTY;
    }
    Message read =
        RecordText.read(
            "AppendEntries entries=" + text.replaceAll(" (?=\\d+@)", "+"), Message.class);
    return ((Message.AppendEntries) read).entries();
  }

  private CoreConfig config() {
    String own = "self=" + self + " incarnation=" + ScenarioCoreHarness.incarnationOf(self) + " ";
    return RecordText.read(DEFAULT_CONFIG + own + option("with", ""), CoreConfig.class);
  }

  private RaftCore core() {
    String voted = option("voted", "");
    boolean willCampaign = role.equals("candidate") || role.equals("leader");
    Ballot ballot =
        new Ballot(
            willCampaign ? term - 1 : term,
            voted.isEmpty() ? null : ScenarioCoreHarness.peerOf(NodeId.of(voted)));
    return new RaftCore(config(), ballot, recovered(), members, () -> 0);
  }

  private LogShape recovered() {
    long end = role.equals("leader") ? termStartIndex() - 1 : number("durable", last());
    if (end == 0) {
      return LogShape.EMPTY;
    }
    EntryBatch kept = log.range(1, end);
    long lastTime = Math.max(kept.lastTime(), number("time", 0) * 1_000_000);
    return new LogShape(EntryId.ZERO, kept.termRuns(), kept.memberships(), lastTime);
  }

  private EntryId idAt(long index) {
    return index == 0 ? EntryId.ZERO : new EntryId(index, log.termAt(index));
  }

  private long last() {
    return log.isEmpty() ? 0 : log.lastIndex();
  }

  /// Returns the index of the first entry of the leader's term.
  private long termStartIndex() {
    long index = last() + 1;
    while (index > 1 && log.termAt(index - 1) == term) {
      index--;
    }
    return index;
  }

  // ---- reaching the initial state

  private void reachInitialState() {
    step(new Input.Wake());
    if (role.equals("follower")) {
      follow();
    } else {
      campaign();
    }
    if (role.equals("leader")) {
      lead();
    }
    long durable = number("durable", Long.MAX_VALUE);
    Map.Entry<Long, Long> write = logWrites.floorEntry(durable);
    long base = options.containsKey("ballot") ? 0 : ballotWrite;
    world.begin(write == null ? base : Math.max(base, write.getValue()));
  }

  private void follow() {
    String leader = option("leader", "");
    if (!leader.isEmpty()) {
      append(leader, term, number("verified", number("commit", 0)), EntryBatch.EMPTY);
      long durable = number("durable", last());
      if (durable < last()) {
        append(leader, term, durable, log.range(durable + 1, last()));
      }
    }
  }

  private void append(String leader, long leaderTerm, long prev, EntryBatch entries) {
    receive(
        new Message.AppendEntries(
            NodeId.of(leader), leaderTerm, 1, idAt(prev), entries, number("commit", 0)));
  }

  private void campaign() {
    long commit = number("commit", 0);
    if (commit > 0 && commit < termStartIndex()) {
      append(other(0).value(), term - 1, commit, EntryBatch.EMPTY);
    }
    if (world.status().role() == NodeRole.FOLLOWER) {
      world.advance(config().electionTimeoutNanos());
      step(new Input.Wake());
    }
    if (role.equals("pre-candidate")) {
      return;
    }
    for (int i = 0; world.status().term() < term; i++) {
      receive(new Message.PreVoteReply(other(i), term, true));
    }
    if (!options.containsKey("ballot")) {
      step(new Input.Durable(ballotWrite));
    }
    for (int i = 0; role.equals("leader") && world.status().role() != NodeRole.LEADER; i++) {
      receive(new Message.VoteReply(other(i), term, true));
    }
  }

  private void lead() {
    if (!options.containsKey("probing")) {
      for (int i = 0; i < members.members().size() - 1; i++) {
        matched(other(i), 0);
      }
    }
    while (world.status().last().index() < last()) {
      step(new Input.Propose(0, 1, 0));
    }
    Map.Entry<Long, Long> durable = logWrites.floorEntry(number("durable", Long.MAX_VALUE));
    if (durable != null) {
      step(new Input.Durable(durable.getValue()));
    }
    for (String match : option("match", "").split(" ", 0)) {
      if (!match.isEmpty()) {
        int sign = match.indexOf('=');
        matched(NodeId.of(match.substring(0, sign)), Long.parseLong(match.substring(sign + 1)));
      }
    }
  }

  private void matched(NodeId peer, long index) {
    receive(new Message.AppendReply(peer, term, 1, true, index, index, List.of()));
  }

  private NodeId other(int i) {
    List<NodeId> others =
        members.members().stream().map(Member::id).filter(id -> !id.equals(self)).toList();
    return others.get(i);
  }

  private void receive(Message message) {
    step(new Input.Receive(message, ScenarioCoreHarness.incarnationOf(message.from())));
  }

  /// Runs one step and immediately completes any entry sends that it requests.
  private void step(Input input) {
    for (Effect effect : world.step(input)) {
      if (effect instanceof Effect.SaveBallot e) {
        ballotWrite = e.write();
      } else if (effect instanceof Effect.Append e) {
        logWrites.put(e.first().index() + e.count() - 1, e.write());
      } else if (effect instanceof Effect.AppendOwn e) {
        logWrites.put(e.id().index(), e.write());
      } else if (effect instanceof Effect.SendEntries e) {
        long sent = world.status().last().index();
        step(new Input.Sent(e.to(), e.replication(), sent, 0));
      }
    }
  }
}
