package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import org.junit.jupiter.api.Test;

/// Tests that each bootstrap check detects a violation and accepts the closest legal case.
class BootstrapChecksTest {
  private final CheckerFixture group = CheckerFixture.beforeBootstrap(3);
  private final Membership record = group.record();

  private void completeBootstrap(int slot, Membership founding) {
    group.writeRecordOnAll(founding);
    group.on(slot).saveBootstrap(Founding.complete(founding));
  }

  /// Replaces the node's disk and returns a bootstrap record that names its new data directory.
  private Membership recordWithout(int slot) {
    group.on(slot).replaceByAnEmptyDisk();
    return group.record();
  }

  @Test
  void allReplicasMayCompleteSameBootstrap() {
    for (int slot = 0; slot < 3; slot++) {
      assertThat(group.protocol.bootstrap().isComplete()).isFalse();
      group.on(slot).saveBootstrap(Founding.written(record));
      completeBootstrap(slot, record);
    }

    assertThat(group.protocol.bootstrap().isComplete()).isTrue();
    assertThat(group.protocol.bootstrap().record()).isEqualTo(record);
  }

  @Test
  void detectsSecondBootstrap() {
    completeBootstrap(0, record);
    Membership other = recordWithout(2);

    assertViolation("FOUNDED_ONCE", () -> completeBootstrap(1, other));
    group.on(1).replaceByAnEmptyDisk();
    // Erase n1 as well, so that no replica still has the old list of initial replicas.
    Membership afterIt = recordWithout(0);
    completeBootstrap(2, afterIt);
  }

  @Test
  void detectsBootstrapCompletedBeforeAllReplicasStoredTheMemberList() {
    group.on(0).saveBootstrap(Founding.written(record));
    group.on(1).saveBootstrap(Founding.written(record));

    assertThatThrownBy(() -> group.on(0).checks().onBootstrapSaved(Founding.complete(record)))
        .hasMessageContaining("FOUNDED_ONCE")
        .hasMessageContaining("never written");
    group.on(2).saveBootstrap(Founding.written(record));
    group.on(0).saveBootstrap(Founding.complete(record));
  }

  @Test
  void faultsMayWipeOnlyAMinorityOfReplicasThatStoredTheBootstrapRecord() {
    BootstrapChecks foundings = group.protocol.bootstrap();
    group.writeRecordOnAll(record);
    assertThat(foundings.mayLose(1)).isTrue();

    group.on(1).replaceByAnEmptyDisk();
    // n2 may be erased again, because its new disk holds no list of initial replicas yet.
    assertThat(foundings.mayLose(1)).isTrue();
    assertThat(foundings.mayLose(2)).isFalse();
    // The wiped node may still become a member, because bootstrap could start over with its new
    // data directory.
    assertThat(foundings.isNonMember(1)).isFalse();

    group
        .on(0)
        // n1 completes bootstrap using replies that n2 sent before it lost its disk.
        .saveBootstrap(Founding.complete(record));
    assertThat(foundings.isNonMember(1)).isTrue();
    assertThat(foundings.isNonMember(2)).isFalse();
    assertThat(foundings.mayLose(1)).isFalse();
  }

  @Test
  void detectsBootstrapRecordOverwrittenAfterBootstrapCompleted() {
    completeBootstrap(0, record);
    Membership other = recordWithout(2);

    for (Founding next :
        new Founding[] {
          Founding.FRESH,
          Founding.written(record),
          Founding.written(other),
          Founding.complete(other)
        }) {
      assertViolation("FOUNDED_ONCE", () -> group.on(0).checks().onBootstrapSaved(next));
    }
    group.on(0).checks().onBootstrapSaved(Founding.complete(record));
  }

  @Test
  void allowsReplacingTheBootstrapRecordBeforeBootstrapCompletes() {
    group.on(0).saveBootstrap(Founding.written(record));
    Membership other = recordWithout(2);
    assertThat(group.simulation.marks().seen()).doesNotContainKey("founding record replaced");

    completeBootstrap(0, other);
    completeBootstrap(2, other);

    assertThat(group.simulation.marks().seen()).containsKey("founding record replaced");
  }

  @Test
  void detectsBootstrapCompletedByAReplicaThatIsNotAnInitialMember() {
    Membership other = recordWithout(2);
    completeBootstrap(0, other);

    assertThatThrownBy(() -> completeBootstrap(2, record)).hasMessageContaining("does not name it");
    assertThatThrownBy(() -> group.on(1).checks().onBootstrapSaved(withoutIncarnations()))
        .hasMessageContaining("FOUNDED_ONCE")
        .hasMessageContaining("does not name it");
  }

  /// Returns a bootstrap state without data directory IDs, like the operator's initial member list.
  private static Founding withoutIncarnations() {
    return Founding.complete(CheckerFixture.membership(3));
  }

  @Test
  void checksBootstrapStateRecoveredOnRestart() {
    completeBootstrap(0, record);
    group.on(0).powerCut();
    group.on(0).open();
    assertThat(group.protocol.bootstrap().isComplete(0)).isTrue();
    SimulatedDisk complete = group.on(0).disk().durableCopy(new Prng(3));
    Membership other = recordWithout(0);
    completeBootstrap(1, other);
    group.on(0).powerCut();
    group.on(0).disk().replaceWith(complete);

    assertViolation("FOUNDED_ONCE", () -> group.on(0).open());
  }

  @Test
  void detectsVoteBeforeBootstrap() {
    assertViolation("FOUNDED_FIRST", () -> group.on(0).vote(1, 0));
    group.on(0).saveBootstrap(Founding.written(record));
    completeBootstrap(1, record);
    assertViolation(
        // A node may vote only after it has completed bootstrap itself, even if another node
        // already has.
        "FOUNDED_FIRST", () -> group.on(0).vote(1, 0));
    completeBootstrap(0, record);

    group.on(0).vote(1, 0);
  }

  @Test
  void detectsAppendBeforeBootstrap() {
    assertViolation("FOUNDED_FIRST", () -> group.on(0).append(1, 1, 1));
    completeBootstrap(0, record);
    group.on(0).vote(1, 0);

    group.on(0).append(1, 1, 1);
  }

  @Test
  void detectsReplicaWronglyBarredAsARestoredDiskCopy() {
    completeBootstrap(0, record);
    completeBootstrap(1, record);
    // Tell the checks that the disk was replaced. Only then may the replica be barred from the
    // group as an outdated copy.
    group.protocol.markCorrupted(1);

    assertViolation("COPY_FENCED", () -> group.on(0).fence());
    group.on(1).fence();
    assertThat(group.simulation.marks().seen()).containsKey("copy fenced");
  }
}
