package io.bowline.raft.grpc.internal.wire;

import static io.bowline.raft.grpc.internal.wire.PeerBatchCodec.tag;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.Greet;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.TraceContext;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes `ClientBatch` messages manually, to avoid intermediate objects. Within a
/// batch, the group name and session key are written only when they change.
public final class ClientRequestCodec {
  /// Upper bound on the size of a request, excluding its payload: ten numbers of up to 11 bytes, a
  /// group name and a trace context.
  private static final int HEADER_BYTES = 224;

  private static final int REQUEST_TAG =
      tag(ClientBatch.REQUESTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
  private static final int HELLO_TAG =
      tag(ClientBatch.HELLO_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);

  private static final int ID = io.bowline.raft.grpc.proto.ClientRequest.ID_FIELD_NUMBER;
  private static final int GROUP = io.bowline.raft.grpc.proto.ClientRequest.GROUP_FIELD_NUMBER;
  private static final int TIMEOUT =
      io.bowline.raft.grpc.proto.ClientRequest.TIMEOUT_NANOS_FIELD_NUMBER;
  private static final int SESSION = io.bowline.raft.grpc.proto.ClientRequest.SESSION_FIELD_NUMBER;
  private static final int SEQUENCE =
      io.bowline.raft.grpc.proto.ClientRequest.SEQUENCE_FIELD_NUMBER;
  private static final int LOWEST =
      io.bowline.raft.grpc.proto.ClientRequest.LOWEST_WANTED_FIELD_NUMBER;
  private static final int KEY_HIGH =
      io.bowline.raft.grpc.proto.ClientRequest.SESSION_KEY_HIGH_FIELD_NUMBER;
  private static final int KEY_LOW =
      io.bowline.raft.grpc.proto.ClientRequest.SESSION_KEY_LOW_FIELD_NUMBER;
  private static final int GREET = io.bowline.raft.grpc.proto.ClientRequest.GREET_FIELD_NUMBER;
  private static final int TRACE = io.bowline.raft.grpc.proto.ClientRequest.TRACE_FIELD_NUMBER;
  private static final int COMMAND = io.bowline.raft.grpc.proto.ClientRequest.COMMAND_FIELD_NUMBER;
  private static final int QUERY = io.bowline.raft.grpc.proto.ClientRequest.QUERY_FIELD_NUMBER;
  private static final int OPEN =
      io.bowline.raft.grpc.proto.ClientRequest.OPEN_SESSION_FIELD_NUMBER;
  private static final int CLOSE =
      io.bowline.raft.grpc.proto.ClientRequest.CLOSE_SESSION_FIELD_NUMBER;
  private static final int LEASE = io.bowline.raft.grpc.proto.ClientRequest.LEASE_FIELD_NUMBER;
  private static final int ANY_MEMBER =
      io.bowline.raft.grpc.proto.ClientRequest.ANY_MEMBER_FIELD_NUMBER;
  private static final int AT_LEAST =
      io.bowline.raft.grpc.proto.ClientRequest.AT_LEAST_INDEX_FIELD_NUMBER;
  private static final int AT_MOST_OLD =
      io.bowline.raft.grpc.proto.ClientRequest.AT_MOST_OLD_NANOS_FIELD_NUMBER;
  private static final int FOUNDING_HIGH =
      io.bowline.raft.grpc.proto.ClientRequest.AT_LEAST_FOUNDING_HIGH_FIELD_NUMBER;
  private static final int FOUNDING_LOW =
      io.bowline.raft.grpc.proto.ClientRequest.AT_LEAST_FOUNDING_LOW_FIELD_NUMBER;

  /// A decoded batch of requests, with the client's handshake message (its hello) if the batch has
  /// one.
  public record Received(
      @Nullable ClientHello hello, List<ClientRequest> requests, boolean opensSessions) {}

  private ClientRequestCodec() {}

  /// Returns an upper bound on the encoded size of a request.
  public static long byteLength(ClientRequest request) {
    Payload payload = payload(request);
    return HEADER_BYTES + (payload == null ? 0L : payload.length());
  }

  private static @Nullable Payload payload(ClientRequest request) {
    if (request instanceof ClientRequest.Command command) {
      return command.command();
    }
    return request instanceof ClientRequest.Query query ? query.query() : null;
  }

  private static @Nullable SessionKey key(ClientRequest request) {
    if (request instanceof ClientRequest.OpenSession open) {
      return open.key();
    }
    SessionHeader session = session(request);
    return session == null ? null : session.key();
  }

  private static @Nullable SessionHeader session(ClientRequest request) {
    if (request instanceof ClientRequest.Command command) {
      return command.session();
    }
    return request instanceof ClientRequest.CloseSession close ? close.session() : null;
  }

  /// Wraps the requests in one message, which is encoded when gRPC writes it.
  public static OutgoingMessage encode(List<ClientRequest> requests) {
    long total = 0;
    GroupId group = null;
    SessionKey key = null;
    for (int i = 0; i < requests.size(); i++) {
      ClientRequest request = requests.get(i);
      total += PeerBatchCodec.fieldLength(length(request, group, key));
      group = request.group();
      key = keyAfter(request, key);
    }
    return new Requests(Math.toIntExact(total), requests);
  }

  /// Returns the session key that the next request inherits.
  private static @Nullable SessionKey keyAfter(ClientRequest request, @Nullable SessionKey last) {
    SessionKey key = key(request);
    return key == null ? last : key;
  }

  private static int length(
      ClientRequest request, @Nullable GroupId lastGroup, @Nullable SessionKey lastKey) {
    int length =
        CodedOutputStream.computeUInt64Size(ID, request.id())
            + CodedOutputStream.computeUInt64Size(TIMEOUT, timeoutNanos(request));
    if (!request.group().equals(lastGroup)) {
      length += CodedOutputStream.computeStringSize(GROUP, request.group().value());
    }
    SessionHeader session = session(request);
    if (session != null) {
      length +=
          CodedOutputStream.computeUInt64Size(SESSION, session.session())
              + CodedOutputStream.computeUInt64Size(SEQUENCE, session.sequence())
              + CodedOutputStream.computeUInt64Size(LOWEST, session.lowestWanted());
    }
    SessionKey key = key(request);
    if (key != null && !key.equals(lastKey)) {
      length +=
          CodedOutputStream.computeFixed64Size(KEY_HIGH, 0)
              + CodedOutputStream.computeFixed64Size(KEY_LOW, 0);
    }
    return switch (request) {
      case ClientRequest.Command command ->
          length
              + PeerBatchCodec.length(COMMAND, command.command())
              + (command.trace() == null
                  ? 0
                  : CodedOutputStream.computeMessageSize(TRACE, trace(command.trace())));
      case ClientRequest.Query query ->
          length + PeerBatchCodec.length(QUERY, query.query()) + readModeLength(query.mode());
      case ClientRequest.OpenSession _ -> length + CodedOutputStream.computeBoolSize(OPEN, true);
      case ClientRequest.CloseSession _ -> length + CodedOutputStream.computeBoolSize(CLOSE, true);
      case ClientRequest.Greet greet ->
          length + CodedOutputStream.computeMessageSize(GREET, greet(greet));
    };
  }

  private static void write(
      CodedOutputStream out,
      ClientRequest request,
      @Nullable GroupId lastGroup,
      @Nullable SessionKey lastKey)
      throws IOException {
    out.writeUInt64(ID, request.id());
    if (!request.group().equals(lastGroup)) {
      out.writeString(GROUP, request.group().value());
    }
    out.writeUInt64(TIMEOUT, timeoutNanos(request));
    SessionHeader session = session(request);
    if (session != null) {
      out.writeUInt64(SESSION, session.session());
      out.writeUInt64(SEQUENCE, session.sequence());
      out.writeUInt64(LOWEST, session.lowestWanted());
    }
    SessionKey key = key(request);
    if (key != null && !key.equals(lastKey)) {
      out.writeFixed64(KEY_HIGH, key.high());
      out.writeFixed64(KEY_LOW, key.low());
    }
    switch (request) {
      case ClientRequest.Command command -> {
        PeerBatchCodec.write(out, COMMAND, command.command());
        if (command.trace() != null) {
          out.writeMessage(TRACE, trace(command.trace()));
        }
      }
      case ClientRequest.Query query -> {
        PeerBatchCodec.write(out, QUERY, query.query());
        writeReadMode(out, query.mode());
      }
      case ClientRequest.OpenSession _ -> out.writeBool(OPEN, true);
      case ClientRequest.CloseSession _ -> out.writeBool(CLOSE, true);
      case ClientRequest.Greet greet -> out.writeMessage(GREET, greet(greet));
    }
  }

  private static Greet greet(ClientRequest.Greet request) {
    FoundingId pinned = request.pinned();
    return pinned == null
        ? Greet.getDefaultInstance()
        : Greet.newBuilder().setPinned(ClientReplyCodec.convertBootstrapId(pinned)).build();
  }

  private static io.bowline.raft.grpc.proto.TraceContext trace(TraceContext trace) {
    return io.bowline.raft.grpc.proto.TraceContext.newBuilder()
        .setTraceHigh(trace.traceHigh())
        .setTraceLow(trace.traceLow())
        .setSpan(trace.span())
        .build();
  }

  private static TraceContext trace(byte[] bytes) throws IOException {
    var trace = io.bowline.raft.grpc.proto.TraceContext.parseFrom(bytes);
    return new TraceContext(trace.getTraceHigh(), trace.getTraceLow(), trace.getSpan());
  }

  /// Clamps the timeout to the unsigned wire range. An overdue request gets 0.
  private static long timeoutNanos(ClientRequest request) {
    return Math.clamp(request.timeoutNanos(), 0, NetworkInputChecks.MAX_NUMBER);
  }

  /// Decodes a request batch. The payloads refer to `bytes` without copying.
  public static Received decode(byte[] bytes) throws IOException {
    return decode(EncodedBatch.of(bytes));
  }

  /// Like [#decode(byte\[\])], for a batch within a larger message.
  public static Received decode(EncodedBatch batch) throws IOException {
    byte[] bytes = batch.array;
    ClientHello hello = null;
    boolean opensSessions = false;
    List<ClientRequest> requests = new ArrayList<>(1);
    CodedInputStream in = batch.reader;
    try {
      GroupId group = null;
      SessionKey key = null;
      int count = 0;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == REQUEST_TAG) {
          NetworkInputChecks.atMost("requests per message", ++count, NetworkInputChecks.MAX_ITEMS);
          ClientRequest request = request(in, bytes, group, key);
          if (request != null) {
            group = request.group();
            key = keyAfter(request, key);
            requests.add(request);
            opensSessions |= request instanceof ClientRequest.OpenSession;
          }
        } else if (tag == HELLO_TAG) {
          hello = ClientHello.parseFrom(PeerBatchCodec.embedded(in, "hello bytes"));
        } else {
          in.skipField(tag);
        }
      }
    } catch (IllegalArgumentException e) {
      throw new IOException("malformed request: " + NetworkInputChecks.sanitize(e), e);
    }
    return new Received(hello, requests, opensSessions);
  }

  private static @Nullable ClientRequest request(
      CodedInputStream in, byte[] bytes, @Nullable GroupId lastGroup, @Nullable SessionKey lastKey)
      throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    long id = 0;
    GroupId group = lastGroup;
    long timeoutNanos = 0;
    long session = 0;
    long sequence = 0;
    long lowestWanted = 0;
    boolean hasKey = false;
    long keyHigh = 0;
    long keyLow = 0;
    FoundingId pinned = null;
    int mode = 0;
    long modeValue = 0;
    long foundingHigh = 0;
    long foundingLow = 0;
    TraceContext trace = null;
    int kind = 0;
    Payload payload = Payload.EMPTY;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      switch (field) {
        case ID -> id = NetworkInputChecks.number("id", in.readUInt64());
        case GROUP -> group = GroupId.of(NetworkInputChecks.name("group", in.readString()));
        case TIMEOUT -> timeoutNanos = NetworkInputChecks.number("timeout_nanos", in.readUInt64());
        case SESSION -> session = NetworkInputChecks.number("session", in.readUInt64());
        case SEQUENCE -> sequence = NetworkInputChecks.number("sequence", in.readUInt64());
        case LOWEST -> lowestWanted = NetworkInputChecks.number("lowest_wanted", in.readUInt64());
        case KEY_HIGH -> {
          hasKey = true;
          keyHigh = in.readFixed64();
        }
        case KEY_LOW -> {
          hasKey = true;
          keyLow = in.readFixed64();
        }
        case GREET -> {
          kind = field;
          Greet greet = Greet.parseFrom(PeerBatchCodec.embedded(in, "greet bytes"));
          pinned =
              greet.hasPinned() ? ClientReplyCodec.convertBootstrapId(greet.getPinned()) : null;
        }
        case COMMAND, QUERY -> {
          kind = field;
          payload = PeerBatchCodec.payload(in, bytes);
        }
        case LEASE, ANY_MEMBER, AT_LEAST, AT_MOST_OLD -> {
          mode = field;
          modeValue = in.readUInt64();
        }
        case FOUNDING_HIGH -> foundingHigh = in.readFixed64();
        case FOUNDING_LOW -> foundingLow = in.readFixed64();
        case TRACE -> trace = trace(PeerBatchCodec.embedded(in, "trace bytes"));
        case OPEN, CLOSE -> {
          kind = field;
          in.skipField(tag);
        }
        default -> in.skipField(tag);
      }
    }
    in.popLimit(limit);
    if (group == null) {
      throw new IOException("the first request of a batch names no group");
    }
    if (kind == QUERY) { // Queries have no session.
      return new ClientRequest.Query(
          id, group, timeoutNanos, payload, toReadMode(mode, modeValue, foundingHigh, foundingLow));
    }
    SessionKey key = hasKey || lastKey == null ? new SessionKey(keyHigh, keyLow) : lastKey;
    SessionHeader header = new SessionHeader(session, key, sequence, lowestWanted);
    return switch (kind) {
      case COMMAND -> new ClientRequest.Command(id, group, timeoutNanos, header, payload, trace);
      case OPEN -> new ClientRequest.OpenSession(id, group, timeoutNanos, key);
      case GREET -> new ClientRequest.Greet(id, group, timeoutNanos, pinned);
      case CLOSE -> new ClientRequest.CloseSession(id, group, timeoutNanos, header);
      default -> null;
    };
  }

  private static final class Requests extends OutgoingMessage {
    private final List<ClientRequest> requests;

    Requests(int byteLength, List<ClientRequest> requests) {
      super(byteLength);
      this.requests = requests;
    }

    @Override
    void encode(CodedOutputStream out) throws IOException {
      GroupId group = null;
      SessionKey key = null;
      for (int i = 0; i < requests.size(); i++) {
        ClientRequest request = requests.get(i);
        out.writeUInt32NoTag(REQUEST_TAG);
        out.writeUInt32NoTag(length(request, group, key));
        write(out, request, group, key);
        group = request.group();
        key = keyAfter(request, key);
      }
    }
  }

  /// Returns the encoded size of a query's read mode. It is 0 for the default mode, linearizable,
  /// whose field is omitted.
  private static int readModeLength(ReadMode mode) {
    return switch (mode) {
      case ReadMode.Linearizable _ -> 0;
      case ReadMode.Lease _ -> CodedOutputStream.computeBoolSize(LEASE, true);
      case ReadMode.AnyMember _ -> CodedOutputStream.computeBoolSize(ANY_MEMBER, true);
      case ReadMode.AtLeast least ->
          CodedOutputStream.computeUInt64Size(AT_LEAST, least.index())
              + CodedOutputStream.computeFixed64Size(FOUNDING_HIGH, 0)
              + CodedOutputStream.computeFixed64Size(FOUNDING_LOW, 0);
      case ReadMode.AtMostOld old ->
          CodedOutputStream.computeUInt64Size(AT_MOST_OLD, old.ageNanos());
    };
  }

  private static void writeReadMode(CodedOutputStream out, ReadMode mode) throws IOException {
    switch (mode) {
      case ReadMode.Linearizable _ -> {}
      case ReadMode.Lease _ -> out.writeBool(LEASE, true);
      case ReadMode.AnyMember _ -> out.writeBool(ANY_MEMBER, true);
      case ReadMode.AtLeast least -> {
        out.writeUInt64(AT_LEAST, least.index());
        out.writeFixed64(FOUNDING_HIGH, least.founding().high());
        out.writeFixed64(FOUNDING_LOW, least.founding().low());
      }
      case ReadMode.AtMostOld old -> out.writeUInt64(AT_MOST_OLD, old.ageNanos());
    }
  }

  /// Converts a decoded read-mode field. `field` is 0 if the request had none.
  private static ReadMode toReadMode(int field, long value, long foundingHigh, long foundingLow)
      throws IOException {
    return switch (field) {
      case LEASE -> ReadMode.lease();
      case ANY_MEMBER -> ReadMode.anyMember();
      case AT_LEAST ->
          new ReadMode.AtLeast(
              new FoundingId(foundingHigh, foundingLow),
              NetworkInputChecks.number("at_least_index", value));
      case AT_MOST_OLD ->
          new ReadMode.AtMostOld(NetworkInputChecks.positive("at_most_old_nanos", value));
      default -> ReadMode.linearizable();
    };
  }
}
