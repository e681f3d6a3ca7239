package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.membershipEntry;

import io.bowline.raft.protocol.EntryBatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The leader n1 has stored entry 1, and its fsyncs are blocked.
class UnstoredEntryChecksTest {
  private final CheckerFixture group = new CheckerFixture(3);
  private final CheckerFixture.Machine leader = group.on(0);
  private final UnstoredEntryChecks unstored = leader.checks().unstored();

  @BeforeEach
  void stallTheLeadersDisk() {
    group.makeLeader(0, 1);
    unstored.setLeading(true);
    group.on(1).vote(1, 0);
    group.on(2).vote(1, 0);
    replicate(commands(1, 1, 1, 1));
    group.protocol.committed(0, 1);
    leader.blockFsyncs();
  }

  private void replicate(EntryBatch batch) {
    for (int slot = 0; slot < 3; slot++) {
      group.on(slot).append(batch);
    }
  }

  private void commitSecondCommand() {
    replicate(commands(2, 1, 1, 1));
    group.protocol.committed(0, 2);
  }

  @Test
  void leaderMayApplyAnUnstoredCommandButNotWriteIt() {
    commitSecondCommand();

    group.protocol.applied(0, 2);
    assertViolation("LOG_FIRST", () -> unstored.requireStored(2, "writes a snapshot"));

    leader.releaseFsyncs();
    unstored.requireStored(2, "writes a snapshot");
  }

  @Test
  void deposedLeaderMustStoreItsOwnEntryThatCommitsLater() {
    unstored.setLeading(false);
    commitSecondCommand();

    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 2));
  }

  @Test
  void restartedLeaderMustStoreTheEntryThatItLost() {
    commitSecondCommand();
    leader.powerCut();
    group.protocol.node(0).unstored().opened();

    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 2));
  }

  @Test
  void leaderMustWaitIfItsDatabaseCannotHoldWrites() {
    unstored.setAcceptsUnstored(false);
    commitSecondCommand();

    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 2));
  }

  @Test
  void leaderMustWaitForAMembershipEntry() {
    replicate(membershipEntry(2, 1, group.record()));
    group.protocol.committed(0, 2);

    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 2));
  }

  @Test
  void commitHintMayLagOnlyIfTheLeaderMayApplyEarly() {
    commitSecondCommand();
    leader.releaseFsyncs();
    leader.checks().recordCacheSize(2, 0);

    leader.append(commands(3, 1, 1, 1), 1);
    unstored.setAcceptsUnstored(false);
    assertViolation("HINTS_KEEP_UP", () -> leader.append(commands(4, 1, 1, 1), 1));
  }
}
