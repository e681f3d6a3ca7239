package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.watch.WatchProtocol;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Drives a client's `await` calls. A watch repeats an ordinary read until the reply is ready, and
/// holds no request open in between.
///
/// ```
/// queued -> reading -> registered -> queued -> ...
/// ```
///
/// A registered watch is queued again by a notice, at its wait limit, and when its connection
/// closes or stops answering probes. A notice can overtake the reply that announces the
/// registration, so it also marks the watches that are reading.
///
/// Any state since the watch's previous read is recent enough. A notice that answers the watch's
/// query therefore completes it, and a read after the notice of a topic needs no quorum. A
/// cancelled watch reads once more, to end its registration.
///
/// Watches and their reads do not count against the client's in-flight limits, so idle watches
/// never delay a command. Owned by the client loop.
final class WatchTracker {
  /// Spreads out the reads that follow a failover.
  private static final int MAX_CONCURRENT_READS = 256;

  /// One `await` call.
  static final class Watch {
    /// Holds the encoded query, the final deadline and the caller's future. It is never sent.
    final PendingCall call;

    private final String topic;
    private final long waitUntilNanos;

    /// First the end of the wait, and then the call's deadline.
    private long dueNanos;

    private ReadMode nextMode;
    private long number;
    private boolean notifiedWhileReading;
    private @Nullable NodeConnection registeredOn;
    private String lastFailure = "the client's other watches used all concurrent reads";

    Watch(PendingCall call, ReadMode firstMode, String topic, long waitUntilNanos) {
      this.call = call;
      this.nextMode = firstMode;
      this.topic = topic;
      this.waitUntilNanos = waitUntilNanos;
      this.dueNanos = waitUntilNanos;
    }
  }

  /// One read of a watch.
  private final class Read extends PendingCall {
    private final Watch watch;
    private final boolean isRelease;

    /// The connection of the latest reply, or null if there was none.
    private @Nullable NodeConnection answeredOn;

    private Read(Watch watch, Payload request, long deadlineNanos) {
      super(Kind.QUERY, watch.nextMode, request, deadlineNanos, false);
      this.watch = watch;
      this.isRelease = watch.call.isCompleted();
    }

    @Override
    boolean isWatchRead() {
      return true;
    }

    @Override
    void deliver(Outcome<Payload> result) {
      reading--;
      if (!watch.call.isCompleted()) {
        onReadEnded(watch, result, answeredOn);
      } else if (!isRelease && result.orElse(Payload.EMPTY).equals(WatchProtocol.REGISTERED)) {
        queued.add(watch);
      }
    }
  }

  private final ClientLimits limits;
  private final Consumer<PendingCall> onCompleted;
  private final TreeSet<Watch> byDueTime =
      new TreeSet<>(
          ((Comparator<Watch>) (one, other) -> Long.signum(one.dueNanos - other.dueNanos))
              .thenComparingLong(watch -> watch.number));
  private final Map<String, Set<Watch>> byTopic = new HashMap<>();
  private final Map<NodeConnection, Set<Watch>> byConnection = new LinkedHashMap<>();
  private final SequencedSet<Watch> queued = new LinkedHashSet<>();
  private long lastNumber;
  private int reading;
  private @Nullable String closeReason;

  /// `onCompleted` receives the call of each watch once it has an outcome.
  WatchTracker(ClientLimits limits, Consumer<PendingCall> onCompleted) {
    this.limits = limits;
    this.onCompleted = onCompleted;
  }

  void add(Watch watch) {
    watch.number = ++lastNumber;
    byDueTime.add(watch);
    byTopic.computeIfAbsent(watch.topic, _ -> new LinkedHashSet<>(2)).add(watch);
    queued.add(watch);
    int limit = WatchProtocol.MAX_WATCHES_PER_CALLER;
    if (closeReason != null) {
      refuse(watch, new Refusal.Closed(closeReason));
    } else if (byDueTime.size() > limit) {
      refuse(watch, new Refusal.Overloaded(WatchProtocol.LIMIT_NAME, limit, limit));
    }
  }

  /// Drops a watch whose future the caller has completed or cancelled.
  void cancel(Watch watch) {
    if (!watch.call.isCompleted()) {
      refuse(watch, new Refusal.Closed("the watch was cancelled"));
    }
  }

  /// Refuses all present and future watches.
  void close(String reason) {
    closeReason = reason;
    List.copyOf(byDueTime).forEach(watch -> refuse(watch, new Refusal.Closed(reason)));
  }

  // ---- timers and reads

