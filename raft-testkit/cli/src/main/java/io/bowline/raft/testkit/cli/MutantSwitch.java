package io.bowline.raft.testkit.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Enables one of the mutants compiled into this JVM, and records which mutants execution reaches.
 * Public because mutated code calls it.
 */
public final class MutantSwitch {
  /** System property with the number of the mutant to enable at startup. */
  static final String PROPERTY = "bowline.mutant";

  /** Exclusive upper bound of mutant numbers. */
  static final int NUMBERS = 1 << 16;

  private static final boolean[] reached = new boolean[NUMBERS];
  private static int awake = Integer.getInteger(PROPERTY, 0);

  private MutantSwitch() {}

  /** Marks the mutant as reached and returns whether it is enabled. */
  public static boolean isOn(int number) {
    reached[number] = true;
    return awake == number;
  }

  static void wake(int number) {
    awake = number;
  }

  /** Returns the numbers of the mutants reached since the last call. */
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
