package io.bowline.raft.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.protocol.Frame;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/// Recomputes the checksums of mutated data, so that it reaches the code after them
/// (docs/design/formats.md). A checksum stays as it is if its range lies outside the data.
final class Checksums {
  /// Matches the start of each structure that has a checksum.
  static final Pattern MAGIC = Pattern.compile("BOW[A-Z]{4}1|BBLK|SEAL|BHB1|BARC|bowline rebuil");

  private Checksums() {}

  /// Recomputes the checksums of the structure that `magic` started at offset `at`.
  static void recompute(byte[] file, String magic, int at) {
    ByteBuffer in = littleEndian(file, at, file.length - at);
    switch (magic) {
      case "BOWWBLT1", "BOWLLOG1" -> following(in, 508);
      case "BOWHSEG1" -> following(in, 48);
      case "SEAL" -> following(in, 124);
      case "BOWBACK1" -> following(in, 20);
      case "BBLK" -> {
        in.putInt(104, frames(range(in, 128, in.getInt(92))));
        following(in, 124);
      }
      case "BARC" -> {
        frames(range(in, 88, in.limit() < 88 ? 0 : in.getInt(12)));
        following(in, 84);
      }
      case "BHB1" -> {
        records(range(in, 48, in.getInt(4)));
        put(in, 40, 48, in.getInt(4));
        following(in, 44);
      }
      case "BOWSNAP1" -> {
        put(in, 44, 64, in.getInt(40));
        following(in, 60);
      }
      case "bowline rebuil" -> {
        int end = in.limit() - 8;
        if (end >= 0) {
          String digits = HexFormat.of().toHexDigits(FieldCodec.checksum(in, 0, end, new CRC32C()));
          in.put(end, digits.getBytes(ISO_8859_1));
        }
      }
      default -> trailing(file);
    }
  }

  /// Recomputes a checksum that ends the file and covers all of it.
  static void trailing(byte[] file) {
    following(littleEndian(file, 0, file.length), file.length - Integer.BYTES);
  }

  /// Recomputes the checksums of log entries, and returns the checksum of their headers.
  static int frames(ByteBuffer in) {
    CRC32C headers = new CRC32C();
    while (in.limit() >= Frame.HEADER_BYTES) {
      put(in, 32, Frame.HEADER_BYTES, in.getInt(0));
      following(in, 36);
      FieldCodec.update(headers, in, 0, Frame.HEADER_BYTES);
      in = after(in, Frame.HEADER_BYTES, in.getInt(0));
    }
    return (int) headers.getValue();
  }

  /// Visits the records of a shared log block. Those of kinds 0 and 1 hold log entries.
  private static void records(ByteBuffer in) {
    while (in.limit() >= 24) {
      if (in.getInt(0) == 0 || in.getInt(0) == 1) {
        frames(range(in, 24, in.getInt(4)));
      }
      in = after(in, 24, in.getInt(4));
    }
  }

  static ByteBuffer littleEndian(byte[] bytes, int from, int length) {
    return ByteBuffer.wrap(bytes, from, length).slice().order(ByteOrder.LITTLE_ENDIAN);
  }

  private static void following(ByteBuffer in, int length) {
    put(in, length, 0, length);
  }

  private static void put(ByteBuffer in, int field, int from, int length) {
    if (contains(in, field, Integer.BYTES) && contains(in, from, length)) {
      in.putInt(field, FieldCodec.checksum(in, from, length, new CRC32C()));
    }
  }

  private static ByteBuffer after(ByteBuffer in, int header, int length) {
    return length < 0 ? range(in, 0, 0) : range(in, header + length, in.limit() - header - length);
  }

  private static ByteBuffer range(ByteBuffer in, int from, int length) {
    return (contains(in, from, length) ? in.slice(from, length) : in.slice(0, 0)).order(in.order());
  }

  private static boolean contains(ByteBuffer in, int from, int length) {
    return from >= 0 && length >= 0 && length <= in.limit() - from;
  }
}
