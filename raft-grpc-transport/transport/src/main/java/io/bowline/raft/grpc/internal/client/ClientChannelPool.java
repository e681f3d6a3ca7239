package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.DialTimeout;
import io.bowline.raft.grpc.internal.net.NettyClientLoops;
import io.bowline.raft.grpc.internal.net.ReconnectBackoff;
import io.bowline.raft.grpc.internal.net.Scheduler;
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
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Shares gRPC channels among all clients of one transport: one channel per address, with one
/// logical stream (a lane of its [LaneMultiplexer]) per client. The clients also share the
/// reconnect backoff of an unreachable address. Thread-safe.
public final class ClientChannelPool {
  private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /// Longest wait before reconnecting to an address that failed. It is short because clients cannot
  /// reach the node during the wait, and a restarted node may soon be the leader.
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// Maximum number of failed addresses to remember; the oldest is evicted first. A limit is needed
  /// because nodes can redirect a client to arbitrary leader addresses.
  private static final int MAX_FAILED_ADDRESSES = 1_024;

  /// Maximum number of streams on one channel whose handshake is in progress. Further streams wait,
  /// so that a crowd of clients does not flood the node.
  private static final int MAX_PENDING_HANDSHAKES = 64;

  /// Limit on the bytes of large messages that one channel has passed to gRPC but not yet sent.
  /// gRPC interleaves the messages of all streams, so too many at once would exhaust the node's
  /// memory budget for partially received messages.
  private static final long MAX_UNSENT_BYTES = 16 << 20;

  /// A reference-counted channel that stays open while any stream uses it.
  public static final class SharedChannel {
    final ManagedChannel channel;
    final LaneMultiplexer lanes;
    final CommandBatcher batcher;
    private final String address;
    private int streams;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int pendingHandshakes;
    private boolean hasFailed;
    private final Set<Runnable> blocked = new LinkedHashSet<>();
    private long unsentBytes;
    private volatile long lastReceivedNanos;

    private SharedChannel(
        String address, ManagedChannel channel, boolean usesTls, Scheduler timer) {
      this.batcher = new CommandBatcher(timer);
      this.lanes = new LaneMultiplexer(channel, usesTls);
      this.address = address;
      this.channel = channel;
      this.lastReceivedNanos = System.nanoTime();
    }

    /// Returns whether the channel has buffer space for another large message. If not, the callback
    /// is saved. When space becomes free, [#addUnsentBytes(long)] returns the callback for its
    /// caller to run.
    synchronized boolean hasCapacity(Runnable callback) {
      if (unsentBytes >= MAX_UNSENT_BYTES) {
        blocked.add(callback);
      }
      return unsentBytes < MAX_UNSENT_BYTES;
    }

    /// Adjusts the count of buffered bytes. Returns the callbacks of the streams that may resume
    /// sending.
    synchronized List<Runnable> addUnsentBytes(long delta) {
      unsentBytes += delta;
      if (unsentBytes >= MAX_UNSENT_BYTES || blocked.isEmpty()) {
        return List.of();
      }
      List<Runnable> freed = List.copyOf(blocked);
      blocked.clear();
      return freed;
    }

    /// Records that a message arrived on any stream of this channel.
    void recordReceived() {
      lastReceivedNanos = System.nanoTime();
    }

    boolean isSilentSince(long nanos) {
      return lastReceivedNanos - nanos <= 0;
    }
  }

  private record Failure(
      ReconnectBackoff backoff, long untilNanos, String reason, int timeoutSeconds) {}

  private final int maxMessageBytes;
  private final AccessControl accessControl;
  private final Scheduler timer;
  private final Map<String, SharedChannel> channels = new HashMap<>();
  private final SequencedMap<String, Failure> failed = new LinkedHashMap<>();

  public ClientChannelPool(int maxMessageBytes, AccessControl accessControl, Scheduler timer) {
    this.timer = timer;
    this.accessControl = accessControl;
    this.maxMessageBytes = maxMessageBytes;
  }

