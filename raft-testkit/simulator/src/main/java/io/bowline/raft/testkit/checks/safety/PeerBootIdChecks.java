package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Checks that a node never accepts messages from a peer that was restored from an old disk copy,
/// which may have lost votes and acknowledgements (identity.md rule 12).
///
/// Each start of a replica has a unique boot ID. A peer's history of boot IDs must contain the last
/// one that the node accepted from it. The node must save each boot ID durably before accepting
/// messages under it, so that this holds across restarts (identity.md rule 11).
final class PeerBootIdChecks {
  private final Simulation simulation;
  private final ProtocolChecks protocol;

  /// The boot ID under which a message was last accepted, indexed by receiver and sender.
  private final @Nullable BootId[][] newest;

  private final @Nullable Incarnation[][] directory;

  /// For each node, the latest start of each peer that the node has recorded on its disk.
  private final List<Map<Incarnation, BootId>> remembered = new ArrayList<>();

  PeerBootIdChecks(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.newest = new BootId[nodes][nodes];
    this.directory = new Incarnation[nodes][nodes];
    for (int slot = 0; slot < nodes; slot++) {
      remembered.add(new HashMap<>());
    }
  }

  /// Records what a starting node read from its disk about the latest start of each peer.
  void opened(int slot, Map<Incarnation, BootId> read) {
    remembered.set(slot, new HashMap<>(read));
  }

  /// Records that the node has durably saved the ID of a peer's latest start.
  void onBootIdSaved(int slot, Incarnation of, BootId bootId) {
    remembered.get(slot).put(of, bootId);
  }

  /// Forgets which starts of its peers the node has seen, because its disk was replaced.
  void onDiskReplaced(int slot) {
    Arrays.fill(newest[slot], null);
    Arrays.fill(directory[slot], null);
  }

  /// Checks that the receiver of a message has saved the ID of the sender's current start, and that
  /// the sender is not an outdated disk copy. Called only if the sender is still running.
  void onDelivered(int from, int to) {
    StorageChecks sender = protocol.node(from);
    Incarnation incarnation = sender.incarnation();
    BootId bootId = sender.bootId();
    if (incarnation == null || bootId == null) {
      return;
    }
    if (!incarnation.equals(directory[to][from])) {
      directory[to][from] = incarnation;
      newest[to][from] = null;
    }
    BootId before = newest[to][from];
    if (before != null && !sender.hasBootId(before)) {
      throw simulation.failure(
          "COPY_ACCEPTED",
          Names.id(to)
              + " accepted boot ID "
              + bootId
              + " of "
              + Names.id(from)
              + ", whose boot history lacks the previously accepted "
              + before
              + ", so that peer runs from an outdated disk copy");
    }
    newest[to][from] = bootId;
    BootId durable = remembered.get(to).get(incarnation);
    if (!bootId.equals(durable)) {
      throw simulation.failure(
          "START_REMEMBERED",
          Names.id(to)
              + " accepted boot ID "
              + bootId
              + " of "
              + Names.id(from)
              + ", but the boot ID saved on its disk is "
              + durable);
    }
  }
}
