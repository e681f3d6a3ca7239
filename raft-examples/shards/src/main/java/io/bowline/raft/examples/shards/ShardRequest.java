package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Codec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/// A command or query for a shard: either a client's operation on a key, or one step in moving a
/// hash slot between shards.
///
/// @param caller unique ID of the writer, which has at most one write in flight
/// @param number the writer's sequence number or, when moving a slot, the number (epoch) of the
///   move
/// @param key the key or, when exporting a slot page by page, the last key of the previous page
/// @param page the data to import into the slot's new shard
record ShardRequest(
    Op op, int slot, String caller, long number, String key, String value, Page page) {
  static final int SLOTS = 256;
  static final Codec<ShardRequest> CODEC = JsonCodecs.codec(ShardRequest.class);

  enum Op {
    GET,
    PUT,
    ADD,
    REMOVE,
    FREEZE,
    EXPORT,
    IMPORT,
    OWN,
    DROP
  }

  /// An applied write and its reply, kept to deduplicate retries.
  record AppliedWrite(String caller, long number, String reply) {
    AppliedWrite {
      Objects.requireNonNull(caller);
      Objects.requireNonNull(reply);
    }
  }

  /// Part of a hash slot's data, copied to another shard during a move. The final page has no
  /// entries. It carries each caller's latest write, so that the new shard can recognize retries.
  record Page(Map<String, String> entries, List<AppliedWrite> done) {
    static final Page NONE = new Page(Map.of(), List.of());

    Page {
      entries = new TreeMap<>(Map.copyOf(entries));
      done = List.copyOf(done);
    }
  }

  ShardRequest {
    Stream.of(op, caller, key, value, page).forEach(Objects::requireNonNull);
    Objects.checkIndex(slot, SLOTS);
  }

  static int slotOf(String key) {
    CRC32C hash = new CRC32C();
    hash.update(key.getBytes(UTF_8));
    return (int) (hash.getValue() % SLOTS);
  }

  static ShardRequest on(String key, Op op, String value, String caller, long number) {
    return new ShardRequest(op, slotOf(key), caller, number, key, value, Page.NONE);
  }

  static ShardRequest step(Op op, int slot, long epoch, String after, Page page) {
    return new ShardRequest(op, slot, "", epoch, after, "", page);
  }
}
