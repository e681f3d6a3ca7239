package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Simulates several cores and checks Raft's safety properties at every step. The network loses,
/// delays, reorders and duplicates messages. Disks are slow and may lose unsynced writes in a
/// crash.
final class RandomCluster {
  private static final long MS = 1_000_000;

  private record Event(long time, long order, Runnable run) {}

  final Map<NodeId, TestNode> nodes = new LinkedHashMap<>();
  final RaftSafetyChecker checker;
  final SnapshotSimulator snapshots;
  private final RandomGenerator random;
  private final PriorityQueue<Event> events =
      new PriorityQueue<>((a, b) ->
          a.time() != b.time()
              ? Long.compare(a.time(), b.time())
              : Long.compare(a.order(), b.order()));
  private final Set<String> blockedLinks = new HashSet<>();
  private final Map<String, Long> reads = new LinkedHashMap<>();
  private final double lossRate;
  private final double duplicateRate;
  private final long meanDelay;
  private final long meanWrite;
  private boolean faultFree;
  private boolean wiped;
  private long now = 1;
  private long order;
  private long values;
  int readsServed;

  RandomCluster(long seed) {
    random = new SplittableRandom(seed);
    lossRate = random.nextInt(3) == 0 ? 0 : random.nextDouble(0.2);
    duplicateRate = random.nextInt(3) == 0 ? 0 : random.nextDouble(0.2);
    meanDelay = MS * (1 + random.nextInt(60));
    meanWrite = MS * (1 + random.nextInt(40));
    int size = new int[] {1, 2, 3, 3, 3, 4, 5, 5}[random.nextInt(8)];
    boolean learner = size > 2 && random.nextInt(4) == 0;
    Membership initial =
        Membership.of(
                IntStream.rangeClosed(1, size)
                    .mapToObj(i -> member("n" + i, learner && i == size))
                    .toArray(Member[]::new))
            .withFeatureLevel(1);
    checker = new RaftSafetyChecker(initial, nodes);
    snapshots = new SnapshotSimulator(initial, checker, random);
    for (Member member : initial.members()) {
      TestNode node = new TestNode(member, initial, new SplittableRandom(random.nextLong()));
      node.skew = random.nextInt(1_000_000);
      nodes.put(member.id(), node);
    }
    nodes.values().forEach(this::start);
  }

  private Member member(String name, boolean learner) {
    Member.Role role = learner ? Member.Role.LEARNER : Member.Role.VOTER;
    return new Member(
        NodeId.of(name), Incarnation.draw(random), name + ":1", role, 0, 1, 1, List.of());
  }

  // ---- the run

  void run(int steps) {
    after(exponential(300 * MS), this::injectFault);
    after(exponential(50 * MS), this::issueClientRequest);
    for (int i = 0; i < steps && !events.isEmpty(); i++) {
      next();
    }
  }

  /// Runs a fault-free phase, in which the nodes must elect a leader and all commit a new proposal.
  void settle() {
    faultFree = true;
    blockedLinks.clear();
    nodes.values().stream().filter(n -> !n.up).forEach(this::start);
    nodes.values().forEach(this::connect);
    long until = now + 15_000 * MS;
    long proposedIn = 0;
    while (now < until) {
      next();
      TestNode leader = leader();
      if (leader != null && leader.term != proposedIn) {
        proposedIn = leader.term;
        propose(leader);
      } else if (leader != null && allAgreeWith(leader)) {
        return;
      }
    }
    throw new AssertionError("no agreement after 15 fault-free seconds");
  }

  private @Nullable TestNode leader() {
    TestNode latest = null;
    for (TestNode node : nodes.values()) {
      if (node.role == NodeRole.LEADER && (latest == null || node.term > latest.term)) {
        latest = node;
      }
    }
    return latest;
  }

  private boolean allAgreeWith(TestNode leader) {
    return nodes.values().stream()
        .allMatch(n -> !checker.isMember(n) || n.commitIndex == leader.log.size());
  }

  /// Describes all nodes, for a failure message.
  String describe() {
    return nodes.values().stream()
        .map(n -> (n.up ? "up " : "down ") + n.core.status() + " writes " + n.writes.size())
        .collect(Collectors.joining("\n"));
  }

  private void next() {
    Event event = events.remove();
    now = Math.max(now, event.time());
    event.run().run();
  }

  private void after(long delay, Runnable run) {
    events.add(new Event(now + delay, order++, run));
  }

  private long exponential(long mean) {
    return (long) (-mean * StrictMath.log(1 - random.nextDouble()));
  }

  // ---- faults and clients

  private void injectFault() {
    if (faultFree) {
      return;
    }
    TestNode node = pick();
    int kind = random.nextInt(10);
    if (kind < 3) {
      stop(node, random.nextBoolean());
    } else if (kind < 6) {
      isolate(node);
    } else if (kind == 6) {
      step(node, new Input.WriteFailed(node.durableWrite + 1));
      stop(node, true);
    } else if (kind == 7) {
      step(node, new Input.DiskSpace(false));
      after(exponential(1_000 * MS), () -> step(node, new Input.DiskSpace(true)));
    } else if (kind == 8 && mayLoseState()) {
      stop(node, true);
      if (random.nextBoolean()) {
        snapshots.corrupt(node);
      } else {
        wiped = true;
        node.wipe();
      }
    } else {
      blockedLinks.clear();
      nodes.values().forEach(this::connect);
    }
    after(exponential(700 * MS), this::injectFault);
  }

