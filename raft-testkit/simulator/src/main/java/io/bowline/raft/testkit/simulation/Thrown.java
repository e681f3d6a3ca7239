package io.bowline.raft.testkit.simulation;

import io.bowline.raft.logging.CauseChain;
import org.jspecify.annotations.Nullable;

/// The kinds of throwable that the simulator injects into user code, regardless of its declared
/// exceptions.
public enum Thrown {
  /// An ordinary unchecked exception.
  RUNTIME_EXCEPTION,
  /// A checked exception, thrown even if the method does not declare it.
  CHECKED_EXCEPTION,
  /// An [Error], such as a linkage failure.
  ERROR,
  /// An [OutOfMemoryError], after which the state of the calling code cannot be trusted.
  OUT_OF_MEMORY;

  /// The message of every exception that the simulator injects. Checks look for it, for example in
  /// the reason why a node halted, to tell injected failures from real ones.
  public static final String TEXT = "thrown by foreign code in the simulation";

  private static final class Checked extends Exception {
    private static final long serialVersionUID = 1L;

    Checked() {
      super(TEXT, null, false, false);
    }
  }

  /// Throws a throwable of this kind.
  public void spring() {
    switch (this) {
      case RUNTIME_EXCEPTION -> throw new IllegalStateException(TEXT);
      case CHECKED_EXCEPTION -> Thrown.<RuntimeException>sneakyThrow(new Checked());
      case ERROR -> throw new NoSuchMethodError(TEXT);
      case OUT_OF_MEMORY -> throw new OutOfMemoryError(TEXT);
    }
  }

  // The generic cast lets this method throw a checked exception without declaring it.
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <X extends Throwable> void sneakyThrow(Throwable checked) throws X {
    throw (X) checked;
  }

  /// Returns whether the throwable or one of its causes was injected by the simulator.
  public static boolean isForeign(@Nullable Throwable thrown) {
    return CauseChain.of(thrown).stream().anyMatch(at -> TEXT.equals(at.getMessage()));
  }
}
