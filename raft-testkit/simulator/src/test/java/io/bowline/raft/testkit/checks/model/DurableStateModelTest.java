package io.bowline.raft.testkit.checks.model;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests which block of a shared log makes a term and vote durable. On a full disk, the cleaner's
/// copy of the previous term and vote overtakes the write of the next.
class DurableStateModelTest {
  private static final Incarnation OWNER = new Incarnation(1, 2);
  private static final Peer VOTE = new Peer(NodeId.of("n2"), OWNER);

  private final SimulatedDisk machine = new SimulatedDisk(new Prng(1), (_, _) -> {});
  private final DurableStateModel model =
      new DurableStateModel(machine, DiskLayout.of(StorageLayout.HOST_DIRECTORY));
  private DiskFile segment;

  @BeforeEach
  void createSegment() throws IOException {
    Disk disk = machine.mount();
    disk.createDirectories(Names.DIRECTORY);
    model.setOwner(OWNER);
    model.startObserving();
    segment = disk.create(Names.DIRECTORY.resolve("segment"));
    disk.syncDirectory(Names.DIRECTORY);
  }

  @Test
  void copyOfThePreviousTermDoesNotMakeTheNextTermDurable() throws IOException {
    assertCopyIsIgnored(new Ballot(4, null), new Ballot(5, null));
  }

  @Test
  void copyWithoutAVoteDoesNotMakeTheVoteOfThatTermDurable() throws IOException {
    assertCopyIsIgnored(new Ballot(5, null), new Ballot(5, VOTE));
  }

  private void assertCopyIsIgnored(Ballot previous, Ballot next) throws IOException {
    model.beginWrite(previous);
    writeAndFsync(previous);
    model.beginWrite(next);

    writeAndFsync(previous);
    assertThat(model.ballot()).isEqualTo(previous);

    writeAndFsync(next);
    assertThat(model.ballot()).isEqualTo(next);
  }

  /// Writes a block with one record, as in docs/design/formats.md, but without checksums.
  private void writeAndFsync(Ballot ballot) throws IOException {
    int blockHeaderBytes = 48;
    int recordHeaderBytes = 24;
    int ballotKind = 5;
    int contentBytes = ballot.votedFor() == null ? 8 : 26;
    ByteBuffer block = ByteBuffer.allocate(SimulatedFile.PAGE).order(ByteOrder.LITTLE_ENDIAN);
    block.put("BHB1".getBytes(US_ASCII)).putInt(recordHeaderBytes + contentBytes);
    block.position(blockHeaderBytes);
    block.putInt(ballotKind).putInt(contentBytes).putLong(OWNER.high()).putLong(OWNER.low());
    block.putLong(ballot.term());
    if (ballot.votedFor() != null) {
      block.putLong(OWNER.high()).putLong(OWNER.low()).put("n2".getBytes(US_ASCII));
    }
    segment.write(block.clear(), segment.size());
    segment.force();
  }
}
