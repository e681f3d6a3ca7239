package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.Restoration;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the commands accept the 19-digit indexes that follow the highest import.
@Timeout(120)
class ImportedIndexTest {
  private static final long INDEX = 1L << 61;
  private static final ClusterId CLUSTER = ClusterId.of("shop");
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId N1 = NodeId.of("n1");

  @TempDir Path temp;

  @Test
  void restoreAndDisasterAcceptTheEntryThatAHaltNames() throws Exception {
    String directory = temp.resolve("n1").toString();
    Path backup = temp.resolve("backup");
    String entry = importAndHalt(Path.of(directory), backup);

    CommandOutput restored =
        CommandOutput.of(
            "restore",
            backup.toString(),
            temp.resolve("restored").toString(),
            "--cluster=shop",
            "--group=g",
            "--node=n1",
            "--address=there:1",
            "--log=" + directory,
            "--before=" + entry);
    // Without --accept-loss, the command needs the replica's proof that it never applied the entry.
    CommandOutput recovered =
        CommandOutput.ofDisaster(Path.of(directory), temp, "--stop-before " + entry);

    assertThat(restored.exit()).as(restored.err()).isZero();
    assertThat(restored.out())
        .containsPattern(
            "log +keeps .*, and drops the entries " + entry.replaceAll("@.*", "") + " to ");
    assertThat(recovered.exit()).as(recovered.out()).isZero();
  }

  /// Returns the entry at which the node has halted, as `INDEX@TERM`.
  private static String importAndHalt(Path directory, Path backup) throws Exception {
    var grpc = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    try (RaftHost host = RaftHost.builder().cluster(CLUSTER).node(N1).transport(grpc).open();
        OutputStream out = Files.newOutputStream(backup)) {
      var options =
          new Restoration.Wish(CLUSTER, GROUP, N1, host.address(), GroupSettings.defaults());
      Restoration.importState(
          _ -> {}, INDEX, new FileDisk(), directory, options, new SecureRandom());
      RaftNode<String, Long> node =
          host.group(GROUP, new FaultyWordCounter(_ -> false))
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .directory(directory)
              .resume();
      await().atMost(Duration.ofMinutes(1)).until(() -> node.propose("a").get().hasReply());
      node.admin().backup(out).join();
      String reason =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> node.propose("halt").thenCompose(_ -> node.status()).get().haltedBecause(),
                  Objects::nonNull);
      Matcher advice = Pattern.compile("--stop-before (\\d{19}@\\d+)").matcher(reason);
      assertThat(advice.find()).as(reason).isTrue();
      return advice.group(1);
    }
  }
}
