package io.bowline.raft.testkit.engine;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A running 64-bit hash of each simulator event's time, machine, kind and content. Comparing the
/// hashes of two runs verifies that the simulation is deterministic. It can also write a text line
/// per event.
public final class Trace {
  private long hash = 1;
  private long events;
  private final @Nullable Appendable text;

  Trace(@Nullable Appendable text) {
    this.text = text;
  }

  /// Returns the hash, which is equal for identical runs and almost certainly differs otherwise.
  public long hash() {
    return hash;
  }

  /// Returns the number of events so far.
  public long events() {
    return events;
  }

  /// Returns whether a text trace is being written. If not, callers can skip formatting.
  public boolean isWritten() {
    return text != null;
  }

  void event(Event event) {
    events++;
    add(event.time());
    add(((long) event.slot() << 8) | event.kind().code());
    add(event.fingerprint());
    if (text != null) {
      line(event.time(), event.slot(), event.kind() + " " + event.describe());
    }
  }

  /// Mixes a value into the hash.
  void add(long value) {
    hash = Prng.mix(hash * 31 + value);
  }

  /// Writes a line to the text trace, if there is one. The hash is unaffected.
  public void line(long time, int slot, String what) {
    if (text == null) {
      return;
    }
    try {
      text.append(String.format(Locale.ROOT, "%12.6f %2d %s%n", time / 1e9, slot + 1, what));
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
