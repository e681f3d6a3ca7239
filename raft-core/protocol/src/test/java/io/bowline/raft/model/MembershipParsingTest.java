package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MembershipParsingTest {
  @ParameterizedTest
  @ValueSource(strings = {"a=h:1,b=[::1]:2", " b = [::1]:2 , a=h:1,\r\n"})
  void parsesVotersRegardlessOfSpacesAndOrder(String text) {
    assertThat(Membership.parse(text))
        .isEqualTo(
            Membership.of(
                Member.voter(NodeId.of("a"), "h:1"), Member.voter(NodeId.of("b"), "[::1]:2")));
  }

  @Test
  void errorNamesTheMalformedMember() {
    assertThatThrownBy(() -> Membership.parse("a=h:1,h:2"))
        .hasMessageContainingAll("'h:2'", "ID=HOST:PORT");
  }

  @Test
  void addressOfAnUnknownNodeListsTheMembers() {
    Membership members = Membership.parse("a=h:1");

    assertThat(members.address(NodeId.of("a"))).isEqualTo("h:1");
    assertThatThrownBy(() -> members.address(NodeId.of("b"))).hasMessageContainingAll("'b'", "[a]");
  }
}
