package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.RaftException;
import io.bowline.raft.model.Member;
import io.bowline.raft.systemtests.disaster.HistoryWriter.Stop;
import io.bowline.raft.systemtests.disaster.Topology.Layout;
import io.bowline.raft.systemtests.disaster.Topology.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Chooses a topology and the steps of a history. Every group keeps its majority until the end.
final class RandomHistory {
  private final Topology topology;
  private final HistoryWriter writer;
  private final Dice dice;

  /// The stopped hosts that may return. A host with an old copy never does.
  private final List<String> stopped = new ArrayList<>();

  private RandomHistory(Topology topology, HistoryWriter writer, Dice dice) {
    this.topology = topology;
    this.writer = writer;
    this.dice = dice;
  }

  static History write(Path root, Dice dice) throws IOException, RaftException {
    int voters = dice.pick(List.of(1, 3, 3, 3, 3, 3, 3, 5));
    Topology topology =
        new Topology(
            dice.pick(List.of(Layout.values())),
            dice.percent(55) ? State.DATABASE : dice.pick(List.of(State.values())),
            voters,
            Math.min(voters + dice.between(0, 2), 6));
    topology = dice.percent(20) ? topology.withoutCleaning() : topology;
    try (HistoryWriter writer = new HistoryWriter(topology, root)) {
      try {
        return new RandomHistory(topology, writer, dice).write();
      } catch (RuntimeException e) {
        throw new AssertionError(topology + " failed after " + writer.steps(), e);
      }
    }
  }

  private History write() throws IOException, RaftException {
    writer.padCommands(dice.pick(List.of(100, 300, 600)));
    writer.bootstrap();
    for (int steps = dice.between(12, 20 + 12 * topology.groups().size()); steps > 0; steps--) {
      step(dice.pick(topology.groups()));
    }
    for (String group : topology.groups()) {
      writer.write(group, dice.between(0, 4));
    }
    if (dice.percent(40)) {
      beginToSwapVoter(dice.pick(topology.groups()));
    }
    return writer.finish(howToStop());
  }

  private void step(String group) throws IOException, RaftException {
    int roll = dice.between(0, 99);
    if (roll < 55) {
      writer.write(group, dice.between(1, 6));
    } else if (roll < 58) {
      writer.snapshot(dice.pick(writer.running()), group);
    } else if (roll < 64) {
      writer.backUp(dice.pick(running(group, Member.Role.VOTER)), group);
    } else if (roll < 74) {
      writer.archive(group);
    } else if (roll < 78) {
      learner(group);
    } else if (roll < 81) {
      swapVoter(group);
    } else if (roll < 89) {
      if (!stopped.isEmpty()) {
        writer.start(stopped.removeFirst());
      }
    } else {
      List<String> spare =
          running(group, Member.Role.VOTER).stream().filter(this::mayStop).toList();
      if (!spare.isEmpty()) {
        takeDown(dice.pick(spare), group);
      }
    }
  }

  private void takeDown(String node, String group) throws IOException, RaftException {
    int roll = dice.between(0, 99);
    if (roll < 35) {
      writer.stop(node, howToStop());
      stopped.add(node);
    } else if (roll < 78) {
      writer.depose(node, group, dice.between(5, 45), howToStop());
      stopped.add(node);
    } else {
      writer.restoreOldCopy(node, group);
      if (dice.percent(65)) {
        writer.fence(node, group);
      }
    }
  }

  /// Returns a running learner, and adds one if there is none and a host is free.
  private Optional<String> learner(String group) throws RaftException {
    List<String> free =
        writer.running().stream().filter(node -> !writer.hasReplica(node, group)).toList();
    if (running(group, Member.Role.LEARNER).isEmpty() && !free.isEmpty()) {
      writer.addLearner(dice.pick(free), group);
    }
    return running(group, Member.Role.LEARNER).stream().findFirst();
  }

  private void swapVoter(String group) throws RaftException {
    learner(group)
        .ifPresent(learner ->
            writer.swapVoter(group, dice.pick(members(group, Member.Role.VOTER)), learner));
  }

  private void beginToSwapVoter(String group) throws RaftException {
    String leader = dice.pick(running(group, Member.Role.VOTER));
    List<String> others = new ArrayList<>(members(group, Member.Role.VOTER));
    others.remove(leader);
    if (!others.isEmpty()) {
      learner(group)
          .ifPresent(learner -> writer.beginToSwapVoter(group, leader, dice.pick(others), learner));
    }
  }

  private boolean mayStop(String node) {
    return topology.groups().stream()
        .allMatch(group ->
            running(group, Member.Role.VOTER).stream().filter(id -> !id.equals(node)).count()
                > members(group, Member.Role.VOTER).size() / 2);
  }

  private List<String> running(String group, Member.Role role) {
    return members(group, role).stream().filter(writer.running()::contains).toList();
  }

  private List<String> members(String group, Member.Role role) {
    return writer.membership(group).members().stream()
        .filter(member -> member.role() == role)
        .map(member -> member.id().value())
        .toList();
  }

  private Stop howToStop() {
    return dice.pick(List.of(Stop.values()));
  }
}
