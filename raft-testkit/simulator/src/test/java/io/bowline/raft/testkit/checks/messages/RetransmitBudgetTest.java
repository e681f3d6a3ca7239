package io.bowline.raft.testkit.checks.messages;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetransmitBudgetTest {
  private static final ConfiguredNodeLimits BOUNDS = NodeSettings.faultFree().bounds();
  private static final Duration HEARTBEAT = Duration.ofNanos(BOUNDS.heartbeatNanos());

  private final Simulation simulation = new Simulation(1);
  private final RetransmitBudget checks =
      new RetransmitBudget(simulation, new ConfiguredNodeLimits[] {BOUNDS, BOUNDS});

  private static Message append(int replication, long index, EntryBatch entries) {
    return new Message.AppendEntries(
        Names.id(0), 5, replication, new EntryId(index - 1, 1), entries, 0);
  }

  private void send(long index) {
    checks.sent(0, 1, append(1, index, commands(index, 5, 1, 1)));
  }

  private void reply(boolean matched, long index) {
    checks.received(
        1, 0, false, new Message.AppendReply(Names.id(1), 5, 1, matched, index, index, List.of()));
  }

  private static void repeat(int times, Runnable action) {
    for (int i = 0; i < times; i++) {
      action.run();
    }
  }

  private static void assertExactlyOneBurstIsLeft(Runnable retransmit) {
    repeat(RetransmitBudget.BURST, retransmit);
    assertViolation("RETRANSMIT_BUDGET", retransmit::run);
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "1, true", "3, false"})
  void repeatingOneEntryWithoutBackoffFails(int heartbeats, boolean acknowledged) {
    Runnable round =
        () -> {
          send(1);
          if (acknowledged) {
            reply(true, 1);
          }
          simulation.run(HEARTBEAT.multipliedBy(heartbeats));
        };

    assertViolation("RETRANSMIT_BUDGET", () -> repeat(10, round));
  }

  @Test
  void sendingEveryEntryTwiceFails() {
    assertViolation(
        "RETRANSMIT_BUDGET",
        () -> {
          for (long index = 1; index <= 10; index++) {
            send(index);
            send(index);
            reply(true, index);
          }
        });
  }

  @Test
  void sendingNewEntriesDoesNotUseTheRetransmitBudget() {
    LongStream.rangeClosed(1, 100).forEach(this::send);

    assertExactlyOneBurstIsLeft(() -> send(100));
  }

  @Test
  void backedOffRetriesNeverExhaustTheBudget() {
    for (int retry = 0; retry < 100; retry++) {
      send(1);
      simulation.run(HEARTBEAT.multipliedBy(3L << Math.min(retry, 3)));
    }

    assertExactlyOneBurstIsLeft(() -> send(1));
  }

  @Test
  void eachFurtherQueuedRejectionAllowsTwoRetransmissions() {
    send(1);
    repeat(4, () -> reply(false, 0));
    repeat(6, () -> send(1));
    assertExactlyOneBurstIsLeft(() -> send(1));
  }

  @Test
  void evidenceOfLossRefillsTheBudget() {
    send(1);
    assertExactlyOneBurstIsLeft(() -> send(1));
    reply(false, 0);
    assertExactlyOneBurstIsLeft(() -> send(1));
    checks.refused(0, 1, append(1, 1, EntryBatch.EMPTY));
    assertExactlyOneBurstIsLeft(() -> send(1));
    checks.altered(1, 0);
    assertExactlyOneBurstIsLeft(() -> send(1));
  }

  @Test
  void emptyAppendsUseTheBudgetOnlyIfUnansweredAndOnTheCurrentStream() {
    Runnable probe = () -> checks.sent(0, 1, append(2, 1, EntryBatch.EMPTY));
    probe.run();
    reply(true, 0);
    probe.run();
    repeat(20, () -> send(1));

    assertExactlyOneBurstIsLeft(probe);
  }
}
