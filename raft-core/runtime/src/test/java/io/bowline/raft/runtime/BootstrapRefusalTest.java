package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Refusal;
import java.util.List;
import org.junit.jupiter.api.Test;

class BootstrapRefusalTest {
  @Test
  void refusalDoesNotClaimThatBootstrapIsComplete() {
    FoundingStatus complete =
        new FoundingStatus(Founding.State.COMPLETE, new FoundingId(1, 2), List.of(), null);

    assertThat(NodeLifecycle.notBootstrapped(complete))
        .isEqualTo(new Refusal.NotFounded("the node is still starting"));
  }
}
