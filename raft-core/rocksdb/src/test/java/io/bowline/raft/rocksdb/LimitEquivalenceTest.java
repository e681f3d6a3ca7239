package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Applies the same random commands to replicas that form different batches, restart at different
/// times, and keep their tables on disk or in memory. All must agree on every reply, on the final
/// state, and on the step at which each command and timer stopped.
class LimitEquivalenceTest {
  private static final int READ_LIMIT = 5_000;
  private static final int WRITE_LIMIT = 3_000;
  private static final int KEYS = 16;

  /// Ten commands span a timer's retry delay.
  private static final long NANOS_PER_COMMAND = Duration.ofSeconds(6).toNanos();

  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final TimerTable<Long> TIMERS = TimerTable.of("expiry", KeyCodec.int64());
  private static final CommandType<Long, Long> RUN =
      CommandType.of("run", Codec.int64(), Codec.int64());

  private record Result(List<Reply> replies, List<String> stops, long stateHash) {}

  @TempDir private Path directory;

  @Test
  void replicasAgreeOnOneSeed() throws Exception {
    compareRandomSplits(1, 100);
    compareAllSplits(1, 4);
  }

  @Test
  @Tag("long")
  void replicasAgreeOnManySeeds() throws Exception {
    for (long seed = 2; seed < 10; seed++) {
      compareRandomSplits(seed, 300);
      compareAllSplits(seed, 8);
    }
  }

  private void compareRandomSplits(long seed, int count) throws Exception {
    Random random = new Random(seed);
    Result expected = new Replica(seed, null).apply(count, _ -> true, () -> false);
    assertThat(expected.replies().stream().map(reply -> reply.rejection().orElse("succeeded")))
        .as("seed %d reaches both limits", seed)
        .contains("succeeded")
        .anyMatch(reason -> reason.contains("maxReadBytes"))
        .anyMatch(reason -> reason.contains("maxWriteBytes"));
    assertThat(expected.stops()).anyMatch(stop -> stop.startsWith("timer"));

    for (int meanBatch : new int[] {1, 4, 1_000}) {
      for (Path path : new Path[] {null, directory.resolve(seed + "-" + meanBatch)}) {
        Result actual =
            new Replica(seed, path)
                .apply(count, _ -> random.nextInt(meanBatch) == 0, () -> random.nextInt(40) == 0);
        assertThat(actual)
            .as("seed %d, batches of about %d, database %s", seed, meanBatch, path)
            .isEqualTo(expected);
      }
    }
  }

  /// Tries every split of the last commands, after some that fill the tables.
  private void compareAllSplits(long seed, int last) throws Exception {
    int first = 30;
    Result expected = new Replica(seed, null).apply(first + last, _ -> true, () -> false);
    for (int split = 0; split < 1 << last; split++) {
      int ends = split;
      IntPredicate startsBatch = index -> index >= first && (ends >> (index - first) & 1) == 1;
      assertThat(new Replica(seed, null).apply(first + last, startsBatch, () -> false))
          .as("seed %d, split %s", seed, Integer.toBinaryString(split))
          .isEqualTo(expected);
    }
  }

  private static final class Replica {
    private final long seed;

    /// Null for tables in memory.
    private final Path path;

    private final List<String> stops = new ArrayList<>();
    private final RocksService service;

    Replica(long seed, Path path) {
      this.seed = seed;
      this.path = path;
      this.service =
          RocksService.of(ROWS)
              .maxReadBytes(READ_LIMIT)
              .maxWriteBytes(WRITE_LIMIT)
              .config(RocksConfig.defaults().withMemoryBytes(4 << 20))
              .command(RUN, (index, tx) -> runSteps("command", index, tx))
              .timers(TIMERS, (key, tx) -> runSteps("timer", tx.timeNanos() + key, tx));
    }

    Result apply(int count, IntPredicate startsBatch, BooleanSupplier restarts) throws Exception {
      List<Reply> replies = new ArrayList<>();
      var machine = path == null ? service.inMemory() : service.open(path);
      try {
        for (int end = 1; end <= count; end++) {
          if (end == count || startsBatch.test(end)) {
            long start = replies.size();
            List<Command> batch = LongStream.range(start, end).mapToObj(RUN::command).toList();
            replies.addAll(
                Scripts.applyTyped(
                    machine, at -> (start + at) * NANOS_PER_COMMAND, 1, batch, new ArrayList<>()));
            if (restarts.getAsBoolean()) {
              machine = restart(machine);
            }
          }
        }
        return new Result(replies, stops, machine.stateHash());
      } finally {
        machine.close();
      }
    }

    private RocksStateMachine<Command, Reply> restart(RocksStateMachine<Command, Reply> old)
        throws Exception {
      if (path != null) {
        old.close();
        return service.open(path);
      }
      var restored = service.inMemory();
      restored.restore(new ByteArrayInputStream(Scripts.snapshot(old)));
      return restored;
    }

    /// Returns a digest of what it has read. Many calls exceed a limit.
    private long runSteps(String handler, long id, RocksTransaction tx) {
      Random random = new Random(new Random(seed).nextLong() + id * 0x9E3779B97F4A7C15L);
      boolean swallows = random.nextInt(4) == 0;
      int steps = 4 + random.nextInt(12);
      int step = 0;
      long digest = 0;
      try {
        for (; step < steps; step++) {
          digest = 31 * digest + runStep(random, tx);
        }
      } catch (Rejection e) {
        if (!swallows) {
          throw e;
        }
      } finally {
        stops.add(handler + " " + id + " after " + step + " steps with " + digest);
      }
      return digest;
    }

    private static long runStep(Random random, RocksTransaction tx) {
      long key = random.nextInt(KEYS);
      Table.Range<Long, byte[]> range =
          random.nextBoolean() ? ROWS.range().from(key) : ROWS.range().through(key).reversed();
      switch (random.nextInt(16)) {
        case 0, 1, 2, 3 -> tx.put(ROWS, key, new byte[random.nextInt(700)]);
        case 4 -> tx.delete(ROWS, key);
        case 5, 6 -> {
          return tx.get(ROWS, key).map(value -> value.length).orElse(-1);
        }
        case 7, 8 -> {
          return tx.scan(range)
              .limit(random.nextInt(8))
              .mapToLong(row -> row.getValue().length)
              .sum();
        }
        case 9 -> {
          return tx.keys(range).count();
        }
        case 10 ->
            tx.scan(range)
                .limit(3)
                .forEach(row -> tx.put(ROWS, (row.getKey() + 1) % KEYS, row.getValue()));
        // Deadlines coincide, so that several timers are due before one command.
        case 11, 12 ->
            TIMERS.put(
                tx,
                key,
                (tx.timeNanos() / NANOS_PER_COMMAND / 5 + 1 + random.nextInt(3))
                    * 5
                    * NANOS_PER_COMMAND);
        case 13 -> TIMERS.remove(tx, key);
        case 14 -> tx.rollback();
        default -> {
          if (random.nextInt(4) == 0) {
            throw new Rejection("intended");
          }
          return TIMERS.get(tx, key).orElse(-1);
        }
      }
      return 0;
    }
  }
}
