package io.bowline.raft.client;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which addresses there are, which of them is believed to lead, and which are not to be asked.
 *
 * <p>An address that was given is never forgotten: it may be a name that outlives all members. But
 * one that is no member's, and has failed or was removed, is a last resort: to try it at each
 * election could cost a time-out.
 */
final class LeaderCache {
  /** Learned from hints, beside the addresses given and the members'. */
  private static final int MOST_LEARNED = 16;

  private final List<String> given;
  private final long patienceNanos;
  private final List<String> learned = new ArrayList<>();
  private final Map<String, Long> suspectUntil = new LinkedHashMap<>();

  /** Have not answered when they were last asked, or were removed. */
  private final Set<String> failed = new HashSet<>();

  private List<String> addresses;
  private List<String> members = List.of();
  private long membersIndex = -1;
  private String target;

  /** From when on every address is tried; null while a leader answers. */
  private @Nullable Long impatientAtNanos;

  /** After {@code patienceNanos} without a leader the last resorts have their turns too. */
  LeaderCache(List<String> given, int first, long patienceNanos) {
    this.given = given;
    this.addresses = given;
    this.target = given.get(first);
    this.patienceNanos = patienceNanos;
  }

  /** The address to ask. */
  String target() {
    return target;
  }

  /** Given or learned. */
  List<String> addresses() {
    return addresses;
  }

  /** As a node has last told them; empty before. */
  List<String> members() {
    return members;
  }

  /** The members are there since that index; a node that lags behind teaches nothing. */
  void members(long index, List<String> now) {
    if (index <= membersIndex || now.isEmpty()) {
      return;
    }
    members.stream().filter(before -> !now.contains(before)).forEach(failed::add);
    membersIndex = index;
    members = now;
    learned.clear();
    gather();
  }

  private void gather() {
    Set<String> all = new LinkedHashSet<>(given);
    all.addAll(members);
    all.addAll(learned);
    addresses = List.copyOf(all);
    failed.retainAll(all);
    suspectUntil.keySet().retainAll(all);
  }

  /** Believes a hint, unless it names a node that was lately silent or gone. */
  boolean follow(@Nullable String hint, long nowNanos) {
    if (hint == null || isSuspect(hint, nowNanos)) {
      return false;
    }
    if (!addresses.contains(hint)) {
      if (learned.size() == MOST_LEARNED) {
        learned.remove(0);
      }
      learned.add(hint);
      gather();
    }
    target = hint;

    return true;
  }

  /** Turns to the next address; to one that is no suspect, if there is one. */
  void rotate(long nowNanos) {
    if (impatientAtNanos == null) {
      impatientAtNanos = nowNanos + patienceNanos;
    }
    boolean anyone = failed.containsAll(members) || impatientAtNanos - nowNanos <= 0;
    int at = addresses.indexOf(target);
    String next = null;
    for (int step = 1; step <= addresses.size(); step++) {
      String candidate = addresses.get((at + step) % addresses.size());
      if (anyone || members.contains(candidate) || !failed.contains(candidate)) {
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
   * It has failed. For so long, hints to this address are not believed: the nodes that give them
   * have not noticed yet.
   */
  void suspect(String address, long untilNanos) {
    suspectUntil.put(address, untilNanos);
    failed.add(address);
  }

  /** A node of the group is there. */
  void answered(String address) {
    failed.remove(address);
  }

  /** It answers as a leader does. */
  void confirmed(String address) {
    impatientAtNanos = null;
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
