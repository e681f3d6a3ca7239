package io.bowline.raft.testkit.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Wakes one mutant of those that sleep in a process, and notes which of them the code has reached.
 * Public, for mutated code asks it.
 */
public final class MutantSwitch {
  /** Names, as a property of the process, the mutant that is awake from its beginning on. */
  static final String PROPERTY = "bowline.mutant";

  /** Mutants have numbers below this one. */
  static final int NUMBERS = 1 << 16;

  private static final boolean[] reached = new boolean[NUMBERS];
  private static int awake = Integer.getInteger(PROPERTY, 0);

  private MutantSwitch() {}

  /** Whether the mutant of that number is awake. */
  public static boolean isOn(int number) {
    reached[number] = true;
    return awake == number;
  }

  static void wake(int number) {
    awake = number;
  }

  /** The numbers that were asked for since the last call. */
  static List<String> takeReached() {
    List<String> numbers = new ArrayList<>();
    for (int number = 1; number < NUMBERS; number++) {
      if (reached[number]) {
        reached[number] = false;
        numbers.add(Integer.toString(number));
      }
    }
    return numbers;
  }
}
