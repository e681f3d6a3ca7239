package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.MissedReplica;
import io.bowline.raft.host.common.HostMessage.Nonce;
import io.bowline.raft.host.common.HostMessage.PlacementReport;
import io.bowline.raft.host.common.HostMessage.PlacementState;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Exchanges [PlacementReport]s with the other hosts, and answers questions from the current ones.
/// A report is current if it echoes a recent nonce of this process, so a delayed report cannot
/// revive a destroyed group.
///
/// Owned by [Autopilot].
final class PlacementReporter {
  private static final long LIFETIME_NANOS = 5_000_000_000L;

  /// The exchange with one host.
  private static final class Exchange {
    /// The host's latest nonce, or null if it has sent none.
    @Nullable Nonce nonce;

    /// The latest current report, which [#current] expires.
    @Nullable PlacementReport report;
  }

  private final Autopilot host;
  private final ReplicaStore store;
  private final Consumer<MissedReplica> onMissed;

  /// Identifies this process in its nonces.
  private final long bootId;

  /// Has an entry only for the hosts that [HostTracker] tracks, which bounds it.
  private final Map<NodeId, Exchange> exchanges = new TreeMap<>();

  /// The known hosts whose last current report, however old, showed no placed replica.
  private final Set<NodeId> emptyHosts = new TreeSet<>();

  private int reportsSent;

  PlacementReporter(
      Autopilot host, ReplicaStore store, long bootId, Consumer<MissedReplica> onMissed) {
    this.host = host;
    this.store = store;
    this.bootId = bootId;
    this.onMissed = onMissed;
  }

  /// Sends a report to each reporting host, including this one.
  void send(PlacementState state) {
    exchanges.keySet().retainAll(host.hosts.reports().keySet());
    emptyHosts.retainAll(host.knownHosts());
    Map<NodeId, List<MissedReplica>> missed = new TreeMap<>();
    for (GroupController group : host.groups.values()) {
      group
          .missedMembers()
          .forEach(peer ->
              missed
                  .computeIfAbsent(peer.id(), _ -> new ArrayList<>())
                  .add(new MissedReplica(group.group, peer.incarnation())));
    }
    Set<NodeId> needed = neededHosts();
    Nonce nonce = new Nonce(bootId, host.now());
    reportsSent++;
    for (NodeId to : host.hosts.reports().keySet()) {
      Exchange exchange = exchanges.computeIfAbsent(to, _ -> new Exchange());
      List<MissedReplica> share = nextShare(missed.getOrDefault(to, List.of()));
      if (to.equals(host.self)) {
        onReport(to, new PlacementReport(nonce, nonce, state, needed, share));
      } else {
        host.sender.send(to, new PlacementReport(nonce, exchange.nonce, state, needed, share));
      }
    }
  }

  private List<MissedReplica> nextShare(List<MissedReplica> all) {
    if (all.size() <= PlacementReport.MAX_MISSED) {
      return all;
    }
    Collections.rotate(
        all, Math.floorMod(-(long) reportsSent * PlacementReport.MAX_MISSED, all.size()));
    return List.copyOf(all.subList(0, PlacementReport.MAX_MISSED));
  }

  /// Returns the members of this host's placed replicas, or null if they could be any hosts.
  private @Nullable Set<NodeId> neededHosts() {
    if (!store.isResumed()
        || host.roots().stream().allMatch(root -> root.runtime.bootstrapId() == null)
        || !store.closedGroups().isEmpty()) {
      return null;
    }
    Set<NodeId> needed = new TreeSet<>();
    for (GroupController replica : host.groups.values()) {
      if (!replica.isRoot) {
        needed.add(host.self);
        replica.runtime.membership().members().forEach(member -> needed.add(member.id()));
      }
    }
    return needed;
  }

  void onReport(NodeId from, PlacementReport report) {
    if (!host.hosts.reports().containsKey(from)) {
      return;
    }
    Exchange exchange = exchanges.computeIfAbsent(from, _ -> new Exchange());
    exchange.nonce = report.nonce();
    if (isRecent(report.echo())) {
      exchange.report = report;
      if (report.neededHosts() != null && report.neededHosts().isEmpty()) {
        emptyHosts.add(from);
      } else {
        emptyHosts.remove(from);
      }
      report.missed().forEach(onMissed);
    }
  }

  private boolean isRecent(@Nullable Nonce own) {
    return own != null && own.bootId() == bootId && host.now() - own.issuedNanos() < LIFETIME_NANOS;
  }

  private @Nullable PlacementReport current(NodeId id) {
    Exchange exchange = exchanges.get(id);
    PlacementReport report = exchange == null ? null : exchange.report;
    return report != null && isRecent(report.echo()) ? report : null;
  }

  /// Returns a host's state, or null if it has not reported.
  @Nullable PlacementState stateOf(NodeId id) {
    PlacementReport report = current(id);
    return report == null ? null : report.state();
  }

  /// Returns why a silent host must stay in the root group, or null if no placed group needs it.
  /// Only that membership makes `GroupAdmin.create` wait for the host.
  @Nullable String dropObstacle(NodeId silent, List<Member> rootMembers) {
    if (emptyHosts.contains(silent)) {
      return null;
    }
    for (Member other : rootMembers) {
      PlacementReport report = current(other.id());
      Set<NodeId> needed = report == null ? null : report.neededHosts();
      // In a cluster without host directories, every report leaves the needed hosts unknown.
      boolean mayNeed = needed == null ? store.exists() : needed.contains(silent);
      if (mayNeed && !other.id().equals(silent)) {
        return silent
            + " may hold replicas of placed groups, because "
            + other.id()
            + (needed == null
                ? " is silent or has not opened all its replicas"
                : " shares a group with it")
            + ". If "
            + silent
            + " is gone for good, run bowline admin remove-learner. After that, create can form a"
            + " second group with the ID of a group that only removed hosts hold";
      }
    }
    return null;
  }
}