  static ReconnectBackoff newBackoff() {
    return new ReconnectBackoff(INITIAL_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
  }

  /// Returns why the address's last dial failed if the next one must still wait, otherwise null.
  public synchronized @Nullable String backoffReason(String address) {
    Failure last = channels.containsKey(address) ? null : failed.get(address);
    return last != null && last.untilNanos() - System.nanoTime() > 0 ? last.reason() : null;
  }

  /// Returns the channel for a new stream. The caller must release it with [#release].
  public synchronized SharedChannel acquire(String address) {
    SharedChannel shared = channels.get(address);
    if (shared == null) {
      shared = new SharedChannel(address, open(address), !accessControl.isPlaintext(), timer);
      channels.put(address, shared);
    }
    shared.streams++;
    return shared;
  }

  /// Each channel retains the network threads itself, because a dial can race with the close of its
  /// transport.
  private ManagedChannel open(String address) {
    NettyClientLoops.SHARED.retain();
    try {
      return GrpcChannels.forClient(address, maxMessageBytes, accessControl);
    } catch (RuntimeException | Error e) {
      NettyClientLoops.SHARED.release();
      throw e;
    }
  }

  /// Returns whether a new stream may start its handshake now; each channel allows only a limited
  /// number at once. If not, the callback is queued. When it is this stream's turn,
  /// [#releaseHandshakeSlot] returns the callback for its caller to run.
  synchronized boolean tryAcquireHandshakeSlot(SharedChannel shared, Runnable callback) {
    if (shared.pendingHandshakes < MAX_PENDING_HANDSHAKES) {
      shared.pendingHandshakes++;
      return true;
    }
    shared.waiting.add(callback);
    return false;
  }

  /// Records that a handshake has ended. Returns the callback of the waiting stream that may start
  /// its own now, or null.
  synchronized @Nullable Runnable releaseHandshakeSlot(SharedChannel shared) {
    Runnable next = shared.waiting.poll();
    shared.pendingHandshakes -= next == null ? 1 : 0;
    return next;
  }

  synchronized boolean isRetired(SharedChannel shared) {
    return channels.get(shared.address) != shared;
  }

  /// Clears the reconnect backoff of the channel's address. Called when the node has answered a
  /// stream's handshake.
  synchronized void markReachable(SharedChannel shared) {
    failed.remove(shared.address);
  }

  /// Stops using the channel for new streams. Existing streams continue.
  synchronized void retire(SharedChannel shared) {
    channels.remove(shared.address, shared);
  }

  /// Handles a channel that failed to connect: stops using it for new streams, and starts or
  /// extends the reconnect backoff for its address. A timeout counts even if a client has already
  /// retired the channel, or the dial timeout would never grow for a client with a shorter attempt
  /// timeout.
  synchronized void markUnreachable(SharedChannel shared, String reason, boolean timedOut) {
    if (channels.remove(shared.address, shared) || (timedOut && !shared.hasFailed)) {
      shared.hasFailed = true;
      int seconds = timeoutSeconds(shared.address);
      Failure before = failed.remove(shared.address);
      ReconnectBackoff backoff = before == null ? newBackoff() : before.backoff();
      failed.put(
          shared.address,
          new Failure(
              backoff,
              System.nanoTime() + backoff.nextNanos(),
              reason,
              timedOut ? DialTimeout.next(seconds) : seconds));
      if (failed.size() > MAX_FAILED_ADDRESSES) {
        failed.pollFirstEntry();
      }
    }
  }

  /// Releases a stream's reference. The last release shuts the channel down.
  public void release(SharedChannel shared) {
    synchronized (this) {
      if (--shared.streams > 0) {
        return;
      }
      channels.remove(shared.address, shared);
    }
    shared.channel.shutdownNow();
    NettyClientLoops.SHARED.release();
  }

  /// Returns how long a new stream to the address may take to complete its handshake.
  synchronized int timeoutSeconds(String address) {
    Failure last = failed.get(address);
    return last == null ? DialTimeout.INITIAL_SECONDS : last.timeoutSeconds();
  }
}
