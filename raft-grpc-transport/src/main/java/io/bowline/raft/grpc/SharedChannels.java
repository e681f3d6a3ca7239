package io.bowline.raft.grpc;

import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The connections of all clients over one transport: one to each address, with a stream for each
 * client. A node that cannot be reached is dialled on one clock, however many ask for it. Safe from
 * any thread.
 */
final class SharedChannels {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A node that is back may lead soon, and until then its clients are turned away here. */
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Addresses come from hints too: the failures of more of them are forgotten, oldest first. */
  private static final int MOST_FAILED = 1_024;

  /** One connection, for as long as a stream is on it. */
  static final class Line {
    final ManagedChannel channel;
    private final String address;
    private int streams;
    private volatile long heardNanos;

    private Line(String address, ManagedChannel channel) {
      this.address = address;
      this.channel = channel;
      this.heardNanos = System.nanoTime();
    }

    /** The node has sent something, on whichever stream. */
    void heard() {
      heardNanos = System.nanoTime();
    }

    boolean isSilentSince(long nanos) {
      return heardNanos - nanos <= 0;
    }
  }

  /** The last dial of an address has failed; its pause is no fault of the caller's. */
  static final class Paused extends Exception {
    private static final long serialVersionUID = 1L;

    private Paused(String why) {
      super(why, null, false, false);
    }
  }

  private record Failed(Backoff backoff, long untilNanos, String why) {}

  private final int maxMessageBytes;
  private final Gate gate;
  private final Map<String, Line> lines = new HashMap<>();
  private final Map<String, Failed> failed = new LinkedHashMap<>();

  SharedChannels(int maxMessageBytes, Gate gate) {
    this.gate = gate;
    this.maxMessageBytes = maxMessageBytes;
  }

  /** For one more stream, until {@link #leave}. */
  synchronized Line join(String address) throws Paused {
    Line line = lines.get(address);
    if (line == null) {
      Failed last = failed.get(address);
      if (last != null && last.untilNanos() - System.nanoTime() > 0) {
        throw new Paused(last.why());
      }
      line = new Line(address, Channels.open(address, maxMessageBytes, gate));
      lines.put(address, line);
    }
    line.streams++;
    return line;
  }

  /** Its node has said hello. */
  synchronized void reached(Line line) {
    failed.remove(line.address);
  }

  /** Streams that come get another connection; those that are on this one stay. */
  synchronized void retire(Line line) {
    lines.remove(line.address, line);
  }

  /** The same, and not before a pause: nobody has answered on it. */
  synchronized void unreachable(Line line, String why) {
    if (lines.remove(line.address, line)) {
      Failed before = failed.remove(line.address);
      Backoff backoff =
          before == null ? new Backoff(FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS) : before.backoff();
      failed.put(line.address, new Failed(backoff, System.nanoTime() + backoff.nextNanos(), why));
      if (failed.size() > MOST_FAILED) {
        failed.remove(failed.keySet().iterator().next());
      }
    }
  }

  /** A stream is over; with the last one the connection is. */
  void leave(Line line) {
    synchronized (this) {
      if (--line.streams > 0) {
        return;
      }
      lines.remove(line.address, line);
    }
    line.channel.shutdownNow();
  }
}
