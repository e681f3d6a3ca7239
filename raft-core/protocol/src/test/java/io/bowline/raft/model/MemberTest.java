package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class MemberTest {
  private static final NodeId N1 = NodeId.of("n1");

  @Test
  void longestAddressSurvivesEncoding() {
    Membership membership = Membership.of(Member.voter(N1, "a".repeat(65_535)));

    assertThat(Membership.decode(ByteBuffer.wrap(membership.encode()))).isEqualTo(membership);
  }

  @Test
  void rejectsAddressThatCannotBeEncoded() {
    assertThatThrownBy(() -> Member.voter(N1, "é".repeat(32_768)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("address of 'n1' has 65536 bytes");
  }
}
