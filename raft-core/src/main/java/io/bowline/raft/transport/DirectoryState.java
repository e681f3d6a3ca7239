package io.bowline.raft.transport;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;

/**
 * A directory of one group, as its node describes it to others (identity 1, 11).
 *
 * @param start of this process
 * @param listHash {@code Membership.listHash()} of the list it was bootstrapped with
 * @param featureLevel the newest format that it can read
 * @param applicationLevel the newest level of the application's own that it knows
 * @param address where it listens, for the log only
 */
public record DirectoryState(
    Incarnation incarnation,
    StartPair start,
    Founding founding,
    long listHash,
    int featureLevel,
    int applicationLevel,
    String address) {
  /** A directory at the first application level. */
  public DirectoryState(
      Incarnation incarnation,
      StartPair start,
      Founding founding,
      long listHash,
      int featureLevel,
      String address) {
    this(incarnation, start, founding, listHash, featureLevel, 1, address);
  }
}
