package io.bowline.raft.runtime;

import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The door for calls of clients: takes them for the raft stage, or says why not. Any thread. */
final class Entrance {
  private final Mailbox mailbox;
  private final NodeLoop loop;
  private final NodeReports reports;
  private final Supplier<@Nullable Refusal> closed;

  /** {@code closed} says why no call is taken at all, or null. */
  Entrance(
      Mailbox mailbox, NodeLoop loop, NodeReports reports, Supplier<@Nullable Refusal> closed) {
    this.mailbox = mailbox;
    this.loop = loop;
    this.reports = reports;
    this.closed = closed;
  }

  @Nullable Refusal propose(List<? extends Proposal> proposals, boolean lent) {
    Refusal refusal = closed.get();
    if (refusal != null) {
      return refusal;
    }
    long bytes = 0;
    for (Proposal proposal : proposals) {
      bytes += proposal.payloadBytes();
    }
    return taken(mailbox.offer(new Mailbox.Proposals(proposals, bytes)), lent, List.of());
  }

  @Nullable Refusal read(List<? extends Query> queries, boolean lent) {
    Mailbox.Queries all = new Mailbox.Queries(queries);
    Refusal refusal = closed.get();
    return refusal != null ? refusal : taken(mailbox.offer(all), lent, queries);
  }

  private @Nullable Refusal taken(
      @Nullable Refusal refusal, boolean lent, List<? extends Query> queries) {
    if (refusal == null) {
      if (lent) {
        loop.wakeBorrowing();
      } else {
        loop.wake();
      }
      return null;
    }
    // A node that does not lead has no need to say that it is full, unless it would serve them.
    boolean servesThem =
        reports.view().role() == NodeRole.LEADER
            || queries.stream().anyMatch(query -> !query.mode.needsLeader());
    return servesThem ? refusal : new Refusal.NotLeader();
  }
}
