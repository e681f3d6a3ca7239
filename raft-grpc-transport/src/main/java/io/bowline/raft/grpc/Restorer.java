package io.bowline.raft.grpc;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import java.io.InputStream;

/**
 * Makes a group of a backup that an operator sends: only the program knows its directory, codecs
 * and state machine (docs/operations/recover.md).
 */
@FunctionalInterface
public interface Restorer {
  /**
   * Calls {@code Restoration.restore} and resumes the group. On a thread of its own, one at a time;
   * it may block. What it throws is told to the operator as the refusal.
   *
   * @param group not open on this host
   * @param backup throws an IOException if the operator goes before its end
   */
  void restore(GroupId group, GroupSettings settings, InputStream backup) throws Exception;
}
