package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.FoundingId;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class PinnedGroupIdentityTest {
  private static final FoundingId OWN = new FoundingId(1, 1);
  private static final FoundingId OTHER = new FoundingId(2, 2);

  private final AtomicReference<FoundingId> nodesId = new AtomicReference<>();
  private final PinnedGroupIdentity identity = new PinnedGroupIdentity(nodesId::get);

  @Test
  void expectsTheIdThatItsNodeGetsAfterTheClientOpened() {
    assertThat(identity.verify(OTHER)).isNull();

    nodesId.set(OWN);

    assertThat(identity.sibling().tryPin(OTHER)).isFalse();
    assertThat(identity.tryPin(OWN)).isTrue();
  }

  @Test
  void acceptsNoGroupOnceItsNodeJoinsAnotherThanThePinnedOne() {
    assertThat(identity.tryPin(OTHER)).isTrue();

    nodesId.set(OWN);

    assertThat(identity.verify(OTHER)).isNotNull();
    assertThat(identity.verify(OWN)).isNotNull();
  }
}
