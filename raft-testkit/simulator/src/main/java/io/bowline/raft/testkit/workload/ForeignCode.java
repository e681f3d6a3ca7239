package io.bowline.raft.testkit.workload;

import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Thrown;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// Injects faults into the user code (state machine, codecs, listeners) of one simulated machine.
/// Pending faults survive restarts, as a bug in user code would. Used only on the simulation
/// thread.
public final class ForeignCode {
  private static final class PendingFault {
    private final @Nullable Thrown what;
    private int times;

    PendingFault(@Nullable Thrown what, int times) {
      this.what = what;
      this.times = times;
    }
  }

  private final Simulation simulation;
  private final Map<Seam, PendingFault> pendingFaults = new EnumMap<>(Seam.class);
  private int rejections;
  private int applying;
  private boolean suspended;
  private @Nullable Thrown mayEndTheNode;

  public ForeignCode(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Makes the next `times` calls to the given kind of user code throw.
  public void throwsNext(Seam seam, Thrown what, int times) {
    pendingFaults.put(seam, new PendingFault(what, times));
  }

  /// Makes the next `times` calls to the given kind of user code set their thread's interrupt flag.
  public void interruptsNext(Seam seam, int times) {
    pendingFaults.put(seam, new PendingFault(null, times));
  }

  /// Makes the callback executor reject the next `times` tasks.
  public void rejectsNext(int times) {
    rejections = times;
  }

  /// While suspended, calls to user code leave the pending faults for later.
  public void setSuspended(boolean value) {
    suspended = value;
  }

  /// Clears all pending faults.
  public void behaves() {
    pendingFaults.clear();
    rejections = 0;
  }

  /// Whether any fault is pending.
  public boolean misbehaves() {
    return !pendingFaults.isEmpty() || rejections > 0;
  }

  /// Records that the node restarted. Exceptions injected before the restart are forgotten, so they
  /// are not accepted as the reason for a later halt.
  public void started() {
    mayEndTheNode = null;
    applying = 0;
  }

  /// Returns the kind of exception that was injected into the current process and allows its node
  /// to halt, or `null` if there is none.
  public @Nullable Thrown mayEndTheNode() {
    return mayEndTheNode;
  }

  /// Records that the node is calling the state machine's `apply`, during which any exception halts
  /// the node.
  public void appliesFrom() {
    applying++;
  }

  public void appliesNoMore() {
    applying--;
  }

  /// Called whenever the node invokes the given kind of user code. Throws or interrupts the thread
  /// if such a fault is pending.
  public void called(Seam seam) {
    if (!pendingFaults.isEmpty() && !suspended) {
      PendingFault fault = pendingFaults.get(seam);
      if (fault != null) {
        inject(seam, fault);
      }
    }
  }

  private void inject(Seam seam, PendingFault fault) {
    fault.times--;
    if (fault.times <= 0) {
      pendingFaults.remove(seam);
    }
    Marks marks = simulation.marks();
    if (fault.what == null) {
      marks.hit(ForeignMark.FOREIGN_INTERRUPTED);
      simulation.mustBeClean();
      Thread.currentThread().interrupt();
      return;
    }
    if (applying > 0 || fault.what == Thrown.OUT_OF_MEMORY) {
      mayEndTheNode = fault.what;
    }
    marks.hit(
        switch (seam) {
          case ENCODE_COMMAND, DECODE_COMMAND, ENCODE_REPLY, DECODE_REPLY ->
              ForeignMark.CODEC_THREW;
          case APPLY -> ForeignMark.APPLY_THREW;
          case QUERY -> ForeignMark.QUERY_THREW;
          case SNAPSHOT, WRITE_SNAPSHOT -> ForeignMark.SNAPSHOT_THREW;
          case RESTORE -> ForeignMark.RESTORE_THREW;
          case LISTENER -> ForeignMark.LISTENER_THREW;
          case METRICS -> ForeignMark.METRICS_THREW;
          case CALLBACK -> ForeignMark.CALLBACK_THREW;
        });
    fault.what.spring();
  }

  /// Called whenever a task is submitted to the callback executor. Throws if a fault has scheduled
  /// the executor to reject it.
  public void executes() {
    if (rejections > 0) {
      rejections--;
      simulation.marks().hit(ForeignMark.CALLBACK_REJECTED);
      throw new RejectedExecutionException(Thrown.TEXT);
    }
  }
}
