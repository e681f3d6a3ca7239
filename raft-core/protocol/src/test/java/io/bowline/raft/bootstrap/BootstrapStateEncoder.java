package io.bowline.raft.bootstrap;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Encodes a replica's bootstrap state as an int, to keep the model checker's states small.
final class BootstrapStateEncoder {
  private static final List<Founding.State> STATES =
      List.of(Founding.State.FRESH, Founding.State.WRITTEN, Founding.State.COMPLETE);

  private final List<int[]> records = new ArrayList<>();
  private final List<int[]> rotations = new ArrayList<>();
  private final List<Membership> memberships = new ArrayList<>();
  private final Map<List<Integer>, Integer> numbers = new HashMap<>();

  private final int size;

  BootstrapStateEncoder(int size) {
    this.size = size;
  }

  int record(int[] incarnations) {
    List<Integer> key = new ArrayList<>();
    for (int each : incarnations) {
      key.add(each);
    }
    return numbers.computeIfAbsent(
        key,
        _ -> {
          records.add(incarnations.clone());
          memberships.add(BootstrapFixtures.record(incarnations));
          return records.size() - 1;
        });
  }

  int[] incarnations(int encoded) {
    return records.get(encoded >> 8);
  }

  /// Returns the encoding that a state has after the members are renumbered as in `order`. The
  /// model checker uses this to recognise symmetric states. `rotation` identifies the order, for
  /// caching.
  int rotated(int encoded, int rotation, int[] order) {
    int number = encoded >> 8;
    while (rotations.size() <= number) {
      rotations.add(new int[order.length]);
    }
    int[] known = rotations.get(number);
    if (known[rotation] == 0) {
      int[] incarnations = records.get(number);
      int[] rotated = new int[incarnations.length];
      for (int i = 0; i < rotated.length; i++) {
        rotated[i] = incarnations[order[i]];
      }
      known[rotation] = 1 + record(rotated);
    }
    return (encoded & 255) | ((known[rotation] - 1) << 8);
  }

  /// Packs a replica's state into an int. Bits 0 to 3 hold the number of its data directory, bits 4
  /// and 5 its bootstrap phase, bits 6 and 7 its [#list], and the higher bits a number that stands
  /// for its stored initial membership.
  int encode(int incarnation, Founding founding) {
    Membership record = founding.record();
    int number = 0;
    if (record != null) {
      int[] incarnations = new int[size];
      for (int i = 0; i < size; i++) {
        Member member = record.member(BootstrapFixtures.id(i + 1));
        incarnations[i] = member == null ? -1 : (int) requireNonNull(member.incarnation()).low();
      }
      number = record(incarnations);
    }
    return incarnation | (STATES.indexOf(founding.state()) << 4) | (number << 8);
  }

  Founding decode(int encoded) {
    Founding.State state = state(encoded);
    return state == Founding.State.FRESH
        ? Founding.FRESH
        : new Founding(state, memberships.get(encoded >> 8));
  }

  static int incarnation(int encoded) {
    return encoded & 15;
  }

  /// Returns the number of the list of initial members that the replica's process uses.
  static int list(int encoded) {
    return (encoded >> 6) & 3;
  }

  static int withList(int encoded, int list) {
    return (encoded & ~(3 << 6)) | (list << 6);
  }

  private static Founding.State state(int encoded) {
    return STATES.get((encoded >> 4) & 3);
  }

  static boolean isComplete(int encoded) {
    return state(encoded) == Founding.State.COMPLETE;
  }

  static boolean isFresh(int encoded) {
    return state(encoded) == Founding.State.FRESH;
  }
}
