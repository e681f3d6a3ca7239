package io.bowline.raft.examples.etcd;

import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Records what each watch of a stream receives, however the events are divided into responses.
final class WatchRecorder implements StreamObserver<WatchResponse>, AutoCloseable {
  private final long compacted;
  private final Map<Long, List<Object>> received = new TreeMap<>();
  private final AtomicInteger created = new AtomicInteger();
  private final StreamObserver<WatchRequest> requests;

  WatchRecorder(Channel channel, long compacted) {
    this.compacted = compacted;
    this.requests = WatchGrpc.newStub(channel).watch(this);
  }

  void create(WatchCreateRequest watch) {
    int before = created.get();
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
    await("the answer to " + watch)
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> created.get() > before);
  }

  synchronized String transcript() {
    return received.toString();
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    List<Object> watch = received.computeIfAbsent(response.getWatchId(), _ -> new ArrayList<>());
    if (response.getCreated()) {
      watch.add("created at " + response.getHeader().getRevision());
      created.incrementAndGet();
    }
    response.getEventsList().stream().filter(event -> !isLostByEtcd(event)).forEach(watch::add);
    if (response.getCanceled()) {
      watch.add("canceled " + response.getCompactRevision() + " " + response.getCancelReason());
    }
  }

  /// A compaction in etcd 3.4 also discards the deletions of the revision that it keeps.
  private boolean isLostByEtcd(Event event) {
    return event.getType() == Event.EventType.DELETE && event.getKv().getModRevision() == compacted;
  }

  @Override
  public synchronized void onError(Throwable cause) {
    received.put(Long.MAX_VALUE, List.of(Status.fromThrowable(cause)));
  }

  @Override
  public void onCompleted() {
    onError(Status.OK.asException());
  }

  @Override
  public void close() {
    requests.onError(Status.CANCELLED.asException());
  }
}
