package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.ClientConnectionTest.command;
import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.client.ClientChannelPool;
import io.bowline.raft.grpc.internal.client.GrpcClientConnection;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.grpc.Metadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Counts the messages of a connection on which eight streams wait for replies. Time stands still.
class CommandBatchingTest {
  private static final int BUSY = 8;
  private static final int MAX_BYTES = 1 << 20;

  private final ManualScheduler timer = new ManualScheduler();
  private final AccessControl access = new AccessControl(null, null, Authorizer.ALL_GROUPS);
  private final ClientChannelPool channels = new ClientChannelPool(MAX_BYTES, access, timer);
  private final List<GrpcClientConnection> streams = new ArrayList<>();
  private TestHost node;

  @BeforeEach
  void stallEightStreams() throws Exception {
    node = TestHost.start("n1").serve();
    // Batching starts only after one command has completed quickly.
    node.answer = request -> new ClientReply.Done(request.id(), 1, Payload.EMPTY);
    RecordingListener first = new RecordingListener();
    connect(first).send(List.of(command(1, 32)));
    await().until(() -> !first.replies.isEmpty());
    node.requests.set(0);
    node.holdAnswers = true;
    for (int i = 0; i < BUSY; i++) {
      connect(new RecordingListener()).send(List.of(command(1, 32)));
    }
    await().until(() -> node.heldBatches() == BUSY);
  }

  @AfterEach
  void stop() {
    streams.forEach(GrpcClientConnection::close);
    timer.close();
    node.close();
  }

  private GrpcClientConnection connect(RecordingListener listener) throws Exception {
    String address = node.transport.address();
    var context =
        new GrpcClientConnection.Context(channels, access, timer, MAX_BYTES, MAX_BYTES, _ -> {});
    var stream = new GrpcClientConnection(context, address, listener, channels.acquire(address));
    streams.add(0, stream);
    stream.dial(new Metadata());
    await().until(() -> listener.opened);
    return stream;
  }

  private void sendSingly(GrpcClientConnection stream, int commands) {
    for (int i = 0; i < commands; i++) {
      assertThat(stream.send(List.of(command(2 + i, 32)))).isTrue();
    }
  }

  private void awaitMoreRequests(int count) {
    await().until(() -> node.requests.get() == BUSY + count);
  }

  @Test
  void heldCommandsLeaveAsOneMessageWhenTheTimerFires() {
    sendSingly(streams.getFirst(), 50);
    timer.runShortTimersUntil(Duration.ofMillis(100), () -> node.heldBatches() > BUSY);

    awaitMoreRequests(50);
    assertThat(node.heldBatches()).isEqualTo(BUSY + 1);
  }

  @Test
  void replyReleasesHeldCommands() {
    sendSingly(streams.getFirst(), 50);
    node.answerHeld();

    awaitMoreRequests(50);
  }

  @Test
  void stalledAndHotStreamsDoNotDelayAnother() throws Exception {
    sendSingly(streams.getFirst(), 2_000);
    RecordingListener listener = new RecordingListener();
    GrpcClientConnection other = connect(listener);
    node.holdAnswers = false;
    sendSingly(other, 50);

    await().until(() -> listener.replies.size() == 50);
  }

  @Test
  void queriesAndFullMessagesAreNotHeld() {
    sendSingly(streams.get(0), 1);
    streams.get(0).send(List.of(new ClientRequest.Query(3, TestHost.GROUP, 1, Payload.EMPTY)));
    awaitMoreRequests(2);

    streams.get(0).send(List.of(command(4, 32)));
    awaitMoreRequests(3);
    streams.get(1).send(List.of(command(2, TransportLimits.BATCH_BYTES)));
    awaitMoreRequests(4);
  }

  @Test
  void fewerBusyStreamsPipelineTheirCommands() {
    sendSingly(streams.get(0), 1);
    streams.get(0).send(List.of(new ClientRequest.Query(3, TestHost.GROUP, 1, Payload.EMPTY)));
    awaitMoreRequests(2);

    sendSingly(streams.get(1), 50);
    awaitMoreRequests(52);
  }
}
