package io.bowline.raft.examples.counter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.bowline.raft.examples.counter.Counters.Count;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Encodes counts for replies and snapshots, as `VALUE NAME` records separated by newlines.
///
/// A name may contain newlines. If part of it would look like another record, the name is
/// URL-encoded and its record starts with `%`.
final class CountCodec {
  private static final Pattern SEPARATOR = Pattern.compile("\n(?=%?-?\\d+ )");

  private CountCodec() {}

  static byte[] encode(Stream<Count> counts) {
    return counts.map(CountCodec::format).collect(joining("\n")).getBytes(UTF_8);
  }

  static List<Count> decode(ByteBuffer bytes) {
    return bytes.hasRemaining()
        ? SEPARATOR.splitAsStream(UTF_8.decode(bytes)).map(CountCodec::parse).toList()
        : List.of();
  }

  private static String format(Count count) {
    return SEPARATOR.matcher(count.name()).find()
        ? "%" + count.value() + " " + URLEncoder.encode(count.name(), UTF_8)
        : count.value() + " " + count.name();
  }

  private static Count parse(String text) {
    String[] fields = text.split(" ", 2);
    return text.startsWith("%")
        ? new Count(URLDecoder.decode(fields[1], UTF_8), Long.parseLong(fields[0].substring(1)))
        : new Count(fields[1], Long.parseLong(fields[0]));
  }
}
