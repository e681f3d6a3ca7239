package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.TermRun;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/// Verifies the encoded entries (frames) of one log block, and collects their terms and membership
/// changes. One checksum covers all frame headers; only if it fails is each header checked
/// separately, to locate the corruption.
final class FrameVerifier {
  private final Path path;
  private final BlockHeader block;
  private final FrameHeaderChecksum frameChecksum;
  private final CRC32C crc;
  private final boolean decodeMemberships;
  private final List<TermRun> runs = new ArrayList<>(1);
  private final List<LogCorruption> corruptions = new ArrayList<>(0);
  private List<EntryBatch.MembershipAt> memberships = List.of();
  private List<IntactBlock.Anchor> anchors = List.of();
  private long firstTime;
  private long lastTime;
  private int fingerprint;

  FrameVerifier(
      Path path,
      BlockHeader block,
      FrameHeaderChecksum frameChecksum,
      CRC32C crc,
      boolean decodeMemberships) {
    this.decodeMemberships = decodeMemberships;
    this.path = path;
    this.block = block;
    this.frameChecksum = frameChecksum;
    this.crc = crc;
  }

  /// Verifies frames that start at position `from` in the array and at `offset` in the file.
  void verify(byte[] bytes, int from, long offset) throws StorageException {
    boolean headersAgree = headersMatchBlock(bytes, from);
    int at = from;
    int end = from + block.byteLength();
    int lastAnchor = from;
    long runTerm = block.previous().term();
    long runFirst = block.first();
    for (long index = block.first(); index <= block.last().index(); index++) {
      if (!headersAgree && !isHeaderIntact(bytes, at, end, index, runTerm)) {
        recordCorruption(
            index, block.last().index(), "no valid frame for entry " + index, offset + at - from);
        return;
      }
      requireSupported(bytes, at, end, offset + at - from);
      long term = Frame.term(bytes, at);
      if (term != runTerm) {
        endTermRun(runTerm, runFirst, index - 1);
        runTerm = term;
        runFirst = index;
      }
      verifyPayload(bytes, at, end, index, term, offset + at - from);
      if (at - lastAnchor >= IntactBlock.ANCHOR_STEP) {
        lastAnchor = at;
        anchors = anchors.isEmpty() ? new ArrayList<>() : anchors;
        anchors.add(new IntactBlock.Anchor(index, at - from, fingerprint));
      }
      long time = Frame.time(bytes, at);
      if (time < lastTime || time > FieldCodec.MAX_NUMBER) {
        String what =
            "entry " + index + " has invalid time " + time + " (previous time " + lastTime + ")";
        recordCorruption(index, block.last().index(), what, offset + at - from);
        return;
      }
      firstTime = index == block.first() ? time : firstTime;
      lastTime = time;
      int next = at + Frame.HEADER_BYTES + Frame.payloadLength(bytes, at);
      fingerprint += Frame.fingerprint(bytes, at, next);
      at = next;
    }
    endTermRun(runTerm, runFirst, block.last().index());
    if (!headersAgree && corruptions.isEmpty()) {
      recordCorruption(
          block.first(),
          block.last().index(),
          "the frame headers do not agree with the block header",
          block.offset());
    }
  }

  /// Returns whether the frames are in order, fill the block exactly and match its header checksum.
  private boolean headersMatchBlock(byte[] bytes, int from) {
    frameChecksum.reset();
    int at = from;
    int end = from + block.byteLength();
    long term = block.previous().term();
    for (long index = block.first(); index <= block.last().index(); index++) {
      if (!fits(bytes, at, end, index, term)) {
        return false;
      }
      term = Frame.term(bytes, at);
      frameChecksum.add(bytes, at);
      at += Frame.HEADER_BYTES + Frame.payloadLength(bytes, at);
    }
    boolean lastFits = block.count() == 0 || term == block.last().term();
    return at == end && lastFits && frameChecksum.value() == block.headersCrc();
  }

  private static boolean fits(byte[] bytes, int at, int end, long index, long atLeastTerm) {
    int remaining = end - at - Frame.HEADER_BYTES;
    return remaining >= 0
        && Frame.payloadLength(bytes, at) >= 0
        && Frame.payloadLength(bytes, at) <= remaining
        && Frame.index(bytes, at) == index
        && Frame.term(bytes, at) >= atLeastTerm;
  }

  private boolean isHeaderIntact(byte[] bytes, int at, int end, long index, long atLeastTerm) {
    return Frame.headerIsValid(bytes, at, end, crc) && fits(bytes, at, end, index, atLeastTerm);
  }

  private void requireSupported(byte[] bytes, int at, int end, long offset)
      throws StorageException {
    try {
      EntryType type = EntryType.of(Frame.typeCode(bytes, at));
      if (Frame.flags(bytes, at) != 0) {
        throw new NewerFormatException("a frame with flags " + Frame.flags(bytes, at));
      }
      if (decodeMemberships
          && type == EntryType.MEMBERSHIP
          && Frame.payloadIsValid(bytes, at, end, crc)) {
        ByteBuffer payload =
            ByteBuffer.wrap(bytes, at + Frame.HEADER_BYTES, Frame.payloadLength(bytes, at));
        EntryId id = new EntryId(Frame.index(bytes, at), Frame.term(bytes, at));
        memberships = memberships.isEmpty() ? new ArrayList<>() : memberships;
        memberships.add(new EntryBatch.MembershipAt(id, Membership.decode(payload)));
      }
    } catch (RuntimeException e) {
      String entry = "the entry of index " + Frame.index(bytes, at) + " at byte " + offset;
      throw new StorageException(path + ": " + entry + ": " + e.getMessage(), e);
    }
  }

  private void verifyPayload(byte[] bytes, int at, int end, long index, long term, long offset) {
    if (!Frame.payloadIsValid(bytes, at, end, crc)) {
      String why =
          String.format(
              Locale.ROOT,
              "the payload of %s gives CRC32C 0x%08x, its header says 0x%08x",
              new EntryId(index, term),
              (int) crc.getValue(),
              Frame.payloadCrc(bytes, at));
      recordCorruption(index, index, why, offset);
    }
  }

  private void recordCorruption(long first, long last, String what, long offset) {
    corruptions.add(
        new LogCorruption.CorruptEntries(
            path, block.number(), first, last, what + " at byte " + offset));
  }

  private void endTermRun(long term, long first, long last) {
    if (last >= first) {
      runs.add(new TermRun(term, first, last));
    }
  }

  /// Returns the corruption found; empty if all frames are intact.
  List<LogCorruption> corruptions() {
    return corruptions;
  }

  /// Returns the [Frame#fingerprint] of the verified frames.
  int fingerprint() {
    return fingerprint;
  }

  /// Returns the verified block. Valid only if no corruption was found.
  IntactBlock block(int headersCrc, long blocks, long entries) {
    return new IntactBlock(
        block,
        runs,
        memberships,
        firstTime,
        lastTime,
        anchors,
        fingerprint,
        headersCrc,
        blocks,
        entries);
  }
}
