package io.bowline.raft.runtime;

import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.NodeMetrics;

/**
 * The indexes up to which the log is committed and durable here. Told once a turn to the disk, to
 * the state machine, to memory and to the metrics. Raft stage.
 */
final class LogProgressPublisher {
  private final LogWriter writer;
  private final ApplyPipeline apply;
  private final TailCache tail;
  private final NodeMetrics metrics;
  private long committed;
  private long durable;
  private long toldApplicable;
  private long toldDurable;
  private long toldCommitted;

  LogProgressPublisher(LogWriter writer, ApplyPipeline apply, TailCache tail, NodeMetrics metrics) {
    this.writer = writer;
    this.apply = apply;
    this.tail = tail;
    this.metrics = metrics;
  }

  /** Everything up to there is committed; it may be ahead of what is durable here. */
  void committed(long index) {
    committed = index;
  }

  /** Everything up to there is durable here; falls when entries are overwritten (durability O3). */
  void durable(long index) {
    durable = index;
  }

  /**
   * At the end of a turn. The disk is told first, for a client waits for its write.
   *
   * @param leads whether clients wait for what is applied here, too
   * @return the index up to which entries may be applied
   */
  long tell(boolean leads) {
    // durability O5: neither apply nor a block header is told of more than is durable here.
    long applicable = Math.min(committed, durable);
    if (applicable != toldApplicable) {
      toldApplicable = applicable;
      writer.commitIndex(applicable);
    }
    boolean writes = writer.hasWork();
    if (writes) {
      writer.goOn();
    }
    apply.applyTo(applicable, writes && !leads);
    if (durable != toldDurable) {
      toldDurable = durable;
      tail.durable(durable);
    }
    if (committed != toldCommitted) {
      toldCommitted = committed;
      metrics.setCommitIndex(committed);
    }
    return applicable;
  }
}
