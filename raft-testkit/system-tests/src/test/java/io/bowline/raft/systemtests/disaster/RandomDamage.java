package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.systemtests.disaster.StoredReplica.Entry;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Chooses the damage of a disaster. At least one host survives, perhaps without any data.
final class RandomDamage {
  private final Damage damage;
  private final Topology topology;
  private final Dice dice;

  RandomDamage(Damage damage, Dice dice) {
    this.damage = damage;
    this.topology = damage.history.topology();
    this.dice = dice;
  }

  void strike() throws IOException {
    // A minority of one can be outvoted.
    String outvoted =
        topology.voters() > 2 && dice.percent(30) ? dice.pick(topology.nodes()) : null;
    for (String node : topology.nodes()) {
      if (dice.percent(40) && damage.survivingNodes().size() > 1) {
        damage.lose(node);
        continue;
      }
      for (Directory directory : topology.directories(node)) {
        if (Files.exists(damage.root.resolve(directory.log()))) {
          if (node.equals(outvoted)) {
            for (String group : StoredReplica.readAll(damage.history.root(), directory).keySet()) {
              damage.outvote(directory, group);
            }
          }
          strikeLog(directory);
          strikeSnapshot(directory);
          strikeDatabases(directory);
          attemptRepair(directory);
        }
      }
    }
    strikeBackups();
    strikeArchive();
  }

  private void strikeLog(Directory directory) throws IOException {
    List<StoredReplica> replicas =
        StoredReplica.readAll(damage.history.root(), directory).values().stream()
            .filter(replica -> !replica.entries.isEmpty())
            .toList();
    int roll = dice.between(0, 99);
    if (roll < 10) {
      damage.delete(directory.log());
    } else if (roll < 14) {
      damage.flipBit(directory.log().resolve("identity"), 20);
    } else if (roll < 55 && !replicas.isEmpty()) {
      // Damage near the end leaves a log that competes with the others.
      List<Entry> entries = List.copyOf(dice.pick(replicas).entries.values());
      int first = dice.percent(50) ? 0 : entries.size() * 2 / 3;
      Entry entry = dice.pick(entries.subList(first, entries.size()));
      if (roll < 28) {
        damage.zeroFrom(entry);
      } else {
        damage.flipBit(entry);
      }
    }
  }

  private void strikeSnapshot(Directory directory) throws IOException {
    List<Path> snapshots = damage.files(directory.log(), ".snapshot");
    if (dice.percent(15) && !snapshots.isEmpty()) {
      damage.flipBit(dice.pick(snapshots), 30);
    }
  }

  private void strikeDatabases(Directory directory) throws IOException {
    for (String group : directory.groups()) {
      List<Path> tables = damage.files(directory.database(group), ".sst");
      int roll = dice.between(0, 99);
      if (roll < 25 && Files.exists(damage.root.resolve(directory.database(group)))) {
        damage.delete(directory.database(group));
      } else if (roll < 38 && !tables.isEmpty()) {
        damage.flipBit(dice.pick(tables), 10);
      }
    }
  }

  private void attemptRepair(Directory directory) throws IOException {
    int roll = dice.between(0, 99);
    try {
      if (roll < 8) {
        damage.renew(directory, dice.split().random());
      } else if (roll < 25 && directory.isShared()) {
        damage.salvage(directory, dice.split().random());
      }
    } catch (DirectoryRefusedException | StorageException _) {
      // A renewal refuses a damaged directory.
    }
  }

  private void strikeBackups() throws IOException {
    for (Path backup : damage.files(Topology.BACKUPS, ".backup")) {
      int roll = dice.between(0, 99);
      if (roll < 40) {
        damage.delete(backup);
      } else if (roll < 50) {
        damage.flipBit(backup, 60);
      }
    }
  }

  private void strikeArchive() throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (Path segment : Damage.archiveSegments(damage.root, Topology.ARCHIVE)) {
      entries.addAll(StoredReplica.readArchived(damage.root, segment));
    }
    List<Path> backups = damage.files(Topology.ARCHIVE, ".backup");
    int roll = dice.between(0, 99);
    if (roll < 40) {
      damage.delete(Topology.ARCHIVE);
    } else if (roll < 55 && !entries.isEmpty()) {
      damage.flipBit(dice.pick(entries));
    } else if (roll < 60 && !backups.isEmpty()) {
      damage.flipBit(dice.pick(backups), 60);
    }
  }
}
