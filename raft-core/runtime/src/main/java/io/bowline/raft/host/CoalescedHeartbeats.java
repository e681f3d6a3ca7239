package io.bowline.raft.host;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.QuiescentGroups;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Replaces the heartbeats of all quiesced (idle) groups with one periodic probe to each other host
/// (protocol.md rule 37).
///
/// A reply must prove more than that the other host is alive: its replica of each group must also
/// still be idle in the same term. Both hosts therefore compute a fingerprint for each idle
/// leader-follower pair, from the group, the two replicas' incarnations (data directory IDs), the
/// term and the heartbeat round. A probe carries the sum of the sender's fingerprints. If the
/// receiver's sum differs, it replies with all of its fingerprints, and the groups missing from
/// that list resume their own heartbeats and timers. Groups also resume if probes go unanswered.
///
/// Thread-safe.
public final class CoalescedHeartbeats implements QuiescentGroups {
  private static final int MAX_FINGERPRINTS = Transport.MAX_HOST_MESSAGE_BYTES / Long.BYTES - 4;

  private final NodeEnvironment environment;
  private final HostMessageSender sender;
  private final long bootId;

  /// The hosts that share at least one quiesced group with this host.
  private final Map<NodeId, PeerHost> peers = new TreeMap<>();

  /// Creates the instance for a host that has just started.
  public CoalescedHeartbeats(NodeEnvironment environment, HostMessageSender sender) {
    this.environment = environment;
    this.sender = sender;
    this.bootId = environment.random("roll calls").nextLong();
  }

  /// Another host, and the quiesced groups that have a member on both that host and this one.
  private static final class PeerHost {
    final NodeId other;
    final Map<Long, MemberWatch> watches = new LinkedHashMap<>();
    long digest;

    /// The send time of the latest probe that the host has answered.
    long lastContactNanos;

    /// The number of watches that need each timing. The two fields below are their minimum.
    final Map<Timing, Integer> timings = new LinkedHashMap<>();

    long intervalNanos;
    long timeoutNanos;
    Runnable cancel = () -> {};

    PeerHost(NodeId other, long nowNanos) {
      this.other = other;
      this.lastContactNanos = nowNanos;
    }

    void addTiming(Timing timing, int delta) {
      timings.merge(timing, delta, (count, more) -> count + more == 0 ? null : count + more);
      intervalNanos = Long.MAX_VALUE;
      timeoutNanos = Long.MAX_VALUE;
      for (Timing needed : timings.keySet()) {
        intervalNanos = Math.min(intervalNanos, needed.intervalNanos());
        timeoutNanos = Math.min(timeoutNanos, needed.timeoutNanos());
      }
    }
  }

  /// How often a group needs a probe, and how long it may wait for a reply.
  private record Timing(long intervalNanos, long timeoutNanos) {}

  /// Tracks the liveness of one remote member on behalf of one quiesced group.
  private static final class MemberWatch {
    final PeerHost peer;
    final long fingerprint;
    final Timing timing;
    final Runnable wake;

    /// The time at which this watch began. When the watch expires, this becomes the time of the
    /// last contact with the member's host, so that later replies from that host no longer count
    /// for the member.
    long lastContactNanos;

    boolean expired;

    MemberWatch(PeerHost peer, long fingerprint, Timing timing, Runnable wake, long nowNanos) {
      this.timing = timing;
      this.peer = peer;
      this.fingerprint = fingerprint;
      this.wake = wake;
      this.lastContactNanos = nowNanos;
    }

    long lastContact() {
      return expired ? lastContactNanos : Math.max(lastContactNanos, peer.lastContactNanos);
    }
  }

  @Override
  public synchronized Registration register(
      GroupId group, Effect.Quiesced quiesced, CoreConfig config, Runnable wake) {
    long now = environment.nanoTime();
    long timeout = config.electionTimeoutNanos();
    Timing timing = new Timing(Math.min(config.heartbeatNanos(), timeout / 10), timeout * 9 / 10);
    Map<Peer, MemberWatch> watches = new LinkedHashMap<>();
    for (Peer member : quiesced.with()) {
      PeerHost peer = peers.computeIfAbsent(member.id(), id -> new PeerHost(id, now));
      Incarnation follower =
          member.equals(quiesced.leader()) ? config.incarnation() : member.incarnation();
      MemberWatch watch =
          new MemberWatch(peer, fingerprint(group, quiesced, follower), timing, wake, now);
      peer.addTiming(timing, 1);
      if (peer.watches.isEmpty()) {
        scheduleProbe(peer);
      }
      peer.watches.put(watch.fingerprint, watch);
      peer.digest += watch.fingerprint;
      watches.put(member, watch);
    }
    return new GroupWatches(watches);
  }

