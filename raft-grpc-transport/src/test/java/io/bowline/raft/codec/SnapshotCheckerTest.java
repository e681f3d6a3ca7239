package io.bowline.raft.codec;

import static io.bowline.raft.codec.SnapshotRoundTripProperties.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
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
  private static final SnapshotChecker.Check EQUAL = (written, reserve) -> null;
  private static final JacksonCodec<List<Object>> UNTYPED =
      JacksonCodec.of(new TypeReference<>() {});

  record Point(int x) {}

  /** Can be compared only after the application's restore has set the owner. */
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
  void differenceIsReportedAndTheSnapshotIsKept() throws Exception {
    assertThat(write(UNTYPED.snapshotOf(List.of(5L)))).hasContent("[5]");
    assertThat(resultOf(UNTYPED.snapshotOf(List.of(5L))))
        .contains("would not restore the state: state[0] is a java.lang.Long");
    assertThat(resultOf(UNTYPED.snapshotOf(List.of(5)))).isEqualTo("passed");
  }

  @Test
  void unreadableSnapshotFailsByDefault() {
    JacksonCodec<Map<Point, Long>> codec = JacksonCodec.of(new TypeReference<>() {});

    assertThatThrownBy(() -> write(codec.snapshotOf(Map.of(new Point(1), 1L))))
        .hasMessageContaining("cannot be read back");
  }

  @Test
  void comparisonThatThrowsCountsAsADifference() throws Exception {
    Item item = new Item() {};
    item.owner = "ada";

    assertThat(resultOf(JacksonCodec.of(Item.class).snapshotOf(item)))
        .contains("NullPointerException");
  }

  @Test
  void strictCheckingSurvivesLaterOptions() {
    JacksonCodec<List<Object>> codec =
        UNTYPED.withStrictSnapshots().withStableDecoding().omittingNulls();

    assertThatThrownBy(() -> write(codec.snapshotOf(List.of(5L)))).isInstanceOf(IOException.class);
  }

  @Test
  void protobufDifferenceFailsOnlyAStrictSnapshot() throws Exception {
    ProtobufCodec<StringValue> codec = ProtobufCodec.of(StringValue.parser());
    StringValue unpairedSurrogate = StringValue.of("\uD800");

    assertThat(resultOf(codec.snapshotOf(unpairedSurrogate))).contains("would not restore");
    assertThatThrownBy(() -> write(codec.withStrictSnapshots().snapshotOf(unpairedSurrogate)))
        .hasMessageContaining("would not restore");
  }

  @Test
  void onlyStrictCheckingReadsLargeSnapshotsBack() throws Exception {
    SnapshotChecker lenient = new SnapshotChecker(false);
    SnapshotChecker strict = new SnapshotChecker(true);

    assertThat(resultOf(lenient.checking(zeros(16 * MIB), EQUAL))).isEqualTo("passed");
    assertThat(resultOf(lenient.checking(zeros(16 * MIB + 1), EQUAL))).isEmpty();
    assertThat(resultOf(strict.checking(zeros(16 * MIB + 1), EQUAL))).isEqualTo("passed");
  }

  @Test
  void checkThatExhaustedTheHeapIsNotRepeated() throws Exception {
    SnapshotChecker checker = new SnapshotChecker(true);
    AtomicInteger attempts = new AtomicInteger();
    SnapshotChecker.Check exhausting =
        (written, reserve) -> {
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
  void laterPartOfASnapshotDoesNotHideADifference() throws Exception {
    StateSnapshot twoParts =
        out -> {
          UNTYPED.snapshotOf(List.of(5L)).writeTo(out);
          UNTYPED.snapshotOf(List.of(5)).writeTo(out);
        };

    assertThat(resultOf(twoParts)).contains("would not restore");
  }

  private static StateSnapshot zeros(int bytes) {
    return out -> out.write(new byte[bytes]);
  }

  /** Returns what the node would learn from writing the snapshot: nothing if it is unchecked. */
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
