package io.bowline.raft.runtime;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.apply.ReplicatedState;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.handshake.HandshakeStage;
import io.bowline.raft.runtime.log.CommittedEntryReader;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads applied entries for an archiver.
///
/// A read runs on the background executor and leaves no state behind. It therefore holds back
/// neither commits nor compaction, and does not wake a quiescent group. Thread-safe.
public final class AppliedEntryServer {
  private static final long MAX_REPLY_BYTES = 4 << 20;

  /// A reply is read in parts, because the Raft stage needs the tail cache's lock too.
  private static final long PART_BYTES = 256 << 10;

  private final GuardedEnvironment environment;
  private final NodeMetrics metrics;
  private final NodeLifecycle lifecycle;
  private final HandshakeStage handshake;
  private final ApplyPipeline apply;
  private final ReplicatedState state;
  private final HealthMonitor health;
  private final NodeObserver observer;
  private final CommittedEntryReader reader;

  AppliedEntryServer(
      NodeSetup setup,
      NodeLifecycle lifecycle,
      HandshakeStage handshake,
      ApplyPipeline apply,
      ReplicatedState state,
      HealthMonitor health,
      NodeObserver observer,
      TailCache tail) {
    this.environment = setup.environment();
    this.metrics = setup.metrics();
    this.lifecycle = lifecycle;
    this.handshake = handshake;
    this.apply = apply;
    this.state = state;
    this.health = health;
    this.observer = observer;
    this.reader = new CommittedEntryReader(tail, setup.storage());
  }

  /// Starts a read. Its future completes on the callback executor.
  public CompletableFuture<Outcome<AppliedEntries>> read(
      @Nullable FoundingId expected, long firstIndex) {
    CompletableFuture<Outcome<AppliedEntries>> result = new CompletableFuture<>();
    Refusal refusal = refusal(expected);
    if (refusal != null) {
      deliver(refused(refusal), result);
      return result;
    }
    try {
      environment.executor(Stage.BACKGROUND).execute(() -> readAndDeliver(firstIndex, result));
    } catch (RuntimeException e) {
      deliver(refused(new Refusal.Unconfirmed("no thread can read the log: " + e)), result);
    }
    return result;
  }

  /// Exports an archiver's progress. Its reads show none, because they continue on a full disk.
  public void reportArchived(long epochSeconds) {
    if (lifecycle.unavailable(handshake) == null) {
      metrics.setArchivedUntil(epochSeconds);
    }
  }

  private @Nullable Refusal refusal(@Nullable FoundingId expected) {
    Refusal unavailable = lifecycle.unavailable(handshake);
    if (unavailable != null) {
      return unavailable;
    }
    // Only a serving replica reports another bootstrap ID. Otherwise a replica that is left over
    // from before a recovery could make the archiver return to the old history.
    if (!health.answersReads()) {
      return new Refusal.Unconfirmed(
          Objects.requireNonNullElse(observer.notServingReason(), "the node is not serving"));
    }
    FoundingId own = Objects.requireNonNull(lifecycle.bootstrapId());
    return expected == null || expected.equals(own)
        ? null
        : new Refusal.OtherFounding(expected, own);
  }

  private void readAndDeliver(long firstIndex, CompletableFuture<Outcome<AppliedEntries>> result) {
    Outcome<AppliedEntries> outcome = refused(new Refusal.Unconfirmed("the log cannot be read"));
    try {
      outcome = readNow(firstIndex);
    } catch (StorageException e) {
      outcome = refused(new Refusal.Unconfirmed("the log cannot be read: " + e.getMessage()));
    } finally { // the background executor logs any other exception
      deliver(outcome, result);
    }
  }

  private Outcome<AppliedEntries> readNow(long firstIndex) throws StorageException {
    long applied = apply.lastAppliedInLog();
    long clockMillis = environment.currentTimeMillis();
    long replicatedTime = state.estimateTime();
    AppliedEntries reply =
        new AppliedEntries(readEntries(firstIndex, applied), clockMillis, replicatedTime);
    // A log that was closed meanwhile may look compacted.
    Refusal stopped = lifecycle.unavailable(handshake);
    return stopped != null
        ? refused(stopped)
        : new Outcome.Committed<>(Objects.requireNonNull(lifecycle.bootstrapId()), applied, reply);
  }

  private EntryBatch readEntries(long first, long last) throws StorageException {
    List<EntryBatch> parts = new ArrayList<>();
    long bytes = 0;
    for (long next = first; next <= last; ) {
      EntryBatch part = reader.next(next, last, PART_BYTES);
      if (part == null || (bytes > 0 && bytes + part.byteLength() > MAX_REPLY_BYTES)) {
        break;
      }
      parts.add(part);
      bytes += part.byteLength();
      next = part.lastIndex() + 1;
    }
    return EntryBatch.join(parts);
  }

  private Outcome<AppliedEntries> refused(Refusal refusal) {
    return new Outcome.NotCommitted<>(refusal, lifecycle.view().leader());
  }

  private void deliver(
      Outcome<AppliedEntries> outcome, CompletableFuture<Outcome<AppliedEntries>> result) {
    environment.executor(Stage.CALLBACK).execute(() -> result.complete(outcome));
  }
}
