package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NativeLibraryTest {
  @TempDir private Path directory;
  private final List<Process> children = new ArrayList<>();

  /// Opens a database twice, prints the results on one line, and waits for its input to end.
  static final class Child {
    public static void main(String[] args) throws IOException {
      List<String> results = new ArrayList<>();
      for (int attempt = 0; attempt < 2; attempt++) {
        try {
          Scripts.open(Path.of(args[0])).close();
          results.add("opened");
        } catch (IOException e) {
          results.add(e.getMessage());
        }
      }
      System.out.println(String.join("|", results));
      System.in.readAllBytes();
    }
  }

  private Process start(String option, String libraries) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            option,
            "-cp",
            System.getProperty("java.class.path"),
            Child.class.getName(),
            directory.resolve("database" + children.size()).toString());
    builder.environment().put("ROCKSDB_SHAREDLIB_DIR", libraries);
    Process child = builder.start();
    children.add(child);
    return child;
  }

  private static String[] results(Process child) throws IOException {
    return child.inputReader(UTF_8).readLine().split("\\|", -1);
  }

  @AfterEach
  void killChildren() throws InterruptedException {
    for (Process child : children) {
      child.destroyForcibly().waitFor();
    }
  }

  @Test
  void killedProcessesLeaveNoCopy() throws Exception {
    Path libraries = Files.createDirectory(directory.resolve("libraries"));
    String missing = "-Djava.io.tmpdir=" + directory.resolve("missing");

    for (Process child :
        List.of(start("-Djava.io.tmpdir=" + libraries, ""), start(missing, "" + libraries))) {
      assertThat(results(child)).containsExactly("opened", "opened");
    }
    killChildren();

    assertThat(libraries).isEmptyDirectory();
  }

  @Test
  void everyLoadWithoutNativeAccessNamesTheOption() throws Exception {
    assertThat(results(start("--illegal-native-access=deny", "")))
        .hasSize(2)
        .allSatisfy(text -> assertThat(text).endsWith("--enable-native-access=ALL-UNNAMED"));
  }

  @Test
  void everyFailedLoadNamesTheCauseAndTheVariable() throws Exception {
    String missing = directory.resolve("missing").toString();

    assertThat(results(start("--enable-native-access=ALL-UNNAMED", missing)))
        .hasSize(2)
        .allSatisfy(text -> assertThat(text).contains("does not exist", "ROCKSDB_SHAREDLIB_DIR"));
  }
}
