package io.bowline.raft.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LenientRepliesTest {
  record OldRow(String seat) {}

  record OldPage(List<OldRow> rows) {}

  record NewRow(String seat, String note) {}

  record NewPage(List<NewRow> rows) {}

  private static final Codec<OldPage> OLD = JacksonCodec.stable(OldPage.class).withLenientReplies();
  private static final Codec<NewPage> NEW = JacksonCodec.stable(NewPage.class);
  private static final NewPage SENT = new NewPage(List.of(new NewRow("7a", "window")));
  private static final OldPage KNOWN = new OldPage(List.of(new OldRow("7a")));

  private static <S, R> R transfer(S value, Codec<S> sender, Codec<R> receiver) {
    return receiver.decode(ByteBuffer.wrap(sender.encode(value)));
  }

  private static <T> CommandType<T, T> command(Codec<T> codec) {
    return CommandType.of("put", codec, codec);
  }

  private static <T> Codec<Optional<T>> optionalReplies(Codec<T> codec) {
    return QueryType.of("get", Codec.utf8(), Codec.optional(codec)).replies();
  }

  @Test
  void callerSkipsANewFieldInAReply() {
    Codec<OldPage> fromNode = Codec.withReplyFallback(Codec.withStorageFallback(OLD));

    assertThat(transfer(SENT, command(NEW).replies(), command(OLD).replies())).isEqualTo(KNOWN);
    assertThat(transfer(Optional.of(SENT), optionalReplies(NEW), optionalReplies(OLD)))
        .hasValue(KNOWN);
    assertThat(transfer(SENT, NEW, fromNode)).isEqualTo(KNOWN);
  }

  @Test
  void sameCodecStaysStrictForRequestsAndTables() {
    assertThatThrownBy(() -> transfer(SENT, command(NEW).requests(), command(OLD).requests()))
        .hasMessageContaining("note");
    assertThatThrownBy(() -> transfer(SENT, NEW, Codec.withStorageFallback(OLD)))
        .hasMessageContaining("note");
    assertThatThrownBy(() ->
            transfer(
                Optional.of(SENT),
                Codec.optional(NEW),
                Codec.withStorageFallback(Codec.optional(OLD))))
        .hasMessageContaining("note");
  }

  @Test
  void repliesAreStrictWithoutTheOption() {
    Codec<OldPage> strict = command(JacksonCodec.stable(OldPage.class)).replies();

    assertThatThrownBy(() -> transfer(SENT, command(NEW).replies(), strict))
        .hasMessageContaining("note");
  }
}
