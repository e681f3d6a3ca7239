package io.bowline.raft.grpc.internal.net;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsHandshakeThreadTest {
  @ParameterizedTest
  @CsvSource({"8, 1", "9, 9"})
  void startedHandshakeGoesFirstAndThenTheNewestOfALongQueue(int waiting, int next) {
    TlsHandshakeThread thread = new TlsHandshakeThread(Thread::new);
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    List<Integer> ran = new CopyOnWriteArrayList<>();
    Executor started = thread.newExecutor(_ -> {});
    started.execute(released::join);
    for (int i = 1; i <= waiting; i++) {
      int number = i;
      thread.newExecutor(_ -> {}).execute(() -> ran.add(number));
    }
    started.execute(() -> ran.add(0));

    released.complete(true);

    await().until(() -> ran.size() >= 2);
    thread.close();
    assertThat(ran).startsWith(0, next);
  }
}
