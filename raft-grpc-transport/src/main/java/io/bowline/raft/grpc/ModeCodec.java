package io.bowline.raft.grpc;

import com.google.protobuf.CodedOutputStream;
import io.bowline.raft.grpc.proto.ClientRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.ReadMode;
import java.io.IOException;

/** The fields of a request that say the mode of its query; the default mode has none. */
final class ModeCodec {
  static final int LEASE = ClientRequest.LEASE_FIELD_NUMBER;
  static final int ANY_MEMBER = ClientRequest.ANY_MEMBER_FIELD_NUMBER;
  static final int AT_LEAST = ClientRequest.AT_LEAST_INDEX_FIELD_NUMBER;
  static final int AT_MOST_OLD = ClientRequest.AT_MOST_OLD_NANOS_FIELD_NUMBER;
  static final int FOUNDING_HIGH = ClientRequest.AT_LEAST_FOUNDING_HIGH_FIELD_NUMBER;
  static final int FOUNDING_LOW = ClientRequest.AT_LEAST_FOUNDING_LOW_FIELD_NUMBER;

  private ModeCodec() {}

  static int length(ReadMode mode) {
    if (mode instanceof ReadMode.Linearizable) {
      return 0;
    }
    if (mode instanceof ReadMode.AtLeast least) {
      return CodedOutputStream.computeUInt64Size(AT_LEAST, least.index())
          + CodedOutputStream.computeFixed64Size(FOUNDING_HIGH, 0)
          + CodedOutputStream.computeFixed64Size(FOUNDING_LOW, 0);
    }
    if (mode instanceof ReadMode.AtMostOld old) {
      return CodedOutputStream.computeUInt64Size(AT_MOST_OLD, old.ageNanos());
    }
    return CodedOutputStream.computeBoolSize(
        mode instanceof ReadMode.Lease ? LEASE : ANY_MEMBER, true);
  }

  static void write(CodedOutputStream out, ReadMode mode) throws IOException {
    if (mode instanceof ReadMode.Lease) {
      out.writeBool(LEASE, true);
    } else if (mode instanceof ReadMode.AnyMember) {
      out.writeBool(ANY_MEMBER, true);
    } else if (mode instanceof ReadMode.AtLeast least) {
      out.writeUInt64(AT_LEAST, least.index());
      out.writeFixed64(FOUNDING_HIGH, least.founding().high());
      out.writeFixed64(FOUNDING_LOW, least.founding().low());
    } else if (mode instanceof ReadMode.AtMostOld old) {
      out.writeUInt64(AT_MOST_OLD, old.ageNanos());
    } else if (!(mode instanceof ReadMode.Linearizable)) {
      throw new AssertionError("no form for " + mode);
    }
  }

  /** The mode that this field names with that value; field 0 where a request has none of them. */
  static ReadMode mode(int field, long value, long foundingHigh, long foundingLow)
      throws IOException {
    return switch (field) {
      case LEASE -> ReadMode.lease();
      case ANY_MEMBER -> ReadMode.anyMember();
      case AT_LEAST ->
          new ReadMode.AtLeast(
              new FoundingId(foundingHigh, foundingLow), Bounds.number("at_least_index", value));
      case AT_MOST_OLD -> new ReadMode.AtMostOld(Bounds.ordinal("at_most_old_nanos", value));
      default -> ReadMode.linearizable();
    };
  }
}
