package io.bowline.raft.benchmarks.measure;

/** One workload of the benchmark matrix: operation, payload size and number of concurrent calls. */
public record Cell(Op op, int payloadBytes, int outstanding) {
  /** The operation to measure. */
  public enum Op {
    /** A write, which is replicated through the Raft log. */
    WRITE,
    /** A linearizable query. */
    READ
  }

  /** Returns the label used in reports. */
  public String name() {
    return op == Op.WRITE ? "write " + size(payloadBytes) : "read";
  }

  private static String size(int bytes) {
    return bytes >= 1024 ? (bytes >> 10) + " KiB" : bytes + " B";
  }
}
