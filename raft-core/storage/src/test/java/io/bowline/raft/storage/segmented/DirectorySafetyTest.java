package io.bowline.raft.storage.segmented;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.contents;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests a data directory against deleted locks, symbolic links, loose permissions and interrupts.
/// Without these guards, two processes could write one log, or a link could cause unrelated files
/// to be overwritten or deleted.
class DirectorySafetyTest {
  @TempDir Path temp;
  private Path directory = Path.of("");

  @BeforeEach
  void choose() {
    directory = temp.resolve("n1");
  }

  private SegmentedStorage provider() {
    return new SegmentedStorage(
        new FileDisk(), directory, StorageOptions.defaults(), Runnable::run);
  }

  private RaftStorage bootstrap() throws StorageException {
    return provider().bootstrap(CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1));
  }

  private RaftStorage resume() throws StorageException {
    return provider().resume(CLUSTER, GROUP, NODE, new SplittableRandom(2));
  }

  private Process startHolder() throws IOException {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            DirectoryHolder.class.getName(),
            directory.toString())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  @Test
  @Tag("slow")
  void deletingLockFileDoesNotAdmitSecondProcess() throws Exception {
    StorageFixture.completeBootstrap(bootstrap()).close();
    Process holder = startHolder();
    try (BufferedReader out = holder.inputReader()) {
      assertThat(out.readLine()).startsWith("open ");
      assertThatThrownBy(this::resume).hasMessageContaining("is held by node n1");
      for (List<String> removed :
          List.of(
              List.of("LOCK", "owner"),
              List.of("LOCK", "owner", "ballot"),
              List.of("LOCK", "owner", "ballot.copy"))) {
        Path away = Files.createDirectories(temp.resolve("away"));
        for (String name : removed) {
          Files.move(directory.resolve(name), away.resolve(name));
        }
        byte[] identity = Files.readAllBytes(directory.resolve("identity"));

        assertThatThrownBy(this::resume)
            .as("without " + removed)
            .isInstanceOf(StorageException.class)
            .hasMessageContaining("in use by another process");

        assertThat(Files.readAllBytes(directory.resolve("identity"))).isEqualTo(identity);
        for (String name : removed) {
          Files.deleteIfExists(directory.resolve(name));
          Files.move(away.resolve(name), directory.resolve(name));
        }
      }
    } finally {
      holder.destroyForcibly().waitFor();
    }
    // Opening now succeeds, because the locks were released when their holder died.
    resume().close();
  }

  @Test
  void deletingLockFileDoesNotAdmitSecondNodeInSameProcess() throws Exception {
    try (RaftStorage first = StorageFixture.completeBootstrap(bootstrap())) {
      Files.delete(directory.resolve("LOCK"));
      assertThatThrownBy(this::resume).hasMessageContaining("is held by node n1");
      saveBallot(first, 1);
    }
  }

  @Test
  void symbolicLinksAreRejectedAndTargetsUntouched() throws Exception {
    bootstrap().close();
    Path foreign = Files.writeString(temp.resolve("foreign"), "somebody's");
    for (String name : List.of("LOCK", "identity", "peers", "ballot", "log")) {
      Path own = directory.resolve(name);
      Path kept = temp.resolve("kept");
      Files.move(own, kept);
      Files.createSymbolicLink(own, name.equals("log") ? kept : foreign);

      assertThatThrownBy(this::resume)
          .as(name)
          .isInstanceOf(StorageException.class)
          .hasMessageContaining(own + " is a symbolic link");

      assertThat(foreign).hasContent("somebody's");
      Files.delete(own);
      Files.move(kept, own);
    }
    Path segment = directory.resolve("log").resolve(StorageFixture.segmentName(1));
    Path moved = temp.resolve("segment");
    Files.move(segment, moved);
    Files.createSymbolicLink(segment, moved);
    assertThatThrownBy(this::resume).hasMessageContaining(segment + " is a symbolic link");
  }

  @Test
  void bootstrapDoesNotDeleteThroughSymbolicLink() throws Exception {
    Path other = Files.createDirectories(temp.resolve("other"));
    Files.writeString(other.resolve("precious"), "data");
    Files.createDirectories(directory);
    Files.createSymbolicLink(directory.resolve("log"), other);
    Files.createFile(directory.resolve("identity.bootstrap"));

    assertThatThrownBy(this::bootstrap)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("log is a symbolic link");

    assertThat(other.resolve("precious")).hasContent("data");
  }

  @Test
  void dataDirectoryItselfMayBeASymbolicLink() throws Exception {
    Path real = Files.createDirectories(temp.resolve("real"));
    directory = temp.resolve("by-link");
    Files.createSymbolicLink(directory, real);
    RaftStorage storage = bootstrap();
    assertThat(storage.identity().node()).isEqualTo(NODE);
    storage.close();
    resume().close();
  }

  @Test
  void filesAreAccessibleOnlyToOwner() throws Exception {
    assumeThat(temp.getFileSystem().supportedFileAttributeViews()).contains("posix");
    try (RaftStorage storage = StorageFixture.completeBootstrap(bootstrap())) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 1, 1000));
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.toList()) {
          String wanted = Files.isDirectory(path) ? "rwx------" : "rw-------";
          assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
              .as(path.toString())
              .isEqualTo(wanted);
        }
      }
    }
  }

  @Test
  @Timeout(60) // opening a FIFO for reading blocks until it has a writer
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: runs mkfifo")
  void directoryOrFifoInPlaceOfFileIsRejected() throws Exception {
    bootstrap().close();
    Path segment = directory.resolve("log").resolve(StorageFixture.segmentName(1));
    Path identity = directory.resolve("identity");
    Path kept = temp.resolve("kept");
    for (Path own : List.of(segment, identity)) {
      Files.move(own, kept);
      Files.createDirectory(own);
      assertResumeFails();
      Files.delete(own);
      Files.move(kept, own);
    }
    Files.move(identity, kept);
    assertThat(new ProcessBuilder("mkfifo", identity.toString()).start().waitFor()).isZero();
    assertResumeFails();
  }

  private void assertResumeFails() {
    assertThatThrownBy(this::resume)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(directory.toString());
  }

  @Test
  void dotAndDotDotAreInvalidIds() {
    for (String name : List.of(".", "..")) {
      assertThatThrownBy(() -> GroupId.of(name))
          .hasMessageContaining("cannot be used as a directory name");
      assertThatThrownBy(() -> NodeId.of(name))
          .hasMessageContaining("cannot be used as a directory name");
      assertThatThrownBy(() -> ClusterId.of(name))
          .hasMessageContaining("cannot be used as a directory name");
    }
    assertThat(GroupId.of("...").value()).isEqualTo("...");
  }

  @Test
  void interruptFlagIsPreservedAndClosesNoFile() throws Exception {
    Thread.currentThread().interrupt();
    try (RaftStorage storage = StorageFixture.completeBootstrap(bootstrap())) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 10, 100_000));
      assertThat(contents(storage)).hasSize(10);
    }
    try (RaftStorage storage = resume()) {
      append(storage, Entries.batch(11, 1, 1, 10));
      assertThat(contents(storage)).hasSize(11);
    }
    assertThat(Thread.interrupted()).as("the interrupt flag is preserved").isTrue();
  }

  @Test
  void interruptingReaderBreaksNeitherReadsNorWrites() throws Exception {
    try (RaftStorage storage = StorageFixture.completeBootstrap(bootstrap())) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 20, 200_000));
      List<Throwable> failures = new CopyOnWriteArrayList<>();
      Thread reader =
          new Thread(() -> {
            try {
              for (int i = 0; i < 300; i++) {
                assertThat(storage.read(1 + i % 20, 200_000).isEmpty()).isFalse();
              }
            } catch (Throwable e) {
              failures.add(e);
            }
          });
      reader.start();
      long index = 21;
      while (reader.isAlive()) {
        reader.interrupt();
        append(storage, Entries.batch(index++, 1, 1, 100));
      }
      assertThat(failures).isEmpty();
      assertThat(contents(storage)).hasSize((int) index - 1);
    }
  }
}
