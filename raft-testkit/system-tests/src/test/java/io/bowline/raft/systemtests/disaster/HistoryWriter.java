package io.bowline.raft.systemtests.disaster;

import static io.bowline.raft.systemtests.disaster.Hosts.await;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import io.bowline.raft.storage.directory.archive.Archiver;
import io.bowline.raft.systemtests.disaster.History.Backup;
import io.bowline.raft.systemtests.disaster.Rows.Row;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Takes a new cluster through the steps of a [History]. Each step repeats its attempts until it
/// has succeeded, so an unplanned election changes only the details.
final class HistoryWriter implements AutoCloseable {
  enum Stop {
    GRACEFUL,
    CRASH
  }

  private final Topology topology;
  private final Path root;
  private final Hosts hosts;
  private final List<String> steps = new ArrayList<>();
  private final List<Backup> backups = new ArrayList<>();
  private final Set<String> changingGroups = new TreeSet<>();
  private final Map<String, Archiver> archivers = new TreeMap<>();

  /// The committed writes of each group. Empty until no more can commit.
  private final Map<String, List<Row>> writes = new TreeMap<>();

  private final List<String> acknowledged = new ArrayList<>();
  private int proposals;
  private int padding;

  HistoryWriter(Topology topology, Path root) {
    this.topology = topology;
    this.root = root;
    this.hosts = new Hosts(topology, root);
  }

  /// Starts all hosts, and bootstraps each group with one write.
  void bootstrap() throws IOException, RaftException {
    for (String node : topology.nodes()) {
      hosts.start(node);
    }
    for (String group : topology.groups()) {
      List<String> voters = topology.initialVoters(group);
      String list =
          voters.stream().map(id -> id + "=" + topology.address(id)).collect(joining(","));
      for (String node : voters) {
        hosts
            .describe(node, group)
            .bootstrap(Membership.parse(list).withFeatureLevel(topology.state().featureLevel));
      }
    }
    topology.groups().forEach(group -> write(group, 1));
  }

  /// Sets the size of later commands, which decides how soon the replicas take snapshots.
  void padCommands(int bytes) {
    padding = bytes;
  }

  /// Waits for every running member after each write, so that each block holds one write.
  void write(String group, int count) {
    steps.add("write " + count + " to " + group);
    for (int i = 0; i < count; i++) {
      await("a write to " + group).until(() -> propose(hosts.leader(group)).join().hasReply());
      acknowledged.add(key(group, proposals));
      awaitMembers(group, _ -> true);
    }
  }

  private CompletableFuture<? extends Outcome<?>> propose(RaftNode<?, ?> node) {
    return hosts.rows.propose(node, key(node.group().value(), ++proposals) + " ".repeat(padding));
  }

  private static String key(String group, int proposal) {
    return "<" + group + ":" + proposal + ">";
  }

  /// Writes a command so large that each replica takes the snapshot that its level calls for.
  void writeUpToSnapshot(String group) {
    int usual = padding;
    padding = 2 * Hosts.SNAPSHOT_BYTES;
    write(group, 1);
    padding = usual;
    awaitMembers(group, status -> status.snapshots().newest() != null);
  }

  /// Requests a full snapshot.
  void snapshot(String node, String group) {
    steps.add("snapshot " + group + " on " + node);
    hosts.replica(node, group).ifPresent(replica -> replica.snapshot().join());
  }

