package io.bowline.raft.testkit.report;

import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Searches for a short list of commands with the same symptom as a long one.
///
/// 1. It removes ever smaller chunks of the list.
/// 2. If many commands remain, it generates short lists, and shrinks those that fail. A command
///    that names the 17th ID needs 16 earlier ones, whereas a run's first commands name small IDs.
/// 3. It simplifies the result: ticks replace the commands that only made timers fire, the indexes
///    count from 1, and the pauses become round numbers.
///
/// A cluster could commit each of these lists, because it may lose or delay any request, and a tick
/// may be late. The work is counted in commands, so that the result does not depend on the
/// machine's speed. Not thread-safe.
final class CommandShrinker {
  /// A longer list is no easier to read than the run's own failure.
  static final int MAX_COMMANDS = 100;

  /// The number of replayed commands for step 1, and again for step 2.
  static final int BUDGET = 100_000;

  /// The cost of a new state machine, in commands.
  private static final int REPLAY_COST = 10;

  private static final int SHORT_ENOUGH = 6;

  private static final long MILLISECOND = 1_000_000;

  /// The units to which a pause is rounded down, in nanoseconds. The first removes it.
  private static final long[] UNITS = {
    Long.MAX_VALUE, 1_000_000_000, 100_000_000, 10_000_000, MILLISECOND
  };

  private final Function<CommandList, @Nullable Finding> replayer;
  private final Finding original;
  private long work;

  /// The replayer returns a list's first failure, or null if it has none.
  CommandShrinker(Function<CommandList, @Nullable Finding> replayer, Finding original) {
    this.replayer = replayer;
    this.original = original;
  }

  /// Runs steps 1 and 2.
  ///
  /// @param generator receives the best list so far, and returns another one to try
  Finding shrink(UnaryOperator<CommandList> generator) {
    Finding best = removeChunks(original);
    work = 0;
    while (best.size() > SHORT_ENOUGH && work < BUDGET) {
      Finding other = replay(generator.apply(best.list()));
      if (other != null) {
        other = removeChunks(other);
        best = other.size() < best.size() ? other : best;
      }
    }
    return best;
  }

  private Finding removeChunks(Finding start) {
    Finding best = start;
    int before;
    do {
      before = best.size();
      for (int chunk = Math.max(1, before / 2); chunk > 0; chunk /= 2) {
        // Start at the end, because a later command can name an ID that an earlier one created.
        for (int end = best.size(); end > 0 && work < BUDGET; ) {
          List<Entry> rest = new ArrayList<>(best.list().entries());
          rest.subList(Math.max(0, end - chunk), end).clear();
          best = tryEntries(best, rest);
          end = Math.min(end - chunk, best.size());
        }
      }
    } while (best.size() < before);
    return best;
  }

  /// Runs step 3, which takes up to 12 replays for each command.
  ///
  /// @param tick the encoded tick, or null if the service has no timers
  /// @param level the application level that a unit test uses
  Finding simplify(Finding start, @Nullable ByteBuffer tick, int level) {
    List<Entry> inOneTerm = new ArrayList<>(start.list().entries());
    inOneTerm.replaceAll(e -> new Entry(e.index(), 1, e.timeNanos(), e.level(), e.command()));
    Finding best = tryEntries(start, inOneTerm);
    for (int i = 0; tick != null && i < best.size(); i++) {
      List<Entry> entries = new ArrayList<>(best.list().entries());
      Entry old = entries.get(i);
      entries.set(i, new Entry(old.index(), old.term(), old.timeNanos(), old.level(), tick));
      best = tryEntries(best, entries);
    }
    List<Entry> renumbered = new ArrayList<>();
    for (Entry old : best.list().entries()) {
      renumbered.add(
          new Entry(renumbered.size() + 1L, old.term(), old.timeNanos(), level, old.command()));
    }
    best = tryEntries(best, renumbered);
    for (int i = 0; i < best.size(); i++) {
      best = roundPause(best, i);
    }
    return best;
  }

  /// Removes or rounds the pause before a command, if the failure allows it.
  private Finding roundPause(Finding best, int position) {
    List<Entry> entries = best.list().entries();
    long previous = position == 0 ? 0 : entries.get(position - 1).timeNanos();
    long pause = entries.get(position).timeNanos() - previous;
    List<List<Entry>> candidates = new ArrayList<>();
    for (long unit : UNITS) {
      candidates.add(moved(entries, position, entries.size(), -(pause % unit)));
      candidates.add(moved(entries, position, position + 1, -(pause % unit)));
    }
    // A longer pause makes timers fire later, which a unit test cannot repeat, so try it last.
    candidates.add(moved(entries, position, entries.size(), MILLISECOND - pause % MILLISECOND));
    for (List<Entry> candidate : candidates) {
      Finding found = replay(best.list().withEntries(candidate));
      if (found != null) {
        return found;
      }
    }
    return best;
  }

  private static List<Entry> moved(List<Entry> entries, int from, int to, long nanos) {
    List<Entry> moved = new ArrayList<>(entries);
    moved
        .subList(from, to)
        .replaceAll(
            e -> new Entry(e.index(), e.term(), e.timeNanos() + nanos, e.level(), e.command()));
    return moved;
  }

  private Finding tryEntries(Finding best, List<Entry> entries) {
    Finding found = replay(best.list().withEntries(entries));
    return found == null ? best : found;
  }

  /// Returns null unless the list fails with the original symptom.
  private @Nullable Finding replay(CommandList list) {
    work += list.size() + REPLAY_COST;
    Finding found = replayer.apply(list);
    return found != null && found.hasSymptomOf(original) ? found : null;
  }
}
