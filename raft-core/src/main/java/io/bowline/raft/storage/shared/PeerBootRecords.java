package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.RaftStorage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The boot IDs of one group's peers (identity 11). They are stored per peer directory, so a peer
 * host's restart costs one write for all groups. Thread-safe.
 */
final class PeerBootRecords {
  private final LiveRecordIndex contents;
  private final GroupCommitWriter commit;
  private final Incarnation owner;
  private List<Incarnation> met;

  PeerBootRecords(LiveRecordIndex contents, GroupCommitWriter commit, Incarnation owner) {
    this.contents = contents;
    this.commit = commit;
    this.owner = owner;
    this.met = MetadataCodec.met(contents.values.get(owner, RecordKind.MET));
  }

  synchronized Map<Incarnation, StartPair> all() {
    Map<Incarnation, StartPair> all = new LinkedHashMap<>();
    for (Incarnation other : met) {
      StartPair start = contents.start(other);
      if (start != null) {
        all.put(other, start);
      }
    }
    return all;
  }

  /** Implements {@link RaftStorage#remember}. */
  synchronized @Nullable Incarnation remember(
      Incarnation of, StartPair start, Predicate<Incarnation> isMember) throws StorageException {
    StartPair known = contents.start(of);
    boolean isNew = !met.contains(of);
    if (!isNew && known != null && known.counter() >= start.counter()) {
      return null;
    }
    List<Incarnation> next = new ArrayList<>(met);
    Incarnation forgotten = null;
    if (isNew && next.size() >= RaftStorage.MOST_REMEMBERED) {
      forgotten = next.stream().filter(isMember.negate()).findFirst().orElseThrow();
    }
    next.remove(forgotten);
    next.remove(of);
    next.add(of);
    byte[] list = MetadataCodec.encode(next);
    Consumer<BlockBuilder> records =
        block -> {
          put(block, LiveRecordIndex.directoryOf(of), start);
          if (isNew) {
            contents.values.put(block, owner, RecordKind.MET, list);
          }
        };
    commit.await(
        new PendingWrite(
            owner,
            2 * RecordKind.HEADER_BYTES + 2 * Long.BYTES + list.length,
            records,
            true,
            any -> {}));
    contents.started(of, start);
    met = next;
    return forgotten;
  }

  private void put(BlockBuilder block, Incarnation directory, StartPair start) {
    byte[] written = contents.values.get(directory, RecordKind.PEER);
    if (written == null || MetadataCodec.start(written).counter() < start.counter()) {
      contents.values.put(block, directory, RecordKind.PEER, MetadataCodec.encode(start));
    }
  }
}
