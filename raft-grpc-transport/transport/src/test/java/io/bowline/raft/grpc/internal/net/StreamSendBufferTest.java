package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.threads.DeferredWakeups;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests batching, closing and failure handling. A failed buffer must never keep accepting items.
class StreamSendBufferTest {
  private static final class RecordingSink implements StreamSendBuffer.Sink<String> {
    final List<String> sent = new ArrayList<>();
    final List<Throwable> failures = new ArrayList<>();

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void transmit(List<String> batch) {
      for (String item : batch) {
        if (item.equals("error")) {
          throw new StackOverflowError("while it is encoded");
        } else if (item.equals("memory")) {
          throw new OutOfMemoryError("while it is encoded");
        } else if (item.equals("exception")) {
          throw new IllegalArgumentException("while it is encoded");
        }
        sent.add(item);
      }
    }

    @Override
    public void onFailure(Throwable why) {
      failures.add(why);
    }
  }

  private final RecordingSink sink = new RecordingSink();
  private final StreamSendBuffer<String> sendBuffer =
      new StreamSendBuffer<>(1_000, 1_000, String::length, sink);

  @Test
  void anyThrowableDuringEncodingClosesBuffer() {
    for (String thrown : List.of("error", "memory", "exception")) {
      RecordingSink bad = new RecordingSink();
      StreamSendBuffer<String> buffer = new StreamSendBuffer<>(1_000, 1_000, String::length, bad);
      buffer.offer("before");

      buffer.offer(thrown);

      assertThat(bad.sent).containsExactly("before");
      assertThat(bad.failures)
          .singleElement()
          .returns("while it is encoded", Throwable::getMessage);
      assertThat(buffer.offer("after")).as("offer accepted after %s", thrown).isFalse();
      assertThat(buffer.abandon(() -> {})).as("buffer is still open").isFalse();
    }
  }

  @Test
  void smallItemsWaitForTheEndOfABatchButALargeItemIsSentImmediately() {
    StreamSendBuffer<String> buffer =
        new StreamSendBuffer<>(1 << 20, 1 << 20, String::length, sink);
    DeferredWakeups.run(() -> {
      buffer.offer("little");
      assertThat(sink.sent).isEmpty();
      buffer.offer("x".repeat(100_000));
      assertThat(sink.sent).hasSize(2);
      buffer.offer("last");
    });

    assertThat(sink.sent).hasSize(3).endsWith("last");
  }

  @Test
  void clearDiscardsQueuedItemsButLaterItemsAreStillSent() {
    sendBuffer.hold();
    sendBuffer.offer("dropped");
    sendBuffer.clear();
    sendBuffer.add(List.of("last words"));
    sendBuffer.release();

    assertThat(sink.sent).containsExactly("last words");
    assertThat(sendBuffer.queuedBytes()).isZero();
  }

  @Test
  void finishSendsQueuedItemsAndIgnoresASecondFinishCall() {
    List<String> ends = new ArrayList<>();
    sendBuffer.hold();
    sendBuffer.offer("waits");

    assertThat(sendBuffer.finish(() -> ends.add("first"))).isTrue();
    assertThat(sendBuffer.finish(() -> ends.add("second"))).isTrue();
    sendBuffer.release();

    assertThat(sink.sent).containsExactly("waits");
    assertThat(ends).containsExactly("first");
  }
}
