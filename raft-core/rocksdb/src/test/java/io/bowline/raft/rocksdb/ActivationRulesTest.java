package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Scripts.applyAtFeatureLevel;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.runtime.date.Activation.Mode;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.BuiltInCommand;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Pins the bytes, rules and texts of feature level 5, on which all releases must agree.
class ActivationRulesTest {
  private static final FoundingId OLD = new FoundingId(1, 2);
  private static final FoundingId NEW = new FoundingId(3, 4);
  private static final long DATE = 1_000_000;

  private final RocksStateMachine<Command, Reply> state = Alarms.SERVICE.inMemory();

  private String apply(BuiltInCommand command) throws Exception {
    return applyAtFeatureLevel(state, 5, command.toCommand()).rejection().orElse("accepted");
  }

  private String activate(Mode mode, FoundingId id, long clockMillis) throws Exception {
    return apply(new Activation(mode, id, clockMillis).toCommand());
  }

  private Reply now() throws Exception {
    return applyAtFeatureLevel(state, 5, Alarms.NOW.command(true));
  }

  private static String hex(BuiltInCommand builtIn) {
    Command command = builtIn.toCommand();
    return HexFormat.of().formatHex((byte[]) command.request(command.type()));
  }

  @Test
  void commandsAndTheStoredIdKeepTheirBytes() throws Exception {
    String id = "00000000000000010000000000000002";
    assertThat(hex(GroupDate.correction(7))).isEqualTo("010000000000000007");
    assertThat(hex(GroupDate.correction(7, OLD, true))).isEqualTo("010000000000000007" + id + "01");
    assertThat(hex(new Activation(Mode.ACCEPT_CLOCK, OLD, 7).toCommand()))
        .isEqualTo("0302" + id + "0000000000000007");
    assertThat(hex(new Activation(Mode.CHECK_CLOCK, OLD, 7).toCommand())).startsWith("0301");
    assertThat(hex(new Activation(Mode.CLAIM, OLD, 0).toCommand())).startsWith("0300");

    activate(Mode.CLAIM, OLD, 0);

    var table = new Table<>("$activation", KeyCodec.utf8(), Codec.bytes());
    assertThat(state.<byte[]>inspect(view -> view.get(table, "").orElseThrow()))
        .asHexString()
        .isEqualTo(id);
  }

  @Test
  void anotherGroupChangesNothingUntilAnOperatorActivatesIt() throws Exception {
    activate(Mode.CLAIM, OLD, 0);
    applyAtFeatureLevel(state, 5, Alarms.SET.command(5L));
    long before = state.stateHash();

    assertThat(activate(Mode.CLAIM, NEW, 0)).isEqualTo("the state belongs to another bootstrap ID");
    assertThat(apply(GroupDate.correction(DATE, NEW, false))).isEqualTo(Activation.OTHER_GROUP);
    assertThat(state.stateHash()).isEqualTo(before);

    assertThat(activate(Mode.CHECK_CLOCK, NEW, DATE)).isEqualTo("accepted");
    assertThat(activate(Mode.CLAIM, NEW, 0)).isEqualTo("accepted");
    assertThat(apply(GroupDate.correction(DATE, NEW, false))).isEqualTo("accepted");
    assertThat(state.<Long>inspect(view -> view.scan(Alarms.HISTORY).count())).isOne();
  }

  @Test
  void soleVoterMayBeExactlyAMinuteBehind() throws Exception {
    apply(GroupDate.correction(DATE, OLD, true));
    assertThat(apply(GroupDate.correction(DATE - 60_000, OLD, true))).isEqualTo("accepted");
    assertThat(now().value(Alarms.NOW)).isEqualTo(DATE);

    assertThat(apply(GroupDate.correction(DATE - 60_001, OLD, true)))
        .isEqualTo("the clock is over a minute behind the stored date");
    assertThat(now().rejection()).isPresent();
    assertThat(activate(Mode.CHECK_CLOCK, OLD, DATE - 60_001))
        .isEqualTo(
            "the leader's clock shows 1970-01-01T00:15:39.999Z, which is over a minute behind the"
                + " stored date, 1970-01-01T00:16:40Z");
    assertThat(activate(Mode.CHECK_CLOCK, OLD, DATE - 60_000)).isEqualTo("accepted");

    assertThat(apply(GroupDate.correction(0, OLD, false))).isEqualTo("accepted");
    assertThat(now().value(Alarms.NOW)).isZero();
  }

  @Test
  void acceptingAClockKeepsADateOfTheCurrentTerm() throws Exception {
    apply(GroupDate.correction(DATE, OLD, false));

    activate(Mode.ACCEPT_CLOCK, OLD, 0);

    assertThat(now().value(Alarms.NOW)).isEqualTo(DATE);
  }

  @Test
  void reasonForAMissingDateNamesTheActivationOnlyFromLevelFive() throws Exception {
    assertThat(applyAtFeatureLevel(state, 4, Alarms.NOW.command(true)).rejection())
        .contains(
            "the date is unknown, because no majority of the voters' clocks has agreed since the"
                + " last election. Run bowline doctor, and check that the service calls"
                + " usingDates()");
    assertThat(now().rejection())
        .contains(
            "the date is unknown, because the group waits for bowline admin activate, or its clocks"
                + " are in doubt. Run bowline doctor, and check that the service calls"
                + " usingDates()");
  }

  @Test
  void onlyTheLibrarysOwnReasonsAreTemporary() {
    for (String reason :
        List.of(GroupDate.NOT_AGREED, GroupDate.UNKNOWN, GroupDate.LEVEL_TOO_LOW)) {
      assertThat(Refusal.ofRejection(reason)).isEqualTo(new Refusal.Unconfirmed(reason));
    }
    assertThat(Refusal.ofRejection("the date is unknown, because the form lacks it"))
        .isInstanceOf(Refusal.Invalid.class);
  }
}
