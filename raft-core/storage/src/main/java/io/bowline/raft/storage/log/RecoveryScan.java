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

/// The read-only phase of crash recovery: scans all segments and decides which entries are valid
/// (durability.md rules D-a to D-h).
///
/// A block is *proven* if a later header, a footer or the ballot file records it as durable. An
/// invalid proven block is corruption and prevents startup. An invalid unproven block is a torn
/// tail and is dropped. [LogReopener] then performs the writes. Not thread-safe.
final class RecoveryScan {
  private final Disk disk;
  private final Path directory;
  private final Identity identity;
  private final SegmentFileCache fileCache;
  private final long snapshotIndex;
  private final long newestSnapshotFileIndex;
  private final ScannedBlockHeaders seen = new ScannedBlockHeaders();
  private BlockReplayer replay;

  /// The files scanned so far, valid or not.
  private final List<Path> scannedFiles = new ArrayList<>();

  /// Files that a snapshot covers but that have not been deleted yet, oldest first.
  private final List<Path> obsoleteFiles = new ArrayList<>();

  /// Blocks up to this number may be missing, because a snapshot covers them.
  private long lastObsoleteBlock;

  private final List<Segment> segments = new ArrayList<>();
  private final List<LogCorruption> corruptions = new ArrayList<>();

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

  /// Creates a scan; see [LogDirectory#read] for the parameters.
  RecoveryScan(
      Disk disk,
      Path directory,
      Identity identity,
      long durableBlock,
      long usedBlock,
      long snapshotIndex,
      long newestSnapshotFileIndex) {
    this.snapshotIndex = snapshotIndex;
    this.newestSnapshotFileIndex = newestSnapshotFileIndex;
    this.disk = disk;
    this.directory = directory;
    this.identity = identity;
    this.fileCache = new SegmentFileCache(disk);
    this.replay = new BlockReplayer(new TermAndMembershipIndex(EntryId.ZERO, 0), fileCache);
    this.proven = durableBlock;
    this.highestNumber = usedBlock;
  }

  /// Reads and verifies all segments.
  ///
  /// @param snapshotTerm the term of the newest snapshot's last entry
  /// @throws StorageException if the log is corrupt or incomplete
  void read(long ballotTerm, long snapshotTerm) throws IOException {
    try {
      scan(snapshotTerm);
      requireIntact();
      replay.markDurable(proven);
    } finally {
      fileCache.close();
    }
    requireNoTermAbove(ballotTerm);
  }

  private void requireIntact() throws IOException {
    if (!corruptions.isEmpty()) {
      String problem =
          LogCorruption.describeAll(corruptions)
              + "; blocks up to "
              + proven
              + " are proven durable, so this is corruption and not an interrupted write."
              + " The node"
              + " cannot start; no files were changed. "
              + StorageException.WAYS_OUT;
      throw isSegmentMissing() ? new StorageException(problem) : StorageException.corrupt(problem);
    }
  }

  /// A missing file suggests a mistake that an operator can undo, so it must start no rebuild.
  private boolean isSegmentMissing() throws IOException {
    for (LogCorruption corruption : corruptions) {
      if (!disk.exists(corruption.file())) {
        return true;
      }
    }
    SegmentFooter lastFooter = tailScan == null ? null : tailScan.footer();
    return lastFooter != null && lastFooter.lastBlock() < proven;
  }

  /// Reads all segments and returns the intact prefix. This scan cannot be used to reopen the log.
  RecoverableLog findIntactPrefix(long snapshotTerm) throws IOException {
    try {
      scan(snapshotTerm);
      replay.markDurable(Long.MAX_VALUE);
    } finally {
      fileCache.close();
    }
    return seen.intactPrefix(replay, corruptions, highestTerm, hidesEnd());
  }

  /// Returns whether the log may have had later blocks than the scan has seen. Damage that reaches
  /// the last visible block may also have erased the blocks after it (durability.md rule D-c).
  private boolean hidesEnd() {
    if (corruptions.isEmpty()) {
      return tornBytes > 0;
    }
    long lastBlock = seen.highestBlock();
    List<LogCorruption> invalid = new ArrayList<>(corruptions);
    if (tailScan != null && tailScan.footer() == null) {
      invalid.addAll(tailScan.corruptions()); // These include a torn tail.
    }
    return lastBlock < proven
        || invalid.stream()
            .anyMatch(
                one -> one.lastIndex() == LogCorruption.OPEN_END || one.firstBlock() >= lastBlock);
  }

