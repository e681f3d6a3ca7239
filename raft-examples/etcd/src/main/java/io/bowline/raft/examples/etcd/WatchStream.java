package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdService.CHANGES;

import com.google.protobuf.ByteString;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/// Serves the watches of one gRPC stream from the local replica. It reads the history from the
/// position of the slowest watch, and only while the client keeps up, so it queues no events.
///
/// Called by gRPC's threads and by the node's callbacks. This object's lock guards all state.
final class WatchStream extends RequestStream<WatchRequest, WatchResponse> {
  private static final int MAX_WATCHES = 1024;

  /// The ID in a response that is for all watches, or for one that was refused.
  private static final long NO_WATCH_ID = -1;

  // A watch that asked for progress gets it after this wait without a change, and at each multiple
  // of this number of revisions.
  private static final Duration PROGRESS_WAIT = Duration.ofSeconds(5);
  private static final int PROGRESS_REVISIONS = 100;

  private static final class Watch {
    final WatchCreateRequest request;
    final KeyRange range;

    /// The first revision that has not been delivered.
    long position;

    Watch(WatchCreateRequest request, KeyRange range, long position) {
      this.request = request;
      this.range = range;
      this.position = position;
    }
  }

  private final RaftNode<?, ?> node;
  private final Map<Long, Watch> watches = new TreeMap<>();
  private CompletableFuture<Outcome<WatchResponse>> pendingRead = new CompletableFuture<>();
  private long nextId;
  private boolean progressRequested;

  WatchStream(ServerCall<WatchRequest, WatchResponse> call, RaftNode<?, ?> node) {
    super(call);
    this.node = node;
  }

  @Override
  void handle(WatchRequest request) {
    // This page has no events. Reading it brings the replica up to date, and gives its revision.
    var now = node.read(CHANGES, Long.MAX_VALUE, ReadMode.anyMember()).join().orElseThrow();
    synchronized (this) {
      if (request.hasCreateRequest()) {
        create(request.getCreateRequest(), now);
      } else if (request.hasCancelRequest()) {
        cancel(request.getCancelRequest().getWatchId(), now);
      }
      progressRequested |= request.hasProgressRequest();
      restartRead();
    }
  }

  private void create(WatchCreateRequest request, WatchResponse now) {
    EtcdError.unimplementedIf(watches.size() == MAX_WATCHES, "over 1,024 watches on a stream");
    // Unlike other requests, a watch may omit its key, which then is the smallest one.
    ByteString key = request.getKey().isEmpty() ? ByteString.copyFromUtf8("\0") : request.getKey();
    KeyRange range = KeyRange.of(key, request.getRangeEnd());
    if (range.isEmpty()) {
      var refusal = response(NO_WATCH_ID, now).setCreated(true).setCanceled(true);
      call.sendMessage(refusal.setCancelReason("mvcc: watcher range is empty").build());
      return;
    }
    long id = nextId++;
    long start = request.getStartRevision() > 0 ? request.getStartRevision() : revisionAfter(now);
    watches.put(id, new Watch(request, range, start));
    call.sendMessage(response(id, now).setCreated(true).build());
  }

  private void cancel(long id, WatchResponse now) {
    if (watches.remove(id) != null) {
      call.sendMessage(response(id, now).setCanceled(true).build());
    }
  }

  /// Replaces the pending read with one that covers all watches.
  private synchronized void restartRead() {
    pendingRead.cancel(false);
    OptionalLong slowest = positions().min();
    if (slowest.isPresent() && call.isReady()) {
      long from = slowest.getAsLong();
      pendingRead = node.await(CHANGES, from, progressRequested ? Duration.ZERO : PROGRESS_WAIT);
      var _ = pendingRead.thenAccept(outcome -> onRead(from, outcome));
    }
  }

  private synchronized void onRead(long from, Outcome<WatchResponse> outcome) {
    if (!outcome.hasReply()) { // This member is cut off. The client resumes on another one.
      close(Status.UNAVAILABLE.withDescription(outcome.toString()));
    } else if (call.isReady() && positions().allMatch(position -> position >= from)) {
      WatchResponse page = outcome.orElseThrow();
      new TreeMap<>(watches).forEach((id, watch) -> deliver(id, watch, page));
      if (progressRequested && positions().allMatch(position -> position == revisionAfter(page))) {
        call.sendMessage(response(NO_WATCH_ID, page).build());
      }
      progressRequested = false;
    }
    restartRead();
  }

  private void deliver(long id, Watch watch, WatchResponse page) {
    long next = revisionAfter(page);
    var response = response(id, page);
    if (watch.position < page.getCompactRevision()) {
      watches.remove(id);
      response.setCanceled(true).setCompactRevision(page.getCompactRevision());
      call.sendMessage(response.build());
    } else if (watch.position <= next && call.isReady()) {
      response.addAllEvents(eventsFor(watch, page));
      boolean isProgressDue =
          watch.position == next || watch.position / PROGRESS_REVISIONS < next / PROGRESS_REVISIONS;
      if (response.getEventsCount() > 0 || (isProgressDue && watch.request.getProgressNotify())) {
        call.sendMessage(response.build());
      }
      watch.position = next;
    }
  }

  private static List<Event> eventsFor(Watch watch, WatchResponse page) {
    List<Event> events = new ArrayList<>();
    for (Event event : page.getEventsList()) {
      long revision = event.getKv().getModRevision();
      if (revision >= watch.position && watch.range.contains(KeyRange.key(event.getKv()))) {
        // Like etcd, omit a previous version that is from a compacted revision.
        boolean hasPrevKv = watch.request.getPrevKv() && revision > page.getCompactRevision();
        events.add(hasPrevKv ? event : event.toBuilder().clearPrevKv().build());
      }
    }
    return events;
  }

  private LongStream positions() {
    return watches.values().stream().mapToLong(watch -> watch.position);
  }

  private static long revisionAfter(WatchResponse page) {
    return page.getHeader().getRevision() + 1;
  }

  private static WatchResponse.Builder response(long id, WatchResponse page) {
    return WatchResponse.newBuilder().setWatchId(id).setHeader(page.getHeader());
  }

  @Override
  public synchronized void onReady() {
    super.onReady();
    if (pendingRead.isDone()) {
      restartRead();
    }
  }
}
