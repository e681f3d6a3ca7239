package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Prng;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Chooses random read modes for a run. In one run out of four, all reads are linearizable.
public final class ReadModeGenerator {
  private static final long MILLI = 1_000_000L;

  private final Prng random;
  private final boolean areMixed;

  /// Whether read modes that can return stale data may be chosen. False when simulating a user's
  /// state machine, because the user's checks expect every read to be up to date, even when clocks
  /// fail.
  private final boolean mayBeStale;

  private BooleanSupplier hasLeases = () -> false;

  ReadModeGenerator(Prng random, boolean mayBeStale) {
    this.mayBeStale = mayBeStale;
    this.random = random;
    this.areMixed = random.nextInt(4) > 0;
  }

  /// Sets how to find out whether leases are enabled. Without leases, lease reads are rarely
  /// chosen.
  public void setLeasesEnabled(BooleanSupplier on) {
    hasLeases = on;
  }

  /// Whether leases are currently enabled.
  public boolean hasLeases() {
    return hasLeases.getAsBoolean();
  }

  /// Whether a read was rejected because leases are disabled.
  public static boolean hasNoLeases(Refusal refusal) {
    return refusal instanceof Refusal.Invalid invalid && invalid.detail().contains("leaseBound");
  }

  /// Returns the mode, or the closest linearizable mode if stale reads are not allowed.
  ReadMode allowed(ReadMode mode) {
    if (mayBeStale) {
      return mode;
    }
    return mode.needsLeader() ? ReadMode.linearizable() : ReadMode.anyMember();
  }

  /// Chooses the next mode, given the highest index acknowledged to any client.
  ReadMode next(ReadMode.@Nullable AtLeast newest) {
    return allowed(draw(newest));
  }

  private ReadMode draw(ReadMode.@Nullable AtLeast newest) {
    int drawn = areMixed ? random.nextInt(20) : 0;
    if (drawn < 11) {
      boolean byLease = drawn > 3 && (hasLeases() || random.nextInt(32) == 0);
      return byLease ? ReadMode.lease() : ReadMode.linearizable();
    }
    if (drawn < 14 || newest == null) {
      return ReadMode.anyMember();
    }
    return drawn < 17
        ? perturb(newest)
        : new ReadMode.AtMostOld(random.logUniform(5 * MILLI, 3_000 * MILLI));
  }

  /// Chooses the minimum index for a read, usually `newest` itself. Occasionally returns an index
  /// that does not exist yet, which makes the node wait, or an index labelled as belonging to a
  /// separately bootstrapped group, which the node must reject.
  private ReadMode perturb(ReadMode.AtLeast newest) {
    FoundingId here = newest.founding();
    return switch (random.nextInt(16)) {
      case 0 -> new ReadMode.AtLeast(here, newest.index() + 1 + random.nextInt(3));
      case 1 -> new ReadMode.AtLeast(new FoundingId(~here.high(), here.low()), newest.index());
      default -> newest;
    };
  }
}
