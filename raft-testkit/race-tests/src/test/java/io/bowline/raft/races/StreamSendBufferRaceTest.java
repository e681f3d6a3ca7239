package io.bowline.raft.races;

import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.threads.DeferredWakeups;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Races the threads that fill a send buffer with the thread that drains it.
@ExtendWith(FrayTestExtension.class)
class StreamSendBufferRaceTest {
  private static final class Stream implements StreamSendBuffer.Sink<String> {
    final StreamSendBuffer<String> buffer = new StreamSendBuffer<>(64, 1, String::length, this);
    final Queue<String> sent = new ConcurrentLinkedQueue<>();
    volatile boolean ready;

    /// Does what the network thread does when the socket becomes writable.
    void becomeReady() {
      ready = true;
      buffer.drain();
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void transmit(List<String> batch) {
      sent.addAll(batch);
    }

    @Override
    public void onFailure(Throwable why) {
      throw new AssertionError(why);
    }
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void itemsOfferedWhileTheStreamBecomesReadyAreSentInOrder() throws Exception {
    Stream stream = new Stream();

    concurrently(
        stream::becomeReady,
        () -> {
          stream.buffer.offer("a");
          DeferredWakeups.run(() -> stream.buffer.offer("b"));
        });

    assertEquals(List.of("a", "b"), List.copyOf(stream.sent));
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void streamEndsAfterEveryAcceptedItem() throws Exception {
    Stream stream = new Stream();
    AtomicBoolean accepted = new AtomicBoolean();

    concurrently(
        stream::becomeReady,
        () -> accepted.set(stream.buffer.offer("a")),
        () -> assertTrue(stream.buffer.finish(() -> stream.sent.add("end"))));

    assertEquals(accepted.get() ? List.of("a", "end") : List.of("end"), List.copyOf(stream.sent));
  }
}
