package io.bowline.raft.storage.shared.format;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Frame;

/// The location of a shared log record that contains a group's entries `first` to `last`.
///
/// @param fingerprint the [Frame#fingerprint] of the whole record. A frame does not name its group,
///   so its checksums alone would accept another group's entry of the same index and size
public record EntryExtent(long first, long last, long logPosition, int length, int fingerprint) {
  public static EntryExtent of(EntryBatch entries, long logPosition) {
    int[] sum = new int[1];
    entries.writeTo(
        (bytes, from, length) -> sum[0] += Frame.fingerprint(bytes, from, from + length));
    return new EntryExtent(
        entries.firstIndex(), entries.lastIndex(), logPosition, (int) entries.byteLength(), sum[0]);
  }

  public EntryExtent clampTo(long from, long to) {
    return new EntryExtent(
        Math.max(first, from), Math.min(last, to), logPosition, length, fingerprint);
  }
}
