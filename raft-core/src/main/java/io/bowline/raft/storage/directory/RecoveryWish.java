package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.MinTerm;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The operator's options for a forced {@link Recovery}.
 *
 * @param dropsTail whether to discard entries after the last known commit index; they may have been
 *     acknowledged
 * @param givenUp for a corrupt directory, the lost range that the refusal reported; otherwise
 *     {@code null}
 * @param applied the last applied index of a state machine with its own store; otherwise 0
 * @param address the node's new {@code host:port}, or {@code null} to keep its address
 * @param others stopped directories of other survivors, or copies of them; they are only read
 * @param note text for the audit record, such as who ran the recovery, when and why
 * @param lost the nodes that will never run again; a group is recovered only if it has no majority
 *     without them. Empty if the operator has not named them
 * @param minTerm the recovered group leads only in higher terms than this; from 0 to 2^31. A
 *     recovery always skips a million terms, so it needs this only if a copy of the same files was
 *     recovered before
 * @param stopBefore an entry that halts every replica, which is dropped with all later ones; or
 *     {@code null}. Unless {@code others} prove that no replica has applied it, {@code givenUp}
 *     must confirm the dropped range
 * @param keepsDatabases whether every selected group still has its database. This replaces {@code
 *     applied} unless entries that may have been applied are dropped
 */
public record RecoveryWish(
    boolean dropsTail,
    @Nullable Range givenUp,
    long applied,
    @Nullable String address,
    List<Path> others,
    String note,
    Set<NodeId> lost,
    long minTerm,
    @Nullable EntryId stopBefore,
    boolean keepsDatabases) {

  /**
   * Copies the collections.
   *
   * @throws IllegalArgumentException if the index or the term is out of range, the options
   *     conflict, or the address is malformed
   */
  public RecoveryWish {
    others = List.copyOf(others);
    lost = Set.copyOf(lost);
    if (applied < 0) {
      throw new IllegalArgumentException("applied=" + applied + " is invalid: give 0 or more");
    }
    if (address != null && !address.matches("\\S{1,255}:\\d{1,5}")) {
      throw new IllegalArgumentException("address='" + address + "' is invalid: give host:port");
    }
    if (!MinTerm.isValid(minTerm)) {
      throw new IllegalArgumentException(MinTerm.describeInvalid(minTerm));
    }
    if (stopBefore != null && (stopBefore.index() < 1 || stopBefore.term() < 1)) {
      throw new IllegalArgumentException(
          "stopBefore=" + stopBefore + " is invalid: give an index and a term of 1 or more");
    }
    if (stopBefore != null && dropsTail) {
      throw new IllegalArgumentException(
          "--stop-before and --drop-tail both choose the last entry to keep: give one of them");
    }
  }

  /**
   * Returns options that keep every log entry and the node's address, and do not check whether
   * another surviving replica has a more up-to-date log.
   */
  public static RecoveryWish keepingAll(String note) {
    return new RecoveryWish(false, null, 0, null, List.of(), note, Set.of(), 0, null, false);
  }

  /** Returns a copy with the given {@link #minTerm}. */
  public RecoveryWish withMinTerm(long term) {
    return new RecoveryWish(
        dropsTail, givenUp, applied, address, others, note, lost, term, stopBefore, keepsDatabases);
  }

  /** Returns a copy with the given {@link #stopBefore}. */
  public RecoveryWish withStopBefore(EntryId entry) {
    return new RecoveryWish(
        dropsTail, givenUp, applied, address, others, note, lost, minTerm, entry, keepsDatabases);
  }

  /** Returns a copy with {@link #keepsDatabases} set. */
  public RecoveryWish withDatabases() {
    return new RecoveryWish(
        dropsTail, givenUp, applied, address, others, note, lost, minTerm, stopBefore, true);
  }

  /** The indexes from {@code first} to {@code last}, both included. */
  public record Range(long first, long last) {
    /**
     * Parses {@code FIRST-LAST}.
     *
     * @throws IllegalArgumentException if the text has another form
     */
    public static Range parse(String text) {
      if (!text.matches("[1-8]?\\d{1,18}-[1-8]?\\d{1,18}")) {
        throw new IllegalArgumentException("'" + text + "' is not a valid range: give FIRST-LAST");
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
