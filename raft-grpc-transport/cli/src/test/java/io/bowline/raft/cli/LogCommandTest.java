package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LogCommandTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final Membership MEMBERS = Membership.of(Member.voter(N1, "host1:1"));
  private static final Completion DURABLE = failure -> assertThat(failure).isNull();

  /// The encoded form of log entries 4 to 6, with valid checksums. Entry 5 has the unknown entry
  /// type 99.
  private static final String TYPE_99_IN_THE_MIDDLE =
      "0400000001000000030000000000000004000000000000000700000000000000310ac892431153de61626364"
          + "0400000063000000030000000000000005000000000000000700000000000000310ac89240db506061626364"
          + "0400000001000000030000000000000006000000000000000700000000000000310ac89239fed4b061626364";

  @TempDir Path temp;

  private RaftStorage openStorage() throws IOException {
    RaftStorage storage =
        new SegmentedStorage(new FileDisk(), temp, StorageOptions.defaults(), Runnable::run)
            .bootstrap(
                ClusterId.of("shop"), GroupId.of("orders"), N1, MEMBERS, new SplittableRandom(1));
    Membership record = MEMBERS.naming(N1, storage.identity().incarnation());
    storage.saveFounding(Founding.written(record));
    storage.saveFounding(Founding.complete(record));
    storage.saveBallot(new Ballot(3, new Peer(N1, storage.identity().incarnation())), DURABLE);
    storage.append(
        List.of(entries(1, "buy 7 pears", "buy 2 plums"), membership(3, record)), 1, DURABLE);
    return storage;
  }

  private static EntryBatch entries(long first, String... commands) {
    int bytes = String.join("", commands).length();
    EntryBatch.Builder batch = EntryBatch.builder(new EntryId(first, 3), commands.length, bytes, 5);
    for (String command : commands) {
      batch.add(EntryType.COMMAND, command.getBytes(StandardCharsets.UTF_8));
    }
    return batch.build();
  }

  private static EntryBatch membership(long index, Membership record) {
    byte[] bytes = record.encode();
    return EntryBatch.builder(new EntryId(index, 3), 1, bytes.length, 6)
        .add(EntryType.MEMBERSHIP, bytes)
        .build();
  }

  @Test
  void printsContentsWithoutModifyingDirectory() throws IOException {
    openStorage().close();
    List<Long> before = modificationTimes();

    CommandOutput info = CommandOutput.of("log", "info", temp.toString());
    CommandOutput verified = CommandOutput.of("log", "verify", temp.toString());
    CommandOutput dumped = CommandOutput.of("log", "dump", temp.toString());

    assertThat(info.exit()).as(info.err()).isZero();
    assertThat(info.out().lines())
        .contains(
            "node         n1", "group        orders", "state        complete", "term         3");
    assertThat(verified.exit()).as(verified.err()).isZero();
    assertThat(verified.out().lines())
        .contains("first        1", "last         3", "state        whole");
    assertThat(dumped.out().lines())
        .hasSize(3)
        .startsWith("index 1  term 3  type COMMAND  time 5  bytes 11")
        .last()
        .asString()
        .contains("type MEMBERSHIP", "host1:1");
    assertThat(modificationTimes()).isEqualTo(before);
  }

  @Test
  void textIsTheRequestWithoutHeadersAndOnlyIfItIsUtf8() throws IOException {
    Codec<byte[]> requests = CommandType.of("put", Codec.bytes(), Codec.none()).requests();
    byte[] text = requests.encode("{\"id\":7}\n".getBytes(StandardCharsets.UTF_8));
    byte[] binary = requests.encode(new byte[] {(byte) 0x80});
    try (RaftStorage storage = openStorage()) {
      EntryBatch.Builder batch =
          EntryBatch.builder(new EntryId(4, 3), 2, text.length + binary.length, 7);
      storage.append(
          List.of(batch.add(EntryType.COMMAND, text).add(EntryType.COMMAND, binary).build()),
          1,
          DURABLE);
    }

    assertThat(
            CommandOutput.of("log", "dump", "--payload", "--from=4", temp.toString()).out().lines())
        .satisfiesExactly(
            line -> assertThat(line).endsWith("  text {\"id\":7}\\n"),
            line -> assertThat(line).contains("payload").doesNotContain("text"));
  }

  @Test
  void printsJson() throws IOException {
    openStorage().close();

    CommandOutput one =
        CommandOutput.of(
            "log", "dump", "--json", "--payload", "--from=2", "--to=2", temp.toString());

    assertThat(one.out().strip())
        .isEqualTo(
            "{\"index\":2,\"term\":3,\"type\":\"COMMAND\",\"time\":5,\"bytes\":11,"
                + "\"payload\":\"YnV5IDIgcGx1bXM\\u003d\",\"text\":\"buy 2 plums\"}");
    assertThat(CommandOutput.of("log", "info", "--json", temp.toString()).out())
        .startsWith("{\"node\":\"n1\"");
  }

  /// The dump must include the last write before a crash, although nothing later in the log
  /// confirms that this write was fsynced.
  @Test
  void dumpAfterCrashShowsRecoveredLog() throws IOException {
    Path copy = temp.resolveSibling(temp.getFileName() + "-copy");
    try (RaftStorage storage = openStorage()) {
      storage.append(List.of(entries(3, "overwrites")), 1, DURABLE);
      copy(copy);
      assertThat(storage.identity().node()).isEqualTo(N1);
    }

    CommandOutput dumped = CommandOutput.of("log", "dump", copy.toString());

    assertThat(dumped.exit()).as(dumped.err()).isZero();
    assertThat(dumped.out().lines()).hasSize(3).last().asString().contains("index 3", "bytes 10");
  }

  @Test
  void reportsCorruptionWithLocation() throws IOException {
    openStorage().close();
    Path segment = temp.resolve("log/00000000000000000001.log");
    byte[] bytes = Files.readAllBytes(segment);
    int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("pears");
    bytes[at] ^= 1;
    Files.write(segment, bytes);

    CommandOutput verified = CommandOutput.of("log", "verify", temp.toString());

    assertThat(verified.exit()).isEqualTo(1);
    assertThat(verified.err()).contains(segment.toString(), "index 1 is faulty");
    assertThat(CommandOutput.of("log", "info", temp.toString()).exit()).isZero();
  }

  @Test
  void dumpPrintsTheEntriesBeforeTheCorruption() throws IOException {
    try (RaftStorage storage = openStorage()) {
      storage.append(List.of(entries(3, "buy 9 figs")), 2, DURABLE);
    }
    Path segment = temp.resolve("log/00000000000000000001.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("figs")] ^= 1;
    Files.write(segment, bytes);

    CommandOutput dumped = CommandOutput.of("log", "dump", temp.toString());

    assertThat(dumped.exit()).isEqualTo(1);
    assertThat(dumped.out()).hasLineCount(2).startsWith("index 1");
    assertThat(dumped.err()).contains("index 3 is faulty");
  }

  @Test
  void newerEntryTypeIsRejectedButNotReportedAsCorrupt() throws IOException {
    byte[] frames = HexFormat.of().parseHex(TYPE_99_IN_THE_MIDDLE);
    try (RaftStorage storage = openStorage()) {
      EntryBatch newer = entries(4, "abcd", "abcd", "abcd");
      newer.writeTo((bytes, at, length) -> System.arraycopy(frames, 0, bytes, at, length));
      storage.append(List.of(newer), 3, DURABLE);
    }
    Path segment = temp.resolve("log/00000000000000000001.log");
    byte[] before = Files.readAllBytes(segment);
    String[] expected = {
      "index 5",
      "entry type 99 needs feature level " + (Membership.FEATURE_LEVEL + 1) + " or higher",
      "upgrade.md"
    };

    for (String command : List.of("verify", "dump")) {
      CommandOutput refused = CommandOutput.of("log", command, temp.toString());
      assertThat(refused.exit()).as(command).isEqualTo(2);
      assertThat(refused.err()).contains(expected).doesNotContain("damaged-log.md");
    }
    assertThatThrownBy(() ->
            new SegmentedStorage(new FileDisk(), temp, StorageOptions.defaults(), Runnable::run)
                .resume(ClusterId.of("shop"), GroupId.of("orders"), N1, new SplittableRandom(2)))
        .as("node startup")
        .hasMessageContainingAll(expected);
    assertThatThrownBy(() -> EntryBatch.decode(frames, 0, frames.length))
        .as("a peer that receives the entries")
        .hasMessageContainingAll(expected);
    assertThat(segment).hasBinaryContent(before);
  }

  @Test
  void refusesDirectoryOfRunningNode() throws IOException {
    try (RaftStorage storage = openStorage()) {
      CommandOutput held = CommandOutput.of("log", "verify", temp.toString());

      assertThat(storage.identity().node()).isEqualTo(N1);
      assertThat(held.exit()).isEqualTo(2);
      assertThat(held.err()).contains("is held: stop the node first");
    }
  }

  private List<Long> modificationTimes() throws IOException {
    try (Stream<Path> files = Files.walk(temp)) {
      return files.sorted().map(file -> file.toFile().lastModified()).toList();
    }
  }

  private void copy(Path target) throws IOException {
    try (Stream<Path> files = Files.walk(temp)) {
      for (Path file : files.toList()) {
        if (!file.endsWith("LOCK") && !file.endsWith("owner")) {
          Files.copy(file, target.resolve(temp.relativize(file).toString()));
        }
      }
    }
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void verifiesWithoutPermissionToWrite() throws Exception {
    openStorage().close();

    CommandOutput verified = CommandOutput.ofReadOnly("log", "verify", temp.toString());

    assertThat(verified.exit()).as(verified.out()).isZero();
  }
}
