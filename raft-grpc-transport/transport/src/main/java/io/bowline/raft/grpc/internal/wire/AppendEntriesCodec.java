package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.net.NetworkInputChecks.number;
import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.tag;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.AppendEntries;
import io.bowline.raft.grpc.proto.PeerPacket;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.util.Arrays;

/// Encodes and decodes AppendEntries without generated protobuf code. A header of varints is
/// followed by the log entries in their stored encoding.
final class AppendEntriesCodec implements PacketBody {
  private static final int MAX_RETAINED_FACTOR = 8;
  private static final int FRAMES_TAG =
      tag(AppendEntries.FRAMES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private final Message.AppendEntries append;
  private final int bodyLength;

  AppendEntriesCodec(Message.AppendEntries append) {
    this.append = append;
    int frames = Math.toIntExact(append.entries().byteLength());
    this.bodyLength =
        CodedOutputStream.computeUInt32Size(
                AppendEntries.REPLICATION_FIELD_NUMBER, append.replication())
            + CodedOutputStream.computeUInt64Size(
                AppendEntries.PREV_INDEX_FIELD_NUMBER, append.prev().index())
            + CodedOutputStream.computeUInt64Size(
                AppendEntries.PREV_TERM_FIELD_NUMBER, append.prev().term())
            + CodedOutputStream.computeUInt64Size(
                AppendEntries.COMMIT_FIELD_NUMBER, append.commit())
            + CodedOutputStream.computeTagSize(AppendEntries.FRAMES_FIELD_NUMBER)
            + CodedOutputStream.computeUInt32SizeNoTag(frames)
            + frames;
  }

  @Override
  public int field() {
    return PeerPacket.APPEND_ENTRIES_FIELD_NUMBER;
  }

  @Override
  public int byteLength() {
    return bodyLength;
  }

  @Override
  public void writeTo(CodedOutputStream out) throws IOException {
    out.writeUInt32(AppendEntries.REPLICATION_FIELD_NUMBER, append.replication());
    out.writeUInt64(AppendEntries.PREV_INDEX_FIELD_NUMBER, append.prev().index());
    out.writeUInt64(AppendEntries.PREV_TERM_FIELD_NUMBER, append.prev().term());
    out.writeUInt64(AppendEntries.COMMIT_FIELD_NUMBER, append.commit());
    out.writeUInt32NoTag(FRAMES_TAG);
    out.writeUInt32NoTag((int) append.entries().byteLength());
    append.entries().writeTo((bytes, offset, length) -> out.write(bytes, offset, length));
  }

  /// Decodes a body. The entries may refer to the received array.
  static Message decode(PacketEnvelope packet, NodeId from) throws IOException {
    CodedInputStream in = packet.bodyReader();
    int replication = 0;
    long prevIndex = 0;
    long prevTerm = 0;
    long commit = 0;
    EntryBatch entries = EntryBatch.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case AppendEntries.REPLICATION_FIELD_NUMBER ->
            replication = NetworkInputChecks.nonNegativeInt("replication", in.readUInt32());
        case AppendEntries.PREV_INDEX_FIELD_NUMBER ->
            prevIndex = number("prev_index", in.readUInt64());
        case AppendEntries.PREV_TERM_FIELD_NUMBER ->
            prevTerm = number("prev_term", in.readUInt64());
        case AppendEntries.COMMIT_FIELD_NUMBER -> commit = number("commit", in.readUInt64());
        case AppendEntries.FRAMES_FIELD_NUMBER -> {
          int frames = in.readRawVarint32();
          int start = packet.bodyStart + in.getTotalBytesRead();
          in.skipRawBytes(frames);
          entries = batch(packet.bytes, start, start + frames);
        }
        default -> in.skipField(tag);
      }
    }
    EntryId prev = new EntryId(prevIndex, prevTerm);
    checkBounds(packet.term, prev, entries);
    return new Message.AppendEntries(from, packet.term, replication, prev, entries, commit);
  }

  private static EntryBatch batch(byte[] bytes, int from, int to) throws IOException {
    try {
      // A group caches its entries and counts only their own size. A small batch must therefore not
      // keep the rest of the message, with the entries of other groups, in memory.
      return to - from < bytes.length / MAX_RETAINED_FACTOR
          ? EntryBatch.decode(Arrays.copyOfRange(bytes, from, to), 0, to - from)
          : EntryBatch.decode(bytes, from, to);
    } catch (CorruptFrameException | IllegalArgumentException e) {
      throw new IOException(
          "AppendEntries contains corrupt frames: " + NetworkInputChecks.sanitize(e), e);
    }
  }

  /// Checks the ranges of the entries' indexes, terms and times. [EntryBatch] has already checked
  /// checksums and order.
  private static void checkBounds(long term, EntryId prev, EntryBatch entries) throws IOException {
    NetworkInputChecks.atMost("prev_term", prev.term(), term);
    if (entries.isEmpty()) {
      return;
    }
    long first = NetworkInputChecks.positive("index of the first frame", entries.firstIndex());
    number("index of the last frame", first + (entries.count() - 1));
    NetworkInputChecks.positive("term of the first frame", entries.termAt(first));
    NetworkInputChecks.atMost("term of the last frame", entries.last().term(), term);
    EntryBatch.Cursor frame = entries.cursor();
    if (frame.next()) {
      number("time of the first frame", frame.time());
    }
    number("time of the last frame", entries.lastTime());
  }
}
