package io.bowline.raft.storage.directory;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of the operator of a {@link Recovery}.
 *
 * @param dropsTail whether entries above the last known commit go; they may have been acknowledged
 * @param givenUp of a damaged directory the range that its refusal has named; else {@code null}
 * @param applied of a state machine with a store of its own the last index that it holds; else 0
 * @param address where the node will listen; {@code null} if where its membership says
 * @param others the stopped directories of other survivors, or copies of them: they are only read
 * @param note for the audit record: who does it, when and why
 */
public record RecoveryWish(
    boolean dropsTail,
    @Nullable Range givenUp,
    long applied,
    @Nullable String address,
    List<Path> others,
    String note) {

  /** Copies the list; refuses a negative index and an address that is none. */
  public RecoveryWish {
    others = List.copyOf(others);
    if (applied < 0) {
      throw new IllegalArgumentException("applied=" + applied + " is no index: give 0 or more");
    }
    if (address != null && !address.matches("\\S{1,255}:\\d{1,5}")) {
      throw new IllegalArgumentException("address='" + address + "' is none: give host:port");
    }
  }

  /** All that is there is kept, and nothing else is known. */
  public static RecoveryWish keepingAll(String note) {
    return new RecoveryWish(false, null, 0, null, List.of(), note);
  }

  /** The indexes from {@code first} to {@code last}, both included. */
  public record Range(long first, long last) {
    /** Reads what {@link #toString} wrote; throws IllegalArgumentException on anything else. */
    public static Range parse(String text) {
      if (!text.matches("\\d{1,18}-\\d{1,18}")) {
        throw new IllegalArgumentException("'" + text + "' is no range: give FIRST-LAST");
      }
      int dash = text.indexOf('-');
      return new Range(
          Long.parseLong(text.substring(0, dash)), Long.parseLong(text.substring(dash + 1)));
    }

    @Override
    public String toString() {
      return first + "-" + last;
    }
  }
}
