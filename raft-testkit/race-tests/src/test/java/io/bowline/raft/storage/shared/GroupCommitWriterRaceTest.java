package io.bowline.raft.storage.shared;

import static io.bowline.raft.races.Races.awaitWithoutTimers;
import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.races.Races;
import io.bowline.raft.races.ScratchDirectory;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Queues writes while a flush of the shared log starts and finishes.
@ExtendWith(FrayTestExtension.class)
class GroupCommitWriterRaceTest {
  private static SharedLog open(ScratchDirectory directory) throws StorageException {
    return SharedLog.open(
        directory.path(),
        ClusterId.of("races"),
        NodeId.of("n1"),
        StorageOptions.defaults(),
        new SharedLog.Dependencies(new FileDisk(), Races::fork, _ -> {}, new SplittableRandom(1)));
  }

  /// Writes an empty block, and returns the write's failure.
  private static Optional<IOException> write(SharedLog log, boolean requiresProof) {
    CompletableFuture<Optional<IOException>> done = new CompletableFuture<>();
    log.commitWriter.writeAsync(
        new PendingWrite(
            null,
            0,
            _ -> {},
            requiresProof,
            failure -> assertTrue(done.complete(Optional.ofNullable(failure)), "completed twice")));
    return awaitWithoutTimers(done);
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 80)
  void writeQueuedWhileAFlushFinishesIsFlushed() throws Exception {
    try (ScratchDirectory directory = ScratchDirectory.create();
        SharedLog log = open(directory)) {
      concurrently(
          () -> assertEquals(Optional.empty(), write(log, false)),
          () -> assertEquals(Optional.empty(), write(log, true)));
      // With one writer, no other write can rescue a lost wake-up. Each write races with the end
      // of the flush that completed the previous one.
      for (int i = 0; i < 20; i++) {
        assertEquals(Optional.empty(), write(log, false));
      }
    }
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 80)
  void writeFlushedByABlockingWriteIsCompleted() throws Exception {
    try (ScratchDirectory directory = ScratchDirectory.create();
        SharedLog log = open(directory)) {
      PendingWrite blocking = new PendingWrite(null, 0, _ -> {}, false, _ -> {});
      concurrently(
          () -> assertEquals(Optional.empty(), write(log, false)),
          () -> assertDoesNotThrow(() -> log.commitWriter.writeBlocking(blocking)));
    }
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 80)
  void writeThatRacesWithCloseIsCompleted() throws Exception {
    try (ScratchDirectory directory = ScratchDirectory.create()) {
      SharedLog log = open(directory);
      concurrently(() -> write(log, true), log::close);
    }
  }
}
