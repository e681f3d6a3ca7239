package io.bowline.raft.examples.recipes;

import java.util.TreeMap;

/**
 * Expiring locks with fencing tokens, also usable for leader election (docs/cookbook/README.md).
 */
class Locks extends TextMachine<Locks.State> {
  record Hold(String owner, long token, long untilMillis) {}

  static final class State {
    /**
     * The most recently issued fencing token. All locks share this counter, so tokens keep
     * increasing even though nothing is stored about a released lock.
     */
    long lastToken;

    final TreeMap<String, Hold> holds = new TreeMap<>();
  }

  /**
   * An external resource protected by a lock. It rejects outdated fencing tokens, because a client
   * can check that it holds the lock, pause until the lock has expired, and then write.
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
   * Releases a lock if the fencing token matches. Matching by owner instead would let a delayed
   * request release a lock that the same owner has since acquired again.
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
   * Returns the lock's latest holder, even if the lock has expired. A query cannot check for
   * expiry, because only commands carry a timestamp that all replicas agree on.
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
      // Ann acquires the lock for 0 ms, so it expires at once.
      long ann = token(locks.write("acquire leader ann 0").reply());
      long bob = token(locks.write("acquire leader bob 60000").reply());
      locks.write("acquire leader ann 60000");
      locks.read("holder leader");

      FencedResource disk = new FencedResource();
      System.out.println("bob may write: " + disk.admits(bob));
      System.out.println("ann may write: " + disk.admits(ann));
    }
  }
}
