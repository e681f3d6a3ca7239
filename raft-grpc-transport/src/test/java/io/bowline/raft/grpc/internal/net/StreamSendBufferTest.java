package io.bowline.raft.grpc.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.threads.DeferredWakeups;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests batching, closing and failure handling. A failed buffer must never keep accepting items.
 */
class StreamSendBufferTest {
  private static final class Exit implements StreamSendBuffer.Exit<String> {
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
    public void failed(Throwable why) {
      failures.add(why);
    }
  }

  private final Exit exit = new Exit();
  private final StreamSendBuffer<String> outbox =
      new StreamSendBuffer<>(1_000, 1_000, String::length, exit);

  @Test
  void whateverIsThrownWhileAMessageIsEncodedEndsTheStream() {
    for (String thrown : List.of("error", "memory", "exception")) {
      Exit bad = new Exit();
      StreamSendBuffer<String> box = new StreamSendBuffer<>(1_000, 1_000, String::length, bad);
      box.offer("before");

      box.offer(thrown);

      assertThat(bad.sent).containsExactly("before");
      assertThat(bad.failures)
          .singleElement()
          .returns("while it is encoded", Throwable::getMessage);
      assertThat(box.offer("after")).as("offer accepted after %s", thrown).isFalse();
      assertThat(box.abandon(() -> {})).as("buffer is still open").isFalse();
    }
  }

  @Test
  void littleWaitsForTheEndOfABurstAndMuchDoesNot() {
    StreamSendBuffer<String> box = new StreamSendBuffer<>(1 << 20, 1 << 20, String::length, exit);
    DeferredWakeups.run(
        () -> {
          box.offer("little");
          assertThat(exit.sent).isEmpty();
          box.offer("x".repeat(100_000));
          assertThat(exit.sent).hasSize(2);
          box.offer("last");
        });

    assertThat(exit.sent).hasSize(3).endsWith("last");
  }

  @Test
  void whatIsDroppedIsNotSentAndWhatComesAfterwardsIs() {
    outbox.hold();
    outbox.offer("dropped");
    outbox.drop();
    outbox.add(List.of("last words"));
    outbox.release();

    assertThat(exit.sent).containsExactly("last words");
    assertThat(outbox.queuedBytes()).isZero();
  }

  @Test
  void aBoxThatEndsSendsWhatWaitsAndIsEndedOnce() {
    List<String> ends = new ArrayList<>();
    outbox.hold();
    outbox.offer("waits");

    assertThat(outbox.finish(() -> ends.add("first"))).isTrue();
    assertThat(outbox.finish(() -> ends.add("second"))).isTrue();
    outbox.release();

    assertThat(exit.sent).containsExactly("waits");
    assertThat(ends).containsExactly("first");
  }
}