  /// Returns whether the test may destroy a node's snapshots. Only one node at a time may be in
  /// that state. Such a node cannot become leader, and refuses its vote if it has the longest log,
  /// so the others must be able to win without it.
  private boolean mayLoseState() {
    return !wiped
        && checker.toleratesWipe()
        && nodes.values().stream().noneMatch(node -> node.hasLostState);
  }

  private void stop(TestNode node, boolean loseWrites) {
    if (node.up) {
      node.crash(loseWrites);
      after(exponential(1_000 * MS), () -> start(node));
    }
  }

  private void start(TestNode node) {
    if (node.up) {
      return;
    }
    snapshots.recover(node);
    node.start();
    checker.restarted(node);
    if (node.hasLostState) {
      step(node, new Input.StateLost(true, 0));
    }
    step(node, new Input.Wake());
    connect(node);
  }

  /// Partitions a node from all others, in one or both directions.
  private void isolate(TestNode node) {
    int ways = 1 + random.nextInt(3);
    for (NodeId other : nodes.keySet()) {
      if ((ways & 1) != 0) {
        blockedLinks.add(node.id + ">" + other);
      }
      if ((ways & 2) != 0) {
        blockedLinks.add(other + ">" + node.id);
      }
    }
  }

  private void connect(TestNode node) {
    for (TestNode other : nodes.values()) {
      if (other != node && other.up) {
        after(exponential(meanDelay), () -> connected(node, other));
        after(exponential(meanDelay), () -> connected(other, node));
      }
    }
  }

  private void connected(TestNode from, TestNode to) {
    if (from.up && to.up && !blockedLinks.contains(from.id + ">" + to.id)) {
      step(from, new Input.Connected(to.peer()));
    }
  }

  private void issueClientRequest() {
    if (faultFree) {
      return;
    }
    TestNode node = pick();
    if (node.up && !node.hasLostState && random.nextInt(20) == 0) {
      step(node, snapshots.take(node));
    } else if (random.nextInt(3) > 0) {
      propose(node);
    } else if (node.up) {
      long ticket = ++node.tickets;
      reads.put(node.id + "/" + node.bootCount + "/" + ticket, checker.committed());
      step(node, new Input.Read(ticket, 1));
    }
    after(exponential(20 * MS), this::issueClientRequest);
  }

  private void propose(TestNode node) {
    if (node.up) {
      int count = 1 + random.nextInt(10);
      node.proposed.put(++node.tickets, count);
      step(node, new Input.Propose(node.tickets, count, count * 8L));
    }
  }

  private TestNode pick() {
    return List.copyOf(nodes.values()).get(random.nextInt(nodes.size()));
  }

  // ---- a minimal runtime

  void step(TestNode node, Input input) {
    if (!node.up) {
      return;
    }
    if (input instanceof Input.Receive in && in.message() instanceof Message.StateLostReply) {
      // A leader serves this request only after it has applied far enough.
      node.followUps.add(new Input.Applied(node.core.status().commitIndex()));
    }
    node.followUps.add(input);
    while (!node.followUps.isEmpty()) {
      List<Effect> effects = new ArrayList<>();
      node.core.step(node.followUps.remove(), now + node.skew, effects);
      for (Effect effect : effects) {
        runEffect(node, effect);
      }
    }
  }

