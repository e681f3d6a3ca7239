package io.bowline.raft.codec;

import static io.bowline.raft.codec.SnapshotRoundTripProperties.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.StringValue;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.logging.SnapshotCheckReport;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SnapshotCheckerTest {
  private static final int MIB = 1 << 20;
  private static final SnapshotChecker.Check EQUAL = (_, _) -> null;
  private static final JacksonCodec<List<Object>> UNTYPED =
      JacksonCodec.of(new TypeReference<>() {}, new ObjectMapper());

  record Point(int x) {}

  /// Can be compared only after the application's restore has set the owner.
  static class Item {
    public int number;
    private String owner;

    @Override
    public boolean equals(Object other) {
      return other instanceof Item item && number == item.number && item.owner.equals(owner);
    }

    @Override
    public int hashCode() {
      return number;
    }
  }

  @Test
  void differenceFailsTheSnapshot() throws Exception {
    assertThatThrownBy(() -> write(UNTYPED.snapshotOf(List.of(5L))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("would not restore the state: state[0] is a java.lang.Long");
    assertThat(resultOf(UNTYPED.snapshotOf(List.of(5)))).isEqualTo("passed");
  }

  @Test
  void uncheckedCodecKeepsASnapshotThatDiffers() throws Exception {
    TypeReference<List<Object>> type = new TypeReference<>() {};
    for (var codec : List.of(JacksonCodec.ofUnchecked(type), JacksonCodec.stableUnchecked(type))) {
      assertThat(write(codec.withStableDecoding().omittingNulls().snapshotOf(List.of(5L))))
          .hasContent("[5]");
    }
  }

  @Test
  void unreadableSnapshotFailsEvenIfTheCodecIsUnchecked() {
    JacksonCodec<Map<Point, Long>> codec = JacksonCodec.ofUnchecked(new TypeReference<>() {});

    assertThatThrownBy(() -> write(codec.snapshotOf(Map.of(new Point(1), 1L))))
        .hasMessageContaining("cannot be read back");
  }

  @Test
  void comparisonThatThrowsCountsAsADifference() throws Exception {
    Item item = new Item() {};
    item.owner = "ada";

    assertThatThrownBy(
            () -> write(JacksonCodec.of(Item.class, new ObjectMapper()).snapshotOf(item)))
        .hasMessageContaining("NullPointerException");
  }

  @Test
  void comparisonSurvivesLaterOptions() {
    JacksonCodec<List<Object>> codec = UNTYPED.withStableDecoding().omittingNulls();

    assertThatThrownBy(() -> write(codec.snapshotOf(List.of(5L)))).isInstanceOf(IOException.class);
  }

  @Test
  void protobufDifferenceFailsTheSnapshot() throws Exception {
    ProtobufCodec<StringValue> codec = ProtobufCodec.of(StringValue.parser());
    StringValue unpairedSurrogate = StringValue.of("\uD800");

    assertThatThrownBy(() -> write(codec.snapshotOf(unpairedSurrogate)))
        .hasMessageContaining("would not restore");
  }

  @Test
  void largeSnapshotIsCheckedToo() {
    StateSnapshot large = new SnapshotChecker().checking(zeros(17 * MIB), (_, _) -> "differs");

    assertThatThrownBy(() -> resultOf(large)).hasMessage("differs");
  }

  @Test
  void checkThatExhaustedTheHeapIsNotRepeated() throws Exception {
    SnapshotChecker checker = new SnapshotChecker();
    AtomicInteger attempts = new AtomicInteger();
    SnapshotChecker.Check exhausting =
        (_, _) -> {
          attempts.incrementAndGet();
          throw new OutOfMemoryError();
        };

    for (int i = 0; i < 2; i++) {
      assertThat(resultOf(checker.checking(zeros(4 * MIB), exhausting))).contains("-Xmx");
    }
    assertThat(attempts).hasValue(1);
    assertThat(resultOf(checker.checking(zeros(2 * MIB), EQUAL))).isEqualTo("passed");
  }

  @Test
  void laterPartOfASnapshotDoesNotHideAnUncheckedPart() throws Exception {
    StateSnapshot twoParts =
        out -> {
          new SnapshotChecker()
              .checking(
                  zeros(1),
                  (_, _) -> {
                    throw new OutOfMemoryError();
                  })
              .writeTo(out);
          UNTYPED.snapshotOf(List.of(5)).writeTo(out);
        };

    assertThat(resultOf(twoParts)).contains("-Xmx");
  }

  private static StateSnapshot zeros(int bytes) {
    return out -> out.write(new byte[bytes]);
  }

  /// Returns what the node would learn from writing the snapshot: nothing if it is unchecked.
  private static String resultOf(StateSnapshot snapshot) throws Exception {
    List<String> results = new ArrayList<>();
    SnapshotCheckReport report = SnapshotCheckReport.begin();
    try {
      snapshot.writeTo(OutputStream.nullOutputStream());
    } finally {
      report.end(() -> results.add("passed"), results::add);
    }
    return String.join(",", results);
  }
}
