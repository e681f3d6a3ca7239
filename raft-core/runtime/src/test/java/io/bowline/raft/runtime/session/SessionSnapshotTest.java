package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that truncated or out-of-range session data in a snapshot is rejected.
class SessionSnapshotTest {
  /// Encodes a session that declares `count` replies, followed by one three-byte reply.
  private static byte[] session(long lowestWanted, int count, long sequence, int length) {
    ByteBuffer out = ByteBuffer.allocate(44 + 20 + 3).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(7).putLong(1).putLong(2).putLong(100).putLong(lowestWanted).putInt(count);
    return out.putLong(sequence).putLong(9).putInt(length).array();
  }

  private static List<SessionSnapshot.Reply> read(byte[] bytes) throws IOException {
    List<SessionSnapshot.Reply> all = new ArrayList<>();
    SessionSnapshot.read(
        new ByteArrayInputStream(bytes), (_, _, _, _, replies) -> all.addAll(replies));
    return all;
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "5, 5", "5, 1048580"})
  void acceptsCachedReplyWhoseSequenceNumberIsWithinTheLargestAllowedRange(
      long lowestWanted, long sequence) throws IOException {
    assertThat(read(session(lowestWanted, 1, sequence, 3)))
        .extracting(SessionSnapshot.Reply::sequence)
        .containsExactly(sequence);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 1, 1, 3, invalid header",
    "1, -1, 1, 3, invalid header",
    "1, 1048577, 1, 3, invalid header",
    "1, 1048576, 1, 3, truncated",
    "5, 1, 4, 3, reply 4",
    "5, 1, 1048581, 3, reply 1048581",
    "1, 1, 1, -2, reply 1",
    "1, 1, 1, 1073741825, reply 1",
    "1, 1, 1, 1073741824, truncated"
  })
  void rejectsOutOfRangeFields(
      long lowestWanted, int count, long sequence, int length, String why) {
    assertThatThrownBy(() -> read(session(lowestWanted, count, sequence, length)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(why);
  }

  @Test
  void rejectsTruncationAtAnyByte() {
    byte[] intact = session(1, 1, 1, 3);
    for (int length = 1; length < intact.length; length++) {
      byte[] cut = Arrays.copyOf(intact, length);
      assertThatThrownBy(() -> read(cut)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void unencodableReplyMarkerRoundTrips() throws IOException {
    byte[] bytes = Arrays.copyOf(session(1, 1, 1, -1), 64);
    ByteArrayOutputStream again = new ByteArrayOutputStream();

    SessionTable.restore(GroupSettings.defaults(), new ByteArrayInputStream(bytes))
        .capture()
        .writeTo(again);

    assertThat(again.toByteArray()).isEqualTo(bytes);
  }
}
