package io.bowline.raft.watch;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.ClientReply;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Encodes the requests, replies and notices of watches (docs/design/wire-protocol.md).
///
/// A request looks like a typed query whose name no application can use, so a node without watches
/// refuses it like any unknown query. Topics travel as UTF-16, because a truncated topic may end
/// within a surrogate pair and must come back unchanged. A topic is a length (2 bytes) and at most
/// 256 characters.
///
/// - Request: the header of a typed query named `$watch`, the remaining wait in ns (8), the topic,
///   and the application's typed query.
/// - Reply, if ready or if the wait is 0: the application's typed reply.
/// - Reply otherwise: the reply header of `$watch` alone, which means that the node has registered
///   the topic for this stream.
/// - Notice: a `done` with ID 0 and index 0, holding a topic, or nothing for all topics. The topic
///   may be followed by an [Answer]: its index (8), the length of the query (2), the query and the
///   reply.
public final class WatchProtocol {
  public static final Duration MAX_WAIT = Duration.ofMinutes(5);

  /// The most watches of one client, or of all local callers of one node.
  public static final int MAX_WATCHES_PER_CALLER = 16_384;

  /// The name of the limit in an `Overloaded` refusal.
  public static final String LIMIT_NAME = "watches";

  /// The wait that ends a registration.
  public static final long RELEASE_WAIT_NANOS = 1;

  static final int MAX_TOPIC_CHARS = 256;

  private static final String QUERY_NAME = "$watch";
  private static final Payload REQUEST_HEADER = header(0xFF425151);

  /// The reply that says that the query is not ready and the node has registered the topic.
  public static final Payload REGISTERED = header(0xFF425141);

  /// The notice that ends all registrations of a connection.
  public static final ClientReply NOTICE_FOR_ALL = new ClientReply.Done(0, 0, Payload.EMPTY);

  /// A decoded request.
  ///
  /// @param waitNanos how long to keep the registration; 0 asks for the reply even if it is not
  ///   ready
  /// @param query the encoded typed query
  public record Request(long waitNanos, String topic, Payload query) {}

  /// The ready reply to a typed query, at a log index.
  public record Answer(Payload query, long index, Payload reply) {}

  private WatchProtocol() {}

  private static Payload header(int magic) {
    byte[] name = QUERY_NAME.getBytes(US_ASCII);
    ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + 1 + name.length);
    return Payload.of(out.putInt(magic).put((byte) name.length).put(name).array());
  }

  /// Validates the arguments of an `await` call.
  public static void checkArguments(QueryType<?, ?> type, Duration maxWait) {
    Problems problems = new Problems("await");
    checkCanWait(type, problems);
    problems.within("maxWait", maxWait, Duration.ZERO, MAX_WAIT);
    problems.throwIfAny();
  }

  static void checkCanWait(QueryType<?, ?> type, Problems problems) {
    problems.unless(
        type.waiting().isPresent(), "%s cannot wait: declare it with QueryType.waitingOn", type);
  }

  /// Returns the topic of a request. Truncating it only makes more keys match. Runs user code.
  public static <Q> String topicOf(QueryType<Q, ?> type, Q request) {
    String topic =
        requireNonNull(type.waiting().orElseThrow().topic().apply(request), "the topic is null");
    return topic.substring(0, Math.min(topic.length(), MAX_TOPIC_CHARS));
  }

  public static Payload encode(Request request) {
    int bytes = REQUEST_HEADER.length() + Long.BYTES + topicBytes(request.topic());
    ByteBuffer out = ByteBuffer.allocate(bytes + request.query().length());
    putTopic(out.put(REQUEST_HEADER.view()).putLong(request.waitNanos()), request.topic());
    return Payload.of(out.put(request.query().view()).array());
  }

  /// Whether an encoded query is the request of a watch.
  public static boolean isRequest(Payload query) {
    int length = REQUEST_HEADER.length();
    return query.length() >= length
        && query.view().slice().limit(length).equals(REQUEST_HEADER.view());
  }

  /// Decodes a query that passes [#isRequest], or returns null if it is malformed.
  public static @Nullable Request decode(Payload query) {
    ByteBuffer in = query.view().slice().position(REQUEST_HEADER.length());
    long waitNanos = in.remaining() < Long.BYTES ? -1 : in.getLong();
    String topic = getTopic(in);
    if (waitNanos < 0 || waitNanos > MAX_WAIT.toNanos() || topic == null) {
      return null;
    }
    return new Request(waitNanos, topic, getPayload(in, in.remaining()));
  }

  /// Returns the notice that ends a connection's registration of one topic.
  public static ClientReply notice(String topic) {
    ByteBuffer out = ByteBuffer.allocate(topicBytes(topic));
    putTopic(out, topic);
    return new ClientReply.Done(0, 0, Payload.of(out.array()));
  }

  /// Returns a notice that also answers a query, which must be shorter than 32 KiB.
  public static ClientReply.Done notice(String topic, Answer answer) {
    int bytes = Long.BYTES + Short.BYTES + answer.query().length() + answer.reply().length();
    ByteBuffer out = ByteBuffer.allocate(topicBytes(topic) + bytes);
    putTopic(out, topic);
    out.putLong(answer.index()).putShort((short) answer.query().length());
    out.put(answer.query().view()).put(answer.reply().view());
    return new ClientReply.Done(0, 0, Payload.of(out.array()));
  }

  /// Returns the answer in a notice, or null if it has none or is malformed.
  public static @Nullable Answer answerOf(ClientReply.Done notice) {
    ByteBuffer in = notice.reply().view().slice();
    if (getTopic(in) == null || in.remaining() < Long.BYTES + Short.BYTES) {
      return null;
    }
    long index = in.getLong();
    int queryBytes = in.getShort();
    return queryBytes < 0 || queryBytes > in.remaining()
        ? null
        : new Answer(getPayload(in, queryBytes), index, getPayload(in, in.remaining()));
  }

  private static Payload getPayload(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return Payload.of(bytes);
  }

  /// Returns the topic of a notice, or null if the notice concerns all topics or is malformed.
  public static @Nullable String topicOf(ClientReply.Done notice) {
    return getTopic(notice.reply().view().slice());
  }

  /// Whether a watch was refused by one of the limits on watches, so that a retry would not help.
  public static boolean isLimitReached(Refusal refusal) {
    return refusal instanceof Refusal.Overloaded over && over.limit().equals(LIMIT_NAME);
  }

  /// Whether a watch should repeat its read after this refusal.
  public static boolean isTemporary(Refusal refusal) {
    return refusal.retryable()
        && !(refusal instanceof Refusal.NotServed)
        && !isLimitReached(refusal);
  }

  /// Returns the encoded size of a topic, which is also the size of its notice.
  public static int topicBytes(String topic) {
    return Short.BYTES + Character.BYTES * topic.length();
  }

  private static void putTopic(ByteBuffer out, String topic) {
    out.putShort((short) topic.length());
    for (int i = 0; i < topic.length(); i++) {
      out.putChar(topic.charAt(i));
    }
  }

  private static @Nullable String getTopic(ByteBuffer in) {
    int length = in.remaining() < Short.BYTES ? -1 : in.getShort();
    if (length < 0 || length > MAX_TOPIC_CHARS || in.remaining() < Character.BYTES * length) {
      return null;
    }
    char[] topic = new char[length];
    for (int i = 0; i < length; i++) {
      topic[i] = in.getChar();
    }
    return new String(topic);
  }
}
