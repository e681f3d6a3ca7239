package io.bowline.raft.transport;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;

/**
 * The identity and state that a replica announces in a group handshake (identity 1, 11).
 *
 * @param start the current boot ID
 * @param listHash the {@code Membership.listHash()} of its initial member list
 * @param featureLevel the highest library format level that it can read
 * @param applicationLevel the highest application-defined level that it supports
 * @param address its listen address, used only in log messages
 */
public record DirectoryState(
    Incarnation incarnation,
    StartPair start,
    Founding founding,
    long listHash,
    int featureLevel,
    int applicationLevel,
    String address) {
  /** Creates a state with application level 1. */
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
