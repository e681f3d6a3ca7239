package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutcomeTest {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);
  private static final Refusal REFUSAL = new Refusal.Invalid("too long");
  private static final NodeId LEADER = NodeId.of("n2");

  private final Outcome<String> committed = new Outcome.Committed<>(BOOTSTRAP_ID, 7, "abc");
  private final Outcome<String> refused = new Outcome.NotCommitted<>(REFUSAL, LEADER);
  private final Outcome<String> unknown = new Outcome.Unknown<>("no reply");
  private final List<Outcome<String>> all = List.of(committed, refused, unknown);

  @Test
  void exceptionDistinguishesARefusalFromAnUnknownOutcome() {
    OutcomeException definite = assertThrows(OutcomeException.class, refused::orElseThrow);
    OutcomeException uncertain = assertThrows(OutcomeException.class, unknown::orElseThrow);

    assertThat(definite).hasMessageContainingAll("too long", "n2");
    assertThat(definite.mayHaveBeenApplied()).isFalse();
    assertThat(definite.refusal()).contains(REFUSAL);
    assertThat(uncertain).hasMessageContaining("no reply");
    assertThat(uncertain.mayHaveBeenApplied()).isTrue();
    assertThat(uncertain.refusal()).isEmpty();
    assertThatThrownBy(() -> unknown.orElseThrow(outcome -> new IOException(outcome.toString())))
        .isInstanceOf(IOException.class);
  }

  @Test
  void mapChangesOnlyTheReply() {
    assertThat(all.stream().map(outcome -> outcome.map(String::length)))
        .containsExactly(
            new Outcome.Committed<>(BOOTSTRAP_ID, 7, 3),
            new Outcome.NotCommitted<>(REFUSAL, LEADER),
            new Outcome.Unknown<>("no reply"));
  }

  @Test
  void onlyACommittedOutcomeYieldsAReply() {
    List<String> replies = new ArrayList<>();
    all.forEach(outcome -> outcome.ifCommitted(replies::add));

    assertThat(replies).containsExactly("abc");
    assertThat(committed.orElseThrow()).isEqualTo("abc");
    assertThat(all.stream().map(Outcome::hasReply)).containsExactly(true, false, false);
    assertThat(all.stream().map(outcome -> outcome.orElse("-"))).containsExactly("abc", "-", "-");
  }

  @Test
  void foldCallsTheFunctionOfEachCase() {
    assertThat(all.stream().map(outcome -> outcome.<Object>fold(r -> r, r -> r, r -> "?" + r)))
        .containsExactly("abc", REFUSAL, "?no reply");
  }
}
