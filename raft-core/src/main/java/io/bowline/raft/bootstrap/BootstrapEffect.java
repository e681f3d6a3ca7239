package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import java.util.List;

/** Something that a founder wants done, in this order, before its next input. */
public sealed interface BootstrapEffect {
  /**
   * Make it durable in the identity file, then say {@link BootstrapProtocol#written}. Until then
   * nothing else is decided, and what is said of this directory stays as it was.
   */
  record Write(Founding next) implements BootstrapEffect {}

  /** Say hello there, with that number and {@link BootstrapProtocol#state}. */
  record Greet(GroupLink link, long number) implements BootstrapEffect {}

  /** Refuse the group on that stream, with a reason that names both sides and the way out. */
  record Refuse(GroupLink link, String reason) implements BootstrapEffect {}

  /** The group was founded without this directory (identity 7): to be logged loudly, once. */
  record StayOut(String reason) implements BootstrapEffect {}

  /** Two directories of one id are connected (identity 8): to be logged, with both addresses. */
  record Twins(NodeId id, List<String> addresses) implements BootstrapEffect {}

  /** Say {@link BootstrapProtocol#time} then; takes the place of an earlier one. */
  record WakeAt(long deadlineNanos) implements BootstrapEffect {}

  /** This directory is complete under that record, durably: the core may be made. */
  record Completed(Membership record) implements BootstrapEffect {}
}
