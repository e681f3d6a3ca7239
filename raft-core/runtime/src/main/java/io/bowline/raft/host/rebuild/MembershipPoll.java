package io.bowline.raft.host.rebuild;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessage.MembershipReport;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Repeatedly asks the peers about the groups that this host belongs to, and keeps the newest
/// committed membership of each. It needs no local replica. It learns the peers' addresses from its
/// creator, from their announcements and from the reported memberships.
///
/// A host that missed the destruction of a group still reports it, even after a new group has taken
/// the name. Log indexes of the two cannot be compared, so reports are kept per bootstrap ID.
///
/// Thread-safe. The transport is called only from [#tick], and never under the lock.
public final class MembershipPoll {
  private static final long QUERY_INTERVAL_NANOS = 1_000_000_000L;

  /// How long a leader's report counts, measured from the query that it answers.
  private static final long REPORT_LIFETIME_NANOS = 10_000_000_000L;

  /// How long to wait for the remaining peers after the first one has answered.
  private static final long SILENT_PEER_NANOS = 5_000_000_000L;

  private static final int MAX_PEERS = 1024;
  private static final int MAX_GROUPS = 100_000;
  private static final int MAX_HISTORIES_PER_GROUP = 8;

  /// The current knowledge about a group.
  ///
  /// @param leader the host that recently reported that it leads, if any
  /// @param hasQuorum whether that leader confirmed its quorum under this membership
  /// @param healingIndex the index that a snapshot must reach to replace a database that cannot
  ///   open, or 0 if the leader does not approve that
  record GroupReport(
      Membership membership,
      @Nullable NodeId leader,
      boolean hasQuorum,
      long healingIndex,
      FoundingId bootstrapId) {}

  private record LeaderClaim(NodeId leader, MembershipReport report) {}

  /// The reports that share a group name and a bootstrap ID.
  private static final class History {
    MembershipReport newest;
    @Nullable LeaderClaim claim;

    History(MembershipReport first) {
      newest = first;
    }

    FoundingId bootstrapId() {
      return newest.bootstrapId();
    }

    void add(NodeId from, MembershipReport report) {
      if (report.index() >= newest.index()) {
        newest = report;
      }
      if (report.isLeader()) {
        claim = new LeaderClaim(from, report);
      } else if (claim != null && claim.leader().equals(from)) {
        claim = null;
      }
    }
  }

  private final long id;
  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final HostMessageSender sender;
  private final @Nullable GroupId onlyGroup;
  private final boolean confirmQuorum;
  private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

  // Guarded by this.
  private final Map<NodeId, List<String>> addresses = new TreeMap<>();
  private final Map<GroupId, List<History>> histories = new TreeMap<>();
  private final Map<GroupId, String> problems = new TreeMap<>();
  private final Map<NodeId, Set<GroupId>> reportedBy = new TreeMap<>();
  private final Set<NodeId> fullyReported = new TreeSet<>();
  private final Set<GroupId> placed = new TreeSet<>();
  private long firstReportNanos;

  // Used only by tick.
  private Map<NodeId, List<String>> dialled = Map.of();
  private long nextQueryNanos;

  MembershipPoll(
      long id,
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      HostMessageSender sender,
      @Nullable GroupId onlyGroup,
      boolean confirmQuorum) {
    this.id = id;
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.sender = sender;
    this.onlyGroup = onlyGroup;
    this.confirmQuorum = confirmQuorum;
    this.nextQueryNanos = environment.nanoTime();
  }

  long id() {
    return id;
  }

  /// Adds a peer to ask. A second address for it is used as a fallback.
  public synchronized void addPeer(NodeId peer, String address) {
    List<String> known = addresses.getOrDefault(peer, List.of());
    if (!peer.equals(self) && !known.contains(address) && addresses.size() < MAX_PEERS) {
      addresses.put(peer, known.isEmpty() ? List.of(address) : List.of(known.getFirst(), address));
    }
  }

  /// Dials new peers and sends a query if one is due. Calls must not overlap.
  void tick() {
    Map<NodeId, List<String>> peers;
    synchronized (this) {
      peers = new TreeMap<>(addresses);
    }
    dial(peers);
    long now = environment.nanoTime();
    if (now - nextQueryNanos >= 0) {
      // The jitter lets several polls of one host take turns at a peer that answers one at a time.
      nextQueryNanos =
          now + QUERY_INTERVAL_NANOS - Math.floorMod(now * id, QUERY_INTERVAL_NANOS / 2);
      HostMessage query = new HostMessage.MembershipQuery(nonce(), confirmQuorum, onlyGroup);
      peers.keySet().forEach(peer -> sender.send(peer, query));
    }
  }

  /// Releases the connections, after the last tick.
  void disconnect() {
    dial(Map.of());
  }

