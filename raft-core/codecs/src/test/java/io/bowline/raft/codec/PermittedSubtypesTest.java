package io.bowline.raft.codec;

import static io.bowline.raft.codec.JsonTypeCheckerTest.problems;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.core.type.TypeReference;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import java.io.ByteArrayInputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests sealed types whose `@JsonSubTypes` omits a permitted subtype.
class PermittedSubtypesTest {
  private static final String UNKNOWN_ID = "Could not resolve type id";

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(value = Sent.class, name = "sent"))
  sealed interface Parcel {}

  record Sent(String to) implements Parcel {}

  record Lost(String near) implements Parcel {}

  sealed interface Returned extends Parcel {}

  @JsonTypeName("refused")
  record Refused(String by) implements Returned {}

  static Stream<Parcel> omittedParcels() {
    return Stream.of(new Lost("Oslo"), new Refused("ada"));
  }

  @ParameterizedTest
  @MethodSource("omittedParcels")
  void omittedSubtypeDecodesFromATableAndAReply(Parcel parcel) {
    for (var codec :
        List.of(
            JacksonCodec.stableUnchecked(Parcel.class), JacksonCodec.ofUnchecked(Parcel.class))) {
      assertThat(copy(Codec.withStorageFallback(codec), parcel)).isEqualTo(parcel);
      assertThat(copy(CommandType.of("track", codec, codec).replies(), parcel)).isEqualTo(parcel);
      assertThat(copy(codec.withLenientReplies().forReplies(), parcel)).isEqualTo(parcel);
    }
  }

  @Test
  void requestsAndSnapshotsStillRefuseItAfterATableHasReadIt() {
    JacksonCodec<Parcel> codec = JacksonCodec.stableUnchecked(Parcel.class);
    Parcel lost = new Lost("Oslo");
    copy(codec.forStorage(), lost);

    assertThatThrownBy(() -> copy(CommandType.of("track", codec, codec).requests(), lost))
        .hasMessageContaining(UNKNOWN_ID);
    assertThatThrownBy(() -> codec.read(new ByteArrayInputStream(codec.encode(lost))))
        .hasMessageContaining(UNKNOWN_ID);
    assertThat(codec.forStorage().encode(lost))
        .asString(UTF_8)
        .isEqualTo("{\"@type\":\"PermittedSubtypesTest$Lost\",\"near\":\"Oslo\"}");
  }

  @Test
  void rowWrittenBeforeItsSubtypeWasListedWithANameStillDecodes() {
    var row = UTF_8.encode("{\"@type\":\"PermittedSubtypesTest$Sent\",\"to\":\"ada\"}");

    assertThat(JacksonCodec.stableUnchecked(Parcel.class).forStorage().decode(row))
        .isEqualTo(new Sent("ada"));
  }

  sealed interface Result<T> {}

  record Found<T>(T value) implements Result<T> {}

  record Search(@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) List<Result<BigDecimal>> prices) {}

  @Test
  void omittedSubtypeOfAnAnnotatedFieldKeepsItsTypeArgument() {
    Search search = new Search(List.of(new Found<>(new BigDecimal("19.90"))));

    assertThat(copy(JacksonCodec.stableUnchecked(Search.class).forStorage(), search))
        .isEqualTo(search);
    assertThat(copy(JacksonCodec.stable(Search.class), search)).isEqualTo(search);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Debit.class))
  sealed interface Entry {}

  @JsonTypeName("debit")
  record Debit(long cents) implements Entry {}

  @JsonTypeName("debit")
  record Credit(long cents) implements Entry {}

  @JsonTypeName("fee")
  record Fee(long cents) implements Entry {}

  @JsonTypeName("fee")
  record Refund(long cents) implements Entry {}

  @Test
  void listedSubtypeKeepsItsIdAndAnAmbiguousIdIsRefused() {
    Codec<Entry> stored = JacksonCodec.ofUnchecked(Entry.class).forStorage();

    assertThat(copy(stored, new Debit(1))).isEqualTo(new Debit(1));
    assertThatThrownBy(() -> copy(stored, new Fee(1))).hasMessageContaining(UNKNOWN_ID);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Plain.class)
  sealed interface Font {}

  record Plain(int size) implements Font {}

  record Bold(int size) implements Font {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
  @JsonSubTypes(@JsonSubTypes.Type(Square.class))
  sealed interface Shape {}

  record Square(int side) implements Shape {}

  record Cube(int side) implements Shape {}

  @Test
  void defaultAndDeducedTypesDecodeAsInARequestOnlyIfUnchecked() {
    assertThat(copy(JacksonCodec.stableUnchecked(Font.class).forStorage(), new Bold(9)))
        .isEqualTo(new Plain(9));
    assertThat(copy(JacksonCodec.stableUnchecked(Shape.class).forStorage(), new Cube(2)))
        .isEqualTo(new Square(2));
    assertThat(copy(JacksonCodec.stable(Font.class), new Bold(9))).isEqualTo(new Bold(9));
    assertThat(problems(() -> JacksonCodec.stable(Shape.class)))
        .anySatisfy(it -> assertThat(it).contains("$Cube", "@JsonSubTypes omits"));
  }

  record Shipment(List<Parcel> parcels) {}

  @Test
  void checkedCodecReadsOmittedSubtypesButNoSecondNameOfAListedOne() {
    Shipment shipment = new Shipment(List.of(new Sent("ada"), new Lost("Oslo"), new Refused("bo")));
    var request = UTF_8.encode("{\"@type\":\"PermittedSubtypesTest$Sent\",\"to\":\"ada\"}");

    assertThat(copy(JacksonCodec.stable(Shipment.class), shipment)).isEqualTo(shipment);
    assertThatThrownBy(() -> JacksonCodec.stable(Parcel.class).decode(request))
        .hasMessageContaining(UNKNOWN_ID);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
  sealed interface Note {}

  record Memo(String text) implements Note {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Letter.class))
  sealed interface Mail {}

  record Letter(Note note) implements Mail {}

  @Test
  void completeListsAndClassIdsAreAccepted() {
    Mail mail = new Letter(new Memo("hello"));

    assertThat(copy(JacksonCodec.stable(Mail.class), mail)).isEqualTo(mail);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  sealed interface Label {}

  record Sticker(Object text) implements Label {}

  @Test
  void fieldsOfAnOmittedSubtypeAreCheckedToo() {
    assertThat(problems(() -> JacksonCodec.stable(new TypeReference<List<Label>>() {})))
        .anySatisfy(it -> assertThat(it).contains("Sticker.text", "no exact type"));
  }

  private static <T> T copy(Codec<T> codec, T value) {
    return codec.decode(ByteBuffer.wrap(codec.encode(value)).asReadOnlyBuffer());
  }
}
