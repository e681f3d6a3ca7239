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

/// Decides which address a client tries next when it looks for the leader. It knows the configured
/// addresses, the current members' addresses, and a bounded number of addresses from redirects
/// (leader hints).
///
/// A configured address is never dropped, because it may be a DNS name that stays valid after all
/// members have been replaced. One that is no member's may be a *gateway*: a published port, or a
/// load balancer that leads to another node on each connection.
///
/// The search passes over *doubtful* addresses, unless all are doubtful. The router dials them in
/// the background, and the doubt ends when a connection opens. A wrong doubt therefore costs
/// little, whereas waiting for a silent address costs an `attemptTimeout`. These addresses become
/// doubtful:
///
/// - An address whose dial has failed, and with it those of members that were never reached,
///   because the client may be outside their network.
/// - The address of a new member, if those of all other members are doubtful.
/// - The configured address of a member that was removed.
/// - Addresses outside a known membership, at the start of a search, except the one that served
///   last.
///
/// Accessed only from the client's event loop.
final class LeaderCache {
  /// The largest number of addresses to remember that were learned only from redirects to a leader.
  private static final int MAX_HINTS = 16;

  private final List<String> configured;
  private final boolean configuredOnly;
  private final List<String> hinted = new ArrayList<>();
  private final Map<String, Long> suspectUntil = new LinkedHashMap<>();

  /// Invariant: a subset of [#addresses], so that a former member is not dialled.
  private final Set<String> doubtful = new LinkedHashSet<>();

  /// Addresses at which a connection has ever opened, except those of removed members.
  private final Set<String> reached = new HashSet<>();

  /// The configured addresses that did not lead to the leader during the current search.
  private final Set<String> searched = new HashSet<>();

  private List<String> addresses;
  private List<String> members = List.of();
  private long membersIndex = -1;

  /// The bootstrap ID of the group that reported the members.
  private @Nullable FoundingId membersGroup;

  private String target;

  /// The search's position in [#addresses]. Redirects never move it, or an unreachable leader
  /// address would restart the search at the same place each time.
  private int position;

  /// The address of the last success, or null if a search has begun since.
  private @Nullable String lastServed;

  /// Creates a cache that starts with the configured address at index `first`.
  LeaderCache(List<String> configured, boolean configuredOnly, int first) {
    this.configuredOnly = configuredOnly;
    this.position = first;
    this.configured = configured;
    this.addresses = configured;
    this.target = configured.get(first);
  }

  /// Returns the address to try next.
  String target() {
    return target;
  }

  /// Returns all known addresses: the configured ones, those of the members, and those learned from
  /// redirects.
  List<String> addresses() {
    return addresses;
  }

  /// Returns the member addresses last reported by a node; empty until the first report.
  List<String> members() {
    return members;
  }

  /// Records the membership at a log index. Ignores older reports from lagging nodes of the same
  /// group.
  void members(FoundingId group, long index, List<String> now) {
    if (configuredOnly || (group.equals(membersGroup) && index <= membersIndex) || now.isEmpty()) {
      return;
    }
    if (!members.isEmpty() && doubtful.containsAll(members)) {
      now.stream().filter(member -> !reached.contains(member)).forEach(doubtful::add);
    }
    for (String before : members) {
      if (!now.contains(before)) {
        doubtful.add(before);
        reached.remove(before);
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
    doubtful.retainAll(all);
    reached.retainAll(all);
    suspectUntil.keySet().retainAll(all);
  }

  /// Makes `hint`, the leader address that a node reported, the next address to try. Returns false
  /// and does nothing if the hint is null, or that address is excluded or failed recently.
  boolean follow(@Nullable String hint, long nowNanos) {
    if (hint == null || isSuspect(hint, nowNanos) || isExcluded(hint)) {
      return false;
    }
    if (!addresses.contains(hint)) {
      if (hinted.size() == MAX_HINTS) {
        hinted.removeFirst();
      }
      hinted.add(hint);
      rebuildAddresses();
    }
    target = hint;
    return true;
  }

  private boolean isExcluded(String hint) {
    return doubtful.contains(hint) || (configuredOnly && !configured.contains(hint));
  }

  /// Moves to the next address, preferring one that has not failed recently.
  void rotate(long nowNanos) {
    if (lastServed != null && !members.isEmpty()) {
      // No node reports on these addresses, so they may have gone since the last search.
      for (String address : configured) {
        if (mayBeGateway(address) && !address.equals(lastServed)) {
          doubtful.add(address);
        }
      }
      lastServed = null;
    }
    boolean tryAll = areAllDoubtful();
    int next = -1;
    for (int step = 1; step <= addresses.size(); step++) {
      int index = (position + step) % addresses.size();
      String candidate = addresses.get(index);
      if (tryAll || !doubtful.contains(candidate)) {
        if (!isSuspect(candidate, nowNanos) && !candidate.equals(target)) {
          next = index;
          break;
        }
        next = next < 0 || !isSuspect(candidate, nowNanos) ? index : next;
      }
    }
    position = next;
    target = addresses.get(next);
  }

  boolean areAllDoubtful() {
    return doubtful.size() == addresses.size();
  }

  Set<String> doubtful() {
    return doubtful;
  }

  /// Records that a dial was refused or has timed out.
  void dialFailed(String address) {
    for (String known : addresses) {
      if (known.equals(address) || isUnreachedMember(known)) {
        doubtful.add(known);
      }
    }
  }

  private boolean isUnreachedMember(String address) {
    return members.contains(address) && !reached.contains(address);
  }

  /// Whether the address is configured and is not known to be a member's.
  boolean mayBeGateway(String address) {
    return configured.contains(address) && !members.contains(address);
  }

  /// Records that the node at an address did not serve the client. Returns whether the next attempt
  /// there needs a new network connection, because the search depends on gateways and has come back
  /// to this one. Otherwise the transport's clients should keep sharing their connection.
  boolean recordMiss(String address) {
    return mayBeGateway(address)
        && !searched.add(address)
        && (members.isEmpty() || doubtful.stream().anyMatch(this::isUnreachedMember));
  }

  /// Ignores redirects to a failed address until the given time, because other nodes may not have
  /// noticed the failure and still name it as leader.
  void suspect(String address, long untilNanos) {
    suspectUntil.put(address, untilNanos);
  }

  /// Records that a connection to this address has opened.
  void opened(String address) {
    doubtful.remove(address);
    if (addresses.contains(address)) {
      reached.add(address);
    }
  }

  /// Records that the node at this address serves requests, which ends the search for a leader.
  void confirmed(String address) {
    lastServed = address;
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
