package io.bowline.raft.examples.recipes;

import java.util.TreeMap;

/** Accounts whose sum never changes (docs/cookbook/README.md). */
class Ledger extends TextMachine<Ledger.State> {
  /** Money comes from here and goes back here: the one account below zero. All sum up to zero. */
  static final String WORLD = "world";

  /** No more is ever out, so no balance overflows. */
  private static final long MOST_CENTS = 1_000_000_000_000_000L;

  static final class State {
    long lastBooking;
    final TreeMap<String, Long> cents = new TreeMap<>();
  }

  Ledger() {
    super(State.class, new State());
  }

  @Override
  String execute(Words command, long nowMillis) throws Words.Unfit {
    if (!command.verb().equals("transfer")) {
      throw command.unknown("transfer FROM TO CENTS");
    }
    String from = command.word(1);
    String to = command.word(2);
    long amount = command.number(3);
    // Looked at here, in the order of the log: what a client has read before may be outdated.
    long least = from.equals(WORLD) ? -MOST_CENTS : 0;
    if (balance(from) - amount < least) {
      return "uncovered: " + from + " has " + balance(from);
    }
    book(from, to, amount);
    return "booking " + ++state.lastBooking;
  }

  /** Both sides in one command: no replica, snapshot or read ever has one without the other. */
  void book(String from, String to, long amount) {
    state.cents.merge(from, -amount, Long::sum);
    state.cents.merge(to, amount, Long::sum);
  }

  long balance(String account) {
    return state.cents.getOrDefault(account, 0L);
  }

  long sum() {
    return state.cents.values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  String answer(Words query) throws Words.Unfit {
    return switch (query.verb()) {
      case "balance" -> Long.toString(balance(query.word(1)));
      case "audit" -> state.lastBooking + " bookings, sum " + sum();
      default -> throw query.unknown("balance ACCOUNT, audit");
    };
  }

  public static void main(String[] args) throws Exception {
    try (LocalGroup ledger = new LocalGroup(Ledger::new)) {
      ledger.write("transfer world ann 1000");
      ledger.write("transfer ann bob 700");
      ledger.write("transfer ann eve 700");
      ledger.write("transfer ann bob -5");
      ledger.read("balance ann");
      ledger.read("audit");
    }
  }
}
