package io.bowline.raft.testkit.checks;

import java.util.List;

/// What a failed check means. Each check marks the failure where it throws it, because one name can
/// cover failures of several kinds.
///
/// The mark is a suppressed exception, which keeps it out of the exported API.
public enum FailureKind {
  /// Bowline broke a rule of safety or progress. This is the kind of an unmarked failure.
  BOWLINE,

  /// The service under test, its codecs or its model are wrong, provided that Bowline is right.
  SERVICE,

  /// Bowline exceeded a limit of time or cost that the simulator has chosen. A configured limit or
  /// timeout is a rule instead, and so is the time in which a group must recover. The exception is
  /// `STALLED_LEADER`.
  OVERRUN;

  /// How the reasons begin for the halts that involve no code of the service. A listener receives
  /// only the reason, and the exception's type would not tell whose code threw it.
  private static final List<String> OWN_HALTS =
      List.of(
          "the Raft stage threw ",
          "the log stage threw ",
          "the code that runs the handshake ",
          "a write to the log failed ",
          "entries from index ",
          "the committed entry at index ",
          "the file '");

  /// How the reason ends if the apply stage fails outside the service's code.
  private static final String OWN_APPLY_HALT = "this is a bug in Bowline; restart the process";

  private static final class Mark extends Exception {
    private static final long serialVersionUID = 1L;

    private final FailureKind kind;

    Mark(FailureKind kind) {
      super(kind.name(), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
      this.kind = kind;
    }
  }

  /// Marks the failure as one of this kind, and returns it.
  public <T extends AssertionError> T mark(T failure) {
    failure.addSuppressed(new Mark(this));
    return failure;
  }

  /// Returns the kind of a node's halt that no injected fault explains.
  public static FailureKind ofHalt(String reason) {
    boolean isOwn =
        OWN_HALTS.stream().anyMatch(reason::startsWith) || reason.endsWith(OWN_APPLY_HALT);
    return isOwn ? BOWLINE : SERVICE;
  }

  /// Returns the kind with which a check has marked its failure.
  public static FailureKind of(Throwable failure) {
    for (Throwable suppressed : failure.getSuppressed()) {
      if (suppressed instanceof Mark mark) {
        return mark.kind;
      }
    }
    return BOWLINE;
  }
}
