package io.bowline.raft.testkit.checks;

/**
 * What a failed check means. Each check marks the failure where it throws it, because one name can
 * cover failures of several kinds.
 *
 * <p>The mark is a suppressed exception, which keeps it out of the exported API.
 */
public enum FailureKind {
  /** Bowline broke a rule of safety or progress. This is the kind of an unmarked failure. */
  BOWLINE,

  /** The service under test, its codecs or its model are wrong, provided that Bowline is right. */
  SERVICE,

  /**
   * Bowline exceeded a limit of time or cost that the simulator has chosen. A configured limit or
   * timeout is a rule instead, and so is the time in which a group must recover.
   */
  OVERRUN;

  private static final class Mark extends Exception {
    private static final long serialVersionUID = 1L;

    private final FailureKind kind;

    Mark(FailureKind kind) {
      super(kind.name(), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
      this.kind = kind;
    }
  }

  /** Marks the failure as one of this kind, and returns it. */
  public <T extends AssertionError> T mark(T failure) {
    failure.addSuppressed(new Mark(this));
    return failure;
  }

  /** Returns the kind with which a check has marked its failure. */
  public static FailureKind of(Throwable failure) {
    for (Throwable suppressed : failure.getSuppressed()) {
      if (suppressed instanceof Mark mark) {
        return mark.kind;
      }
    }
    return BOWLINE;
  }
}
