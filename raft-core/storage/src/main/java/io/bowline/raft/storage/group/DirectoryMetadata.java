package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.common.BootFile;
import io.bowline.raft.storage.common.BootRecords;
import io.bowline.raft.storage.common.MetadataFileCheck;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Updates two files of an open data directory: the identity file, which describes this replica,
/// and the peers file, which records the latest known start of each peer. Each change replaces the
/// file atomically (durability.md rule F7) and is durable on return. Thread-safe.
final class DirectoryMetadata {
  private final Disk disk;
  private final Path directory;
  private final FailureLatch failureLatch;
  private final DiskReserve reserve;
  private final BootFile boots;
  private Map<Incarnation, BootId> peers;
  private volatile Identity identity;
  private boolean closed;

  DirectoryMetadata(
      Disk disk,
      Path directory,
      FailureLatch failureLatch,
      DiskReserve reserve,
      Identity identity,
      Map<Incarnation, BootId> peers,
      BootRecords bootRecords) {
    this.boots = new BootFile(disk, directory, reserve, bootRecords, identity.current());
    this.disk = disk;
    this.directory = directory;
    this.failureLatch = failureLatch;
    this.reserve = reserve;
    this.identity = identity;
    this.peers = new LinkedHashMap<>(peers);
  }

  BootFile boots() {
    return boots;
  }

  Identity identity() {
    return identity;
  }

  /// Durably records this replica's progress in forming or joining its group (identity.md rules 2
  /// to 4).
  synchronized void saveBootstrapState(Founding next) throws StorageException {
    replace(identity.movedTo(next));
  }

  /// Durably marks this replica as unusable: log writes stop, and the directory cannot be opened
  /// again as the same replica (identity.md rule 12).
  synchronized void fence(String why) throws StorageException {
    replace(identity.fencedBecause(why));
    failureLatch.record(new StorageException(directory + " is fenced: " + identity.fence()));
  }

  private void replace(Identity next) throws StorageException {
    write(IdentityFile.TEMP_NAME, IdentityFile.NAME, IdentityFile.encode(next));
    identity = next;
  }

  synchronized Map<Incarnation, BootId> peerBootIds() {
    return Map.copyOf(peers);
  }

  synchronized @Nullable Incarnation savePeerBootId(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    BootId known = peers.get(of);
    if (known != null && known.counter() >= bootId.counter()) {
      // Calls may arrive out of order. This start of the peer, or a later one, is already stored.
      return null;
    }
    Map<Incarnation, BootId> next = new LinkedHashMap<>(peers);
    Incarnation forgotten = PeersFile.put(next, of, bootId, isMember);
    write(PeersFile.TEMP_NAME, PeersFile.NAME, PeersFile.encode(identity.incarnation(), next));
    peers = next;
    return forgotten;
  }

  private void write(String temp, String name, byte[] bytes) throws StorageException {
    if (closed) {
      throw new StorageException("cannot write " + name + ": " + directory + " is closed");
    }
    try {
      Path next = directory.resolve(temp);
      reserve.run(() -> {
        WholeFile.write(disk, next, bytes);
        WholeFile.publish(disk, next, directory.resolve(name));
      });
    } catch (IOException e) {
      throw StorageException.of(directory.resolve(name) + " cannot be replaced", e);
    }
  }

  /// Lists both files for the scrubber.
  List<StoredFile> storedFiles() {
    return List.of(
        new MetadataFileCheck(disk, directory.resolve(IdentityFile.NAME), this::rewriteIdentity),
        new MetadataFileCheck(disk, directory.resolve(PeersFile.NAME), this::rewritePeers));
  }

  private synchronized void rewriteIdentity() throws StorageException {
    replace(identity);
  }

  private synchronized void rewritePeers() throws StorageException {
    write(PeersFile.TEMP_NAME, PeersFile.NAME, PeersFile.encode(identity.incarnation(), peers));
  }

  /// Rejects all later writes.
  synchronized void close() {
    closed = true;
    boots.close();
  }

  /// Implements [io.bowline.raft.storage.RaftStorage#usableBytes].
  long usableBytes() {
    try {
      return disk.usableBytes(directory);
    } catch (IOException _) {
      // The free space is unknown.
      return Long.MAX_VALUE;
    }
  }
}
