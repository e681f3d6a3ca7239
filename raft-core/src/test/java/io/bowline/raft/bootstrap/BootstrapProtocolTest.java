package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.Lines.id;
import static io.bowline.raft.bootstrap.Lines.line;
import static io.bowline.raft.bootstrap.Lines.list;
import static io.bowline.raft.bootstrap.Lines.record;
import static io.bowline.raft.bootstrap.Lines.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.DirectoryState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests each rule of a successful bootstrap (identity 2 to 5 and 10). */
class BootstrapProtocolTest extends FounderUnderTest {
  // ---- only the first member creates records (identity 2)

  @Test
  void firstMemberWritesARecordOfAllThatHaveAnswered() {
    is(1, Founding.FRESH);

    answered(2, fresh(2));
    decidesNothing();
    answered(3, fresh(3));

    assertThat(asked()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void nobodyElseMakesARecord() {
    is(2, Founding.FRESH);

    answered(1, fresh(1));
    answered(3, fresh(3));

    decidesNothing();
  }

  @Test
  void anotherRecordTakesThePlaceOfOneThatNamesOthers() {
    is(1, Founding.written(record(0, 7, 0)));

    answered(2, fresh(2));
    answered(3, written(3, record(0, 7, 0)));

    assertThat(asked()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void addressesAreOfTheFirstListAndLevelsOfTheHellosAndTheGroupHasTheLowest() {
    is(1, Founding.FRESH);
    DirectoryState n2 = fresh(2);

    answered(
        2,
        new DirectoryState(
            n2.incarnation(), n2.start(), n2.founding(), n2.listHash(), 0, 4, "elsewhere:9"));
    answered(3, fresh(3));

    Membership record = asked().record();
    assertThat(record).isNotNull();
    assertThat(record.members())
        .extracting(Member::address)
        .containsExactly("host1:1", "host2:1", "host3:1");
    assertThat(record.members()).extracting(Member::featureLevel).containsExactly(1, 0, 1);
    assertThat(record.settings().featureLevel()).isZero();
    assertThat(record.members()).extracting(Member::applicationLevel).containsExactly(1, 4, 1);
    assertThat(record.settings().applicationLevel()).isEqualTo(1);
  }

  @Test
  void whatTheListSaysOfAMemberStandsInTheRecord() {
    Membership list = Membership.of(Member.voter(id(1), "host1:1").described(3, List.of("zone a")));

    DirectoryState own =
        new DirectoryState(
            fresh(1).incarnation(), fresh(1).start(), Founding.FRESH, list.listHash(), 1, "");

    Membership record = new BootstrapProtocol(id(1), own, list, false, 0, 1).made();

    assertThat(record).isEqualTo(list.naming(id(1), fresh(1).incarnation()));
  }

  // ---- other members adopt the record (identity 3)

  @Test
  void othersWriteTheFirstOnesRecordIfItNamesThem() {
    is(2, Founding.written(record(5, 0, 0)));

    answered(1, written(1, ALL));

    assertThat(asked()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void recordThatNamesAnotherDirectoryIsNotWritten() {
    is(2, Founding.FRESH);

    answered(1, written(1, record(0, 4, 0)));

    decidesNothing();
  }

  @Test
  void recordOfAnybodyElseIsNotWritten() {
    is(2, Founding.FRESH);

    answered(3, written(3, ALL));

    decidesNothing();
  }

  // ---- completion requires every member (identity 4)

  @Test
  void completeWhenAllOthersHaveWrittenTheSame() {
    is(2, Founding.written(ALL));

    answered(1, written(1, ALL));
    decidesNothing();
    answered(3, written(3, ALL));

    assertThat(asked()).isEqualTo(Founding.complete(ALL));
  }

  @Test
  void notCompleteWhileOneHasWrittenAnotherOrIsAnotherDirectory() {
    is(2, Founding.written(ALL));

    answered(1, written(1, ALL));
    answered(3, written(3, record(0, 0, 8)));
    decidesNothing();
    answered(3, state(3, 8, Founding.written(ALL), LIST));

    decidesNothing();
  }

  @Test
  void completeByOneThatIsCompleteUnderARecordThatNamesIt() {
    is(3, Founding.written(record(0, 9, 0)));

    answered(2, complete(2, ALL));

    assertThat(asked()).isEqualTo(Founding.complete(ALL));
  }

  @Test
  void whoIsCompleteTakesNoOtherRecord() {
    is(2, Founding.complete(ALL));

    answered(1, written(1, record(3, 0, 0)));

    decidesNothing();
    assertThat(founder.isComplete()).isTrue();
  }

  // ---- only replies to the latest hello count (identity 5)

  @Test
  void answerToAnOlderHelloCountsNoMore() {
    is(1, Founding.FRESH);
    long old = number(line(2, "to"));
    answered(3, fresh(3));
    done(founder.linkOpened(line(3, "to again")));

    done(founder.answered(line(2, "to"), old, fresh(2)));
    done(founder.answered(line(3, "to again"), number(line(3, "to again")), fresh(3)));

    decidesNothing();
    assertThat(number(line(2, "to"))).isGreaterThan(old);
  }

  @Test
  void answerOnAConnectionThatWasReplacedCountsNoMore() {
    is(1, Founding.FRESH);
    done(founder.linkOpened(line(2, "to again")));

    done(founder.answered(line(2, "to"), number(line(2, "to again")), fresh(2)));
    answered(3, fresh(3));

    decidesNothing();
  }

  @Test
  void eachWriteIsFollowedByAHelloToAllAndAnswersBeforeItCountNoMore() {
    is(2, Founding.FRESH);
    answered(3, written(3, ALL));
    answered(1, written(1, ALL));
    assertThat(founder.state().founding()).isEqualTo(Founding.FRESH);
    assertThat(founder.answered(line(1, "to"), number(line(1, "to")), written(1, ALL))).isEmpty();

    done(founder.written());

    assertThat(acts).hasSize(2).allMatch(BootstrapEffect.Greet.class::isInstance);
    assertThat(founder.state().founding()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void whoHasNewsIsAskedAgain() {
    is(2, Founding.FRESH);
    answered(1, fresh(1));

    done(founder.heard(line(1, "from"), written(1, ALL)));

    assertThat(only(BootstrapEffect.Greet.class).link()).isEqualTo(line(1, "to"));
    done(founder.heard(line(1, "from"), written(1, ALL)));
    decidesNothing();
  }

  @Test
  void answerOfAConnectionThatIsGoneCountsNoMore() {
    is(1, Founding.FRESH);
    answered(2, fresh(2));

    done(founder.linkClosed(line(2, "to")));
    answered(3, fresh(3));

    decidesNothing();
  }

  @Test
  void completionIsToldOnceItIsDurable() {
    is(2, Founding.written(ALL));
    answered(1, complete(1, ALL));
    assertThat(founder.isComplete()).isFalse();

    done(founder.written());

    assertThat(acts.get(0)).isEqualTo(new BootstrapEffect.Completed(ALL));
    assertThat(founder.passes(complete(3, ALL))).isTrue();
    assertThat(founder.passes(written(3, ALL))).isFalse();
    assertThatThrownBy(() -> founder.written()).isInstanceOf(IllegalStateException.class);
  }

  // ---- a single initial member (identity 10)

  @Test
  void singleMemberIsCompleteAtOnceByBootstrap() {
    Membership alone = list(1);

    done(
        new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone, false, 0, 100)
            .start());

    assertThat(asked()).isEqualTo(Founding.complete(record(0)));
  }

  @Test
  void singleMemberThatMayHaveBeenThereBeforeListensForTwoElectionTimeouts() {
    Membership alone = list(1);
    founder = new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone, true, 5, 100);

    done(founder.start());
    assertThat(acts).containsExactly(new BootstrapEffect.WakeAt(205));
    done(founder.time(204));
    decidesNothing();
    done(founder.time(205));

    assertThat(asked()).isEqualTo(Founding.complete(record(0)));
  }

  @Test
  void oneOfSeveralDoesNotListenFirst() {
    founder = new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, LIST), LIST, true, 0, 100);
    done(founder.start());
    opened(2, 3);

    answered(2, fresh(2));
    answered(3, fresh(3));

    assertThat(asked()).isEqualTo(Founding.written(ALL));
  }

  @Test
  void singleMemberThatHearsOfItsGroupElsewhereStaysOut() {
    Membership alone = list(1);
    founder = new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone, true, 0, 100);
    done(founder.start());

    done(founder.heard(line(2, "from"), complete(2, record(4))));
    only(BootstrapEffect.StayOut.class);
    done(founder.time(300));

    decidesNothing();
  }

  // ---- message admission and status

  @Test
  void whoIsNotCompletePassesNoMessagesToWhoIs() {
    is(1, Founding.complete(ALL));

    done(founder.heard(line(2, "from"), fresh(2)));

    decidesNothing();
    assertThat(founder.passes(fresh(2))).isFalse();
  }

  @Test
  void completeOfTheSameFoundingPass() {
    is(1, Founding.complete(ALL));

    done(founder.heard(line(2, "from"), complete(2, ALL)));

    decidesNothing();
    assertThat(founder.passes(complete(2, ALL))).isTrue();
  }

  @Test
  void statusSaysForWhomItWaitsAndWhy() {
    is(1, Founding.FRESH);
    answered(2, fresh(2));

    assertThat(founder.status().text())
        .isEqualTo("bootstrap not complete: waiting for n2 (fresh), n3 (not met)");
    done(founder.linkClosed(line(2, "to")));
    assertThat(founder.status().text()).contains("n2 (fresh, not connected)");
  }

  @Test
  void listThatIsNotTheDirectorysIsRefused() {
    assertThatThrownBy(
            () ->
                new BootstrapProtocol(
                    id(1), state(1, 0, Founding.FRESH, list(4)), LIST, false, 0, 1))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
