package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Issues incarnations (random 128-bit replica IDs) to the replicas in a multi-group directory, and
/// fences them, that is, bars them from running, if the directory turns out to be restored from an
/// old copy.
///
/// Peers detect such a copy by remembering its latest start. They keep one such record for all
/// incarnations that share their high 64 bits, the *prefix*. If one replica is a restored copy, so
/// are all replicas with its prefix. Their replacements need a new prefix, or peers would take them
/// for the same copy.
///
/// The first prefix is the directory's ID. Later prefixes keep the high 32 bits of that ID, by
/// which the directory recognizes its own snapshots. The current prefix is not stored: a restart
/// adopts that of its unfenced replicas, or draws a new one if there are none.
///
/// Guarded by [SharedLog#fenceLock].
public final class ReplicaIdentities {
  private final SharedLogManifest manifest;
  private final LatestMetadataRecords metadata;
  private final RandomGenerator random;
  private long prefix;

  ReplicaIdentities(
      SharedLogManifest manifest, LatestMetadataRecords metadata, RandomGenerator random) {
    this.manifest = manifest;
    this.metadata = metadata;
    this.random = random;
    this.prefix = manifest.starts().counter() == 1 ? manifest.id() : recoverPrefix();
  }

  private long recoverPrefix() {
    TreeSet<Long> usable = new TreeSet<>();
    TreeSet<Long> fenced = new TreeSet<>();
    for (Identity identity : stored()) {
      (identity.fenced() ? fenced : usable).add(identity.incarnation().high());
    }
    // New replicas must not share an ID prefix with one that is fenced (barred from running as a
    // restored copy). A prefix can be in both sets, because earlier releases fenced one replica at
    // a time.
    usable.removeAll(fenced);
    return usable.isEmpty() ? drawPrefix() : usable.first();
  }

  /// Gives all further replicas a new prefix.
  public void switchPrefix() {
    prefix = drawPrefix();
  }

  private long drawPrefix() {
    return manifest.id() ^ (random.nextLong() >>> Integer.SIZE);
  }

  private List<Identity> stored() {
    List<Identity> identities = new ArrayList<>();
    for (Incarnation owner : metadata.owners(RecordKind.IDENTITY)) {
      byte[] content = metadata.get(owner, RecordKind.IDENTITY);
      if (content != null) {
        identities.add(MetadataCodec.identity(content, manifest, owner));
      }
    }
    return identities;
  }

  /// Returns the incarnation (128-bit ID) for a new replica. Its low 64 bits are never 0, because
  /// that value denotes the directory itself.
  public Incarnation newIncarnation() {
    return new Incarnation(prefix, random.nextLong() | 1);
  }

  /// Returns whether `name` is the hexadecimal ID of a replica that was created in this directory.
  boolean wasIssuedHere(String name) {
    return name.matches("[0-9a-f]{32}")
        && HexFormat.fromHexDigitsToLong(name, 0, 8) == manifest.id() >>> Integer.SIZE;
  }

  /// Durably marks as unusable all replicas whose incarnation starts with `copiedPrefix`. Their
  /// records are written in one block, so the change is atomic.
  void fence(long copiedPrefix, String reason, GroupCommitWriter writer) throws StorageException {
    if (prefix == copiedPrefix) {
      prefix = drawPrefix();
    }
    Map<Incarnation, byte[]> fenced = new LinkedHashMap<>();
    for (Identity identity : stored()) {
      if (identity.incarnation().high() == copiedPrefix && !identity.fenced()) {
        fenced.put(identity.incarnation(), MetadataCodec.encode(identity.fencedBecause(reason)));
      }
    }
    if (fenced.isEmpty()) {
      return;
    }
    Consumer<BlockBuilder> records =
        block ->
            fenced.forEach((owner, content) -> {
              // Skip a replica that was destroyed meanwhile, because a new identity record
              // would revive it.
              if (metadata.get(owner, RecordKind.IDENTITY) != null) {
                metadata.put(block, owner, RecordKind.IDENTITY, content);
              }
            });
    int bytes =
        fenced.values().stream().mapToInt(one -> RecordKind.HEADER_BYTES + one.length).sum();
    writer.writeBlocking(new PendingWrite(null, bytes, records, true, _ -> {}).usingReserve());
  }
}
