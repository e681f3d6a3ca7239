package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/// Base class for tests of a shared log on a real disk, with small segments and no background
/// threads.
abstract class SharedLogTestBase {
  static final long SEGMENT = 64 << 10;
  static final GroupId A = GroupId.of("a");
  static final GroupId B = GroupId.of("b");

  @TempDir Path temp;
  final SplittableRandom random = new SplittableRandom(1);
  private final List<SharedLog> opened = new ArrayList<>();

  @AfterEach
  void close() {
    opened.forEach(SharedLog::close);
  }

  SharedLog open(Path directory) throws StorageException {
    return open(new FileDisk(), directory);
  }

  SharedLog open(Disk disk, Path directory) throws StorageException {
    SharedLog log =
        SharedLog.open(
            directory,
            StorageFixture.CLUSTER,
            StorageFixture.NODE,
            StorageFixture.SMALL,
            new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random));
    opened.add(log);
    return log;
  }

  /// Creates a bootstrapped replica in term 1.
  RaftStorage createReplica(SharedLog log, GroupId group) throws StorageException {
    RaftStorage storage =
        StorageFixture.completeBootstrap(
            log.storageProvider(group)
                .bootstrap(
                    StorageFixture.CLUSTER,
                    group,
                    StorageFixture.NODE,
                    StorageFixture.INITIAL,
                    random));
    assertCompletes(
        completion -> storage.saveBallot(new Ballot(1, StorageFixture.OTHER), completion));
    return storage;
  }

  RaftStorage resume(SharedLog log, GroupId group) throws StorageException {
    return log.storageProvider(group)
        .resume(StorageFixture.CLUSTER, group, StorageFixture.NODE, random);
  }

  static void append(RaftStorage storage, long first, long term, int count, int bytes) {
    assertCompletes(completion ->
        storage.append(List.of(Entries.batch(first, term, count, bytes)), 0, completion));
  }

  static void assertCompletes(Consumer<Completion> write) {
    CompletableFuture<@Nullable IOException> ended = new CompletableFuture<>();
    write.accept(ended::complete);
    assertThat(ended).isCompletedWithValue(null);
  }

  static List<String> entries(RaftStorage storage) throws StorageException {
    return Entries.texts(storage.read(storage.compactedIndex() + 1, Long.MAX_VALUE));
  }

  /// Copies the directory as a process crash would leave it.
  Path copyOf(Path directory) throws IOException {
    Path copy = Files.createTempDirectory(temp, "copy");
    Files.createDirectory(copy.resolve("log"));
    Files.copy(directory.resolve("identity"), copy.resolve("identity"));
    for (Path segment : segments(directory)) {
      Files.copy(segment, copy.resolve(directory.relativize(segment)));
    }
    return copy;
  }

  static List<Path> segments(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory.resolve("log"))) {
      return all.sorted().toList();
    }
  }
}
