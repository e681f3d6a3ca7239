package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that replication fills links with a long round trip, with default settings. The results
/// are bytes and round trips in virtual time, so they do not depend on the machine.
@Tag("slow")
class DistantLinkTest {
  private static final Duration ROUND_TRIP = Duration.ofMillis(160);
  private static final int LINK_BYTES_PER_ROUND_TRIP = 2_000_000;
  private static final int BULK_BYTES = 16 * LINK_BYTES_PER_ROUND_TRIP;

  private final DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 3, 1);
  private int paddingBytes;

  /// Pads the snapshots of a small state.
  private final class PaddedState implements StateMachine<String, Long>, Snapshottable {
    private final HashingStateMachine state;

    PaddedState(ReferenceGroup group, int slot) {
      state = new HashingStateMachine(group, slot);
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      state.apply(batch);
    }

    @Override
    public Long query(String any) {
      return state.count();
    }

    @Override
    public StateSnapshot snapshot() {
      StateSnapshot view = state.snapshot();
      return out -> {
        view.writeTo(out);
        out.write(new byte[paddingBytes]);
      };
    }

    @Override
    public void restore(InputStream from) throws IOException {
      state.restore(new ByteArrayInputStream(from.readNBytes(2 * Long.BYTES)));
      from.transferTo(OutputStream.nullOutputStream());
    }
  }

  /// Counts the entry and snapshot bytes for one machine, and times them until its last reply.
  private final class Meter implements SimulatedNetwork.SendListener {
    private final Machine receiver;
    private final Class<? extends Message> replyType;
    private long firstSentAt = Long.MAX_VALUE;
    private long lastReceivedAt;
    private long bytes;

    Meter(Machine receiver, Class<? extends Message> replyType) {
      this.receiver = receiver;
      this.replyType = replyType;
    }

    private static long bulkBytes(Message message) {
      if (message instanceof Message.SnapshotChunk chunk) {
        return chunk.bytes().length();
      }
      return message instanceof Message.AppendEntries append ? append.entries().byteLength() : 0;
    }

    @Override
    public void sent(GroupId group, int to, Message message) {
      if (to == receiver.slot && bulkBytes(message) > 0) {
        bytes += bulkBytes(message);
        firstSentAt = Math.min(firstSentAt, cluster.simulation.now());
      } else if (message.from().equals(receiver.id) && replyType.isInstance(message)) {
        lastReceivedAt = cluster.simulation.now();
      }
    }

    long bytesPerRoundTrip() {
      return bytes * ROUND_TRIP.toNanos() / (lastReceivedAt - firstSentAt);
    }
  }

  private Machine startAndGetFollower() {
    cluster.stateMachines = PaddedState::new;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    return cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
  }

  private void moveAway(Machine far) {
    long bytesPerSecond = LINK_BYTES_PER_ROUND_TRIP * 1_000L / ROUND_TRIP.toMillis();
    for (Machine other : cluster.machines) {
      cluster.network.setLatency(other.slot, far.slot, ROUND_TRIP.toNanos() / 2);
      cluster.network.setLatency(far.slot, other.slot, ROUND_TRIP.toNanos() / 2);
      cluster.network.limitBandwidth(other.slot, far.slot, bytesPerSecond);
    }
  }

  private void assertCatchesUpNearTheLimit(Machine follower, Class<? extends Message> replyType) {
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    long term = cluster.get(leader::status).term();
    Meter meter = new Meter(follower, replyType);
    cluster.network.onSend(meter);
    moveAway(follower);

    follower.start();
    cluster.awaitHealthy();

    assertThat(meter.bytes)
        .as("bytes, each sent once")
        .isBetween((long) BULK_BYTES, BULK_BYTES * 102L / 100);
    // The 16 round trips of the limit are preceded by about six in which the window opens.
    assertThat(meter.bytesPerRoundTrip()).isGreaterThan(LINK_BYTES_PER_ROUND_TRIP * 65L / 100);
    assertThat(cluster.get(leader::status).term()).isEqualTo(term);
  }

  @Test
  void snapshotTransferFillsTheLink() {
    Machine follower = startAndGetFollower();
    follower.crash();
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    // The log is compacted up to the older of two snapshots, and the newer one is sent.
    for (int bytes : new int[] {0, BULK_BYTES}) {
      for (int i = 0; i < 10; i++) {
        cluster.write(GROUP, "x".repeat(15_000));
      }
      paddingBytes = bytes;
      cluster.get(leader::snapshot);
    }

    assertCatchesUpNearTheLimit(follower, Message.SnapshotReply.class);
  }

  @Test
  void catchUpFromTheLogFillsTheLink() {
    cluster.storageOptions = StorageOptions.defaults().withSegmentBytes(4 << 20);
    Machine follower = startAndGetFollower();
    follower.crash();
    String command = "x".repeat(50_000);
    for (int bytes = 0; bytes < BULK_BYTES; bytes += command.length()) {
      cluster.write(GROUP, command);
    }

    assertCatchesUpNearTheLimit(follower, Message.AppendReply.class);
  }

  @Test
  void moreWritesPerRoundTripThanMessagesInFlightStillTakeOneRoundTrip() {
    cluster.machines.forEach(this::moveAway);
    startAndGetFollower();
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    List<Long> latencies = new ArrayList<>();
    int writes = 1_000;

    for (int i = 0; i < writes; i++) {
      long start = cluster.simulation.now();
      cluster.simulation.run(() -> {
        CompletableFuture<?> _ =
            leader.propose("x").thenRun(() -> latencies.add(cluster.simulation.now() - start));
      });
      cluster.simulation.run(ROUND_TRIP.dividedBy(200));
    }
    cluster.await("all writes complete", () -> latencies.size() == writes);

    assertThat(latencies).allMatch(nanos -> nanos < ROUND_TRIP.toNanos() * 115 / 100);
  }
}
