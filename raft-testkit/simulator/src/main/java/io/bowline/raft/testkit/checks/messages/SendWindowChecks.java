package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Checks that the unacknowledged entries from a leader to each peer stay within the configured
/// byte and message limits (I16).
public final class SendWindowChecks implements SimulatedNetwork.Observer {
  /// The AppendEntries messages that a leader has sent to one follower and that are not yet
  /// acknowledged.
  private static final class Window {
    /// Last index and bytes of each message.
    private final ArrayDeque<long[]> sent = new ArrayDeque<>();

    private long term;
    private int replication;
    private long bytes;

    /// The highest match index delivered to the leader, which may not have processed it yet.
    private long matched;

    /// The follower's last index in its latest rejection, or -1 once that has excused a message.
    private long rejectedWithLast = -1;

    void clear() {
      sent.clear();
      bytes = 0;
    }
  }

  private final Simulation simulation;
  private final ConfiguredNodeLimits[] settings;
  private final @Nullable Window[][] windows;

  public SendWindowChecks(Simulation simulation, ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.settings = settings;
    this.windows = new Window[settings.length][settings.length];
  }

  private Window window(int leader, int peer) {
    Window window = windows[leader][peer];
    if (window == null) {
      window = new Window();
      windows[leader][peer] = window;
    }
    return window;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.AppendEntries append) {
      sent(from, to, append);
    }
  }

  private void sent(int from, int to, Message.AppendEntries append) {
    Window window = window(from, to);
    EntryBatch entries = append.entries();
    long[] newest = window.sent.peekLast();
    boolean newStream = window.term != append.term() || window.replication != append.replication();
    if (!newStream
        && entries.isEmpty()
        && newest != null
        && newest[1] > 0
        && append.prev().index() == newest[0]) {
      simulation.marks().hit(ReplicationCoverage.WINDOW_DOUBTED);
      // This empty AppendEntries only asks whether the earlier entries arrived, so they still
      // count as in flight.
      return;
    }
    boolean retransmit = newest != null && append.prev().index() < newest[0];
    // A leader sends an empty AppendEntries (a probe) with nothing else in flight, so the count of
    // in-flight messages restarts after one.
    boolean probed = newest != null && newest[1] == 0;
    if (newStream
        || retransmit
        || probed
        // In these cases the leader has given up on its earlier messages, so they no longer count
        // as in flight.
        || entries.isEmpty()) {
      window.clear();
    }
    if (newStream) {
      window.term = append.term();
      window.replication = append.replication();
      window.matched = 0;
      window.rejectedWithLast = -1;
    }
    ConfiguredNodeLimits bounds = settings[from];
    boolean isFull =
        window.bytes >= bounds.maxInflightBytes()
            || window.sent.size() >= bounds.maxInflightMessages();
    if (isFull && append.prev().index() <= window.rejectedWithLast) {
      // The leader may fill its window between the delivery of a rejection and its processing. It
      // then gives up on those messages, and probes within the follower's log.
      window.rejectedWithLast = -1;
      window.clear();
    } else if (isFull) {
      throw simulation.failure(
          "WINDOW_BOUND",
          Names.id(from)
              + " exceeded its limit on unacknowledged data by sending to "
              + Names.id(to)
              + " with "
              + window.bytes
              + " bytes in "
              + window.sent.size()
              + " messages in flight: "
              + append);
    }
    long last = entries.isEmpty() ? append.prev().index() : entries.lastIndex();
    if (entries.isEmpty() || last > window.matched) {
      window.sent.add(new long[] {last, entries.byteLength()});
      window.bytes += entries.byteLength();
      recordCoverage(window, bounds);
    }
  }

  private void recordCoverage(Window window, ConfiguredNodeLimits bounds) {
    Marks marks = simulation.marks();
    marks.hitIf(
        window.bytes >= bounds.maxInflightBytes(), ReplicationCoverage.LIMIT_INFLIGHT_BYTES);
    boolean many = window.sent.size() >= bounds.maxInflightMessages();
    marks.hitIf(many, ReplicationCoverage.LIMIT_INFLIGHT_MESSAGES);
    marks.hitIf(
        window.bytes > bounds.segmentBytes(), ReplicationCoverage.SEGMENT_SMALLER_THAN_WINDOW);
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.AppendReply reply) {
      answered(window(to, from), reply);
    }
  }

  private static void answered(Window window, Message.AppendReply reply) {
    if (reply.term() != window.term || reply.replication() != window.replication) {
      return;
    }
    if (!reply.matched()) {
      window.clear();
      window.rejectedWithLast = reply.lastIndex();
      return;
    }
    window.matched = Math.max(window.matched, reply.matchIndex());
    for (long[] oldest = window.sent.peek();
        oldest != null && oldest[0] <= reply.matchIndex();
        oldest = window.sent.peek()) {
      window.sent.remove();
      window.bytes -= oldest[1];
    }
  }
}
