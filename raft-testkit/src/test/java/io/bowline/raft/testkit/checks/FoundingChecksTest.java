package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Prng;
import org.junit.jupiter.api.Test;

/** Tests that each bootstrap check detects a violation and accepts the closest legal case. */
class FoundingChecksTest {
  private final GhostGroup group = GhostGroup.beforeItsFounding(3);
  private final Membership record = group.record();

  private void completes(int slot, Membership founding) {
    group.allWrite(founding);
    group.on(slot).founded(Founding.complete(founding));
  }

  /** Replaces the node's disk and returns a bootstrap record with its new incarnation. */
  private Membership recordWithout(int slot) {
    group.on(slot).replaceByAnEmptyDisk();
    return group.record();
  }

  @Test
  void allMayCompleteOneFounding() {
    for (int slot = 0; slot < 3; slot++) {
      assertThat(group.protocol.foundings().isComplete()).isFalse();
      group.on(slot).founded(Founding.written(record));
      completes(slot, record);
    }

    assertThat(group.protocol.foundings().isComplete()).isTrue();
    assertThat(group.protocol.foundings().record()).isEqualTo(record);
  }

  @Test
  void aSecondFoundingBesideACompleteOneIsSeen() {
    completes(0, record);
    Membership other = recordWithout(2);

    assertSeen("FOUNDED_ONCE", () -> completes(1, other));
    group.on(1).replaceByAnEmptyDisk();
    Membership afterIt = recordWithout(0); // no replica with the old record remains
    completes(2, afterIt);
  }

  @Test
  void aFoundingThatOneOfItsDirectoriesHasNeverWrittenIsSeen() {
    group.on(0).founded(Founding.written(record));
    group.on(1).founded(Founding.written(record));

    assertThatThrownBy(() -> group.on(0).checks().founded(Founding.complete(record)))
        .hasMessageContaining("FOUNDED_ONCE")
        .hasMessageContaining("never written");
    group.on(2).founded(Founding.written(record));
    group.on(0).founded(Founding.complete(record));
  }

  @Test
  void ofThoseThatHaveWrittenOnlySoManyAreLostAsTheGroupCanDoWithout() {
    BootstrapChecks foundings = group.protocol.foundings();
    group.allWrite(record);
    assertThat(foundings.mayLose(1)).isTrue();

    group.on(1).replaceByAnEmptyDisk();
    assertThat(foundings.mayLose(1)).isTrue(); // the new replica has written no record
    assertThat(foundings.mayLose(2)).isFalse();
    assertThat(foundings.staysOut(1)).isFalse(); // a new record could still include it

    group.on(0).founded(Founding.complete(record)); // using replies sent before the disk was lost
    assertThat(foundings.staysOut(1)).isTrue();
    assertThat(foundings.staysOut(2)).isFalse();
    assertThat(foundings.mayLose(1)).isFalse();
  }

  @Test
  void nothingIsWrittenOverACompleteRecord() {
    completes(0, record);
    Membership other = recordWithout(2);

    for (Founding next :
        new Founding[] {
          Founding.FRESH,
          Founding.written(record),
          Founding.written(other),
          Founding.complete(other)
        }) {
      assertSeen("FOUNDED_ONCE", () -> group.on(0).checks().founded(next));
    }
    group.on(0).checks().founded(Founding.complete(record));
  }

  @Test
  void aRecordThatIsNotCompleteMayGiveWay() {
    group.on(0).founded(Founding.written(record));
    Membership other = recordWithout(2);
    assertThat(group.simulation.marks().seen()).doesNotContainKey("founding record replaced");

    completes(0, other);
    completes(2, other);

    assertThat(group.simulation.marks().seen()).containsKey("founding record replaced");
  }

  @Test
  void whoCompletesARecordThatDoesNotNameItIsSeen() {
    Membership other = recordWithout(2);
    completes(0, other);

    assertThatThrownBy(() -> completes(2, record)).hasMessageContaining("does not name it");
    assertThatThrownBy(() -> group.on(1).checks().founded(unnamed()))
        .hasMessageContaining("FOUNDED_ONCE")
        .hasMessageContaining("does not name it");
  }

  /** Returns a bootstrap state without incarnations, like the operator's initial member list. */
  private static Founding unnamed() {
    return Founding.complete(GhostGroup.membership(3));
  }

  @Test
  void aStartReadsTheFoundingThatWasWritten() {
    completes(0, record);
    group.on(0).powerCut();
    group.on(0).open();
    assertThat(group.protocol.foundings().isComplete(0)).isTrue();
    SimulatedDisk complete = group.on(0).disk().onDisk(new Prng(3));
    Membership other = recordWithout(0);
    completes(1, other);
    group.on(0).powerCut();
    group.on(0).disk().replaceWith(complete);

    assertSeen("FOUNDED_ONCE", () -> group.on(0).open());
  }

  @Test
  void aBallotBeforeTheFoundingIsCompleteIsSeen() {
    assertSeen("FOUNDED_FIRST", () -> group.on(0).votes(1, 0));
    group.on(0).founded(Founding.written(record));
    completes(1, record);
    assertSeen(
        "FOUNDED_FIRST", () -> group.on(0).votes(1, 0)); // another node's completion is not enough
    completes(0, record);

    group.on(0).votes(1, 0);
  }

  @Test
  void entriesBeforeTheFoundingIsCompleteAreSeen() {
    assertSeen("FOUNDED_FIRST", () -> group.on(0).appends(1, 1, 1));
    completes(0, record);
    group.on(0).votes(1, 0);

    group.on(0).appends(1, 1, 1);
  }

  @Test
  void whoIsFencedThoughItIsNoCopyIsSeen() {
    completes(0, record);
    completes(1, record);
    group.protocol.spoilt(1); // as the fault that restores a disk copy does

    assertSeen("COPY_FENCED", () -> group.on(0).fenced());
    group.on(1).fenced();
    assertThat(group.simulation.marks().seen()).containsKey("copy fenced");
  }
}
