package io.bowline.raft.benchmarks.core;

import io.bowline.raft.model.SnapshotCompression;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;

/**
 * Measures single-threaded snapshot compression speed and ratio on a state of names and numbers.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public class CompressionBenchmark {
  private static final int STATE_BYTES = 16 << 20;
  private static final byte[] PLAIN = state();

  /** The zlib compression level. */
  @Param({"1", "6", "9"})
  public int level;

  /** Creates the benchmark; only JMH calls this constructor. */
  public CompressionBenchmark() {}

  private static byte[] state() {
    Random random = new Random(1);
    StringBuilder all = new StringBuilder(STATE_BYTES + 100);
    while (all.length() < STATE_BYTES) {
      all.append("account-").append(random.nextInt(1_000_000)).append('=');
      all.append(random.nextLong(1L << 40)).append('\n');
    }
    return all.substring(0, STATE_BYTES).getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] compressed(int level) throws IOException {
    ByteArrayOutputStream stored = new ByteArrayOutputStream(STATE_BYTES);
    try (OutputStream out = SnapshotCompression.deflate(level).compress(stored)) {
      out.write(PLAIN);
    }
    return stored.toByteArray();
  }

  /** Compresses the whole state. */
  @Benchmark
  public int compress() throws IOException {
    return compressed(level).length;
  }

  /** The compressed input of the decompression benchmark. */
  @State(Scope.Thread)
  public static class Stored {
    private byte[] bytes = {};

    /** Creates the benchmark state; only JMH calls this constructor. */
    public Stored() {}

    /** Compresses the state at the level under test. */
    @Setup
    public void write(CompressionBenchmark of) throws IOException {
      bytes = compressed(of.level);
    }
  }

  /** Decompresses the whole state. */
  @Benchmark
  public long decompress(Stored stored) throws IOException {
    try (InputStream in =
        SnapshotCompression.deflate(level).decompress(new ByteArrayInputStream(stored.bytes))) {
      return in.transferTo(OutputStream.nullOutputStream());
    }
  }

  /**
   * Runs both benchmarks and prints uncompressed MiB per second and the relative compressed size.
   */
  public static void main(String[] args) throws RunnerException, IOException {
    String name = CompressionBenchmark.class.getName();
    System.out.printf(Locale.ROOT, "%n%12s %6s %8s %7s%n", "", "level", "MiB/s", "stored");
    for (RunResult result : new Runner(new OptionsBuilder().include(name).build()).run()) {
      int level = Integer.parseInt(result.getParams().getParam("level"));
      System.out.printf(
          Locale.ROOT,
          "%12s %6d %8.0f %6.0f%%%n",
          result.getPrimaryResult().getLabel(),
          level,
          result.getPrimaryResult().getScore() * (STATE_BYTES >> 20),
          100.0 * compressed(level).length / STATE_BYTES);
    }
  }
}
