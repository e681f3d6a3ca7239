package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.StorageException;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/// RocksDB lists no column family, and reports no error, if it lacks a file descriptor.
class DatabaseOwnershipTest {
  @TempDir private Path directory;

  @BeforeEach
  void createDatabase() throws IOException {
    new RocksEngine(directory, 4 << 20).close();
  }

  @Test
  void listsAgainAfterAHiddenErrorHasPassed() throws IOException {
    AtomicInteger calls = new AtomicInteger();

    DatabaseOwnership.requireBowlineDatabase(
        directory,
        (options, path) ->
            calls.incrementAndGet() == 1 ? List.of() : RocksDB.listColumnFamilies(options, path));

    assertThat(calls).hasValue(2);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void closesAnExistingDirectoryToOtherUsers() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxr-x"));

    new RocksEngine(directory, 4 << 20).close();

    assertThat(Files.getPosixFilePermissions(directory))
        .isEqualTo(PosixFilePermissions.fromString("rwxrwx---"));
  }

  /// Without that bit, the group could not read the files under a umask of 027.
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void closingKeepsTheSetgidBit() throws IOException {
    Files.setAttribute(directory, "unix:mode", 02775);

    DatabaseOwnership.claim(directory);

    assertThat(modeOf(directory)).isEqualTo("2770");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void directoryOfAnotherUserIsRefusedOnlyIfItsFilesStayWithinReach() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Files.setAttribute(directory, "unix:mode", 0755);
    Path inOwn = foreign(create(directory, "own", 0755), "database");
    Path inShared = foreign(create(directory, "shared", 01777), "database");
    Path inForeign = foreign(foreign(directory, "foreign"), "database");
    Path inClosed = foreign(foreign(create(directory, "closed", 0750), "foreign"), "database");

    assertThat(claimUnprivileged("022", inOwn, inClosed, inShared, inForeign))
        .satisfiesExactly(
            result -> assertThat(result).isEqualTo("claimed"),
            result -> assertThat(result).isEqualTo("claimed"),
            result -> assertThat(result).contains("chmod o-rwx " + inShared),
            result -> assertThat(result).contains("chmod o-rwx " + inForeign));
    assertThat(modeOf(directory.resolve("own"))).isEqualTo("750");
    assertThat(modeOf(directory.resolve("shared"))).isEqualTo("1777");
    assertThat(inForeign).isEmptyDirectory();

    Files.setAttribute(Files.createFile(inShared.resolve("LOG")), "unix:mode", 0644);
    assertThat(claimUnprivileged("027", inForeign, inShared))
        .satisfiesExactly(
            result -> assertThat(result).isEqualTo("claimed"),
            result -> assertThat(result).contains("chmod o-rwx " + inShared));
  }

  /// Claims each directory, and prints the result.
  static final class Child {
    public static void main(String[] directories) {
      for (String directory : directories) {
        try {
          DatabaseOwnership.claim(Path.of(directory));
          System.out.println("claimed");
        } catch (IOException e) {
          System.out.println(e.getMessage());
        }
      }
    }
  }

  /// Claims in a process that can change the modes only of its own files.
  private static List<String> claimUnprivileged(String umask, Path... directories)
      throws IOException {
    List<String> command = new ArrayList<>(List.of("setpriv", "--bounding-set=-fowner"));
    command.addAll(List.of("sh", "-c", "umask $0; exec \"$@\"", umask));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Child.class.getName()));
    Stream.of(directories).map(Path::toString).forEach(command::add);
    Process child = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    try (BufferedReader output = child.inputReader()) {
      return output.readAllLines();
    }
  }

  private static Path create(Path parent, String name, int mode) throws IOException {
    return Files.setAttribute(Files.createDirectory(parent.resolve(name)), "unix:mode", mode);
  }

  private static Path foreign(Path parent, String name) throws IOException {
    return Files.setAttribute(create(parent, name, 0775), "unix:uid", 77);
  }

  private static String modeOf(Path path) throws IOException {
    return Integer.toOctalString((int) Files.getAttribute(path, "unix:mode") & 07777);
  }

  @Test
  void repeatedHiddenErrorsAreNotCorruption() {
    assertThatThrownBy(
            () -> DatabaseOwnership.requireBowlineDatabase(directory, (_, _) -> List.of()))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue());
  }
}
