package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.compatibility.InvoiceHost.Charging;
import io.bowline.raft.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Writes the data for [GoldenCallsTest] and [GoldenDatesTest], in both layouts, at the highest
/// feature level of the library on the class path. See `golden/releases/README.md` in the test
/// resources of `raft-core`.
final class GoldenServiceWriter {
  /// A rejected result returns to its handler after a minute of replicated time. The writer lets
  /// most of that minute pass, so that the test need not.
  private static final Duration AGE_OF_HELD_RESULT = Duration.ofSeconds(55);

  private GoldenServiceWriter() {}

  /// Takes the output directory.
  public static void main(String[] args) throws Exception {
    for (Layout layout : Layout.values()) {
      writeDates(Path.of(args[0], "dates-" + layout.folder()), layout);
      writeCalls(Path.of(args[0], "calls-" + layout.folder()), layout);
    }
  }

  /// Leaves one fired timer and two pending ones, on a host whose clock shows 2020.
  private static void writeDates(Path directory, Layout layout) throws Exception {
    Duration clockError = Duration.between(Instant.now(), Instant.parse("2020-06-01T00:00:00Z"));
    try (var host = new AlarmHost(directory, layout, soleMember(), "n0", clockError)) {
      commit(() -> host.answer("note", "first"));
      commit(() -> host.answer("set", "2020-01-01T00:00:00Z"));
      await().atMost(TIMEOUT).until(() -> host.answer("list").contains("fired"));
      commit(() -> host.answer("set", "2021-01-01T00:00:00Z"));
      commit(() -> host.answer("set", "2999-01-01T00:00:00Z"));
      Files.writeString(directory.resolve("events.txt"), host.answer("list"));
    }
  }

  /// Leaves a call in each state.
  private static void writeCalls(Path directory, Layout layout) throws Exception {
    Queue<String> attempts = new ConcurrentLinkedQueue<>();
    CallPerformer.Body<String, String> gateway =
        (_, invoice) -> {
          attempts.add(invoice);
          return switch (invoice) {
            case "failing" -> throw new IOException("the gateway is down");
            case "hanging" -> new CompletableFuture<String>().get();
            case "held" -> "held";
            default -> "old";
          };
        };
    try (var host =
        new InvoiceHost(
            directory, layout, soleMember(), "n0", on -> Charging.group(on, 2, gateway))) {
      commit(() -> host.answer("bill", "held"));
      await().pollDelay(AGE_OF_HELD_RESULT).atMost(TIMEOUT).until(() -> attempts.contains("held"));
      commit(() -> host.answer("bill", "failing"));
      commit(() -> host.answer("bill", "hanging"));
      await().atMost(TIMEOUT).until(() -> Collections.frequency(attempts, "failing") >= 2);
      commit(() -> host.answer("bill", "done"));
      await().atMost(TIMEOUT).until(() -> host.answer("list").contains("done=old"));
    }
  }

  private static void commit(Callable<String> request) {
    await().atMost(TIMEOUT).until(request, answer -> answer.startsWith("Committed"));
  }

  private static String soleMember() {
    return "n0=127.0.0.1:" + Ports.free(1).getFirst();
  }
}
