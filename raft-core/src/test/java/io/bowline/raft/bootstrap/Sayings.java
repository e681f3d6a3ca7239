package io.bowline.raft.bootstrap;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Encodes a replica's bootstrap state as an int, to keep the model checker's states small. */
final class Sayings {
  private static final List<Founding.State> STATES =
      List.of(Founding.State.FRESH, Founding.State.WRITTEN, Founding.State.COMPLETE);

  private final List<int[]> records = new ArrayList<>();
  private final List<int[]> turns = new ArrayList<>();
  private final List<Membership> memberships = new ArrayList<>();
  private final Map<List<Integer>, Integer> numbers = new HashMap<>();

  int record(int[] directories) {
    List<Integer> key = new ArrayList<>();
    for (int each : directories) {
      key.add(each);
    }
    return numbers.computeIfAbsent(
        key,
        k -> {
          records.add(directories.clone());
          memberships.add(Lines.record(directories));
          return records.size() - 1;
        });
  }

  int[] directories(int saying) {
    return records.get(saying >> 8);
  }

  /** Re-encodes a state for a rotated member order. Results are cached by rotation number. */
  int moved(int saying, int turn, int[] order) {
    int number = saying >> 8;
    while (turns.size() <= number) {
      turns.add(new int[order.length]);
    }
    int[] known = turns.get(number);
    if (known[turn] == 0) {
      int[] directories = records.get(number);
      int[] moved = new int[directories.length];
      for (int i = 0; i < moved.length; i++) {
        moved[i] = directories[order[i]];
      }
      known[turn] = 1 + record(moved);
    }
    return (saying & 255) | ((known[turn] - 1) << 8);
  }

  /**
   * Encodes a state: the incarnation in bits 0 to 3, the phase in bits 4 to 7, the record number
   * above.
   */
  int of(int directory, Founding founding) {
    Membership record = founding.record();
    int number = 0;
    if (record != null) {
      int[] directories = new int[record.members().size()];
      for (int i = 0; i < directories.length; i++) {
        directories[i] = (int) requireNonNull(record.members().get(i).incarnation()).low();
      }
      number = record(directories);
    }
    return directory | (STATES.indexOf(founding.state()) << 4) | (number << 8);
  }

  Founding founding(int saying) {
    Founding.State state = state(saying);
    return state == Founding.State.FRESH
        ? Founding.FRESH
        : new Founding(state, memberships.get(saying >> 8));
  }

  static int directory(int saying) {
    return saying & 15;
  }

  private static Founding.State state(int saying) {
    return STATES.get((saying >> 4) & 15);
  }

  static boolean isComplete(int saying) {
    return state(saying) == Founding.State.COMPLETE;
  }

  static boolean isFresh(int saying) {
    return state(saying) == Founding.State.FRESH;
  }
}
