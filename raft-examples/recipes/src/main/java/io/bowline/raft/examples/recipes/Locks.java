package io.bowline.raft.examples.recipes;

import java.util.TreeMap;

/**
 * Expiring locks with fencing tokens, also usable for leader election (docs/cookbook/README.md).
 */
class Locks extends TextMachine<Locks.State> {
  record Hold(String owner, long token, long untilMillis) {}

  static final class State {
    /** One counter for all locks, so that released locks need no state. */
    long lastToken;

    final TreeMap<String, Hold> holds = new TreeMap<>();
  }

  /**
   * A resource protected by a lock. It checks tokens itself, because a holder can pause between
   * checking its lock and writing.
   */
  static final class FencedResource {
    private long highest;

    synchronized boolean admits(long token) {
      highest = Math.max(highest, token);
      return token == highest;
    }
  }

  Locks() {
    super(State.class, new State());
  }

  @Override
  String execute(TextRequest in, long nowMillis) throws TextRequest.InvalidRequestException {
    return switch (in.verb()) {
      case "acquire" -> acquire(in.argument(1), in.argument(2), in.number(3), nowMillis);
      case "release" -> release(in.argument(1), in.number(2));
      default -> throw in.unknown("acquire LOCK OWNER MILLIS, release LOCK TOKEN");
    };
  }

  /**
   * Acquires or renews a lock. A renewal keeps its token unless another owner held the lock in
   * between.
   */
  private String acquire(String lock, String owner, long millis, long nowMillis) {
    Hold hold = state.holds.get(lock);
    boolean renews = hold != null && hold.owner().equals(owner);
    if (hold != null && !renews && hold.untilMillis() > nowMillis) {
      return "held by " + hold.owner();
    }
    long token = hold != null && renews ? hold.token() : nextToken();
    state.holds.put(lock, new Hold(owner, token, nowMillis + millis));
    return "token " + token;
  }

  long nextToken() {
    return ++state.lastToken;
  }

  /**
   * Releases by token, so that a delayed release cannot undo the same owner's later acquisition.
   */
  private String release(String lock, long token) {
    Hold hold = state.holds.get(lock);
    if (hold == null || hold.token() != token) {
      return "stale";
    }
    state.holds.remove(lock);
    return "released";
  }

  /**
   * Returns the latest holder, whose lock may have expired: queries have no access to replicated
   * time.
   */
  @Override
  String answer(TextRequest query) throws TextRequest.InvalidRequestException {
    if (!query.verb().equals("holder")) {
      throw query.unknown("holder LOCK");
    }
    Hold hold = state.holds.get(query.argument(1));
    return hold == null ? "nobody" : hold.owner() + " " + hold.token();
  }

  static long token(String reply) {
    return Long.parseLong(reply.substring("token ".length()));
  }

  public static void main(String[] args) throws Exception {
    try (LocalGroup locks = new LocalGroup(Locks::new)) {
      long ann = token(locks.write("acquire leader ann 0").reply()); // Expires at once.
      long bob = token(locks.write("acquire leader bob 60000").reply());
      locks.write("acquire leader ann 60000");
      locks.read("holder leader");

      FencedResource disk = new FencedResource();
      System.out.println("bob may write: " + disk.admits(bob));
      System.out.println("ann may write: " + disk.admits(ann));
    }
  }
}
