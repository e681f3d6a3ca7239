package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.Lines.directory;
import static io.bowline.raft.bootstrap.Lines.id;
import static io.bowline.raft.bootstrap.Lines.line;
import static io.bowline.raft.bootstrap.Lines.list;
import static io.bowline.raft.bootstrap.Lines.record;
import static io.bowline.raft.bootstrap.Lines.state;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus.Seen;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import org.junit.jupiter.api.Test;

/**
 * Tests how bootstrap handles different records, duplicate node IDs and different initial lists
 * (identity 7 to 9). These rules stop a wiped or misconfigured node from disrupting a running
 * group.
 */
class FounderRefusalsTest extends FounderUnderTest {
  // ---- different bootstrap records (identity 7)

  @Test
  void whoMeetsACompleteRecordWithoutItselfStaysOut() {
    is(1, Founding.FRESH);
    answered(3, fresh(3));

    answered(2, complete(2, record(6, 0, 0)));

    assertThat(only(BootstrapEffect.StayOut.class).reason())
        .contains("n1", directory(1, 0).toString(), "n2", "stays out")
        .contains(FoundingId.of(record(6, 0, 0)).toString(), "docs/operations/founding.md");
    answered(2, fresh(2));
    decidesNothing();
    assertThat(founder.status().stopped()).contains("stays out");
  }

  @Test
  void whoMeetsItByAHelloOfSomebodyNewStaysOutToo() {
    is(1, Founding.FRESH);

    done(founder.heard(line(9, "from"), complete(9, record(6, 0, 0))));

    only(BootstrapEffect.StayOut.class);
  }

  @Test
  void whoStaysOutIsCompleteByARecordThatNamesItAfterAll() {
    is(2, Founding.FRESH);
    done(founder.heard(line(9, "from"), complete(9, record(6, 6, 0))));

    answered(1, complete(1, ALL));

    assertThat(asked()).isEqualTo(Founding.complete(ALL));
  }

  @Test
  void newsOfAFoundingWithoutItIsToldAfterTheWriteThatWasOnItsWay() {
    is(2, Founding.FRESH);
    answered(1, written(1, ALL));
    done(founder.heard(line(9, "from"), complete(9, record(6, 6, 0))));
    assertThat(acts).noneMatch(BootstrapEffect.StayOut.class::isInstance);

    done(founder.written());

    only(BootstrapEffect.StayOut.class);
  }

  @Test
  void completeRecordsThatDifferRefuseEachOtherWithBothIds() {
    is(1, Founding.complete(ALL));
    Membership other = record(0, 1, 1);

    answered(2, complete(2, other));
    only(BootstrapEffect.Refuse.class);
    done(founder.heard(line(2, "from"), complete(2, other)));

    assertThat(only(BootstrapEffect.Refuse.class).reason())
        .contains(FoundingId.of(ALL).toString(), FoundingId.of(other).toString());
    assertThat(founder.passes(complete(2, other))).isFalse();
  }

  // ---- rejoining with an existing log (identity 16)

  @Test
  void whoBringsALogJoinsTheFoundingOfThatLogAndNoOther() {
    Membership own = record(6, 0, 0);
    Membership other = record(6, 1, 1);
    is(1, Founding.rejoining(own));

    done(founder.named(complete(2, other)));
    decidesNothing();
    done(founder.heard(line(2, "from"), complete(2, other)));
    assertThat(only(BootstrapEffect.Refuse.class).reason())
        .contains(FoundingId.of(own).toString(), FoundingId.of(other).toString());

    done(founder.named(complete(3, own)));
    assertThat(asked()).isEqualTo(Founding.complete(own));
  }

  @Test
  void whoBringsTheLogOfAnotherFoundingIsRefusedByMembersToo() {
    is(1, Founding.complete(ALL));

    done(founder.heard(line(2, "from"), state(2, 5, Founding.rejoining(record(0, 1, 1)), LIST)));

    only(BootstrapEffect.Refuse.class);
  }

  // ---- duplicate node IDs (identity 8)

  @Test
  void nobodyWritesWhileTwoDirectoriesOfOneIdAreConnected() {
    is(1, Founding.FRESH);
    done(founder.heard(line(3, "10.0.0.8"), state(3, 5, Founding.FRESH, LIST)));

    answered(3, fresh(3));
    assertThat(only(BootstrapEffect.Twins.class).id()).isEqualTo(id(3));
    assertThat(only(BootstrapEffect.Twins.class).addresses())
        .hasSize(2)
        .anyMatch(a -> a.contains("10.0.0.8"))
        .anyMatch(a -> a.contains("from to"));
    answered(2, fresh(2));
    decidesNothing();
    assertThat(founder.status().others().get(1).seen()).isEqualTo(Seen.TWINS);
    done(founder.linkClosed(line(3, "10.0.0.8")));

    assertThat(asked()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void anotherDirectoryOfTheOwnIdIsATwinToo() {
    is(2, Founding.FRESH);

    done(founder.heard(line(2, "10.0.0.8"), state(2, 1, Founding.FRESH, LIST)));
    only(BootstrapEffect.Twins.class);
    answered(1, written(1, ALL));

    decidesNothing();
  }

  // ---- different initial lists (identity 9)

  @Test
  void anotherListIsRefusedWithBothHashesAndNotHeld() {
    is(1, Founding.FRESH);
    Membership other = list(4);

    answered(2, state(2, 0, Founding.FRESH, other));
    assertThat(only(BootstrapEffect.Refuse.class).reason())
        .contains(Long.toHexString(LIST.listHash()), Long.toHexString(other.listHash()))
        .contains("[n1, n2, n3]", "docs/operations/founding.md");
    answered(3, fresh(3));

    decidesNothing();
    assertThat(founder.status().text()).contains("n2 (other list)");
  }

  @Test
  void otherSettingsAreAnotherListButAddressesAndLevelsAreNot() {
    Membership moved =
        new Membership(
            LIST.members().stream()
                .map(m -> new Member(m.id(), null, "x" + m.address(), m.role(), 0, 9))
                .toList(),
            LIST.settings().withLevels(9, 8));

    assertThat(moved.listHash()).isEqualTo(LIST.listHash());
    assertThat(list(2).listHash()).isNotEqualTo(LIST.listHash());
  }

  @Test
  void whoIsCompleteComparesTheFoundingOnly() {
    is(1, Founding.complete(ALL));

    done(founder.heard(line(2, "from"), state(2, 0, Founding.FRESH, list(4))));
    decidesNothing();
    done(founder.heard(line(2, "from"), state(2, 0, Founding.complete(ALL), list(4))));

    decidesNothing();
  }

  @Test
  void completeRecordOfAnotherListIsRefused() {
    is(1, Founding.FRESH);

    answered(2, complete(2, record(0, 0, 0, 0)));

    only(BootstrapEffect.Refuse.class);
    assertThat(acts).noneMatch(BootstrapEffect.Write.class::isInstance);
  }
}
