package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.limit.AcceptedConnection;
import io.bowline.raft.grpc.internal.net.ReconnectBackoff;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.ManagedChannel;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connections of all clients over one transport: one to each address, with a stream for each
 * client. A node that cannot be reached is dialled on one clock, however many ask for it. Safe from
 * any thread.
 */
public final class ClientChannelPool {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A node that is back may lead soon, and until then its clients are turned away here. */
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Addresses come from hints too: the failures of more of them are forgotten, oldest first. */
  private static final int MOST_FAILED = 1_024;

  /** Streams of one connection that wait for their hello: a node takes more for a flood. */
  private static final int MOST_SILENT = AcceptedConnection.SILENT_STREAMS * 2 / 3;

  /**
   * Large messages that gRPC has not written yet. It sends them side by side, and a node holds only
   * so many halves.
   */
  private static final long MOST_UNSENT = 16 << 20;

  /** One connection, for as long as a stream is on it. */
  public static final class Line {
    final ManagedChannel channel;
    private final String address;
    private int streams;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int silent;
    private final Set<Runnable> blocked = new LinkedHashSet<>();
    private long unsent;
    private volatile long heardNanos;

    private Line(String address, ManagedChannel channel) {
      this.address = address;
      this.channel = channel;
      this.heardNanos = System.nanoTime();
    }

    /** Whether another large message may go; if not, {@link #unsent} hands out {@code later}. */
    synchronized boolean hasRoom(Runnable later) {
      if (unsent >= MOST_UNSENT) {
        blocked.add(later);
      }
      return unsent < MOST_UNSENT;
    }

    /** So many more bytes, or fewer; who may go on now. */
    synchronized List<Runnable> unsent(long more) {
      unsent += more;
      if (unsent >= MOST_UNSENT || blocked.isEmpty()) {
        return List.of();
      }
      List<Runnable> freed = List.copyOf(blocked);
      blocked.clear();
      return freed;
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
  public static final class Paused extends Exception {
    private static final long serialVersionUID = 1L;

    private Paused(String why) {
      super(why, null, false, false);
    }
  }

  private record Failed(ReconnectBackoff backoff, long untilNanos, String why) {}

  private final int maxMessageBytes;
  private final AccessControl gate;
  private final Map<String, Line> lines = new HashMap<>();
  private final Map<String, Failed> failed = new LinkedHashMap<>();

  public ClientChannelPool(int maxMessageBytes, AccessControl gate) {
    this.gate = gate;
    this.maxMessageBytes = maxMessageBytes;
  }

  /** For one more stream, until {@link #leave}. */
  public synchronized Line join(String address) throws Paused {
    Line line = lines.get(address);
    if (line == null) {
      Failed last = failed.get(address);
      if (last != null && last.untilNanos() - System.nanoTime() > 0) {
        throw new Paused(last.why());
      }
      line = new Line(address, GrpcChannels.open(address, maxMessageBytes, gate));
      lines.put(address, line);
    }
    line.streams++;
    return line;
  }

  /** Whether a stream may begin now; if not, {@link #passTurn} hands out {@code later}. */
  synchronized boolean takeTurn(Line line, Runnable later) {
    if (line.silent < MOST_SILENT) {
      line.silent++;
      return true;
    }
    line.waiting.add(later);
    return false;
  }

  /** A stream that had a turn has heard its hello, or ended: who has the turn now, or null. */
  synchronized @Nullable Runnable passTurn(Line line) {
    Runnable next = line.waiting.poll();
    line.silent -= next == null ? 1 : 0;
    return next;
  }

  synchronized boolean isRetired(Line line) {
    return lines.get(line.address) != line;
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
      ReconnectBackoff backoff =
          before == null
              ? new ReconnectBackoff(FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS)
              : before.backoff();
      failed.put(line.address, new Failed(backoff, System.nanoTime() + backoff.nextNanos(), why));
      if (failed.size() > MOST_FAILED) {
        failed.remove(failed.keySet().iterator().next());
      }
    }
  }

  /** A stream is over; with the last one the connection is. */
  public void leave(Line line) {
    synchronized (this) {
      if (--line.streams > 0) {
        return;
      }
      lines.remove(line.address, line);
    }
    line.channel.shutdownNow();
  }
}
