package io.bowline.raft.model;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A named read-only query with its own request and reply types. Declare it as a constant that the
 * state machine and its callers share. Immutable and thread-safe.
 *
 * <pre>{@code
 * static final QueryType<String, Long> BALANCE =
 *     QueryType.of("balance", Codec.utf8(), Codec.int64());
 * }</pre>
 *
 * <p>An encoded request or reply begins with a header that holds the name. The node uses the header
 * to select a handler. The client uses it to detect a node without typed queries, which passes the
 * request to {@code StateMachine.query} instead.
 *
 * @param <Q> the request type
 * @param <A> the reply type
 */
public final class QueryType<Q, A> {
  // The byte 0xFF never occurs in UTF-8, and cannot begin a protobuf message.
  private static final int REQUEST_MAGIC = 0xFF425151;
  private static final int REPLY_MAGIC = 0xFF425141;
  private static final int NAME_OFFSET = Integer.BYTES + 1;

  /**
   * Computes the reply to a query from the current state, without modifying the state.
   *
   * @param <Q> the request type
   * @param <A> the reply type
   */
  @FunctionalInterface
  public interface Answerer<Q, A> {
    /**
     * Returns the reply, which must not be null. Called between batches, one call at a time.
     *
     * @throws Exception to refuse this read; the node keeps running
     */
    A answer(Q request) throws Exception;
  }

  /**
   * A query type and the function that answers it.
   *
   * @param <Q> the request type
   * @param <A> the reply type
   */
  public record Handler<Q, A>(QueryType<Q, A> type, Answerer<Q, A> answerer) {
    /** Rejects null components. */
    public Handler {
      requireNonNull(type, "type");
      requireNonNull(answerer, "answerer");
    }
  }

  private final String name;
  private final Codec<Q> requests;
  private final Codec<A> replies;

  private QueryType(String name, Codec<Q> requests, Codec<A> replies) {
    this.name = name;
    this.requests = withHeader(REQUEST_MAGIC, name, requests);
    this.replies = withHeader(REPLY_MAGIC, name, replies);
  }

  /**
   * Declares a query type.
   *
   * @param name 1 to 64 ASCII letters, digits, dots, dashes or underscores; unique within a group
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <Q, A> QueryType<Q, A> of(String name, Codec<Q> requests, Codec<A> replies) {
    if (!name.matches("[\\w.-]{1,64}")) {
      throw new IllegalArgumentException(
          "query name '"
              + name
              + "' is invalid: use 1 to 64 ASCII letters, digits, dots, dashes or underscores");
    }
    return new QueryType<>(
        name, requireNonNull(requests, "requests"), requireNonNull(replies, "replies"));
  }

  /**
   * Returns the query name in an encoded request, or empty if the request is not a typed query.
   * Does not move the buffer's position.
   */
  public static Optional<String> nameOf(ByteBuffer request) {
    ByteBuffer bytes = request.slice();
    if (bytes.remaining() < NAME_OFFSET || bytes.getInt() != REQUEST_MAGIC) {
      return Optional.empty();
    }
    int length = Byte.toUnsignedInt(bytes.get());
    return length > bytes.remaining()
        ? Optional.empty()
        : Optional.of(US_ASCII.decode(bytes.slice(NAME_OFFSET, length)).toString());
  }

  /** Returns the name. */
  public String name() {
    return name;
  }

  /** Returns the codec for requests as they are sent, including the header. */
  public Codec<Q> requests() {
    return requests;
  }

  /** Returns the codec for replies as they are sent, including the header. */
  public Codec<A> replies() {
    return replies;
  }

  /** Returns a handler for {@code QueryableStateMachine.queryHandlers}. */
  public Handler<Q, A> handledBy(Answerer<Q, A> answerer) {
    return new Handler<>(this, answerer);
  }

  @Override
  public String toString() {
    return "query '" + name + "'";
  }

  private static <T> Codec<T> withHeader(int magic, String name, Codec<T> codec) {
    byte[] header =
        ByteBuffer.allocate(NAME_OFFSET + name.length())
            .putInt(magic)
            .put((byte) name.length())
            .put(name.getBytes(US_ASCII))
            .array();
    return Codec.of(
        value -> {
          byte[] body = requireNonNull(codec.encode(value), "the query's codec returned null");
          return ByteBuffer.allocate(header.length + body.length).put(header).put(body).array();
        },
        bytes -> {
          int start = bytes.position();
          int bodyLength = bytes.remaining() - header.length;
          if (bodyLength < 0
              || !bytes.slice(start, header.length).equals(ByteBuffer.wrap(header))) {
            throw new IllegalArgumentException(
                "the node has no handler for query '"
                    + name
                    + "'. Add one to QueryableStateMachine.queryHandlers on every node");
          }
          return codec.decode(bytes.slice(start + header.length, bodyLength));
        });
  }
}
