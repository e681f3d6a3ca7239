package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.protocol.ClientReply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;

/// Decides when the streams of one connection hold commands back to send them as a batch.
///
/// Commands that are spread over many groups reach each stream one at a time, and each message
/// costs its group a whole round of replication. While many streams are waiting for replies, a
/// stream therefore holds new commands until its previous message is answered, as in Nagle's
/// algorithm. A stream with nothing in flight never waits, and no stream waits for another's reply.
///
/// Thread-safe.
final class CommandBatcher {
  /// With fewer streams waiting for replies, commands are pipelined without delay.
  static final int MIN_BUSY_STREAMS = 8;

  /// Limits the added latency when a reply is slow or lost.
  static final long MAX_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// If even the fastest command takes longer, the cause is distance, which batching cannot cure.
  static final long MAX_FASTEST_ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Scheduler timer;

  // Guarded by this.
  private final SequencedSet<Gate> holding = new LinkedHashSet<>();
  private int busyStreams;
  private boolean timerScheduled;
  private boolean hasFastRound;

  CommandBatcher(Scheduler timer) {
    this.timer = timer;
  }

  /// Adds a stream. The timer runs `resume` when the stream must send its held commands.
  Gate newGate(Runnable resume) {
    return new Gate(resume);
  }

  /// Resumes the streams that have waited for the maximum time. One timer serves all streams.
  private void resumeOverdue() {
    List<Gate> overdue;
    synchronized (this) {
      // Include those that are nearly due, so that the timer does not fire once for each stream.
      long horizon = timer.nanoTime() + MAX_HOLD_NANOS / 4;
      overdue = holding.stream().takeWhile(gate -> gate.deadlineNanos - horizon <= 0).toList();
      overdue.forEach(Gate::open);
      timerScheduled = false;
      scheduleTimer();
    }
    overdue.forEach(gate -> gate.resume.run());
  }

  private void scheduleTimer() {
    if (!timerScheduled && !holding.isEmpty()) {
      timerScheduled = true;
      timer.after(holding.getFirst().deadlineNanos - timer.nanoTime(), this::resumeOverdue);
    }
  }

  /// The state of one stream.
  final class Gate {
    private final Runnable resume;

    // Written under the batcher's lock. Invariant: a stream that holds commands is busy.
    private volatile boolean busy;
    private volatile boolean holds;
    private long deadlineNanos;
    private long awaitedId;
    private long sentNanos;

    private Gate(Runnable resume) {
      this.resume = resume;
    }

    /// Records that the stream is about to send commands, of which the last has this ID.
    void onSending(long lastId) {
      synchronized (CommandBatcher.this) {
        // Until a round has proved fast, let each measurement finish.
        if (!busy || hasFastRound) {
          awaitedId = lastId;
          sentNanos = timer.nanoTime();
        }
        busyStreams += busy ? 0 : 1;
        busy = true;
      }
    }

    /// Opens the gate if the awaited reply has arrived.
    void onReplies(List<ClientReply> replies) {
      if (!busy) {
        return;
      }
      synchronized (CommandBatcher.this) {
        for (int i = replies.size() - 1; i >= 0 && busy; i--) {
          ClientReply reply = replies.get(i);
          if (reply.id() == awaitedId) {
            hasFastRound |=
                reply instanceof ClientReply.Done
                    && timer.nanoTime() - sentNanos <= MAX_FASTEST_ROUND_NANOS;
            open();
          }
        }
      }
    }

    /// Returns whether the stream should keep its queued commands for now.
    boolean tryHold() {
      if (busy && !holds) {
        synchronized (CommandBatcher.this) {
          if (busy && hasFastRound && busyStreams >= MIN_BUSY_STREAMS && holding.add(this)) {
            holds = true;
            deadlineNanos = timer.nanoTime() + MAX_HOLD_NANOS;
            scheduleTimer();
          }
        }
      }
      return holds;
    }

    /// Lets the stream's next message pass. The caller must then send any queued requests.
    void open() {
      if (busy) {
        synchronized (CommandBatcher.this) {
          busyStreams -= busy ? 1 : 0;
          busy = false;
          holds = false;
          holding.remove(this);
        }
      }
    }
  }
}
