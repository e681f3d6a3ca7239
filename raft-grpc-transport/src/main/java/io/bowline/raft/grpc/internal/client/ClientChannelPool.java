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
 * Shares gRPC channels among all clients of one transport: one channel per address, with one stream
 * per client. The clients also share the reconnect backoff of an unreachable address. Thread-safe.
 */
public final class ClientChannelPool {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * Kept short, because a restarted node may soon be the leader and connection attempts fail during
   * the backoff.
   */
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * Maximum number of failed addresses to remember, because leader hints can name any address. The
   * oldest is evicted first.
   */
  private static final int MOST_FAILED = 1_024;

  /**
   * Maximum streams per channel that await the node's hello. Stays below the node's flood limit.
   */
  private static final int MOST_SILENT = AcceptedConnection.SILENT_STREAMS * 2 / 3;

  /**
   * Limit per channel on large messages buffered in gRPC. gRPC interleaves them, and a node limits
   * the memory for partially received messages.
   */
  private static final long MOST_UNSENT = 16 << 20;

  /** A reference-counted channel that stays open while any stream uses it. */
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

    /**
     * Returns whether another large message may be sent. If not, saves the callback, which {@link
     * #unsent(long)} returns when there is capacity.
     */
    synchronized boolean hasRoom(Runnable later) {
      if (unsent >= MOST_UNSENT) {
        blocked.add(later);
      }
      return unsent < MOST_UNSENT;
    }

    /**
     * Adjusts the count of buffered bytes. Returns the callbacks of the streams that may resume
     * sending.
     */
    synchronized List<Runnable> unsent(long more) {
      unsent += more;
      if (unsent >= MOST_UNSENT || blocked.isEmpty()) {
        return List.of();
      }
      List<Runnable> freed = List.copyOf(blocked);
      blocked.clear();
      return freed;
    }

    /** Records that a message arrived on any stream of this channel. */
    void heard() {
      heardNanos = System.nanoTime();
    }

    boolean isSilentSince(long nanos) {
      return heardNanos - nanos <= 0;
    }
  }

  /** Thrown while an address is in backoff after a failed connection attempt. */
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

  /** Returns the channel for a new stream. The caller must release it with {@link #leave}. */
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

  /**
   * Tries to take a handshake slot for a new stream. If none is free, queues the callback for
   * {@link #passTurn} to return.
   */
  synchronized boolean takeTurn(Line line, Runnable later) {
    if (line.silent < MOST_SILENT) {
      line.silent++;
      return true;
    }
    line.waiting.add(later);
    return false;
  }

  /**
   * Releases a handshake slot. Returns the callback of the waiting stream that now holds it, or
   * null.
   */
  synchronized @Nullable Runnable passTurn(Line line) {
    Runnable next = line.waiting.poll();
    line.silent -= next == null ? 1 : 0;
    return next;
  }

  synchronized boolean isRetired(Line line) {
    return lines.get(line.address) != line;
  }

  /** Clears the backoff after the node's hello has arrived. */
  synchronized void reached(Line line) {
    failed.remove(line.address);
  }

  /** Stops using the channel for new streams. Existing streams continue. */
  synchronized void retire(Line line) {
    lines.remove(line.address, line);
  }

  /**
   * Retires a channel that failed to connect, and starts or extends the backoff for its address.
   */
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

  /** Releases a stream's reference. The last release shuts the channel down. */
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
