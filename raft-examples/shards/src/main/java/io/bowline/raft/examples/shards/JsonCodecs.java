package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.io.InputStream;

/// Encodes commands, replies and snapshots as JSON, favoring readability over speed.
final class JsonCodecs {
  static final Gson GSON = new Gson();

  private JsonCodecs() {}

  /// Returns a codec for a record. The record's constructor rejects invalid values, so they are
  /// never proposed.
  static <T> Codec<T> codec(Class<T> type) {
    return Codec.of(
        value -> GSON.toJson(value).getBytes(UTF_8),
        bytes -> GSON.fromJson(UTF_8.decode(bytes).toString(), type));
  }

  static <T> T read(InputStream in, Class<T> type) throws IOException {
    return GSON.fromJson(new String(in.readAllBytes(), UTF_8), type);
  }

  static StateSnapshot snapshot(Object immutableState) {
    return StateSnapshot.isolated(out -> out.write(GSON.toJson(immutableState).getBytes(UTF_8)));
  }
}
