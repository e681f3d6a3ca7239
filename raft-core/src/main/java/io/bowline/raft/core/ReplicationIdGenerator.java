package io.bowline.raft.core;

/**
 * Numbers the replications of this process, over all terms: a late answer names none but its own.
 */
final class ReplicationIdGenerator {
  private int last;

  /** One that no replication of this process has had. */
  int next() {
    return ++last;
  }
}
