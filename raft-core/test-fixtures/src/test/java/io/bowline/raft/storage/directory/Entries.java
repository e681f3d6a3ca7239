package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Builds test entries and formats them for assertions.
public final class Entries {
  private Entries() {}

  /// `count` entries of one term whose payloads are `bytes` long and all different.
  public static EntryBatch batch(long first, long term, int count, int bytes) {
    EntryBatch.Builder builder =
        EntryBatch.builder(new EntryId(first, term), count, (long) count * bytes, first * 1000);
    for (int i = 0; i < count; i++) {
      builder.add(EntryType.COMMAND, payload(first + i, term, bytes));
    }
    return builder.build();
  }

  /// One membership entry.
  public static EntryBatch membership(long index, long term, Membership membership) {
    byte[] payload = membership.encode();
    return EntryBatch.builder(new EntryId(index, term), 1, payload.length, index * 1000)
        .add(EntryType.MEMBERSHIP, payload)
        .build();
  }

  private static byte[] payload(long index, long term, int bytes) {
    byte[] payload = new byte[bytes];
    byte[] text = (index + "@" + term).getBytes(StandardCharsets.US_ASCII);
    for (int i = 0; i < bytes; i++) {
      payload[i] = text[i % text.length];
    }
    return payload;
  }

  /// Each entry as `index@term:length`.
  public static List<String> texts(EntryBatch batch) {
    List<String> texts = new ArrayList<>();
    EntryBatch.Cursor cursor = batch.cursor();
    while (cursor.next()) {
      EntryId id = new EntryId(cursor.index(), cursor.term());
      texts.add(id + ":" + cursor.payload().remaining());
    }
    return texts;
  }
}