  private void runEffect(TestNode node, Effect effect) {
    if (effect instanceof Effect.SaveBallot e) {
      Peer vote = e.votedFor();
      node.writes.add(new TestNode.Write(e.write(), new Ballot(e.term(), vote), 0, List.of()));
      writeLater(node);
    } else if (effect instanceof Effect.Append e) {
      append(node, e);
    } else if (effect instanceof Effect.AppendOwn e) {
      List<EntryBatch> own = List.of(TestNode.entryFor(e));
      checker.appended(node, node.append(e.write(), e.id().index(), own));
      writeLater(node);
    } else if (effect instanceof Effect.SendEntries e) {
      sendEntries(node, e);
    } else if (effect instanceof Effect.Send e) {
      if (e.afterWrite() <= node.durableWrite) {
        transmit(node, e.to(), e.message());
      } else {
        node.held.add(new TestNode.Held(e));
      }
    } else if (effect instanceof Effect.SendSnapshot e) {
      if (e.atLeast() > node.snapshot) {
        node.followUps.add(snapshots.take(node));
      }
      Input sent = new Input.ChunkSent(e.to(), e.replication(), null, 0, 0);
      if (random.nextInt(50) > 0 && e.atLeast() <= node.snapshot) {
        Message.SnapshotChunk chunk = snapshots.chunk(node, e);
        transmit(node, e.to(), chunk);
        sent =
            new Input.ChunkSent(
                e.to(), e.replication(), chunk.id(), chunk.bytes().length(), chunk.size());
      }
      node.followUps.add(sent);
    } else if (effect instanceof Effect.StoreSnapshot e) {
      Message.SnapshotChunk chunk = Objects.requireNonNull(node.chunk);
      int bootCount = node.bootCount;
      after(
          exponential(meanWrite),
          () -> {
            if (node.up && node.bootCount == bootCount) {
              step(node, snapshots.received(node, e, chunk));
              if (snapshots.tryRestoreState(node)) {
                step(node, new Input.StateLost(false, 0));
              }
            }
          });
    } else if (effect instanceof Effect.InstallSnapshot e) {
      snapshots.install(node, e);
      writeLater(node);
    } else if (effect instanceof Effect.Commit e) {
      checker.committed(node, e.index());
    } else if (effect instanceof Effect.ReadsReady e) {
      Long seen = reads.remove(node.id + "/" + node.bootCount + "/" + e.ticket());
      checker.require(
          seen != null && e.index() >= seen,
          () -> "stale read at index " + e.index() + "; already committed: " + seen);
      readsServed++;
    } else if (effect instanceof Effect.RoleChanged e) {
      checker.roleChanged(node, e);
    } else if (effect instanceof Effect.WakeAt e) {
      node.wakeAt = e.deadlineNanos();
      int bootCount = node.bootCount;
      after(
          Math.max(0, e.deadlineNanos() - node.skew - now),
          () -> {
            if (node.bootCount == bootCount && node.wakeAt == e.deadlineNanos()) {
              step(node, new Input.Wake());
            }
          });
    }
  }

  private void append(TestNode node, Effect.Append e) {
    List<EntryBatch> entries;
    EntryBatch batch = node.received;
    if (batch != null) {
      entries = TestNode.splitEntries(batch, e.first().index(), e.count());
    } else {
      entries = new ArrayList<>();
      for (int i = 0; i < e.count(); i++) {
        EntryId id = new EntryId(e.first().index() + i, e.first().term());
        entries.add(TestNode.command(id, ++values, e.replicatedTime()));
      }
    }
    checker.appended(node, node.append(e.write(), e.first().index(), entries));
    writeLater(node);
  }

  private void writeLater(TestNode node) {
    int bootCount = node.bootCount;
    long delay = !faultFree && random.nextInt(100) == 0 ? 2_000 * MS : exponential(meanWrite);
    after(
        delay,
        () -> {
          if (node.up && node.bootCount == bootCount && !node.writes.isEmpty()) {
            node.makeDurable(node.writes.remove());
            checker.checkDurableTerm(node);
            step(node, new Input.Durable(node.durableWrite));
            List<Peer> to = new ArrayList<>();
            List<Message> messages = node.releaseHeldMessages(to);
            for (int i = 0; i < messages.size(); i++) {
              transmit(node, to.get(i), messages.get(i));
            }
          }
        });
  }

  private void sendEntries(TestNode node, Effect.SendEntries e) {
    List<EntryBatch> entries = new ArrayList<>();
    long bytes = 0;
    for (long i = e.firstIndex(); i <= node.log.size() && bytes < e.maxBytes(); i++) {
      entries.add(node.entry(i));
      bytes += node.entry(i).byteLength();
    }
    EntryBatch batch = EntryBatch.join(entries);
    int roll = random.nextInt(50);
    if (roll == 0) {
      node.followUps.add(new Input.SendFailed(e.to(), e.replication()));
      return;
    }
    transmit(
        node,
        e.to(),
        new Message.AppendEntries(node.id, e.term(), e.replication(), e.prev(), batch, e.commit()));
    Input sent = new Input.Sent(e.to(), e.replication(), batch.lastIndex(), bytes);
    if (roll < 5) {
      int bootCount = node.bootCount;
      after(
          exponential(meanDelay),
          () -> {
            if (node.bootCount == bootCount) {
              step(node, sent);
            }
          });
    } else {
      node.followUps.add(sent);
    }
  }

  private void transmit(TestNode from, Peer to, Message message) {
    checker.checkSend(from, message);
    TestNode receiver = Objects.requireNonNull(nodes.get(to.id()));
    for (int i = random.nextDouble() < duplicateRate ? 2 : 1; i > 0; i--) {
      if (faultFree || random.nextDouble() >= lossRate) {
        Incarnation sender = from.incarnation;
        after(
            exponential(faultFree ? MS : meanDelay),
            () -> arrive(from, receiver, to, message, sender));
      }
    }
  }

  private void arrive(
      TestNode from, TestNode to, Peer addressee, Message message, Incarnation sender) {
    if (!to.up || !to.peer().equals(addressee) || blockedLinks.contains(from.id + ">" + to.id)) {
      return;
    }
    to.received = message instanceof Message.AppendEntries append ? append.entries() : null;
    to.chunk = message instanceof Message.SnapshotChunk chunk ? chunk : null;
    step(to, new Input.Receive(message, sender));
    to.received = null;
  }
}
