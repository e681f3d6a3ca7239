package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Outcome;
import org.jspecify.annotations.Nullable;

/** Is told of each call that is asked while nothing is wrong, and of how each one ends. */
public interface FaultFreeCallListener {
  /** The kinds of calls. */
  enum Kind {
    WRITE,
    LARGE_WRITE,
    READ,
    /** In a mode that needs no leader. */
    READ_NEARBY,
    OPENING,
    WRITE_IN_SESSION,
    REPEATED
  }

  /** The kinds of callers. */
  enum Caller {
    CLIENT,
    NODE,
    CALLBACK
  }

  /** One of these calls. */
  interface Asked {
    void is(Kind kind, Caller caller);

    /** It is on its way, behind all that is. */
    void sent();

    /** It has ended so. */
    void ended(Outcome<?> outcome);

    /** Nobody waits for it any more. */
    void dropped();
  }

  /** Somebody asks; {@code null} unless it is calm. */
  @Nullable Asked asked(Kind kind, int slot);

  /** What that machine had asked then has ended, in calm or not. */
  void ended(int slot, boolean query, long askedAt, Outcome<?> outcome);
}