  /// Takes a backup, which also leaves a full snapshot on that node.
  void backUp(String node, String group) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    long index = backUp(hosts.replica(node, group).orElseThrow(), bytes);
    Path file = Topology.BACKUPS.resolve(group + "-" + backups.size() + ".backup");
    Files.createDirectories(root.resolve(Topology.BACKUPS));
    Files.write(root.resolve(file), bytes.toByteArray());
    backups.add(new Backup(group, file, index));
    steps.add("back up " + group + " at " + index);
  }

  private static long backUp(RaftNode<?, ?> replica, ByteArrayOutputStream bytes) {
    return await(
        "a backup of " + replica.group(),
        () -> {
          bytes.reset();
          return replica.admin().backup(bytes).join() instanceof BackupOutcome.Written written
              ? Optional.of(written.index())
              : Optional.empty();
        });
  }

  /// Lets the archive catch up. Like the archiver, takes a backup at first and after a gap.
  void archive(String group) throws IOException {
    steps.add("archive " + group);
    boolean isNew = !archivers.containsKey(group);
    ArchivePolicy policy = new ArchivePolicy(Duration.ofHours(1), Duration.ofDays(1));
    Path directory = root.resolve(Topology.ARCHIVE);
    Archiver archiver =
        archivers.computeIfAbsent(
            group,
            id ->
                new Archiver(new FileDisk(), directory, Topology.CLUSTER, GroupId.of(id), policy));
    RaftNode<?, ?> member = hosts.leader(group);
    Outcome.Committed<AppliedEntries> reply =
        await(
            "the entries of " + group,
            () ->
                member.admin().readApplied(null, archiver.nextIndex()).join()
                        instanceof Outcome.Committed<AppliedEntries> done
                    ? Optional.of(done)
                    : Optional.empty());
    boolean hasGap =
        !isNew && reply.reply().entries().isEmpty() && reply.index() >= archiver.nextIndex();
    if (hasGap) {
      archiver.skipGap();
    }
    archiver.append(reply, System.currentTimeMillis());
    if (isNew || hasGap) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      long index = backUp(member, bytes);
      try (var pending = archiver.beginBackup(System.currentTimeMillis())) {
        bytes.writeTo(pending);
        Path file = pending.publish(System.currentTimeMillis()).file();
        backups.add(new Backup(group, root.relativize(file), index));
      }
    }
  }

  void stop(String node, Stop how) throws IOException {
    settle();
    stopNow(node, how);
  }

  private void stopNow(String node, Stop how) throws IOException {
    steps.add("stop " + node + " (" + how + ")");
    if (how == Stop.CRASH) {
      hosts.crash(node);
    } else {
      hosts.stop(node);
    }
  }

  void start(String node) throws IOException, RaftException {
    steps.add("start " + node);
    hosts.start(node);
    settle();
  }

  /// Makes the node lead, cuts it off, gives it entries that never commit, and stops it.
  void depose(String node, String group, int entries, Stop how) throws IOException {
    steps.add("give " + node + " " + entries + " uncommitted entries of " + group);
    RaftNode<?, ?> leader = hosts.replica(node, group).orElseThrow();
    await("the uncommitted entries of " + node)
        .until(() -> {
          long last = leadMinority(node, group, Set.of(node)).lastIndex() + entries;
          for (int i = 0; i < entries; i++) {
            var _ = propose(leader);
          }
          return reachesWhileLeading(leader, status -> status.durableIndex() >= last);
        });
    stopNow(node, how);
    hosts.partition(Set.of());
  }

  /// Leaves a joint membership on the leader and a learner only. No step may follow.
  void beginToSwapVoter(String group, String leader, String voter, String learner) {
    changingGroups.add(group);
    steps.add(leader + " begins to swap " + voter + " for " + learner + " in " + group);
    RaftNode<?, ?> proposer = hosts.replica(leader, group).orElseThrow();
    RaftNode<?, ?> joining = hosts.replica(learner, group).orElseThrow();
    List<MemberChange> swap =
        List.of(
            new MemberChange.Promote(NodeId.of(learner)),
            new MemberChange.Remove(NodeId.of(voter)));
    recordWrites();
    await("a joint membership of " + group)
        .until(() -> {
          leadMinority(leader, group, Set.of(leader, learner));
          var _ = proposer.admin().forced().change(swap);
          return reachesWhileLeading(proposer, status -> status.membership().isJoint());
        });
    reachesWhileLeading(proposer, _ -> joining.status().join().membership().isJoint());
  }

  /// Transfers the leadership, and then separates the leader's side from the other hosts.
  private NodeStatus leadMinority(String node, String group, Set<String> side) {
    hosts.partition(Set.of());
    await(node + " to lead " + group)
        .until(() -> {
          hosts.leader(group).admin().transfer(NodeId.of(node)).join();
          settle();
          return leader(group).equals(node);
        });
    hosts.partition(side);
    return hosts.replica(node, group).orElseThrow().status().join();
  }

  /// Waits for a condition, but returns false if the leader steps down first.
  private static boolean reachesWhileLeading(RaftNode<?, ?> leader, Predicate<NodeStatus> goal) {
    return goal.test(
        await("the leader's log")
            .until(
                () -> leader.status().join(),
                status ->
                    goal.test(status)
                        || (status.role() != NodeRole.LEADER
                            && status.durableIndex() >= status.lastIndex())));
  }

  void addLearner(String node, String group) throws RaftException {
    steps.add("add the learner " + node + " to " + group);
    hosts.describe(node, group).join();
    change(
        group,
        new MemberChange.AddLearner(NodeId.of(node), topology.address(node)),
        members -> members.member(NodeId.of(node)) != null);
  }

  /// Promotes a learner, and removes a voter, whose replica stays on its disk.
  void swapVoter(String group, String voter, String learner) {
    steps.add("swap " + voter + " for " + learner + " in " + group);
    change(
        group,
        new MemberChange.Promote(NodeId.of(learner)),
        members -> members.member(NodeId.of(learner)).role() == Member.Role.VOTER);
    change(
        group,
        new MemberChange.Remove(NodeId.of(voter)),
        members -> members.member(NodeId.of(voter)) == null);
  }

  private void change(String group, MemberChange change, Predicate<Membership> isDone) {
    await(change.toString())
        .until(() -> {
          hosts.leader(group).admin().forced().change(List.of(change)).join();
          Membership members = membership(group);
          return !members.isJoint() && isDone.test(members);
        });
    settle();
  }

  /// Stops a member, and replaces its files by a copy from before its last start.
  void restoreOldCopy(String node, String group) throws IOException, RaftException {
    Path copy = root.resolve("copy");
    stop(node, Stop.GRACEFUL);
    FileTrees.copy(root.resolve(node), copy);
    start(node);
    write(group, 2);
    stop(node, Stop.GRACEFUL);
    FileTrees.replace(root.resolve(node), copy);
    steps.add("restore the old copy of " + node);
  }

  /// Runs a host that has an old copy until its peers have fenced it.
  void fence(String node, String group) throws IOException, RaftException {
    steps.add("fence " + node);
    hosts.start(node);
    await(node + " to be fenced")
        .until(() ->
            hosts
                .replica(node, group)
                .map(replica -> replica.status().join().haltedBecause() != null)
                .orElse(true));
    hosts.stop(node);
  }

  /// Stops all hosts, and continues the only group from a stopped node's own directory.
  void recoverAlone(String node, String group) throws IOException, RaftException {
    hosts.close();
    hosts.partition(Set.of());
    steps.add("stop all hosts, and recover " + node);
    Path log = root.resolve(topology.directory(node, group).log());
    Path database = root.resolve(topology.directory(node, group).database(group));
    DisasterSteps.recoverAlone(log, database.toString(), DisasterSteps.rocksDbReader());
    acknowledged.clear();
    start(node);
  }

  private String leader(String group) {
    return hosts.leader(group).status().join().self().value();
  }

  Membership membership(String group) {
    return hosts.leader(group).status().join().membership();
  }

  List<String> running() {
    return hosts.running();
  }

  boolean hasReplica(String node, String group) {
    return hosts.replica(node, group).isPresent();
  }

  private void settle() {
    for (String group : topology.groups()) {
      awaitMembers(group, _ -> true);
    }
  }

  /// Waits until each running member has stored and applied all that is committed.
  private void awaitMembers(String group, Predicate<NodeStatus> isReady) {
    NodeStatus leader = hosts.leader(group).status().join();
    for (Member member : leader.membership().members()) {
      String node = member.id().value();
      if (hosts.running().contains(node)) {
        RaftNode<?, ?> replica =
            hosts.replica(node, group).orElseThrow(() -> new AssertionError(hosts.refusals));
        await(node + " to catch up in " + group)
            .until(
                () -> replica.status().join(),
                status ->
                    Math.min(status.lastApplied(), status.durableIndex()) >= leader.commitIndex()
                        && isReady.test(status));
      }
    }
  }

  /// Reads the truth from the leaders, because a write with an unknown outcome may be committed.
  private void recordWrites() {
    settle();
    topology.groups().forEach(group -> writes.put(group, hosts.read(group)));
    assertThat(writes.values().stream().flatMap(List::stream).map(Row::key))
        .containsAll(acknowledged);
  }

  /// Stops all hosts, and returns the history.
  History finish(Stop how) throws IOException {
    if (writes.isEmpty()) {
      recordWrites();
    }
    hosts.partitionAll();
    for (String node : hosts.running()) {
      stopNow(node, how);
    }
    close();
    return new History(topology, root, writes, backups, changingGroups, steps);
  }

  List<String> steps() {
    return steps;
  }

  @Override
  public void close() throws IOException {
    hosts.close();
    for (Archiver archiver : archivers.values()) {
      archiver.close();
    }
    archivers.clear();
  }
}
