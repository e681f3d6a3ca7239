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
 * failover. Accessed only from the client's event loop.
 */
final class LeaderCache {
  /**
   * The largest number of addresses to remember that were learned only from redirects to a leader.
   */
  private static final int MAX_HINTS = 16;

  private final List<String> configured;
  private final long memberSearchNanos;
  private final List<String> hinted = new ArrayList<>();
  private final Map<String, Long> suspectUntil = new LinkedHashMap<>();

  /** Addresses that failed on their last attempt or were removed from the group. */
  private final Set<String> failed = new HashSet<>();

  private List<String> addresses;
  private List<String> members = List.of();
  private long membersIndex = -1;

  /** The bootstrap ID of the group that reported the members. */
  private @Nullable FoundingId membersGroup;

  private String target;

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
  LeaderCache(List<String> configured, int first, long memberSearchNanos) {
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
    if ((group.equals(membersGroup) && index <= membersIndex) || now.isEmpty()) {
      return;
    }
    members.stream().filter(before -> !now.contains(before)).forEach(failed::add);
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
    suspectUntil.keySet().retainAll(all);
  }

  /**
   * Makes {@code hint}, the leader address that a node reported, the next address to try. Returns
   * false and does nothing if the hint is null or that address failed recently.
   */
  boolean follow(@Nullable String hint, long nowNanos) {
    if (hint == null || isSuspect(hint, nowNanos)) {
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

  /** Moves to the next address, preferring one that has not failed recently. */
  void rotate(long nowNanos) {
    if (tryAllAtNanos == null) {
      tryAllAtNanos = nowNanos + memberSearchNanos;
    }
    boolean tryAll = failed.containsAll(members) || tryAllAtNanos - nowNanos <= 0;
    int at = addresses.indexOf(target);
    String next = null;
    for (int step = 1; step <= addresses.size(); step++) {
      String candidate = addresses.get((at + step) % addresses.size());
      if (tryAll || members.contains(candidate) || !failed.contains(candidate)) {
        if (!isSuspect(candidate, nowNanos)) {
          next = candidate;
          break;
        }
        next = next == null ? candidate : next;
      }
    }
    target = next == null ? target : next;
  }

  /**
   * Marks an address as failed and ignores redirects to it until the given time, because other
   * nodes may not have noticed the failure and still name it as leader.
   */
  void suspect(String address, long untilNanos) {
    suspectUntil.put(address, untilNanos);
    failed.add(address);
  }

  /** Records that a node of the group responded at this address. */
  void answered(String address) {
    failed.remove(address);
  }

  /** Records that the node at this address serves requests, which ends the search for a leader. */
  void confirmed(String address) {
    tryAllAtNanos = null;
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
