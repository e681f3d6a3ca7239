package io.bowline.raft.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WordFormTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId N1 = NodeId.of("n1");
  private static final HostWord.Move MOVE = new HostWord.Move(GROUP, 3, N1, NodeId.of("n2"));
  private static final HostWord.Nonce NONCE = new HostWord.Nonce(3, 4);
  private static final HostWord GUARDED =
      new HostWord.Guarded(2, NONCE, new Incarnation(5, 6), new HostWord.Make(1, GROUP, null));
  private static final HostWord CHALLENGE = new HostWord.Challenge(1, NONCE, null);
  private static final List<HostWord> ALL =
      List.of(
          new HostWord.Roll(1, -2, 3),
          new HostWord.RollAnswer(1, 2, false, List.of(4L, -5L)),
          new HostWord.Leads(true, List.of(new Led(GROUP, N1, 2, 70, List.of(MOVE.to())))),
          MOVE,
          new HostWord.Moved(MOVE, 4),
          new HostWord.Make(1, GROUP, null),
          new HostWord.Make(1, GROUP, Membership.of(Member.voter(N1, "h:1"))),
          new HostWord.Destroy(2, GROUP, new FoundingId(5, 6)),
          GUARDED,
          new HostWord.Guarded(0, null, null, new HostWord.Destroy(2, GROUP, new FoundingId(5, 6))),
          CHALLENGE,
          new HostWord.Answer(2, "no"));

  private static byte[] bytes(HostWord word) {
    ByteBuffer view = WordForm.encode(word).view();
    byte[] bytes = new byte[view.remaining()];
    view.get(bytes);
    return bytes;
  }

  @Test
  void eachKindComesBackAsItWas() {
    assertThat(ALL.stream().map(Object::getClass).distinct())
        .hasSameSizeAs(
            Stream.of(HostWord.class, HostWord.Request.class)
                .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                .filter(Class::isRecord)
                .toList());
    ALL.forEach(word -> assertThat(WordForm.decode(WordForm.encode(word))).isEqualTo(word));
  }

  @Test
  void theBytesAreThoseOfTheDesign() {
    assertThat(HexFormat.of().formatHex(bytes(MOVE)))
        .isEqualTo("04" + "000167" + "0000000000000003" + "00026e31" + "00026e32");
  }

  @Test
  void guardedRequestAndChallengeKeepTheirEncoding() {
    String nonce = "0000000000000003" + "0000000000000004";
    String incarnation = "0000000000000005" + "0000000000000006";
    String join = "06" + "0000000000000001" + "000167";
    assertThat(HexFormat.of().formatHex(bytes(GUARDED)))
        .isEqualTo("09" + "0000000000000002" + "01" + nonce + "01" + incarnation + join);
    assertThat(HexFormat.of().formatHex(bytes(CHALLENGE)))
        .isEqualTo("0a" + "0000000000000001" + nonce + "00");
  }

  @Test
  void noBytesMakeItThrow() {
    Random random = new Random(1);
    for (int i = 0; i < 50_000; i++) {
      byte[] bytes = bytes(ALL.get(i % ALL.size()));
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      Payload bent =
          Payload.of(bytes, 0, random.nextBoolean() ? bytes.length : random.nextInt(bytes.length));
      assertThatCode(() -> WordForm.decode(bent)).doesNotThrowAnyException();
    }
  }
}
