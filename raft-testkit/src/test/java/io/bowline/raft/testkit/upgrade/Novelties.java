package io.bowline.raft.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.upgrade.LevelTwo.Novelty;
import java.util.EnumSet;
import java.util.Set;

/**
 * Watches messages and snapshots for the formats of feature level 2, and fails the simulation if
 * one appears too early.
 */
final class Novelties implements SimulatedNetwork.Observer {
  private final Simulation simulation;
  private final Set<Novelty> seen = EnumSet.noneOf(Novelty.class);
  private long lowestEntry = Long.MAX_VALUE;
  private boolean allowed;

  Novelties(Simulation simulation) {
    this.simulation = simulation;
  }

  /**
   * Permits the new formats. Call this just before requesting the level increase that will commit.
   */
  void allow() {
    allowed = true;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.Heartbeat && isStamped(message)) {
      saw(Novelty.FIELD, from);
    } else if (message instanceof Message.AppendEntries append) {
      for (EntryBatch.Cursor entry = append.entries().cursor(); entry.next(); ) {
        if (entry.type().code() == LevelTwo.ENTRY_TYPE) {
          lowestEntry = Math.min(lowestEntry, entry.index());
          saw(Novelty.ENTRY, from);
        }
      }
    }
  }

  /**
   * Reads the new heartbeat field by reflection, because this class is compiled against level 1.
   */
  private static boolean isStamped(Message heartbeat) {
    try {
      return (int) heartbeat.getClass().getMethod(LevelTwo.FIELD).invoke(heartbeat) != 0;
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the simulation was not loaded from the level 2 build", e);
    }
  }

  void lookAt(Machine machine) {
    if (!seen.contains(Novelty.SECTION) && machine.hasInASnapshot(LevelTwo.SECTION)) {
      saw(Novelty.SECTION, machine.slot());
    }
  }

  private void saw(Novelty novelty, int slot) {
    if (!allowed) {
      throw simulation.failure(
          "WAITS_FOR_THE_RAISE",
          "slot " + slot + " wrote the new " + novelty + " before the feature level was raised");
    }
    seen.add(novelty);
  }

  void requireAllBehind(long raise) {
    assertThat(seen).containsExactly(Novelty.values());
    assertThat(lowestEntry).isGreaterThan(raise);
  }
}
