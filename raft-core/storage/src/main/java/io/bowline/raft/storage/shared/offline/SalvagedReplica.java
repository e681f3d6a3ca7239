package io.bowline.raft.storage.shared.offline;

import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.internal.TermRuns;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The intact records of one replica in a [SalvagedLog].
///
/// Consecutive indexes do not prove that two entries belong to one log, because a lost block may
/// have overwritten the first one. Joining them would break log matching (Raft paper, section 5.3),
/// and a leader would never notice. The salvaged log therefore continues from one record to the
/// next only if at least one of these holds:
///
/// 1. Both entries have the same term, so one leader wrote them.
/// 2. The replica was the only voter, whose entries nobody can overwrite.
/// 3. No block that could have held an overwrite was lost between the two records.
///
/// Not thread-safe; calls block on disk I/O.
public final class SalvagedReplica {
  private static final long NOWHERE = -1;

  private final Incarnation owner;
  private final SegmentFiles segments;

  /// The log positions of all gaps, shared with the other replicas.
  private final NavigableSet<Long> gaps;

  /// The gaps that cannot have held an overwrite of this replica's entries.
  private final Set<Long> harmlessGaps = new LinkedHashSet<>();

  /// The latest record of each entry, by first index. The ranges do not overlap.
  private final TreeMap<Long, EntryExtent> extents = new TreeMap<>();

  /// The other replicas that this one has met or has seen in a membership.
  private final Set<Incarnation> peers = new LinkedHashSet<>();

  private @Nullable Identity identity;
  private @Nullable Identity unverifiedIdentity;
  private @Nullable GroupId listedGroup;
  private EntryId start = EntryId.ZERO;
  private long startPosition = NOWHERE;
  private long ballotTerm;
  private long ballotPosition = NOWHERE;
  private long highestEntryTerm;
  private long appendPosition = NOWHERE;
  private long lastPosition = NOWHERE;

  SalvagedReplica(Incarnation owner, SegmentFiles segments, NavigableSet<Long> gaps) {
    this.owner = owner;
    this.segments = segments;
    this.gaps = gaps;
  }

  void replay(RecordKind kind, byte[] content, long position) throws CorruptFrameException {
    lastPosition = position;
    switch (kind) {
      case APPEND, MOVED -> {
        EntryBatch entries = EntryBatch.decode(content, 0, content.length);
        if (kind == RecordKind.APPEND) {
          remove(entries.firstIndex(), Long.MAX_VALUE);
          appendPosition = position;
        } else {
          remove(entries.firstIndex(), entries.lastIndex());
        }
        extents.put(entries.firstIndex(), EntryExtent.of(entries, position));
        highestEntryTerm = Math.max(highestEntryTerm, entries.last().term());
        for (MembershipAt entry : entries.memberships()) {
          entry.membership().members().stream()
              .map(Member::incarnation)
              .filter(Objects::nonNull)
              .forEach(peers::add);
        }
      }
      case RESET -> extents.clear();
      case BEGIN -> {
        start = MetadataCodec.logStart(content).before();
        startPosition = position;
      }
      case BALLOT -> {
        ballotTerm = MetadataCodec.ballot(content).term();
        ballotPosition = position;
      }
      case IDENTITY -> identity = MetadataCodec.identity(content, segments.manifest(), owner);
      case MET -> peers.addAll(MetadataCodec.knownPeers(content));
      case DESTROYED, PEER -> throw new IllegalArgumentException(kind + " is not replica state");
    }
  }

  private void remove(long first, long last) {
    EntryExtent head = find(first);
    EntryExtent tail = find(last);
    extents.subMap(first, true, last, true).clear();
    if (head != null && head.first() < first) {
      extents.put(head.first(), head.clampTo(0, first - 1));
    }
    if (tail != null && tail.last() > last) {
      extents.put(last + 1, tail.clampTo(last + 1, Long.MAX_VALUE));
    }
  }

  private @Nullable EntryExtent find(long index) {
    Map.Entry<Long, EntryExtent> floor = extents.floorEntry(index);
    return floor == null || floor.getValue().last() < index ? null : floor.getValue();
  }

  /// Notes a gap of exactly one block. A log with an entry of the current term matches the
  /// leader's, so an overwrite needs a higher term. That term would be durable in an earlier block
  /// than the overwrite (durability.md rule O2), and this gap has no room for both.
  void onLostBlock(long position) {
    if (ballotTerm == highestEntryTerm && gaps.higher(ballotPosition) == null) {
      harmlessGaps.add(position);
    }
  }

  void suggest(@Nullable Identity unverified) {
    boolean isPlausible =
        unverified != null
            && !SharedLogEditor.isUnfinished(unverified)
            && unverified.list().member(unverified.node()) != null
            && (listedGroup == null || listedGroup.equals(unverified.group()));
    unverifiedIdentity = isPlausible ? unverified : null;
  }

  /// Returns an identity record from a corrupt block, or null. Any of its fields may be wrong.
  public @Nullable Identity unverifiedIdentity() {
    return unverifiedIdentity;
  }

  void listedAs(GroupId group) {
    listedGroup = group;
  }

  /// Returns whether the directory's `ReplicaList` has this replica.
  public boolean isListed() {
    return listedGroup != null;
  }

  long lastPosition() {
    return lastPosition;
  }

  /// Returns whether an interrupted offline command left this partial copy of a replica.
  boolean isUnfinishedCopy() {
    return identity != null && identity() == null && gaps.higher(lastPosition) == null;
  }

  public Incarnation incarnation() {
    return owner;
  }

  /// Returns the latest intact identity record, or null. A later one may be lost.
  public @Nullable Identity identity() {
    return identity == null || SharedLogEditor.isUnfinished(identity) ? null : identity;
  }

