package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Draws the modes of a run's reads. In one seed of four all of them are linearizable. */
public final class ReadModeGenerator {
  private static final long MILLI = 1_000_000L;

  private final Prng random;
  private final boolean areMixed;

  /** An embedder's own checks take each answer for fresh, whatever the clocks do. */
  private final boolean mayBeStale;

  private BooleanSupplier hasLeases = () -> false;

  ReadModeGenerator(Prng random, boolean mayBeStale) {
    this.mayBeStale = mayBeStale;
    this.random = random;
    this.areMixed = random.nextInt(4) > 0;
  }

  /** Says whether the group has leases: without them few ask for one. */
  public void leasesAre(BooleanSupplier on) {
    hasLeases = on;
  }

  /** Whether the group has them now. */
  public boolean hasLeases() {
    return hasLeases.getAsBoolean();
  }

  /** Whether it says that the group has no leases. */
  public static boolean hasNoLeases(Refusal refusal) {
    return refusal instanceof Refusal.Invalid invalid && invalid.detail().contains("leaseBound");
  }

  /** That one, or the nearest one that is never stale where none may be. */
  ReadMode allowed(ReadMode mode) {
    if (mayBeStale) {
      return mode;
    }
    return mode.needsLeader() ? ReadMode.linearizable() : ReadMode.anyMember();
  }

  /** The next one, behind the newest answer that anybody has got. */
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
        ? near(newest)
        : new ReadMode.AtMostOld(random.logUniform(5 * MILLI, 3_000 * MILLI));
  }

  /** Mostly that one; now and then an index that is still to come, or one of another founding. */
  private ReadMode near(ReadMode.AtLeast newest) {
    FoundingId here = newest.founding();
    return switch (random.nextInt(16)) {
      case 0 -> new ReadMode.AtLeast(here, newest.index() + 1 + random.nextInt(3));
      case 1 -> new ReadMode.AtLeast(new FoundingId(~here.high(), here.low()), newest.index());
      default -> newest;
    };
  }
}
