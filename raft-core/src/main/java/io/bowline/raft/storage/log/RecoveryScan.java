package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RecoveryReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a log back and decides which part of it is believed (durability D-a to D-h). Changes
 * nothing; damage and fencing refuse to start. {@link LogReopener} goes on with the rest.
 */
final class RecoveryScan {
  private final Disk disk;
  private final Path directory;
  private final Identity identity;
  private final SegmentFileCache before;
  private final long snapshotIndex;
  private final long namedIndex;
  private final ScannedBlockHeaders seen = new ScannedBlockHeaders();
  private BlockReplayer replay;

  /** Every file so far, whatever is in it. */
  private final List<Path> read = new ArrayList<>();

  /** Files that a snapshot stands for, and which were not removed yet; oldest first. */
  private final List<Path> settled = new ArrayList<>();

  /** No block up to that number is missed: a snapshot stands for them. */
  private long settledBlock;

  private final List<Segment> segments = new ArrayList<>();
  private final List<LogCorruption> damages = new ArrayList<>();

  private @Nullable BlockHeader lastHeader;
  private long proven;
  private long highestNumber;
  private long highestTerm;
  private long blocks;
  private long bytes;
  private long tornBytes;
  private long tailNumber;
  private @Nullable Segment tail;
  private @Nullable SegmentScan tailScan;

  /**
   * Of that directory.
   *
   * @param durableBlock the highest block number that the ballot proves durable
   * @param usedBlock no block number up to this one is used again
   * @param snapshotIndex of the newest snapshot: up to there nothing is missed (durability D-i)
   * @param namedIndex of the newest one that has a name, whole or not: the log was compacted up to
   *     there at most (durability F7)
   */
  RecoveryScan(
      Disk disk,
      Path directory,
      Identity identity,
      long durableBlock,
      long usedBlock,
      long snapshotIndex,
      long namedIndex) {
    this.snapshotIndex = snapshotIndex;
    this.namedIndex = namedIndex;
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
    this.before = new SegmentFileCache(disk);
    this.replay = new BlockReplayer(new TermAndMembershipIndex(EntryId.ZERO, 0), before);
    this.proven = durableBlock;
    this.highestNumber = usedBlock;
  }

  /**
   * Reads everything.
   *
   * @param snapshotTerm of the newest snapshot's last entry
   * @throws StorageException if not all of it can be believed
   */
  void read(long ballotTerm, long snapshotTerm) throws IOException {
    try {
      scan(snapshotTerm);
      requireWhole();
      replay.prove(proven);
    } finally {
      before.close();
    }
    requireNoTermAbove(ballotTerm);
  }

  private void requireWhole() throws StorageException {
    if (!damages.isEmpty()) {
      throw new StorageException(
          LogCorruption.text(damages)
              + "; blocks up to "
              + proven
              + " are proven durable, so this is damage and not a torn tail; the node does not start"
              + " and changed nothing. "
              + StorageException.WAYS_OUT);
    }
  }

  /** Reads everything, and says how much of it is whole; such a log is not reopened. */
  RecoverableLog survey(long snapshotTerm) throws IOException {
    try {
      scan(snapshotTerm);
      replay.prove(Long.MAX_VALUE);
    } finally {
      before.close();
    }
    return seen.remains(replay, damages, highestTerm);
  }

  private void scan(long snapshotTerm) throws IOException {
    highestTerm = snapshotTerm;
    List<Long> numbers = segmentNumbers();
    if (numbers.isEmpty()) {
      damages.add(gone(1, "there is no segment, and a bootstrap made one", null));
    }
    Iterator<Long> next = numbers.iterator();
    disk.scan(
        numbers.stream().map(this::segment).toList(),
        (path, scanned) -> {
          long number = next.next();
          readSegment(path, new SegmentScan(path, scanned, seen), number, !next.hasNext());
        });
    decide();
  }

  private List<Long> segmentNumbers() throws IOException {
    List<Long> numbers = new ArrayList<>();
    for (String name : disk.list(directory)) {
      if (name.matches("\\d{20}\\.log")) {
        numbers.add(number(name));
      }
    }
    return numbers;
  }

