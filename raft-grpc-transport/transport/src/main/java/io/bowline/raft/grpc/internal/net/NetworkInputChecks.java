package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Frame;
import java.io.IOException;

/// Validates numbers and text from the network before they reach arithmetic, the disk or a log
/// line. A failed check throws an IOException that names the field, and the caller closes the
/// stream.
public final class NetworkInputChecks {
  /// Maximum term, index, round or time. Leaves enough headroom that additions cannot overflow.
  public static final long MAX_NUMBER = EntryId.MAX_NUMBER;

  /// Maximum packets, requests or replies per message. They take much more space decoded than on
  /// the wire.
  public static final int MAX_ITEMS = 4_096;

  /// Maximum number of groups on one peer stream.
  public static final int MAX_GROUPS = 1 << 16;

  /// Maximum number of term runs (ranges of consecutive entries with the same term) in one
  /// AppendReply.
  public static final int MAX_TERM_RUNS = 64;

  /// Maximum size of a Raft message that carries no entries.
  public static final int MAX_CONTROL_MESSAGE_BYTES = 8 << 10;

  /// Maximum size of a handshake message or a host-to-host control message. It must fit a handshake
  /// that lists 64 initial members.
  public static final int MAX_HANDSHAKE_BYTES = 512 << 10;

  /// Maximum size of an incoming gRPC message, independent of this host's batch settings. It fits
  /// one entry of the maximum size, which is always sent alone, plus headers.
  public static final int MAX_INBOUND_BYTES = Frame.MAX_PAYLOAD_BYTES + (64 << 10);

  private static final int MAX_NAME_LENGTH = 63;
  private static final int MAX_TEXT_LENGTH = 500;

  private NetworkInputChecks() {}

  /// Checks that an unsigned 64-bit wire value is below 2^62, and returns it.
  public static long number(String field, long value) throws IOException {
    if (value < 0 || value > MAX_NUMBER) {
      throw new IOException(field + "=" + Long.toUnsignedString(value) + " is not below 2^62");
    }
    return value;
  }

  /// Like [#number], but also rejects 0.
  public static long positive(String field, long value) throws IOException {
    if (value == 0) {
      throw new IOException(field + "=0 is invalid: it must be at least 1");
    }
    return number(field, value);
  }

  /// Checks that an unsigned 32-bit wire value fits in a non-negative int, and returns it.
  public static int nonNegativeInt(String field, int value) throws IOException {
    if (value < 0) {
      throw new IOException(field + "=" + Integer.toUnsignedString(value) + " is over 2^31");
    }
    return value;
  }

  /// Checks that a count or length is between 0 and `limit`.
  public static void atMost(String field, long value, long limit) throws IOException {
    if (value < 0 || value > limit) {
      throw new IOException(field + "=" + value + " is over the limit of " + limit);
    }
  }

  /// Checks the length of a received name, such as a node or group ID, so that error messages can
  /// safely quote it. Its characters are validated later, when the ID object is created.
  public static String name(String field, String text) throws IOException {
    if (text.length() > MAX_NAME_LENGTH) {
      throw new IOException(
          field
              + " '"
              + sanitize(text.substring(0, MAX_NAME_LENGTH))
              + "' is longer than "
              + MAX_NAME_LENGTH
              + " characters");
    }
    return text;
  }

  /// Makes untrusted text safe to log by escaping control characters and truncating it.
  public static String sanitize(String untrusted) {
    String line = ControlCharacters.escape(untrusted);
    return line.length() <= MAX_TEXT_LENGTH ? line : line.substring(0, MAX_TEXT_LENGTH) + "…";
  }

  /// Returns the exception's sanitized message, or its class name if it has no message.
  public static String sanitize(Throwable thrown) {
    String message = thrown.getMessage();
    return sanitize(message == null ? thrown.getClass().getName() : message);
  }
}
