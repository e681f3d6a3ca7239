package io.bowline.raft.core;

/**
 * Issues replication stream IDs that are unique across terms, so a late reply cannot match a new
 * stream.
 */
final class ReplicationIdGenerator {
  private int last;

  /** Returns an ID that this core has not used before. */
  int next() {
    return ++last;
  }
}