  /// Returns the replica's group, or null if nothing intact names it.
  public @Nullable GroupId group() {
    Identity known = identity();
    return known == null ? listedGroup : known.group();
  }

  /// Names the replica for the operator.
  public String name() {
    return "replica " + owner + (group() == null ? "" : " of group " + group());
  }

  public Path snapshotDirectory() {
    return segments.directory.resolve(SnapshotFiles.DIRECTORY).resolve(owner.toString());
  }

  /// Returns the highest term in any intact record.
  public long highestTerm() {
    return Math.max(Math.max(ballotTerm, highestEntryTerm), start.term());
  }

  /// Returns the highest index that the replica is known to have held.
  public long lastSeen() {
    return Math.max(start.index(), extents.isEmpty() ? 0 : extents.lastEntry().getValue().last());
  }

  /// Returns whether a lost block may have held entries after [#lastSeen].
  public boolean mayHaveHeldMore() {
    return gaps.higher(appendPosition) != null;
  }

  /// Returns whether the replica has known another one that `latest` has not removed.
  public boolean hasPeers(Membership latest) {
    // A snapshot can list members whose records were all in lost blocks.
    return latest.members().size() > 1
        || peers.stream().anyMatch(peer -> !peer.equals(owner) && latest.removedAt(peer).isEmpty());
  }

  /// Returns the longest log that provably contains or continues the snapshot's last entry, or else
  /// starts at index 1. Its entries before the snapshot matter if the snapshot holds only metadata,
  /// because they continue an older database, backup or full snapshot.
  public LogShape logAround(@Nullable SnapshotMeta snapshot) throws IOException {
    if (snapshot == null) {
      return logAfter(EntryId.ZERO, initial(), 0);
    }
    EntryId base = snapshot.last();
    MembershipAt latest = snapshot.membership();
    EntryId before = holds(base) ? start : base;
    while (before.index() < base.index()) {
      // An entry of an earlier term may have been overwritten, and so proves no membership.
      boolean followsLatest =
          before.index() >= latest.id().index() && before.term() >= latest.id().term();
      Membership membership =
          followsLatest ? latest.membership() : before.index() == 0 ? initial() : null;
      LogShape log = logAfter(before, membership, 0);
      long end = log.last().index();
      if (end >= base.index()) {
        return log;
      }
      // A log must name the entry before its first, and only that entry's record has its term.
      long next = find(end + 1) == null ? extents.higherKey(end) : end + 1;
      before = new EntryId(next, read(next).termAt(next));
    }
    return logAfter(base, latest.membership(), snapshot.replicatedTime());
  }

  /// Returns the longest log that provably continues `base`.
  ///
  /// @param membership the membership at `base`, or null if it is unknown
  /// @param time the replicated time of `base`, which matters only if the log is empty
  private LogShape logAfter(EntryId base, @Nullable Membership membership, long time)
      throws IOException {
    TermRuns terms = new TermRuns(base);
    List<MembershipAt> memberships = new ArrayList<>();
    long previous = positionOf(base);
    for (EntryExtent next = find(base.index() + 1); next != null; next = find(next.last() + 1)) {
      EntryBatch entries = read(terms.lastIndex() + 1);
      long term = entries.termAt(entries.firstIndex());
      boolean continues =
          terms.lastIndex() == 0
              || term == terms.lastTerm()
              || (membership != null && isOnlyVoter(membership))
              || !mayBeOverwrittenBetween(previous, next.logPosition());
      if (!continues || term < terms.lastTerm()) {
        break;
      }
      entries.termRuns().forEach(run -> terms.append(run.term(), run.last()));
      for (MembershipAt entry : entries.memberships()) {
        memberships.add(entry);
        membership = entry.membership();
      }
      time = entries.lastTime();
      previous = next.logPosition();
    }
    return new LogShape(base, terms.all(), memberships, time);
  }

  private @Nullable Membership initial() {
    Identity known = identity();
    return known == null ? null : known.founding().record();
  }

  private boolean isOnlyVoter(Membership membership) {
    return membership.members().stream()
        .allMatch(one -> one.role() == Member.Role.LEARNER || owner.equals(one.incarnation()));
  }

  /// Returns the position of a record that shows the entry to be part of the log.
  private long positionOf(EntryId entry) throws IOException {
    if (holds(entry)) {
      return Objects.requireNonNull(find(entry.index())).logPosition();
    }
    return start.equals(entry) ? startPosition : NOWHERE;
  }

  private boolean holds(EntryId entry) throws IOException {
    return find(entry.index()) != null && read(entry.index()).termAt(entry.index()) == entry.term();
  }

  /// The cleaner moves old entries, so either record may come first.
  private boolean mayBeOverwrittenBetween(long one, long other) {
    return one == NOWHERE
        || !harmlessGaps.containsAll(gaps.subSet(Math.min(one, other), Math.max(one, other)));
  }

  /// Reads the entries of one record from `first` on. That entry must be in the log.
  public EntryBatch read(long first) throws StorageException {
    EntryExtent extent = Objects.requireNonNull(find(first));
    Path path = segments.path(SegmentFiles.segment(extent.logPosition()));
    ByteBuffer bytes = ByteBuffer.allocate(extent.length());
    try (DiskFile file = segments.disk.open(path)) {
      int length = file.read(bytes, SegmentFiles.offset(extent.logPosition()));
      return EntryBatch.decode(bytes.array(), 0, length).range(first, extent.last());
    } catch (IOException e) {
      throw StorageException.of(path + " cannot be read", e);
    } catch (CorruptFrameException | IndexOutOfBoundsException e) {
      throw new StorageException(path + " has changed while it was read: start again", e);
    }
  }
}
