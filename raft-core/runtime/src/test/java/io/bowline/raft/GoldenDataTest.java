package io.bowline.raft;

import static io.bowline.raft.GoldenDataHost.GROUP;
import static io.bowline.raft.GoldenDataHost.JOINED_GROUP;
import static io.bowline.raft.GoldenDataWriter.CLOSED_SESSION;
import static io.bowline.raft.GoldenDataWriter.LOG_SESSION;
import static io.bowline.raft.GoldenDataWriter.SETTINGS;
import static io.bowline.raft.GoldenDataWriter.SNAPSHOT_SESSION;
import static io.bowline.raft.GoldenDataWriter.header;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/// Opens the data that [GoldenDataWriter] wrote with each released build. A failure means that
/// users could not upgrade: restore the reader for the old format, and never regenerate the data.
@ParameterizedClass
@CsvSource({
  "988f9c4d, 1",
  "level-2, 2",
  "459a0d35, 2",
  "33adec5a, 3",
  "fd01f100, 3",
  "bf041975, 3",
  "8074054a, 3",
  "848ca5ec, 3",
  "4eb4bbc8, 3",
  "712cc152, 3",
  "e1caec45, 3",
  "2b2b76ac, 3",
  "6e9b7a4d, 4"
})
class GoldenDataTest {
  private static final NodeId N1 = NodeId.of("n1");

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final GoldenDataHost n1;
  private final String release;
  private final int featureLevel;
  @TempDir Path data;

  GoldenDataTest(String release, int featureLevel) throws RaftException {
    this.release = release;
    this.featureLevel = featureLevel;
    this.n1 = new GoldenDataHost(network, "n1");
  }

  @BeforeEach
  void extract() throws IOException {
    GoldenDataArchives.extract(release, data);
  }

  @AfterEach
  void close() {
    n1.close();
    network.close();
  }

  @Test
  void singleGroupDirectoryFromEarlierReleaseIsReadWithTheSameContents() throws IOException {
    StorageProvider storage =
        new SegmentedStorage(
            new FileDisk(), data.resolve("group"), GoldenDataHost.OPTIONS, Runnable::run);
    assertThat(GoldenDataHost.describe(storage, GROUP))
        .containsExactlyElementsOf(Files.readAllLines(data.resolve("group.txt")));
  }

  @Test
  void multiGroupDirectoryFromEarlierReleaseIsReadWithTheSameContents() throws Exception {
    HostDirectory directory = n1.hostDirectory(data.resolve("host"));
    assertThat(directory.groups()).containsExactlyInAnyOrder(GROUP, JOINED_GROUP);
    for (GroupId group : directory.groups()) {
      assertThat(GoldenDataHost.describe(directory.place(group), group))
          .containsExactlyElementsOf(Files.readAllLines(data.resolve("host-" + group + ".txt")));
    }
  }

  @Test
  void nodeStartsOnSingleGroupDirectoryFromEarlierRelease() throws Exception {
    assertWholeState(
        n1.group(GROUP, new ConcatenatingStateMachine()).directory(data.resolve("group")).resume());
  }

  @Test
  void hostStartsOnMultiGroupDirectoryFromEarlierRelease() throws Exception {
    HostDirectory directory = n1.hostDirectory(data.resolve("host"));
    assertWholeState(
        n1.group(GROUP, new ConcatenatingStateMachine()).storage(directory.place(GROUP)).resume());
    RaftNode<String, String> joined =
        n1.group(JOINED_GROUP, new ConcatenatingStateMachine())
            .storage(directory.place(JOINED_GROUP))
            .resume();
    assertThat(GoldenDataHost.read(joined)).isEqualTo("abz");
  }

  @Test
  void nodeStartsOnStateMachineDataPersistedByEarlierRelease() throws Exception {
    ConcatenatingStateMachine machine =
        ConcatenatingStateMachine.Durable.load(data.resolve("durable-state.txt"));
    assertWholeState(n1.group(GROUP, machine).directory(data.resolve("group")).resume());
  }

  @Test
  void backupFromEarlierReleaseCanBeRestored() throws Exception {
    Path restored = restoreBackup();
    RaftNode<String, String> node =
        n1.group(GROUP, new ConcatenatingStateMachine()).directory(restored).resume();
    assertThat(GoldenDataHost.read(node)).isEqualTo("ab");
    assertThat(node.applicationLevel()).isEqualTo(2);
    assertThat(node.status().join().membership().settings().featureLevel()).isEqualTo(featureLevel);
  }

  @Test
  void hostDirectoryInANewerFormatIsRejectedAndNotModified() throws IOException {
    Path identity = data.resolve("host/identity");
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(identity)).order(ByteOrder.LITTLE_ENDIAN);
    int end = bytes.limit() - Integer.BYTES;
    bytes.putInt(8, 99).putInt(end, FieldCodec.checksum(bytes, 0, end, new CRC32C()));
    Files.write(identity, bytes.array());
    Map<Path, ByteBuffer> before = GoldenDataArchives.contents(data);

    assertThatThrownBy(() -> n1.hostDirectory(data.resolve("host")))
        .hasRootCauseInstanceOf(NewerFormatException.class);

    Files.deleteIfExists(data.resolve("host/LOCK"));
    assertThat(GoldenDataArchives.contents(data)).isEqualTo(before);
  }

  private Path restoreBackup() throws IOException {
    Path restored = data.resolve("restored");
    Restoration.Wish wish =
        new Restoration.Wish(GoldenDataHost.CLUSTER, GROUP, N1, "n1:1", GroupSettings.defaults());
    try (InputStream backup = Files.newInputStream(data.resolve("backup"))) {
      Restoration.restore(backup, new FileDisk(), restored, wish, new SplittableRandom(1));
    }
    return restored;
  }

  private void assertWholeState(RaftNode<String, String> node) {
    assertThat(GoldenDataHost.read(node)).isEqualTo("abcde");

    Membership membership = node.status().join().membership();
    assertThat(membership.describe()).containsExactly("n1 VOTER n1:1", "n3 LEARNER n3:1");
    assertThat(membership.members().getFirst().priority()).isEqualTo(7);
    assertThat(membership.members().getFirst().attributes()).containsExactly("zone=a");
    assertThat(membership.removed()).hasSize(1);
    assertThat(membership.settings()).isEqualTo(SETTINGS.withLevels(featureLevel, 2));

    assertThat(reply(header(SNAPSHOT_SESSION, 1), "retry")).isEqualTo("ab");
    assertThat(reply(header(LOG_SESSION, 1), "retry")).isEqualTo("abc");
    assertThat(n1.submit(header(CLOSED_SESSION, 2), "closed"))
        .isInstanceOfSatisfying(
            ClientReply.Refused.class,
            reply -> assertThat(reply.refusal()).isInstanceOf(Refusal.SessionExpired.class));
    assertThat(reply(header(SNAPSHOT_SESSION, 2), "f")).isEqualTo("abcdef");
  }

  private String reply(SessionHeader header, String command) {
    ClientReply reply = n1.submit(header, command);
    assertThat(reply).isInstanceOf(ClientReply.Done.class);
    return UTF_8.decode(((ClientReply.Done) reply).reply().view()).toString();
  }
}