  private void scan(long snapshotTerm) throws IOException {
    highestTerm = snapshotTerm;
    List<Long> numbers = segmentNumbers();
    if (numbers.isEmpty()) {
      corruptions.add(
          corruptSegment(1, "there is no segment file, although bootstrap created one", null));
    }
    Iterator<Long> next = numbers.iterator();
    disk.scan(
        numbers.stream().map(this::segment).toList(),
        (path, scanned) -> {
          long number = next.next();
          readSegment(path, new SegmentScan(path, scanned, seen), number, !next.hasNext());
        });
    classifyTail();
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
    } catch (NumberFormatException _) {
      throw refused(directory.resolve(name) + " has an invalid segment number");
    }
  }

  private Path segment(long number) {
    return directory.resolve(NextSegmentPreparer.name(number, NextSegmentPreparer.LOG));
  }

  private void readSegment(Path path, SegmentScan scan, long number, boolean last)
      throws IOException {
    SegmentHeader header = scan.header();
    if (header != null && header.number() == number && restartsAfterSnapshot(number, header)) {
      restartAt(header);
    } else if (header == null && number > 1 && tailNumber == 0 && newestSnapshotFileIndex > 0) {
      // Only the lost header could tell whether compaction removed the earlier files. Reporting
      // them as missing would blame the operator and prevent a rebuild.
      corruptions.add(
          corruptSegment(
              number, "the header that records the start of the log is unreadable", null));
    } else if (number != tailNumber + 1) {
      corruptions.add(
          corruptSegment(
              tailNumber + 1, "the file is missing, but a later segment exists", header));
    }
    if (header == null) {
      readWithoutHeader(number, scan, last);
    } else {
      SegmentHeaderValidator check = new SegmentHeaderValidator(path, header);
      check.requireOwner(number, identity);
      if (corruptions.isEmpty()) {
        check.requireContiguous(replay);
      }
      Segment segment = new Segment(path, header);
      segment.setSealedSize(scan.size());
      segments.add(segment);
      scan.scan(header, lastHeader, block -> onIntactBlock(segment, block));
      lastHeader = scan.lastBlock();
      highestNumber = Math.max(highestNumber, header.firstBlock() - 1);
      if (!last) {
        verifySealed(segment, scan);
      } else {
        tail = segment;
      }
    }
    proven = Math.max(proven, scan.provenBlock());
    highestNumber = Math.max(highestNumber, scan.highestNumber());
    highestTerm = Math.max(highestTerm, scan.highestTerm());
    blocks += scan.blocks();
    bytes += scan.size();
    scannedFiles.add(path);
    tailNumber = number;
    tailScan = scan;
    tornBytes = last && scan.footer() == null ? scan.tornBytes() : 0;
  }

  /// Returns whether recovery can treat this segment as the start of the log, because a snapshot
  /// covers the missing or corrupt entries before it (durability.md rule D-i). This is normal after
  /// compaction or snapshot installation.
  private boolean restartsAfterSnapshot(long number, SegmentHeader header) {
    return header.previous().index() > 0
        && header.previous().index()
            <= (scannedFiles.isEmpty() ? newestSnapshotFileIndex : snapshotIndex)
        && (number != tailNumber + 1
            || !corruptions.isEmpty()
            || !header.previous().equals(replay.termIndex().last()));
  }

  private void restartAt(SegmentHeader header) {
    obsoleteFiles.addAll(scannedFiles);
    scannedFiles.clear();
    segments.clear();
    corruptions.clear();
    lastHeader = null;
    lastObsoleteBlock = header.firstBlock() - 1;
    replay = new BlockReplayer(new TermAndMembershipIndex(header.previous(), 0), fileCache);
  }

  /// Handles a segment file without a valid header. The newest file counts as empty, because a
  /// crash may have interrupted its first write, unless one of its blocks records that data in it
  /// was fsynced. In any older file, the invalid header is corruption (durability.md rule F4).
  private void readWithoutHeader(long number, SegmentScan scan, boolean last) throws IOException {
    scan.scanWithoutHeader(replay.appliedNumber());
    if (!last) {
      corruptions.add(
          corruptSegment(number, "the segment is sealed, but its header is unreadable", null));
    }
  }

  private LogCorruption corruptSegment(long number, String why, @Nullable SegmentHeader next) {
    Path path = segment(number);
    // The lost blocks may have overwritten any uncommitted entry (durability.md rule D-g).
    long first = lastHeader == null ? 1 : lastHeader.commit() + 1;
    long last = next == null ? LogCorruption.OPEN_END : next.first() - 1;
    return new LogCorruption.CorruptSegment(path, first, last, why);
  }

  static StorageException refused(String what) {
    return new StorageException(what + ". " + StorageException.WAYS_OUT);
  }

  private void onIntactBlock(Segment segment, IntactBlock block) throws StorageException {
    if (corruptions.isEmpty()) {
      replay.add(segment, block);
    }
  }

  /// Checks a completed (sealed) segment file. It must have a footer, and be intact up to the last
  /// block that the footer names (durability.md rule D-a).
  private void verifySealed(Segment segment, SegmentScan scan) throws StorageException {
    SegmentFooter footer = scan.footer();
    if (footer == null) {
      corruptions.addAll(scan.corruptions());
      corruptions.add(
          corruptSegment(
              segment.header().number(), "the segment is sealed, but no footer is readable", null));
      return;
    }
    for (LogCorruption damage : scan.corruptions()) {
      // The footer names the segment's last valid block. Damage after that block is ignored,
      // because an earlier recovery already discarded that data.
      if (damage.firstBlock() <= footer.lastBlock()) {
        corruptions.add(damage);
      }
    }
    if (corruptions.isEmpty()) {
      replay.markDurable(footer.lastBlock());
      replay.dropPending();
      checkFooter(segment, footer);
    }
  }

  private void checkFooter(Segment segment, SegmentFooter footer) throws StorageException {
    IntactBlock last = replay.applied();
    if (last == null
        || last.number() != footer.lastBlock()
        || last.headersCrc() != footer.headersCrc()
        || last.blocks() != footer.blocks()
        || last.entries() != footer.entries()
        || !replay.termIndex().last().equals(footer.last())) {
      corruptions.add(
          new LogCorruption.MissingBlocks(
              segment.path(),
              footer.offset(),
              replay.appliedNumber() + 1,
              footer.lastBlock(),
              FaultyIndexRanges.first(lastHeader, 0, 1, null),
              LogCorruption.OPEN_END));
    }
  }

  /// Decides what invalid data at the end of the log means. It is corruption if a later write
  /// recorded it as fsynced (durability.md rule D-a). Otherwise it is a write that a crash
  /// interrupted, and can be dropped (durability.md rule D-b).
  private void classifyTail() throws IOException {
    SegmentScan scan = tailScan;
    long lastIntact = Math.max(lastObsoleteBlock, replay.lastNumber());
    if (scan != null && corruptions.isEmpty() && lastIntact < proven) {
      for (LogCorruption damage : scan.corruptions()) {
        if (damage.firstBlock() <= proven) {
          corruptions.add(damage);
        }
      }
      if (corruptions.isEmpty()) {
        corruptions.add(lostTail(lastIntact + 1));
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

  /// Throws if the log has an entry with a higher term than the stored current term. A node saves a
  /// term before it writes any entry of that term (durability.md rule O2), so the latest term and
  /// vote must have been lost (durability.md rule D-d).
  private void requireNoTermAbove(long ballotTerm) throws StorageException {
    if (highestTerm > ballotTerm) {
      throw refused(
          directory
              + " holds an entry of term "
              + highestTerm
              + ", but the stored term is "
              + ballotTerm
              + ": the latest term and vote were lost, so the node is fenced and cannot start");
    }
  }

  BlockReplayer replay() {
    return replay;
  }

  /// Returns whether the scan found any entry, including one not known to have been fsynced.
  boolean hasEntries() {
    return replay.termIndex().last().index() > 0 || highestTerm > 0;
  }

  /// Returns the segments that make up the log, oldest first.
  List<Segment> segments() {
    return segments;
  }

  /// Returns the files that a snapshot has made obsolete, oldest first.
  List<Path> obsoleteFiles() {
    return obsoleteFiles;
  }

  /// Returns the sequence number of the newest segment file.
  long tailNumber() {
    return tailNumber;
  }

  /// Returns the newest segment if recovery must keep it and end it with a footer, which is the
  /// case if any of its blocks is known to be durable. Otherwise returns null.
  @Nullable Segment tailToSeal() {
    return replay.lastAppliedIsIn(tail) ? tail : null;
  }

  /// Returns the offset after the last file's intact blocks, where its footer belongs.
  long tailEnd() {
    return tailScan == null ? 0 : tailScan.end();
  }

  /// Returns the highest block number seen. Block numbers are never reused (durability.md rule F3).
  long highestNumber() {
    return highestNumber;
  }

  /// Returns the recovery findings for the operator.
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
              + " blocks not known to be durable were copied into a new segment");
    }
    return new RecoveryReport(
        segments.size(),
        blocks,
        replay.termIndex().last().index() - replay.termIndex().before().index(),
        bytes,
        tornBytes,
        findings);
  }
}
