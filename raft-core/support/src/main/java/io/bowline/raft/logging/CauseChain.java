package io.bowline.raft.logging;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Walks an exception and its causes. The walk is bounded, because a chain can be cyclic.
public final class CauseChain {
  private static final int MAX_LENGTH = 32;

  private CauseChain() {}

  /// Returns the outermost exception of the type. Allocates nothing, as the heap may be full.
  public static <T extends Throwable> @Nullable T find(@Nullable Throwable thrown, Class<T> type) {
    Throwable at = thrown;
    for (int i = 0; at != null && i < MAX_LENGTH; i++, at = at.getCause()) {
      if (type.isInstance(at)) {
        return type.cast(at);
      }
    }
    return null;
  }

  /// Whether [#find] finds an exception.
  public static boolean contains(@Nullable Throwable thrown, Class<? extends Throwable> type) {
    return find(thrown, type) != null;
  }

  /// Returns the exception and its causes, outermost first. A cycle repeats up to the bound.
  public static List<Throwable> of(@Nullable Throwable thrown) {
    List<Throwable> chain = new ArrayList<>();
    for (Throwable at = thrown; at != null && chain.size() < MAX_LENGTH; at = at.getCause()) {
      chain.add(at);
    }
    return chain;
  }
}