  private long number(String name) throws StorageException {
    try {
      return Long.parseLong(name, 0, 20, 10);
    } catch (NumberFormatException e) {
      throw refused(directory.resolve(name) + " has a number that no segment has");
    }
  }

  private Path segment(long number) {
    return directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
  }

  private void readSegment(Path path, SegmentScan scan, long number, boolean last)
      throws IOException {
    SegmentHeader header = scan.header();
    if (header != null && header.number() == number && beginsAnew(number, header)) {
      beginAnew(header);
    } else if (number != tailNumber + 1) {
      damages.add(gone(tailNumber + 1, "the file is missing, one behind it is here", header));
    }
    if (header == null) {
      readWithoutHeader(number, scan, last);
    } else {
      SegmentHeaderValidator check = new SegmentHeaderValidator(path, header);
      check.requireOwn(number, identity);
      if (damages.isEmpty()) {
        check.requireChain(replay);
      }
      Segment segment = new Segment(path, header);
      segment.sealedWith(scan.size());
      segments.add(segment);
      scan.scan(header, lastHeader, block -> found(segment, block));
      lastHeader = scan.lastBlock();
      highestNumber = Math.max(highestNumber, header.firstBlock() - 1);
      if (!last) {
        closeSealed(segment, scan);
      } else {
        tail = segment;
      }
    }
    proven = Math.max(proven, scan.provenBlock());
    highestNumber = Math.max(highestNumber, scan.highestNumber());
    highestTerm = Math.max(highestTerm, scan.highestTerm());
    blocks += scan.blocks();
    bytes += scan.size();
    read.add(path);
    tailNumber = number;
    tailScan = scan;
    tornBytes = last && scan.footer() == null ? scan.bytesBehindEnd() : 0;
  }

  /**
   * durability D-i: whatever is amiss before this file, a snapshot holds it. So it is behind a
   * compaction, and where the log was dropped because a snapshot of the leader's is ahead of it.
   */
  private boolean beginsAnew(long number, SegmentHeader header) {
    return header.previous().index() > 0
        && header.previous().index() <= (read.isEmpty() ? namedIndex : snapshotIndex)
        && (number != tailNumber + 1
            || !damages.isEmpty()
            || !header.previous().equals(replay.outline().last()));
  }

  private void beginAnew(SegmentHeader header) {
    settled.addAll(read);
    read.clear();
    segments.clear();
    damages.clear();
    lastHeader = null;
    settledBlock = header.firstBlock() - 1;
    replay = new BlockReplayer(new TermAndMembershipIndex(header.previous(), 0), before);
  }

  /** durability F4: the last file is then an empty segment, unless a block in it says otherwise. */
  private void readWithoutHeader(long number, SegmentScan scan, boolean last) throws IOException {
    scan.scanWithoutHeader(replay.appliedNumber());
    if (!last) {
      damages.add(gone(number, "its header is unreadable, and it is sealed", null));
    }
  }

  private LogCorruption gone(long number, String why, @Nullable SegmentHeader next) {
    Path path = segment(number);
    long first =
        lastHeader == null ? 1 : lastHeader.commit() + 1; // durability D-g: what overwrote is gone
    long last = next == null ? LogCorruption.OPEN_END : next.first() - 1;
    return new LogCorruption.SpoiltSegment(path, first, last, why);
  }

  static StorageException refused(String what) {
    return new StorageException(what + ". " + StorageException.WAYS_OUT);
  }

  private void found(Segment segment, IntactBlock block) throws StorageException {
    if (damages.isEmpty()) {
      replay.add(segment, block);
    }
  }

  /** durability D-a: a sealed segment is whole up to what its footer names, or damaged. */
  private void closeSealed(Segment segment, SegmentScan scan) throws StorageException {
    SegmentFooter footer = scan.footer();
    if (footer == null) {
      damages.addAll(scan.damages());
      damages.add(
          gone(segment.header().number(), "it is sealed, but no footer of it is readable", null));
      return;
    }
    for (LogCorruption damage : scan.damages()) {
      if (damage.firstBlock() <= footer.lastBlock()) { // behind it recovery left a torn tail
        damages.add(damage);
      }
    }
    if (damages.isEmpty()) {
      replay.prove(footer.lastBlock());
      replay.dropPending();
      requireAgreement(segment, footer);
    }
  }

