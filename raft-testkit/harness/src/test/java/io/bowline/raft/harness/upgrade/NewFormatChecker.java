package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.upgrade.NextRelease.NewFormat;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.EnumSet;
import java.util.Set;

/// Watches messages and snapshots for data formats that only the newer release understands, and
/// fails the simulation if one appears before the group has enabled them.
final class NewFormatChecker implements SimulatedNetwork.Observer {
  private final Simulation simulation;
  private final Set<NewFormat> seen = EnumSet.noneOf(NewFormat.class);
  private long lowestEntry = Long.MAX_VALUE;
  private boolean allowed;

  NewFormatChecker(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Stops treating the newer release's formats as errors. Call this just before the request that
  /// is expected to enable them by raising the group's feature level.
  void allow() {
    allowed = true;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.Heartbeat && isStamped(message)) {
      recordUse(NewFormat.FIELD, from);
    } else if (message instanceof Message.AppendEntries append) {
      for (EntryBatch.Cursor entry = append.entries().cursor(); entry.next(); ) {
        if (entry.type().code() == NextRelease.ENTRY_TYPE) {
          lowestEntry = Math.min(lowestEntry, entry.index());
          recordUse(NewFormat.ENTRY, from);
        }
      }
    }
  }

  /// Returns whether a heartbeat uses the field that the newer release adds. Reads it by
  /// reflection, because this class is compiled against the current release, which lacks the field.
  private static boolean isStamped(Message heartbeat) {
    try {
      return (int) heartbeat.getClass().getMethod(NextRelease.FIELD).invoke(heartbeat) != 0;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the simulation was not loaded from the next release", e);
    }
  }

  void checkSnapshots(UpgradableMachine machine) {
    if (!seen.contains(NewFormat.SECTION) && machine.anySnapshotContains(NextRelease.SECTION)) {
      recordUse(NewFormat.SECTION, machine.slot());
    }
  }

  private void recordUse(NewFormat format, int slot) {
    if (!allowed) {
      throw simulation.failure(
          "WAITS_FOR_THE_RAISE",
          "slot " + slot + " wrote the new " + format + " before the feature level was raised");
    }
    seen.add(format);
  }

  void assertAllUsedAfter(long raiseIndex) {
    assertThat(seen).containsExactly(NewFormat.values());
    assertThat(lowestEntry).isGreaterThan(raiseIndex);
  }
}
