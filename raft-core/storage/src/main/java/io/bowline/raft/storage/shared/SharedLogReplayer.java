package io.bowline.raft.storage.shared;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Builds a [LiveRecordIndex] by replaying records in log order.
final class SharedLogReplayer {
  private final LiveRecordIndex contents = new LiveRecordIndex();
  private final Map<Incarnation, GroupLogReplayer> groups = new LinkedHashMap<>();

  /// Replays a block's records. The position is where the block is, or where recovery will copy it.
  void replayBlock(ByteBuffer records, long logPosition) throws CorruptFrameException {
    while (records.hasRemaining()) {
      RecordKind kind = RecordKind.of(records.getInt());
      int length = records.getInt();
      Incarnation owner = new Incarnation(records.getLong(), records.getLong());
      int from = records.position();
      records.position(from + length);
      replayRecord(
          kind,
          owner,
          Payload.of(records.array(), records.arrayOffset() + from, length),
          logPosition + BlockHeader.HEADER_BYTES + from);
    }
  }

  private void replayRecord(RecordKind kind, Incarnation owner, Payload content, long logPosition)
      throws CorruptFrameException {
    switch (kind) {
      case APPEND ->
          content.writeTo((bytes, from, length) ->
              replayerFor(owner)
                  .appended(EntryBatch.decode(bytes, from, from + length), logPosition));
      case MOVED ->
          content.writeTo((bytes, from, length) ->
              replayerFor(owner).moved(EntryBatch.decode(bytes, from, from + length), logPosition));
      case RESET -> groups.remove(owner);
      case DESTROYED -> {
        groups.remove(owner);
        contents.metadata.remove(owner);
      }
      case IDENTITY, BALLOT, BEGIN, MET, PEER ->
          content.writeTo((bytes, from, length) ->
              contents.metadata.register(
                  owner, kind, Arrays.copyOfRange(bytes, from, from + length), logPosition));
    }
    if (kind == RecordKind.BEGIN && groups.containsKey(owner)) {
      replayerFor(owner)
          .compacted(MetadataCodec.logStart(contents.metadata.get(owner, kind)).before().index());
    }
  }

  private GroupLogReplayer replayerFor(Incarnation owner) {
    return groups.computeIfAbsent(owner, _ -> new GroupLogReplayer());
  }

  /// Returns the finished index.
  ///
  /// @throws IllegalArgumentException if the records are inconsistent
  LiveRecordIndex contents(SharedLogManifest manifest) {
    LatestMetadataRecords values = contents.metadata;
    Set<Incarnation> knownPeers = new LinkedHashSet<>();
    for (Incarnation owner : values.owners(RecordKind.IDENTITY)) {
      GroupId id =
          MetadataCodec.identity(
                  Objects.requireNonNull(values.get(owner, RecordKind.IDENTITY)), manifest, owner)
              .group();
      try {
        // Decode the vote now, so that a malformed one is reported like any other record.
        var _ = MetadataCodec.ballot(values.get(owner, RecordKind.BALLOT));
        contents.add(
            id,
            replayerFor(owner)
                .buildIndex(
                    owner,
                    MetadataCodec.logStart(values.get(owner, RecordKind.BEGIN)),
                    contents.liveBytes));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("group '" + id + "': " + e.getMessage(), e);
      }
      groups.remove(owner);
      MetadataCodec.knownPeers(values.get(owner, RecordKind.MET))
          .forEach(other -> knownPeers.add(LiveRecordIndex.directoryOf(other)));
    }
    if (!groups.isEmpty()) {
      throw new IllegalArgumentException(
          "the shared log has data but no identity record for the replicas with IDs "
              + groups.keySet());
    }
    for (Incarnation other : values.owners(RecordKind.PEER)) {
      if (knownPeers.contains(other)) {
        contents.updatePeerBootId(
            other,
            MetadataCodec.bootId(Objects.requireNonNull(values.get(other, RecordKind.PEER))));
      } else {
        values.remove(other);
      }
    }
    return contents;
  }
}
