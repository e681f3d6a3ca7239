package io.bowline.raft.client;

import io.bowline.raft.model.FoundingId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which address a client tries next when it looks for the leader. It knows the configured
 * addresses, the current members' addresses, and a bounded number of addresses from redirects
 * (leader hints).
 *
 * <p>A configured address is never dropped, because it may be a DNS name that stays valid after all
 * members have been replaced. However, an address outside the membership that has failed or was
 * removed is tried only as a last resort, because waiting for it to time out would slow down every
 * failover.
 *
 * <p>A configured address that is no member's may be a <em>gateway</em>: a published port, or a
 * load balancer that leads to another node on each connection. If an address that a node reported
 * fails and has never answered, the client may be outside the members' network. The search then
 * takes a <em>detour</em> of a few attempts through the gateways alone.
 *
 * <p>Accessed only from the client's event loop.
 */
final class LeaderCache {
  /**
   * The largest number of addresses to remember that were learned only from redirects to a leader.
   */
  private static final int MAX_HINTS = 16;

  /** A detour lasts long enough for a round-robin balancer to offer each member this often. */
  private static final int DETOUR_ROUNDS = 3;

  private final List<String> configured;
  private final boolean configuredOnly;
  private final long memberSearchNanos;
  private final List<String> hinted = new ArrayList<>();
  private final Map<String, Long> suspectUntil = new LinkedHashMap<>();

  /** Addresses that failed on their last attempt or were removed from the group. */
  private final Set<String> failed = new HashSet<>();

  /** Addresses at which a node of the group has ever answered, except those of removed members. */
  private final Set<String> answered = new HashSet<>();

  /** The configured addresses that did not lead to the leader during the current search. */
  private final Set<String> searched = new HashSet<>();

  private List<String> addresses;
  private List<String> members = List.of();
  private long membersIndex = -1;

  /** The bootstrap ID of the group that reported the members. */
  private @Nullable FoundingId membersGroup;

  private String target;

  /**
   * The search's position in {@link #addresses}. Redirects never move it, or an unreachable leader
   * address would restart the search at the same place each time.
   */
  private int position;

  /** The detour's position in {@link #configured}. */
  private int detourPosition;

  private int detourAttemptsLeft;

  /**
   * A search for the leader at first skips addresses outside the membership that have failed or
   * were removed. From this time on it tries them too. Null while no search is in progress.
   */
  private @Nullable Long tryAllAtNanos;

  /**
   * Creates a cache that starts with the configured address at index {@code first}. Failed
   * addresses outside the membership are retried once a search for the leader has lasted {@code
   * memberSearchNanos}.
   */
  LeaderCache(List<String> configured, boolean configuredOnly, int first, long memberSearchNanos) {
    this.configuredOnly = configuredOnly;
    this.position = first;
    this.detourPosition = first;
    this.configured = configured;
    this.addresses = configured;
    this.target = configured.get(first);
    this.memberSearchNanos = memberSearchNanos;
  }

  /** Returns the address to try next. */
  String target() {
    return target;
  }

  /**
   * Returns all known addresses: the configured ones, those of the members, and those learned from
   * redirects.
   */
  List<String> addresses() {
    return addresses;
  }

  /** Returns the member addresses last reported by a node; empty until the first report. */
  List<String> members() {
    return members;
  }

  /**
   * Records the membership at a log index. Ignores older reports from lagging nodes of the same
   * group.
   */
  void members(FoundingId group, long index, List<String> now) {
    if (configuredOnly || (group.equals(membersGroup) && index <= membersIndex) || now.isEmpty()) {
      return;
    }
    for (String before : members) {
      if (!now.contains(before)) {
        failed.add(before);
        answered.remove(before);
      }
    }
    membersGroup = group;
    membersIndex = index;
    members = now;
    hinted.clear();
    rebuildAddresses();
  }

  private void rebuildAddresses() {
    Set<String> all = new LinkedHashSet<>(configured);
    all.addAll(members);
    all.addAll(hinted);
    addresses = List.copyOf(all);
    failed.retainAll(all);
    answered.retainAll(all);
    suspectUntil.keySet().retainAll(all);
  }

