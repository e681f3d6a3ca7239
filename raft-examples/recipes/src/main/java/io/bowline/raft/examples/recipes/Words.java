package io.bowline.raft.examples.recipes;

import java.util.List;

/** A command or query as a line of words: a verb and its arguments. */
record Words(List<String> all) {
  private static final int LONGEST_LINE = 1_024;

  /** Signals a malformed request. Must be thrown before the state is modified. */
  static final class Unfit extends Exception {
    private static final long serialVersionUID = 1;

    Unfit(String why) {
      super(why);
    }
  }

  static Words of(String line) throws Unfit {
    if (line.length() > LONGEST_LINE) {
      throw new Unfit(
          "the line has " + line.length() + " characters; the limit is " + LONGEST_LINE);
    }
    return new Words(List.of(line.split(" ", -1)));
  }

  String verb() {
    return all.get(0);
  }

  /** Returns the argument at a position, counting from 1. */
  String word(int at) throws Unfit {
    if (at >= all.size() || all.get(at).isEmpty()) {
      throw new Unfit("'" + verb() + "' is missing argument " + at);
    }
    return all.get(at);
  }

  /**
   * Parses a numeric argument. The limit of twelve digits keeps times and balances from
   * overflowing.
   */
  long number(int at) throws Unfit {
    String word = word(at);
    if (!word.matches("[0-9]{1,12}")) {
      throw new Unfit("'" + word + "' is not a number of up to twelve digits");
    }
    return Long.parseLong(word);
  }

  Unfit unknown(String verbs) {
    return new Unfit("'" + verb() + "' is not one of: " + verbs);
  }
}
