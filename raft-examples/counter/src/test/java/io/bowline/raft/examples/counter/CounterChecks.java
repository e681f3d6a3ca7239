package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.testkit.RunEnd;
import io.bowline.raft.testkit.faults.FaultSchedule.Strike;
import io.bowline.raft.testkit.faults.NetworkFault;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.ClientCall.Ending;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Assertions about the counters and the clients' replies, checked at the end of each simulation
/// run.
final class CounterChecks {
  private CounterChecks() {}

  /// Asserts that every replica includes all acknowledged increments.
  static void assertNoLostIncrements(RunEnd<Command, List<Count>> end) {
    Map<String, Long> acknowledged = sums(end.acknowledged());
    for (Map<String, Long> replica : replicas(end)) {
      acknowledged.forEach((name, sum) ->
          assertThat(replica.getOrDefault(name, 0L))
              .as("counter %s, with %d acknowledged increments", name, sum)
              .isGreaterThanOrEqualTo(sum));
    }
  }

  /// Asserts that no counter exceeds the sum of its submitted increments, despite retries.
  static void assertNoDuplicateIncrements(RunEnd<Command, List<Count>> end) {
    Map<String, Long> submitted = sums(end.acknowledged());
    sums(end.unknown()).forEach((name, sum) -> submitted.merge(name, sum, Long::sum));
    for (Map<String, Long> replica : replicas(end)) {
      replica.forEach((name, sum) ->
          assertThat(sum)
              .as(
                  "counter %s, with %d submitted increments",
                  name, submitted.getOrDefault(name, 0L))
              .isLessThanOrEqualTo(submitted.getOrDefault(name, 0L)));
    }
  }

  /// Asserts that no refused increment was applied.
  static void assertRefusedNotApplied(RunEnd<Command, List<Count>> end) {
    for (Map<String, Long> replica : replicas(end)) {
      for (Command refused : end.refused()) {
        if (!refused.name().equals("visits")) {
          assertThat(replica)
              .as("counters must not include a refused increment")
              .doesNotContainKey(refused.name());
        }
      }
    }
  }

  /// Asserts that all replicas have the same counters.
  static void assertReplicasAgree(RunEnd<Command, List<Count>> end) {
    List<Map<String, Long>> replicas = replicas(end);
    assertThat(replicas).allSatisfy(replica -> assertThat(replica).isEqualTo(replicas.getFirst()));
  }

  /// Asserts that no call returns a lower counter value than another call had already returned
  /// before it started.
  static void assertNoStaleReads(RunEnd<Command, List<Count>> end) {
    List<ClientCall<Command, List<Count>>> answers = visits(end);
    for (ClientCall<Command, List<Count>> read : answers) {
      long before =
          answers.stream()
              .filter(earlier -> earlier.endedNanos() < read.askedNanos())
              .mapToLong(CounterChecks::value)
              .max()
              .orElse(0);
      assertThat(value(read)).as("%s", read).isGreaterThanOrEqualTo(before);
    }
  }

  /// Asserts that the replies to increments strictly increase in log order.
  static void assertRepliesIncrease(RunEnd<Command, List<Count>> end) {
    List<Long> values =
        visits(end).stream()
            .filter(call -> !call.request().query())
            .sorted(Comparator.comparingLong(ClientCall::index))
            .map(CounterChecks::value)
            .toList();
    assertThat(values).isSorted().doesNotHaveDuplicates();
  }

  /// Asserts that a node acknowledges no call while it is isolated.
  static void assertIsolatedNodeAcknowledgesNothing(RunEnd<Command, List<Count>> end) {
    for (Strike isolation : isolations(end)) {
      assertThat(callsDuringIsolation(end, isolation))
          .filteredOn(call -> call.ending() == Ending.ACKNOWLEDGED)
          .as("acknowledged during %s", isolation)
          .allSatisfy(
              call -> assertThat(call.endedNanos()).isGreaterThan(healedAtNanos(isolation)));
    }
  }

  /// Returns whether any call was made on a node while it was cut off from the others. Without such
  /// a call, `assertIsolatedNodeAcknowledgesNothing` has nothing to check.
  static boolean hasCallOnIsolatedNode(RunEnd<Command, List<Count>> end) {
    return isolations(end).stream()
        .anyMatch(isolation -> !callsDuringIsolation(end, isolation).isEmpty());
  }

  private static List<Strike> isolations(RunEnd<Command, List<Count>> end) {
    return end.faults().strikes().stream()
        .filter(strike -> strike.fault() instanceof NetworkFault.Isolate)
        .toList();
  }

  /// Returns the calls that were submitted directly on a node while the given fault cut it off from
  /// the other nodes.
  private static List<ClientCall<Command, List<Count>>> callsDuringIsolation(
      RunEnd<Command, List<Count>> end, Strike isolation) {
    String node = ((NetworkFault.Isolate) isolation.fault()).node().value();
    int machine = Integer.parseInt(node.substring(1)) - 1;
    return end.calls().stream()
        .filter(call -> call.machine() == machine)
        .filter(call ->
            call.askedNanos() > isolation.atNanos() && call.askedNanos() < healedAtNanos(isolation))
        .toList();
  }

  private static long endNanos(Strike strike) {
    return strike.atNanos() + strike.lengthNanos();
  }

  /// Returns when the isolation ends, which is no later than the end of the run.
  private static long healedAtNanos(Strike isolation) {
    return Math.min(endNanos(isolation), CounterRun.LENGTH.toNanos());
  }

  /// Asserts that an increment submitted after the last fault ended was acknowledged.
  static void assertServiceRecovers(RunEnd<Command, List<Count>> end) {
    long lastFaultEndNanos =
        end.faults().strikes().stream().mapToLong(CounterChecks::endNanos).max().orElse(0);
    assertThat(end.calls())
        .as("acknowledged after %.3f s", lastFaultEndNanos / 1e9)
        .anyMatch(call -> call.isAcknowledgedCommand() && call.askedNanos() > lastFaultEndNanos);
  }

  private static List<ClientCall<Command, List<Count>>> visits(RunEnd<Command, List<Count>> end) {
    return end.calls().stream()
        .filter(call -> call.ending() == Ending.ACKNOWLEDGED)
        .filter(call -> call.request().value().name().equals("visits"))
        .toList();
  }

  private static long value(ClientCall<Command, List<Count>> answered) {
    List<Count> reply = answered.reply();
    return reply == null ? 0 : reply.getFirst().value();
  }

  private static Map<String, Long> sums(Collection<Command> commands) {
    Map<String, Long> sums = new TreeMap<>();
    commands.forEach(command -> sums.merge(command.name(), command.number(), Long::sum));
    return sums;
  }

  private static List<Map<String, Long>> replicas(RunEnd<Command, List<Count>> end) {
    return end.answers(new Command("", Long.MAX_VALUE)).stream()
        .map(CounterChecks::byName)
        .toList();
  }

  private static Map<String, Long> byName(List<Count> counts) {
    Map<String, Long> byName = new TreeMap<>();
    counts.forEach(count -> byName.put(count.name(), count.value()));
    return byName;
  }
}
