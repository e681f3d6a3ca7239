package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SnapshotCommandTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final Membership MEMBERS = Membership.of(Member.voter(N1, "host1:1"));

  @TempDir Path temp;

  private void write() throws IOException {
    try (RaftStorage storage =
        new SegmentedStorage(new FileDisk(), temp, StorageOptions.defaults(), Runnable::run)
            .bootstrap(
                ClusterId.of("shop"), GroupId.of("orders"), N1, MEMBERS, new SplittableRandom(1))) {
      SnapshotMeta meta =
          new SnapshotMeta(
              new SnapshotId(1, 2),
              new EntryId(70, 3),
              5,
              MEMBERS,
              new MembershipAt(EntryId.ZERO, MEMBERS));
      SnapshotFiles files = Objects.requireNonNull(storage.snapshots());
      try (SnapshotWriter writer = files.create(meta, SnapshotPace.FREE)) {
        writer.state(0).write(new byte[10_000]);
        writer.publish();
      }
      assertThat(CommandOutput.of("snapshot", "verify", temp.toString()).exit()).isZero();
    }
  }

  @Test
  void reportsIntactSnapshot() throws IOException {
    write();

    CommandOutput info = CommandOutput.of("snapshot", "info", temp.toString());
    CommandOutput verified = CommandOutput.of("snapshot", "verify", temp.toString());

    assertThat(info.exit()).as(info.err()).isZero();
    assertThat(info.out().lines())
        .contains("snapshot     70@3", "bytes        20480", "state        header is intact");
    assertThat(verified.out().lines()).contains("state        whole");
  }

  @Test
  void reportsCorruptionWithLocation() throws IOException {
    write();
    Path file = temp.resolve("snapshots/00000000000000000070-00000000000000000003.snapshot");
    byte[] bytes = Files.readAllBytes(file);
    bytes[5_000] ^= 1;
    Files.write(file, bytes);

    CommandOutput verified = CommandOutput.of("snapshot", "verify", temp.toString());

    assertThat(verified.exit()).isEqualTo(1);
    assertThat(verified.out()).contains("the chunk at byte 4096 fail their checksum");
    assertThat(CommandOutput.of("snapshot", "info", temp.toString()).exit()).isZero();
  }

  @Test
  void reportsMissingSnapshot() {
    CommandOutput none = CommandOutput.of("snapshot", "info", temp.toString());

    assertThat(none.exit()).isEqualTo(2);
    assertThat(none.err()).contains("holds no snapshot");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void verifiesWithoutPermissionToWrite() throws Exception {
    write();

    CommandOutput verified = CommandOutput.ofReadOnly("snapshot", "verify", temp.toString());

    assertThat(verified.exit()).as(verified.out()).isZero();
  }
}
