package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.examples.recipes.MetadataApi.Listing;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ChangeStreamCheckerTest {
  private static final Put PUT = new Put("leases/a", "v1", 1_000L, null);
  private static final Version CHANGE = new Version(1, "leases/a", "v1");
  private static final Version EXPIRY = new Version(2, "leases/a", null);

  private long nowNanos;
  private final ChangeStreamChecker checker = new ChangeStreamChecker(() -> nowNanos, _ -> {});

  @BeforeEach
  void submit() {
    checker.onSubmit(PUT);
  }

  private static Outcome<Result> reply(Status status, long revision) {
    return new Outcome.Committed<>(new FoundingId(1, 1), 1, new Result(status, revision));
  }

  @Test
  void putWithUnknownOutcomeMayApplyOnlyOnce() {
    checker.onOutcome(PUT, new Outcome.Unknown<>("timeout"));
    checker.onChange(CHANGE);

    assertThatThrownBy(() -> checker.onChange(new Version(2, "leases/a", "v1")))
        .hasMessageContaining("repeats a put");
  }

  @Test
  void acknowledgedPutMustAppearAtItsRevision() {
    checker.onOutcome(PUT, reply(Status.OK, 1));
    checker.onSubmit(new Put("b", "v2"));

    assertThatThrownBy(() -> checker.onChange(new Version(1, "b", "v2")))
        .hasMessageContaining("is lost");
  }

  @Test
  void conflictingPutMustNotApply() {
    checker.onChange(CHANGE);

    assertThatThrownBy(() -> checker.onOutcome(PUT, reply(Status.CONFLICT, 1)))
        .hasMessageContaining("took effect");
  }

  @Test
  void timerMustNotFireEarly() {
    checker.onChange(CHANGE);
    nowNanos = 999_999_999;

    assertThatThrownBy(() -> checker.onChange(EXPIRY)).hasMessageContaining("early");
  }

  @Test
  void timerMustFireOnlyOnce() {
    checker.onChange(CHANGE);
    nowNanos = 1_000_000_000;
    checker.onChange(EXPIRY);

    assertThatThrownBy(() -> checker.onChange(new Version(3, "leases/a", null)))
        .hasMessageContaining("has no TTL");
  }

  @Test
  void timerMustFireEventually() {
    checker.onChange(CHANGE);
    nowNanos = ChangeStreamChecker.MAX_TIMER_DELAY.plusSeconds(1).toNanos();

    assertThatThrownBy(checker::requireNoOverdueTimer).hasMessageContaining("overdue");
  }

  @Test
  void watchesMustNotSkipAChange() {
    assertThatThrownBy(() -> checker.onChange(EXPIRY)).hasMessageContaining("follows revision 0");
    checker.onChange(CHANGE);
    assertThatThrownBy(() -> checker.onDirectoryChange(EXPIRY))
        .hasMessageContaining("a directory's watch got");
  }

  @Test
  void listingMustMatchTheChanges() {
    checker.onListing(new Listing(List.of(), 1));

    assertThatThrownBy(() -> checker.onChange(CHANGE)).hasMessageStartingWith("state:");
  }
}
