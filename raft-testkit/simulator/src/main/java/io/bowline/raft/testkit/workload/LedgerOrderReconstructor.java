package io.bowline.raft.testkit.workload;

import io.bowline.raft.testkit.linearizability.Operation;
import io.bowline.raft.testkit.service.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Works out the order in which one account's commands were applied. Each reply contains a running
/// hash of all commands so far, the chain value. The hash is invertible, so a command's reply also
/// reveals the value before it. Gaps are filled by trying the commands that got no reply. The
/// result is a tree, because contradictory replies give one value two successors.
final class LedgerOrderReconstructor {
  private static final int MAX_TRIES = 200_000;

  /// For one value of an account's running hash: the value before the last command, and the number
  /// of commands hashed so far.
  private record Link(long before, int length) {}

  private final Map<Long, Link> links = new LinkedHashMap<>();
  private final Map<Long, List<Long>> answered = new LinkedHashMap<>();
  private final Set<Long> wanted = new LinkedHashSet<>();
  // The serial numbers of the commands that got no reply and may or may not have been applied.
  private final long[] candidates;
  private final boolean[] taken;
  private final long[] path;
  private final Set<Long> serials = new LinkedHashSet<>();
  private int tries;

  /// The low 16 bits of each wanted value. It rejects most guesses without boxing them.
  private final BitSet wantedBits = new BitSet();

  LedgerOrderReconstructor(List<Operation<Request<LedgerOp>, LedgerAnswer>> history) {
    Set<Long> open = new LinkedHashSet<>();
    for (Operation<Request<LedgerOp>, LedgerAnswer> operation : history) {
      LedgerAnswer output = operation.output();
      long serial = operation.input().value().serial();
      if (output != null) {
        wanted.add(output.chain());
      }
      if (!operation.input().query()) {
        serials.add(serial);
        if (output == null) {
          open.add(serial);
        } else {
          long before = LedgerAnswer.chainBefore(output.chain(), serial);
          wanted.add(before);
          answered.computeIfAbsent(before, _ -> new ArrayList<>()).add(output.chain());
        }
      }
    }
    wanted.forEach(chain -> wantedBits.set((int) (chain & 0xffff)));
    this.candidates = open.stream().mapToLong(Long::longValue).toArray();
    this.taken = new boolean[candidates.length];
    this.path = new long[candidates.length];
    links.put(LedgerAnswer.EMPTY.chain(), new Link(0, 0));
    followReplies(List.of(LedgerAnswer.EMPTY.chain()));
    fillGaps();
  }

  /// Extends the known command order from the given hash values, by repeatedly adding the commands
  /// whose replies show that they came next.
  private void followReplies(List<Long> from) {
    Deque<Long> ends = new ArrayDeque<>(from);
    while (!ends.isEmpty()) {
      long end = ends.remove();
      for (long next : answered.getOrDefault(end, List.of())) {
        if (link(end, next)) {
          ends.add(next);
        }
      }
    }
  }

  private boolean link(long before, long chain) {
    Link known = links.get(before);
    return known != null && links.putIfAbsent(chain, new Link(before, known.length() + 1)) == null;
  }

  /// Tries to connect hash values from replies that do not yet fit into the known command order.
  /// For each gap it guesses any single command, or a sequence of commands that got no reply.
  private void fillGaps() {
    List<Long> ends = new ArrayList<>(links.keySet());
    for (int i = 0; i < ends.size() && !isComplete(); i++) {
      int before = links.size();
      for (long serial : serials) {
        tryLink(ends.get(i), LedgerAnswer.chainAfter(ends.get(i), serial));
      }
      fillGaps(ends.get(i), ends.get(i), 0);
      if (links.size() > before) {
        List<Long> all = new ArrayList<>(links.keySet());
        ends.addAll(all.subList(before, all.size()));
      }
    }
  }

  private boolean isComplete() {
    return links.keySet().containsAll(wanted);
  }

  private boolean isWanted(long chain) {
    return wantedBits.get((int) (chain & 0xffff)) && wanted.contains(chain);
  }

  private boolean tryLink(long end, long chain) {
    tries++;
    if (isWanted(chain) && link(end, chain)) {
      followReplies(List.of(chain));
      return true;
    }
    return false;
  }

  /// Recursively extends the running hash `chain` with each unused command that got no reply,
  /// looking for a hash value known from a reply. `depth` commands have been guessed so far.
  private void fillGaps(long end, long chain, int depth) {
    for (int i = 0; i < candidates.length; i++) {
      if (tries > MAX_TRIES) {
        return;
      }
      if (taken[i]) {
        continue;
      }
      long next = LedgerAnswer.chainAfter(chain, candidates[i]);
      tries++;
      taken[i] = true;
      path[depth] = candidates[i];
      if (isWanted(next) && !links.containsKey(next)) {
        linkAll(end, depth + 1);
      } else {
        fillGaps(end, next, depth + 1);
      }
      taken[i] = false;
    }
  }

  private void linkAll(long end, int length) {
    long chain = end;
    for (int i = 0; i < length; i++) {
      long next = LedgerAnswer.chainAfter(chain, path[i]);
      link(chain, next);
      chain = next;
    }
    followReplies(List.of(chain));
  }

  /// Returns the successive values of the account's running hash, starting from the empty account,
  /// in a command order that produces all the given values.
  ///
  /// @return `null` if there is no such order
  @Nullable List<Long> pathThrough(Set<Long> chains) {
    long longest = 0;
    for (long chain : chains) {
      if (length(chain) > length(longest)) {
        longest = chain;
      }
    }
    List<Long> way = new ArrayList<>(List.of(longest));
    Link link = links.get(longest);
    while (link != null && link.length() > 0) {
      way.add(link.before());
      link = links.get(link.before());
    }
    Collections.reverse(way);
    Set<Long> onTheWay = new LinkedHashSet<>(way);
    for (long chain : chains) {
      boolean unknown = !links.containsKey(chain) && tries > MAX_TRIES;
      if (!unknown && !onTheWay.contains(chain)) {
        return null;
      }
    }
    return way;
  }

  private int length(long chain) {
    Link link = links.get(chain);
    return link == null ? -1 : link.length();
  }
}