  /// Handles timeouts and lost connections, and starts the queued reads.
  void dispatch(long now, Consumer<PendingCall> startRead) {
    if (byDueTime.isEmpty() && queued.isEmpty()) {
      return;
    }
    while (!byDueTime.isEmpty() && byDueTime.first().dueNanos - now <= 0) {
      onDue(byDueTime.first());
    }
    for (NodeConnection link : List.copyOf(byConnection.keySet())) {
      boolean isDue = link.untilWatchCheckNanos(now) <= 0;
      if (link.isClosed() || (isDue && link.awaitsProbeReply())) {
        List.copyOf(Objects.requireNonNull(byConnection.get(link))).forEach(this::reconfirm);
      } else if (isDue) {
        link.sendProbe(now);
      }
    }
    while (reading < MAX_CONCURRENT_READS && !queued.isEmpty()) {
      Watch watch = queued.getFirst();
      queued.remove(watch);
      long waitNanos = Math.max(0, watch.waitUntilNanos - now);
      if (!watch.call.isCompleted()) {
        watch.nextMode = waitNanos == 0 ? watch.call.mode() : watch.nextMode;
      } else if (closeReason == null && !byTopic.containsKey(watch.topic)) {
        waitNanos = WatchProtocol.RELEASE_WAIT_NANOS;
      } else {
        continue;
      }
      watch.notifiedWhileReading = false;
      reading++;
      long maxWaitNanos = WatchProtocol.MAX_WAIT.toNanos();
      WatchProtocol.Request request =
          new WatchProtocol.Request(
              Math.min(waitNanos, maxWaitNanos), watch.topic, watch.call.payload);
      startRead.accept(new Read(watch, WatchProtocol.encode(request), now + limits.timeoutNanos()));
    }
  }

  private void onDue(Watch watch) {
    if (watch.dueNanos == watch.call.deadlineNanos) {
      refuse(
          watch,
          new Refusal.TimedOut("no read succeeded at the end of the wait: " + watch.lastFailure));
    } else {
      byDueTime.remove(watch);
      watch.dueNanos = watch.call.deadlineNanos;
      byDueTime.add(watch);
      wake(watch);
    }
  }

  /// Returns nanoseconds until [#dispatch] has work, or `Long.MAX_VALUE`.
  long untilNextNanos(long now) {
    if (byDueTime.isEmpty()) {
      return Long.MAX_VALUE;
    }
    long wait = byDueTime.first().dueNanos - now;
    for (NodeConnection link : byConnection.keySet()) {
      wait = Math.min(wait, link.isClosed() ? 0 : link.untilWatchCheckNanos(now));
    }
    return wait;
  }

  // ---- replies and notices

  void onReply(NodeConnection link, PendingCall call) {
    if (call instanceof Read read) {
      read.answeredOn = link;
    }
  }

  private void onReadEnded(Watch watch, Outcome<Payload> result, @Nullable NodeConnection link) {
    if (result instanceof Outcome.Committed<Payload> done
        && done.reply().equals(WatchProtocol.REGISTERED)) {
      watch.registeredOn = Objects.requireNonNull(link);
      byConnection.computeIfAbsent(link, _ -> new LinkedHashSet<>()).add(watch);
      link.addWatches(1);
      watch.lastFailure = "the last read was not answered";
      watch.nextMode = ReadMode.atLeast(done);
      if (watch.notifiedWhileReading) {
        wake(watch);
      }
    } else if (!(result instanceof Outcome.NotCommitted<Payload> refused)) {
      complete(watch, result);
    } else if (refused.refusal() instanceof Refusal.TimedOut
        || refused.refusal() instanceof Refusal.NotYet) {
      watch.lastFailure = refused.refusal().toString();
      watch.nextMode = watch.call.mode();
      queued.add(watch);
    } else {
      complete(watch, refused);
    }
  }

  void onNotice(NodeConnection link, ClientReply.Done notice) {
    String topic = WatchProtocol.topicOf(notice);
    WatchProtocol.Answer answer = WatchProtocol.answerOf(notice);
    for (Watch watch :
        List.copyOf(topic == null ? byDueTime : byTopic.getOrDefault(topic, Set.of()))) {
      if (watch.registeredOn == link
          && answer != null
          && answer.query().equals(watch.call.payload)
          && watch.nextMode instanceof ReadMode.AtLeast confirmed
          && answer.index() >= confirmed.index()) {
        unregister(watch, link);
        complete(
            watch, new Outcome.Committed<>(confirmed.founding(), answer.index(), answer.reply()));
      } else if (watch.registeredOn == null || watch.registeredOn == link) {
        watch.nextMode = topic == null ? watch.call.mode() : watch.nextMode;
        wake(watch);
      }
    }
  }

  /// Wakes a watch whose node is in doubt, so that it looks for the leader again.
  private void reconfirm(Watch watch) {
    watch.nextMode = watch.call.mode();
    wake(watch);
  }

  private void wake(Watch watch) {
    watch.notifiedWhileReading = true; // cleared when the next read starts
    if (watch.registeredOn != null) {
      unregister(watch, watch.registeredOn);
      queued.add(watch);
    }
  }

  private void unregister(Watch watch, NodeConnection link) {
    removeFrom(byConnection, link, watch);
    link.addWatches(-1);
    watch.registeredOn = null;
  }

  private static <K> void removeFrom(Map<K, Set<Watch>> index, K key, Watch watch) {
    Set<Watch> watches = Objects.requireNonNull(index.get(key));
    watches.remove(watch);
    if (watches.isEmpty()) {
      index.remove(key);
    }
  }

  private void refuse(Watch watch, Refusal refusal) {
    complete(watch, new Outcome.NotCommitted<>(refusal, null));
  }

  private void complete(Watch watch, Outcome<Payload> outcome) {
    byDueTime.remove(watch);
    queued.remove(watch);
    removeFrom(byTopic, watch.topic, watch);
    wake(watch); // queues the release, if the watch is registered
    watch.call.complete(outcome);
    onCompleted.accept(watch.call);
  }
}