  /**
   * Makes {@code hint}, the leader address that a node reported, the next address to try. Returns
   * false and does nothing if the hint is null, or that address is excluded or failed recently.
   */
  boolean follow(@Nullable String hint, long nowNanos) {
    if (hint == null || isSuspect(hint, nowNanos) || isExcluded(hint)) {
      return false;
    }
    if (!addresses.contains(hint)) {
      if (hinted.size() == MAX_HINTS) {
        hinted.remove(0);
      }
      hinted.add(hint);
      rebuildAddresses();
    }
    target = hint;
    return true;
  }

  private boolean isExcluded(String hint) {
    return configuredOnly
        ? !configured.contains(hint)
        : detourAttemptsLeft > 0 && failed.contains(hint) && !answered.contains(hint);
  }

  /** Moves to the next address, preferring one that has not failed recently. */
  void rotate(long nowNanos) {
    if (tryAllAtNanos == null) {
      tryAllAtNanos = nowNanos + memberSearchNanos;
    }
    if (detourAttemptsLeft > 0 && rotateGateways(nowNanos)) {
      return;
    }
    boolean tryAll = failed.containsAll(members) || tryAllAtNanos - nowNanos <= 0;
    int next = -1;
    for (int step = 1; step <= addresses.size(); step++) {
      int index = (position + step) % addresses.size();
      String candidate = addresses.get(index);
      if (tryAll || members.contains(candidate) || !failed.contains(candidate)) {
        if (!isSuspect(candidate, nowNanos) && !candidate.equals(target)) {
          next = index;
          break;
        }
        next = next < 0 || !isSuspect(candidate, nowNanos) ? index : next;
      }
    }
    if (next >= 0) {
      position = next;
      target = addresses.get(next);
    }
  }

  /** Moves to the next gateway. Returns false and ends the detour if none is usable. */
  private boolean rotateGateways(long nowNanos) {
    for (int step = 0; step < configured.size(); step++) {
      detourPosition = (detourPosition + 1) % configured.size();
      String candidate = configured.get(detourPosition);
      // A load balancer that has answered before may have failed only because of one dead node.
      if (!members.contains(candidate)
          && (answered.contains(candidate) || !failed.contains(candidate))
          && !isSuspect(candidate, nowNanos)) {
        detourAttemptsLeft--;
        target = candidate;
        return true;
      }
    }
    detourAttemptsLeft = 0;
    return false;
  }

  /** Whether the address is configured and is not known to be a member's. */
  boolean mayBeGateway(String address) {
    return configured.contains(address) && !members.contains(address);
  }

  /**
   * Records that the node at an address did not serve the client. Returns whether the next attempt
   * there needs a new network connection, because the search depends on gateways and has come back
   * to this one. Otherwise the transport's clients should keep sharing their connection.
   */
  boolean recordMiss(String address) {
    return mayBeGateway(address)
        && !searched.add(address)
        && (detourAttemptsLeft > 0 || members.isEmpty());
  }

  /**
   * Marks an address as failed and ignores redirects to it until the given time, because other
   * nodes may not have noticed the failure and still name it as leader.
   */
  void suspect(String address, long untilNanos) {
    suspectUntil.put(address, untilNanos);
    failed.add(address);
    if (!configured.contains(address) && !answered.contains(address)) {
      detourAttemptsLeft = DETOUR_ROUNDS * Math.max(members.size(), configured.size());
    }
  }

  /** Records that a node of the group responded at this address. */
  void answered(String address) {
    failed.remove(address);
    if (addresses.contains(address)) {
      answered.add(address);
    }
  }

  /** Records that the node at this address serves requests, which ends the search for a leader. */
  void confirmed(String address) {
    tryAllAtNanos = null;
    detourAttemptsLeft = 0;
    if (!searched.isEmpty()) {
      searched.clear();
    }
    if (!suspectUntil.isEmpty()) {
      suspectUntil.remove(address);
    }
  }

  private boolean isSuspect(String address, long nowNanos) {
    Long until = suspectUntil.get(address);
    if (until == null) {
      return false;
    }
    if (until - nowNanos <= 0) {
      suspectUntil.remove(address);
      return false;
    }
    return true;
  }
}
