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
 * Stores the latest boot ID (start counter and nonce) of one group's peers, which is used to detect
 * a peer restored from an old copy (identity.md rule 11). All groups share one record per peer data
 * directory, so a peer host's restart costs only one write. Thread-safe.
 */
final class PeerBootRecords {
  private final LiveRecordIndex contents;
  private final GroupCommitWriter writer;
  private final Incarnation owner;
  private List<Incarnation> knownPeers;

  PeerBootRecords(LiveRecordIndex contents, GroupCommitWriter writer, Incarnation owner) {
    this.contents = contents;
    this.writer = writer;
    this.owner = owner;
    this.knownPeers = MetadataCodec.knownPeers(contents.metadata.get(owner, RecordKind.MET));
  }

  synchronized Map<Incarnation, StartPair> all() {
    Map<Incarnation, StartPair> all = new LinkedHashMap<>();
    for (Incarnation other : knownPeers) {
      StartPair bootId = contents.peerBootId(other);
      if (bootId != null) {
        all.put(other, bootId);
      }
    }
    return all;
  }

  /** Implements {@link RaftStorage#remember}. */
  synchronized @Nullable Incarnation remember(
      Incarnation of, StartPair bootId, Predicate<Incarnation> isMember) throws StorageException {
    StartPair known = contents.peerBootId(of);
    boolean isNew = !knownPeers.contains(of);
    if (!isNew && known != null && known.counter() >= bootId.counter()) {
      return null;
    }
    List<Incarnation> next = new ArrayList<>(knownPeers);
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
          put(block, LiveRecordIndex.directoryOf(of), bootId);
          if (isNew) {
            contents.metadata.put(block, owner, RecordKind.MET, list);
          }
        };
    writer.writeBlocking(
        new PendingWrite(
            owner,
            2 * RecordKind.HEADER_BYTES + 2 * Long.BYTES + list.length,
            records,
            true,
            any -> {}));
    contents.updatePeerBootId(of, bootId);
    knownPeers = next;
    return forgotten;
  }

  private void put(BlockBuilder block, Incarnation directory, StartPair bootId) {
    byte[] written = contents.metadata.get(directory, RecordKind.PEER);
    if (written == null || MetadataCodec.bootId(written).counter() < bootId.counter()) {
      contents.metadata.put(block, directory, RecordKind.PEER, MetadataCodec.encode(bootId));
    }
  }
}
