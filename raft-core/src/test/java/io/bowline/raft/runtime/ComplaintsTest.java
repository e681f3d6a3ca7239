package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A peer that is refused comes again every few seconds, and is in the log once. */
class ComplaintsTest {
  private static final NodeId N2 = NodeId.of("n2");

  @Test
  void twoReasonsThatComeInTurnAreNewsOnce() {
    Complaints complaints = new Complaints();

    assertThat(
            Stream.of("mine", "theirs", "mine", "mine", "theirs", "third")
                .filter(what -> complaints.isNews(N2, what)))
        .containsExactly("mine", "theirs", "third");
    assertThat(complaints.of(N2)).isEqualTo("third");

    complaints.forget(N2);
    assertThat(complaints.isNews(N2, "third")).isTrue();
  }
}
