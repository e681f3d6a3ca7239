package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Stores the latest boot ID of one group's peers, which is used to detect a peer restored from an
/// old copy (identity.md rule 11). All groups share one record per peer data directory, so a peer
/// host's restart costs only one write. Thread-safe.
final class PeerBootRecords {
  /// Bounds the two records of an update: one boot ID and the longest list of peers.
  private static final int MAX_UPDATE_BYTES =
      2 * RecordKind.HEADER_BYTES + (2 + RaftStorage.MAX_REMEMBERED_PEERS) * 2 * Long.BYTES;

  private final LiveRecordIndex contents;
  private final GroupCommitWriter writer;
  private final Incarnation owner;

  /// The durably stored peers, least recently updated first.
  private final List<Incarnation> knownPeers;

  PeerBootRecords(LiveRecordIndex contents, GroupCommitWriter writer, Incarnation owner) {
    this.contents = contents;
    this.writer = writer;
    this.owner = owner;
    this.knownPeers =
        new ArrayList<>(MetadataCodec.knownPeers(contents.metadata.get(owner, RecordKind.MET)));
  }

  synchronized Map<Incarnation, BootId> all() {
    Map<Incarnation, BootId> all = new LinkedHashMap<>();
    for (Incarnation other : knownPeers) {
      BootId bootId = contents.peerBootId(other);
      if (bootId != null) {
        all.put(other, bootId);
      }
    }
    return all;
  }

  /// Implements [RaftStorage#remember].
  @Nullable Incarnation remember(Incarnation of, BootId bootId, Predicate<Incarnation> isMember)
      throws StorageException {
    if (isStored(of, bootId)) {
      return null;
    }
    Update update = new Update(of, bootId, isMember);
    writer.writeBlocking(update.asWrite(_ -> {}));
    return update.onDurable();
  }

  /// Implements [RaftStorage#rememberAsync].
  void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    if (isStored(of, bootId)) {
      done.accept(null, null);
      return;
    }
    Update update = new Update(of, bootId, isMember);
    writer.writeAsync(
        update.asWrite(
            failure -> done.accept(failure == null ? update.onDurable() : null, failure)));
  }

  private synchronized boolean isStored(Incarnation of, BootId bootId) {
    BootId known = contents.peerBootId(of);
    return knownPeers.contains(of) && known != null && known.counter() >= bootId.counter();
  }

  /// The write of one boot ID. Several may be queued, so each builds on the last written list.
  private final class Update {
    private final Incarnation peer;
    private final BootId bootId;
    private final Predicate<Incarnation> isMember;
    private @Nullable Incarnation evicted;

    Update(Incarnation peer, BootId bootId, Predicate<Incarnation> isMember) {
      this.peer = peer;
      this.bootId = bootId;
      this.isMember = isMember;
    }

    PendingWrite asWrite(Completion done) {
      return new PendingWrite(owner, MAX_UPDATE_BYTES, this::addRecords, true, done)
          .usingReserve()
          .failingWhenFull();
    }

    private void addRecords(BlockBuilder block) {
      put(block, LiveRecordIndex.directoryOf(peer), bootId);
      List<Incarnation> peers =
          new ArrayList<>(MetadataCodec.knownPeers(contents.metadata.get(owner, RecordKind.MET)));
      if (peers.contains(peer)) {
        return;
      }
      synchronized (PeerBootRecords.this) {
        // Peers whose write is not durable yet are the most recent ones.
        peers.sort(
            Comparator.comparingInt(
                one -> knownPeers.contains(one) ? knownPeers.indexOf(one) : Integer.MAX_VALUE));
      }
      if (peers.size() >= RaftStorage.MAX_REMEMBERED_PEERS) {
        evicted = peers.stream().filter(isMember.negate()).findFirst().orElseThrow();
        peers.remove(evicted);
      }
      peers.add(peer);
      contents.metadata.put(block, owner, RecordKind.MET, MetadataCodec.encode(peers));
    }

    /// Publishes the update and returns the evicted peer, if any.
    @Nullable Incarnation onDurable() {
      synchronized (PeerBootRecords.this) {
        contents.updatePeerBootId(peer, bootId);
        knownPeers.remove(evicted);
        knownPeers.remove(peer);
        knownPeers.add(peer);
      }
      return evicted;
    }
  }

  private void put(BlockBuilder block, Incarnation directory, BootId bootId) {
    byte[] written = contents.metadata.get(directory, RecordKind.PEER);
    if (written == null || MetadataCodec.bootId(written).counter() < bootId.counter()) {
      contents.metadata.put(block, directory, RecordKind.PEER, MetadataCodec.encode(bootId));
    }
  }
}