  private static long fingerprint(GroupId group, Effect.Quiesced quiesced, Incarnation follower) {
    Incarnation leader = quiesced.leader().incarnation();
    long fingerprint = group.value().hashCode();
    for (long part :
        new long[] {
          leader.high(),
          leader.low(),
          follower.high(),
          follower.low(),
          quiesced.term(),
          quiesced.round()
        }) {
      fingerprint = (fingerprint ^ part) * 0x9e3779b97f4a7c15L;
      fingerprint ^= fingerprint >>> 29;
    }
    return fingerprint;
  }

  private final class GroupWatches implements Registration {
    private final Map<Peer, MemberWatch> watches;

    GroupWatches(Map<Peer, MemberWatch> watches) {
      this.watches = watches;
    }

    @Override
    public long lastContactNanos(Peer member) {
      synchronized (CoalescedHeartbeats.this) {
        return Objects.requireNonNull(watches.get(member)).lastContact();
      }
    }

    @Override
    public void unregister() {
      watches.values().forEach(CoalescedHeartbeats.this::leave);
    }
  }

  private synchronized void leave(MemberWatch watch) {
    PeerHost peer = watch.peer;
    peer.watches.remove(watch.fingerprint);
    peer.digest -= watch.fingerprint;
    peer.addTiming(watch.timing, -1);
    if (peer.watches.isEmpty()) {
      peer.cancel.run();
      peers.remove(peer.other);
    }
  }

  private void scheduleProbe(PeerHost peer) {
    peer.cancel =
        environment.schedule(environment.nanoTime() + peer.intervalNanos, () -> sendProbe(peer));
  }

  private void sendProbe(PeerHost peer) {
    long now = environment.nanoTime();
    HostMessage.Probe probe;
    List<Runnable> wakeups = List.of();
    synchronized (this) {
      if (peer.watches.isEmpty()) {
        return;
      }
      if (now - peer.lastContactNanos >= peer.timeoutNanos) {
        wakeups = expire(peer, watch -> now - watch.lastContact() >= peer.timeoutNanos);
      }
      probe = new HostMessage.Probe(bootId, now, peer.digest);
      scheduleProbe(peer);
    }
    wakeups.forEach(Runnable::run);
    sender.send(peer.other, probe);
  }

  private static List<Runnable> expire(PeerHost peer, Predicate<MemberWatch> expired) {
    List<Runnable> wakeups = new ArrayList<>();
    for (MemberWatch watch : peer.watches.values()) {
      if (!watch.expired && expired.test(watch)) {
        watch.lastContactNanos = watch.lastContact();
        watch.expired = true;
        wakeups.add(watch.wake);
      }
    }
    return wakeups;
  }

  /// Replies to another host's probe, which asks whether both hosts still agree on which groups are
  /// idle.
  public void onProbe(NodeId from, HostMessage.Probe probe) {
    boolean isSame;
    List<Long> fingerprints;
    synchronized (this) {
      PeerHost peer = peers.get(from);
      isSame = peer != null && peer.digest == probe.digest();
      fingerprints =
          isSame || peer == null
              ? List.of()
              : peer.watches.keySet().stream().limit(MAX_FINGERPRINTS).toList();
    }
    sender.send(
        from, new HostMessage.ProbeReply(probe.bootId(), probe.sentNanos(), isSame, fingerprints));
  }

  /// Handles the reply to a liveness probe. Groups that are idle here but that the other host no
  /// longer lists as idle resume their heartbeats and timers. Groups that became idle very recently
  /// are left alone, because the other host may not know of that yet.
  public void onProbeReply(NodeId from, HostMessage.ProbeReply answer) {
    Set<Long> theirs = new LinkedHashSet<>(answer.fingerprints());
    long sent = answer.sentNanos();
    List<Runnable> wakeups = List.of();
    synchronized (this) {
      PeerHost peer = peers.get(from);
      if (peer == null
          || answer.bootId() != bootId
          || sent - peer.lastContactNanos <= 0
          || environment.nanoTime() - sent < 0) {
        return;
      }
      if (!answer.isSame()) {
        wakeups =
            expire(
                peer,
                watch ->
                    !theirs.contains(watch.fingerprint)
                        && sent - watch.lastContactNanos > peer.intervalNanos);
      }
      peer.lastContactNanos = sent;
    }
    wakeups.forEach(Runnable::run);
  }
}
