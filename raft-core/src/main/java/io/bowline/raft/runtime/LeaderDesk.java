package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.model.TransferOutcome.Reason;
import io.bowline.raft.model.TransferOutcome.Refused;
import io.bowline.raft.runtime.NodeEvents.LeaderView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands to the core what concerns who leads, operators' transfers and the transport's hints, and
 * tells callers what became of theirs. Runs on the raft stage where nothing else is said.
 */
public final class LeaderDesk {
  private final NodeLoop loop;
  private final NodeReports reports;
  private final NodeWorld world;
  private final Map<Long, Consumer<TransferOutcome>> asked = new LinkedHashMap<>();
  private long lastTicket;
  private volatile @Nullable Refused over;

  LeaderDesk(NodeLoop loop, NodeReports reports, NodeWorld world) {
    this.loop = loop;
    this.reports = reports;
    this.world = world;
  }

  /**
   * Any thread.
   *
   * @param to null for the best one
   * @param receiver hears once, on the callback executor; of a node that has ended, here and now
   */
  public void transfer(@Nullable NodeId to, Consumer<TransferOutcome> receiver) {
    Refused refused = over;
    if (refused != null) {
      receiver.accept(refused);
    } else {
      loop.task(() -> begin(to, receiver));
    }
  }

  private void begin(@Nullable NodeId to, Consumer<TransferOutcome> receiver) {
    long ticket = ++lastTicket;
    asked.put(ticket, receiver);
    Refused refused = over;
    if (refused != null) {
      answered(ticket, refused);
    } else if (!loop.decide(new Input.Transfer(ticket, to))) {
      answered(ticket, new Refused(Reason.NOT_SERVED, "the group is not founded here", null));
    }
  }

  void answered(long ticket, TransferOutcome outcome) {
    Consumer<TransferOutcome> receiver = asked.remove(ticket);
    if (receiver != null) {
      world.executor(NodeEnvironment.Stage.CALLBACK).execute(() -> receiver.accept(outcome));
    }
  }

  /**
   * A picture of the core, on the raft stage: the receiver is ours, and returns at once. Any
   * thread.
   */
  public void picture(Consumer<CoreStatus> receiver) {
    loop.picture(receiver);
  }

  /** That peer's process seems to be gone: news if it leads (protocol 30). Any thread. */
  public void gone(NodeId peer, long connection) {
    LeaderView view = reports.view();
    if (over == null && peer.equals(view.leader())) {
      loop.post(new Input.LeaderGone(peer, view.term(), connection));
    }
  }

  /** The node ends: nobody here will hear who leads next. */
  void stop(String reason) {
    over = new Refused(Reason.NOT_SERVED, reason, null);
    for (long ticket : List.copyOf(asked.keySet())) {
      answered(ticket, new TransferOutcome.Unknown(reason));
    }
  }
}
