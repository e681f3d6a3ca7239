package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that the round trip of a snapshot names common mistakes, and accepts correct code.
class SnapshotRoundTripTest {
  enum Variant {
    READ_FULLY,
    READ_N_BYTES,
    READ_N_BYTES_INTO_ARRAY,
    READ_ALL_BYTES,
    TRANSFER_TO,
    SINGLE_READ,
    SINGLE_BUFFERED_READ,
    READ_AVAILABLE,
    SNAPSHOT_OF_REPLACED_LIST,
    CACHE_SURVIVES_RESTORE,
    SUM_SURVIVES_RESTORE
  }

  /// A counter that keeps a list of its amounts, and caches their sum for queries.
  static final class ListCounter implements StateMachine<Long, Long>, Snapshottable {
    private final Variant variant;
    private List<Long> amounts = new ArrayList<>();
    private final List<Long> viewOfFirstList = Collections.unmodifiableList(amounts);
    private @Nullable Long cachedTotal;

    /// The sum that one variant saves instead of the list. A restore wrongly adds to it.
    private long sum;

    ListCounter(Variant variant) {
      this.variant = variant;
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        amounts.add(batch.command());
        sum += batch.command();
        cachedTotal = null;
        batch.reply(total());
      }
    }

    @Override
    public Long query(Long unused) {
      if (cachedTotal == null) {
        cachedTotal = total();
      }
      return cachedTotal;
    }

    private long total() {
      return amounts.stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public StateSnapshot snapshot() {
      List<Long> copy =
          switch (variant) {
            case SNAPSHOT_OF_REPLACED_LIST -> List.copyOf(viewOfFirstList);
            case SUM_SURVIVES_RESTORE -> List.of(sum);
            default -> List.copyOf(amounts);
          };
      return out -> {
        DataOutputStream data = new DataOutputStream(out);
        data.writeInt(copy.size());
        for (long amount : copy) {
          data.writeLong(amount);
        }
      };
    }

    @Override
    public void restore(InputStream in) throws IOException {
      DataInputStream data =
          new DataInputStream(
              variant == Variant.SINGLE_BUFFERED_READ ? new BufferedInputStream(in) : in);
      ByteBuffer bytes = ByteBuffer.wrap(read(data, data.readInt() * Long.BYTES));
      amounts = new ArrayList<>();
      while (bytes.hasRemaining()) {
        amounts.add(bytes.getLong());
      }
      sum += total();
      if (variant != Variant.CACHE_SURVIVES_RESTORE) {
        cachedTotal = null;
      }
    }

    private byte[] read(DataInputStream in, int length) throws IOException {
      byte[] bytes = new byte[length];
      switch (variant) {
        case READ_N_BYTES -> bytes = in.readNBytes(length);
        case READ_N_BYTES_INTO_ARRAY -> in.readNBytes(bytes, 0, length);
        case READ_ALL_BYTES -> bytes = in.readAllBytes();
        case READ_AVAILABLE -> bytes = in.readNBytes(in.available());
        case SINGLE_READ, SINGLE_BUFFERED_READ -> {
          var _ = in.read(bytes);
        }
        case TRANSFER_TO -> {
          ByteArrayOutputStream out = new ByteArrayOutputStream();
          in.transferTo(out);
          bytes = out.toByteArray();
        }
        default -> in.readFully(bytes);
      }
      return bytes;
    }
  }

  /// Returns the number of round trips after the given number of writes and one query.
  private static long roundTrips(Variant variant, int writes) {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var counter = cluster.serve(() -> new ListCounter(variant), Codec.int64(), Codec.int64());
    for (long amount = 1; amount <= writes; amount++) {
      counter.write(amount);
    }
    counter.read(0L);
    cluster.settle();
    return cluster.stateCalls().roundTrips();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "READ_FULLY",
        "READ_N_BYTES",
        "READ_N_BYTES_INTO_ARRAY",
        "READ_ALL_BYTES",
        "TRANSFER_TO"
      })
  void completeReadPasses(Variant variant) {
    assertThat(roundTrips(variant, 6)).isPositive();
  }

  @Test
  void singleReadOfSixteenBytesPasses() {
    assertThat(roundTrips(Variant.SINGLE_READ, 2)).isPositive();
  }

  @ParameterizedTest
  @CsvSource({
    "SINGLE_READ, must use readFully",
    "SINGLE_BUFFERED_READ, must use readFully",
    "READ_AVAILABLE, must use readFully",
    "SNAPSHOT_OF_REPLACED_LIST, collection that restore() has replaced",
    "SUM_SURVIVES_RESTORE, restore() keeps some of the old state",
    "CACHE_SURVIVES_RESTORE, clear every cache"
  })
  void failureNamesTheMistake(Variant variant, String remedy) {
    assertThatThrownBy(() -> roundTrips(variant, 6))
        .hasMessageContainingAll("SNAPSHOT_IS_STATE", remedy);
  }

  /// The run ends at the node's wrong reply, before the round trip is due.
  @Test
  @Tag("slow")
  void wrongReplyAfterRestartNamesTheMistake() {
    var service =
        ServiceUnderTest.of(
                () -> new ListCounter(Variant.SNAPSHOT_OF_REPLACED_LIST),
                Codec.int64(),
                Codec.int64())
            .asking(_ -> 1L);

    SimulationFailure failure =
        LongStream.rangeClosed(1, 20)
            .mapToObj(seed -> RunPlan.of(seed).withNodes(3).withClients(1))
            .map(plan -> new SimulatedRun(plan, RunObserver.NONE, service).run().failure())
            .filter(any -> any != null && any.check().equals("STATE_MACHINE_EQUALITY"))
            .findFirst()
            .orElseThrow();

    assertThat(failure).hasMessageContaining("collection that restore() has replaced");
    assertThat(FailureKind.of(failure)).isEqualTo(FailureKind.SERVICE);
  }
}
