package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.FailureTracker.Failure;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class FailureTrackerTest {
  private long now = 5;
  private final FailureTracker tracker = new FailureTracker(() -> now);

  @Test
  void keepsTheFirstTimeAndTheLastErrorUntilCleared() {
    tracker.record(Work.SNAPSHOT, "first");
    now = 9;
    tracker.record(Work.SNAPSHOT, "second");
    assertThat(tracker.current()).containsExactly(new Failure(Work.SNAPSHOT, "", 5, 2, "second"));

    tracker.clear(Work.SNAPSHOT);
    tracker.record(Work.SNAPSHOT, "third");
    assertThat(tracker.current()).containsExactly(new Failure(Work.SNAPSHOT, "", 9, 1, "third"));
  }

  @Test
  void successClearsOnlyItsOwnWorkAndSubject() {
    tracker.record(Work.SNAPSHOT, "n2", "failed");
    tracker.record(Work.SNAPSHOT_SEND, "n2", "failed");
    tracker.record(Work.SNAPSHOT_SEND, "n3", "failed");

    tracker.clear(Work.SNAPSHOT_SEND, "n2");

    assertThat(tracker.current())
        .extracting(Failure::name)
        .containsExactly("snapshot n2", "snapshot_send n3");
  }

  @Test
  void countIsCorrectedIfItChangesWhileItIsPublished() {
    List<Integer> counts = new ArrayList<>();
    tracker.onCountChanged(count -> {
      tracker.clear(Work.SNAPSHOT);
      counts.add(count);
    });

    tracker.record(Work.SNAPSHOT, "failed");

    assertThat(counts).endsWith(1, 0);
  }

  @Test
  void boundsTheNumberAndLengthOfErrors() {
    for (int i = 0; i < 100; i++) {
      tracker.record(Work.SNAPSHOT, "n" + i, "x".repeat(5_000));
    }

    assertThat(tracker.current()).hasSize(64).allMatch(one -> one.lastError().length() < 1_010);
  }

  @Test
  void describesEachCauseOnce() {
    Exception wrapper = new IllegalStateException(new IOException("no space"));

    assertThat(FailureTracker.describe(new IOException("cannot write", wrapper)))
        .isEqualTo("java.io.IOException: cannot write; caused by " + wrapper);
  }

  @Test
  void namesAnExceptionWhoseMessageThrows() {
    Exception broken =
        new IOException() {
          @Override
          public String getMessage() {
            throw new IllegalStateException("thrown by a test");
          }
        };

    assertThat(FailureTracker.describe(broken)).isEqualTo(broken.getClass().getName());
  }

  @Test
  void everyKindOfWorkIsDocumented() throws IOException {
    String page = Files.readString(Path.of("../../docs/operations/health.md"));

    for (Work work : Work.values()) {
      assertThat(page).containsPattern("[|,] `" + work.name().toLowerCase(Locale.ROOT) + "[` ]");
    }
  }
}