  private void dial(Map<NodeId, List<String>> peers) {
    // A transport connects only to the peers of a group, so list them under a name of this poll's
    // own. That group is never opened, and its name never reaches a peer.
    GroupId name = GroupId.of("rebuild-" + Long.toHexString(id));
    if (!peers.equals(dialled)
        && UserCodeGuard.attempt(() -> transport.peers(name, peers)) == null) {
      dialled = peers;
    }
  }

  void requestReplacement(NodeId leader, LostReplica lost) {
    sender.send(leader, new HostMessage.ReplaceReplica(nonce(), lost.group(), lost.incarnation()));
  }

  private HostMessage.Nonce nonce() {
    return new HostMessage.Nonce(id, environment.nanoTime());
  }

  synchronized void onReport(NodeId from, MembershipReport report) {
    GroupId group = report.group();
    if (!addresses.containsKey(from)
        || (histories.size() >= MAX_GROUPS && !histories.containsKey(group))) {
      return;
    }
    if (histories.isEmpty()) {
      firstReportNanos = environment.nanoTime();
    }
    historyOf(report).add(from, report);
    if (report.isPlaced()) {
      placed.add(group);
    }
    if (!report.problem().isEmpty()) {
      problems.put(group, report.problem());
    }
    Set<GroupId> reported = reportedBy.computeIfAbsent(from, _ -> new TreeSet<>());
    reported.add(group);
    if (report.groupCount() > 0 && reported.size() >= report.groupCount()) {
      fullyReported.add(from);
    }
    if (report.membership().member(self) != null) {
      report.membership().members().forEach(member -> addPeer(member.id(), member.address()));
    }
  }

  private History historyOf(MembershipReport report) {
    List<History> known = histories.computeIfAbsent(report.group(), _ -> new ArrayList<>());
    for (History history : known) {
      if (history.bootstrapId().equals(report.bootstrapId())) {
        return history;
      }
    }
    if (known.size() == MAX_HISTORIES_PER_GROUP) {
      known.removeFirst();
    }
    History history = new History(report);
    known.add(history);
    return history;
  }

  /// Returns one report per group name. Of several groups with one name, it prefers the group that
  /// has a leader, and then the group that lists this host, so that no lost replica is overlooked
  /// during an election.
  synchronized Map<GroupId, GroupReport> reports() {
    Comparator<GroupReport> preference =
        Comparator.comparing((GroupReport report) -> report.leader() != null)
            .thenComparing(report -> report.membership().member(self) != null)
            .thenComparing(GroupReport::hasQuorum);
    long now = environment.nanoTime();
    Map<GroupId, GroupReport> reports = new TreeMap<>();
    histories.forEach((group, all) ->
        reports.put(
            group, all.stream().map(one -> summarize(one, now)).max(preference).orElseThrow()));
    return reports;
  }

  private static GroupReport summarize(History history, long now) {
    FoundingId bootstrapId = history.bootstrapId();
    MembershipReport newest = history.newest;
    LeaderClaim claim = history.claim;
    if (claim == null || now - claim.report().nonce().issuedNanos() > REPORT_LIFETIME_NANOS) {
      return new GroupReport(newest.membership(), null, false, 0, bootstrapId);
    }
    boolean hasQuorum = claim.report().hasQuorum() && claim.report().index() == newest.index();
    return new GroupReport(
        newest.membership(),
        claim.leader(),
        hasQuorum,
        hasQuorum ? claim.report().healingIndex() : 0,
        bootstrapId);
  }

  /// Returns whether a leader with a confirmed quorum lists the replica as removed. Mere absence
  /// from a membership proves nothing, and without a quorum the replica may be needed for recovery.
  public boolean provesRemoval(GroupId group, FoundingId bootstrapId, Incarnation replica) {
    GroupReport report = reports().get(group);
    return report != null
        && report.hasQuorum()
        && bootstrapId.equals(report.bootstrapId())
        && report.membership().removedAt(replica).isPresent();
  }

  /// Returns and forgets the reason why the group's leader last refused a replacement.
  synchronized @Nullable String takeProblem(GroupId group) {
    return problems.remove(group);
  }

  synchronized boolean isPlaced(GroupId group) {
    return placed.contains(group);
  }

  /// Whether every peer has reported all its groups, or one has and the others had time to.
  public synchronized boolean isComplete() {
    return !fullyReported.isEmpty()
        && (fullyReported.containsAll(addresses.keySet())
            || environment.nanoTime() - firstReportNanos >= SILENT_PEER_NANOS);
  }

  public void stop() {
    stopped.complete(null);
  }

  public boolean isStopped() {
    return stopped.isDone();
  }

  void whenStopped(Runnable action) {
    var _ = stopped.thenRun(action);
  }
}
