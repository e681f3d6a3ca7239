package io.bowline.raft.grpc.internal.tls;

import com.google.common.primitives.Bytes;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// One ASN.1 value in DER encoding, for which the JDK has no public API. Used only for local key
/// files, never for network input. Malformed data causes an [IllegalArgumentException].
final class DerValue {
  static final int INTEGER = 0x02;
  static final int OCTET_STRING = 0x04;
  static final int SEQUENCE = 0x30;

  /// Marks a length byte that holds the number of length bytes that follow it.
  private static final int LONG_FORM = 0x80;

  final int tag;
  final byte[] content;

  private DerValue(ByteBuffer in) {
    byte[] header = take(in, 2);
    int length = Byte.toUnsignedInt(header[1]);
    this.tag = Byte.toUnsignedInt(header[0]);
    this.content = take(in, length < LONG_FORM ? length : longLength(take(in, length - LONG_FORM)));
  }

  private static int longLength(byte[] bytes) {
    return new BigInteger(1, bytes).min(BigInteger.valueOf(Integer.MAX_VALUE)).intValue();
  }

  static DerValue parse(byte[] der) {
    return new DerValue(ByteBuffer.wrap(der));
  }

  /// Whether the data starts with a well-formed sequence of at least two values.
  static boolean isSequence(byte[] der) {
    try {
      DerValue value = parse(der);
      return value.tag == SEQUENCE && value.children().size() >= 2;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  static byte[] encode(int tag, byte[]... parts) {
    byte[] content = Bytes.concat(parts);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    int lengthBytes = 1;
    if (content.length >= LONG_FORM) {
      lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(content.length) / Byte.SIZE;
      out.write(LONG_FORM | lengthBytes);
    }
    for (int i = lengthBytes - 1; i >= 0; i--) {
      out.write(content.length >>> (i * Byte.SIZE));
    }
    out.writeBytes(content);
    return out.toByteArray();
  }

  List<DerValue> children() {
    List<DerValue> children = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(content);
    while (in.hasRemaining()) {
      children.add(new DerValue(in));
    }
    return children;
  }

  DerValue child(int index) {
    List<DerValue> children = children();
    if (index >= children.size()) {
      throw new IllegalArgumentException("an ASN.1 field is missing");
    }
    return children.get(index);
  }

  String hex() {
    return HexFormat.of().formatHex(content);
  }

  private static byte[] take(ByteBuffer in, int length) {
    if (length < 0 || length > in.remaining()) {
      throw new IllegalArgumentException("an ASN.1 value is truncated");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
