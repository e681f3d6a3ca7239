package io.bowline.raft.storage.shared;

import io.bowline.raft.model.CorruptFrameException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Makes the {@link Contents} of a directory from its records, in the order of the log. */
final class Replay {
  private final Contents contents = new Contents();
  private final Map<Incarnation, GroupReplay> groups = new LinkedHashMap<>();

  /** The records of the block that stands, or will stand, at that place. */
  void block(ByteBuffer records, long place) throws CorruptFrameException {
    while (records.hasRemaining()) {
      Kind kind = Kind.of(records.getInt());
      int length = records.getInt();
      Incarnation owner = new Incarnation(records.getLong(), records.getLong());
      int from = records.position();
      records.position(from + length);
      record(
          kind,
          owner,
          Payload.of(records.array(), records.arrayOffset() + from, length),
          place + Block.HEADER_BYTES + from);
    }
  }

  private void record(Kind kind, Incarnation owner, Payload content, long place)
      throws CorruptFrameException {
    switch (kind) {
      case APPEND ->
          content.writeTo(
              (bytes, from, length) ->
                  of(owner).appended(EntryBatch.decode(bytes, from, from + length), place));
      case MOVED ->
          content.writeTo(
              (bytes, from, length) ->
                  of(owner).moved(EntryBatch.decode(bytes, from, from + length), place));
      case RESET -> groups.remove(owner);
      case DESTROYED -> {
        groups.remove(owner);
        contents.values.remove(owner);
      }
      case IDENTITY, BALLOT, BEGIN, MET, PEER ->
          content.writeTo(
              (bytes, from, length) ->
                  contents.values.found(
                      owner, kind, Arrays.copyOfRange(bytes, from, from + length), place));
    }
  }

  private GroupReplay of(Incarnation owner) {
    return groups.computeIfAbsent(owner, any -> new GroupReplay());
  }

  /**
   * @throws IllegalArgumentException if the records do not fit together
   */
  Contents contents(Head head) {
    Values values = contents.values;
    Set<Incarnation> met = new LinkedHashSet<>();
    for (Incarnation owner : values.owners(Kind.IDENTITY)) {
      GroupId id =
          Forms.identity(Objects.requireNonNull(values.get(owner, Kind.IDENTITY)), head, owner)
              .group();
      try {
        contents.add(
            id,
            of(owner).log(owner, Forms.begin(values.get(owner, Kind.BEGIN)), contents.liveBytes));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("of group '" + id + "' " + e.getMessage(), e);
      }
      groups.remove(owner);
      Forms.met(values.get(owner, Kind.MET)).forEach(other -> met.add(Contents.directoryOf(other)));
    }
    if (!groups.isEmpty()) {
      throw new IllegalArgumentException("no record names the group of " + groups.keySet());
    }
    for (Incarnation other : values.owners(Kind.PEER)) {
      if (met.contains(other)) {
        contents.started(other, Forms.start(Objects.requireNonNull(values.get(other, Kind.PEER))));
      } else {
        values.remove(other);
      }
    }
    return contents;
  }
}