  private void requireAgreement(Segment segment, SegmentFooter footer) throws StorageException {
    IntactBlock last = replay.applied();
    if (last == null
        || last.number() != footer.lastBlock()
        || last.headersCrc() != footer.headersCrc()
        || last.blocks() != footer.blocks()
        || last.entries() != footer.entries()
        || !replay.outline().last().equals(footer.last())) {
      damages.add(
          new LogCorruption.MissingBlocks(
              segment.path(),
              footer.offset(),
              replay.appliedNumber() + 1,
              footer.lastBlock(),
              FaultyIndexRanges.first(lastHeader, 0, 1, null),
              LogCorruption.OPEN_END));
    }
  }

  /** V and W are known: torn tail (durability D-b) or damage (durability D-a)? */
  private void decide() throws IOException {
    SegmentScan scan = tailScan;
    long whole = Math.max(settledBlock, replay.lastNumber());
    if (scan != null && damages.isEmpty() && whole < proven) {
      for (LogCorruption damage : scan.damages()) {
        if (damage.firstBlock() <= proven) {
          damages.add(damage);
        }
      }
      if (damages.isEmpty()) {
        damages.add(lostTail(whole + 1));
      }
    }
  }

  private LogCorruption lostTail(long firstBlock) {
    Path path = segment(tailNumber);
    return new LogCorruption.MissingBlocks(
        path,
        tailScan == null ? 0 : tailScan.end(),
        firstBlock,
        proven,
        FaultyIndexRanges.first(lastHeader, firstBlock, proven, null),
        LogCorruption.OPEN_END);
  }

  /**
   * durability O2: no entry is on disk with a term above the ballot's, so a newer ballot was lost
   * (durability D-d).
   */
  private void requireNoTermAbove(long ballotTerm) throws StorageException {
    if (highestTerm > ballotTerm) {
      throw refused(
          directory
              + " holds an entry of term "
              + highestTerm
              + ", but the ballot's term is "
              + ballotTerm
              + ": a newer ballot was lost, so the node is fenced and does not start");
    }
  }

  BlockReplayer replay() {
    return replay;
  }

  /** Whether there is any, proven or not. */
  boolean hasEntries() {
    return replay.outline().last().index() > 0 || highestTerm > 0;
  }

  /** All segments with a valid header that count, oldest first. */
  List<Segment> segments() {
    return segments;
  }

  /** Files that nobody needs any more, oldest first. */
  List<Path> settled() {
    return settled;
  }

  /** The last file's number. */
  long tailNumber() {
    return tailNumber;
  }

  /** The last file, if its header is valid and a block in it counts: it has to be sealed. */
  @Nullable Segment tailToSeal() {
    return replay.isIn(tail) ? tail : null;
  }

  /** Where the last file's intact blocks end: the place of its footer. */
  long tailEnd() {
    return tailScan == null ? 0 : tailScan.end();
  }

  /** No block number up to this one is used again (durability F3). */
  long highestNumber() {
    return highestNumber;
  }

  /** What was found, for the operator. */
  RecoveryReport report() {
    List<String> findings = new ArrayList<>();
    String name = "log/" + NextSegmentPreparer.name(tailNumber, NextSegmentPreparer.LOG);
    if (tornBytes > 0) {
      findings.add(
          name
              + ": a torn tail of "
              + tornBytes
              + " bytes from byte "
              + tailEnd()
              + " was dropped");
    }
    if (!replay.pending().isEmpty()) {
      findings.add(
          name
              + ": "
              + replay.pending().size()
              + " blocks that nothing proved durable were copied into a new segment");
    }
    return new RecoveryReport(
        segments.size(), blocks, replay.outline().last().index(), bytes, tornBytes, findings);
  }
}
