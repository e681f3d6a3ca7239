package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdService.CHANGES;
import static io.bowline.raft.examples.etcd.EtcdService.require;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.etcd.jetcd.api.*;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.LongStream;

/**
 * Serves the watches of one gRPC stream from the local replica. It reads the history from the
 * position of the slowest watch, and only while the client keeps up, so it queues no events.
 */
final class WatchStream extends RequestStream<WatchRequest, WatchResponse> {
  private final RaftNode<?, ?> node;

  // Guarded by this. A watch's start revision advances to the first one not yet delivered.
  private final Map<Long, WatchCreateRequest.Builder> watches = new ConcurrentSkipListMap<>();
  private CompletableFuture<Outcome<WatchResponse>> pending = new CompletableFuture<>();
  private long nextId;
  private boolean progressRequested;

  WatchStream(ServerCall<WatchRequest, WatchResponse> call, RaftNode<?, ?> node) {
    super(call);
    this.node = node;
  }

  @Override
  void handle(WatchRequest request) {
    var now = node.read(CHANGES, Long.MAX_VALUE, ReadMode.anyMember()).join().orElseThrow();
    synchronized (this) {
      long id = request.hasCreateRequest() ? nextId++ : request.getCancelRequest().getWatchId();
      if (request.hasCreateRequest()) {
        require(watches.size() < 1024, Status.RESOURCE_EXHAUSTED, "a stream holds 1,024 watches");
        var watch = request.getCreateRequest().toBuilder();
        long start = watch.getStartRevision();
        watches.put(id, watch.setStartRevision(start > 0 ? start : next(now)));
        call.sendMessage(response(id, now).setCreated(true).build());
      } else if (request.hasCancelRequest() && watches.remove(id) != null) {
        call.sendMessage(response(id, now).setCanceled(true).build());
      }
      progressRequested |= request.hasProgressRequest();
      poll();
    }
  }

  /** Replaces the pending read with one that covers all watches. */
  private synchronized void poll() {
    pending.cancel(false);
    var from = positions().min();
    if (from.isPresent() && call.isReady()) {
      var wait = Duration.ofSeconds(progressRequested ? 0 : 5);
      pending = node.await(CHANGES, from.getAsLong(), wait);
      var unused = pending.thenAccept(outcome -> onRead(from.getAsLong(), outcome));
    }
  }

  private synchronized void onRead(long first, Outcome<WatchResponse> outcome) {
    if (!outcome.hasReply()) { // This member is cut off. The client resumes on another one.
      close(Status.UNAVAILABLE.withDescription(outcome.toString()));
    } else if (call.isReady() && positions().allMatch(position -> position >= first)) {
      WatchResponse page = outcome.orElseThrow();
      watches.forEach((id, watch) -> deliver(id, watch, page));
      if (progressRequested && positions().allMatch(position -> position == next(page))) {
        call.sendMessage(response(-1, page).build()); // The ID -1 stands for all watches.
      }
      progressRequested = false;
    }
    poll();
  }

  private void deliver(long id, WatchCreateRequest.Builder watch, WatchResponse page) {
    long from = watch.getStartRevision();
    var response = response(id, page);
    if (from < page.getCompactRevision()) {
      watches.remove(id);
      call.sendMessage(
          response.setCanceled(true).setCompactRevision(page.getCompactRevision()).build());
    } else if (from <= next(page) && call.isReady()) {
      var range = Store.KeyRange.of(watch.getKey(), watch.getRangeEnd());
      for (Event event : page.getEventsList()) {
        if (event.getKv().getModRevision() >= from && range.contains(event.getKv())) {
          response.addEvents(watch.getPrevKv() ? event : event.toBuilder().clearPrevKv().build());
        }
      }
      // Report progress after a wait in which nothing changed, and every 100 revisions.
      boolean progressDue = from == next(page) || from / 100 < next(page) / 100;
      if (response.getEventsCount() > 0 || (progressDue && watch.getProgressNotify())) {
        call.sendMessage(response.build());
      }
      watch.setStartRevision(next(page));
    }
  }

  private LongStream positions() {
    return watches.values().stream().mapToLong(watch -> watch.getStartRevision());
  }

  private static long next(WatchResponse page) {
    return page.getHeader().getRevision() + 1;
  }

  private static WatchResponse.Builder response(long id, WatchResponse page) {
    return WatchResponse.newBuilder().setWatchId(id).setHeader(page.getHeader());
  }

  @Override
  public synchronized void onReady() {
    super.onReady();
    if (pending.isDone()) {
      poll();
    }
  }
}
