package io.bowline.raft.examples.shards;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SequencedMap;
import java.util.TreeMap;

/// The data of one hash slot, a fixed part of the key space that moves between shards as a unit. It
/// holds the keys and values, and each caller's latest write so that retries can be recognized.
final class HashSlot {
  /// How many callers' latest writes are remembered to recognize retries. If a caller retries after
  /// it has been evicted, its write is applied twice.
  static final int MAX_CALLERS = 1_024;

  private static final int PAGE_CHARS = 64 << 10;

  enum State {
    ARRIVING,
    SERVED,
    FROZEN,
    GONE
  }

  /// The form of a slot stored in snapshots.
  record Image(long epoch, State state, ShardRequest.Page content) {}

  /// The number (epoch) of the latest move of this slot that this shard has seen. Delayed requests
  /// that belong to an earlier move are ignored.
  final long epoch;

  final State state;
  private final NavigableMap<String, String> entries;
  private final SequencedMap<String, ShardRequest.AppliedWrite> lastWrites;

  HashSlot(long epoch, State state) {
    this(epoch, state, new TreeMap<>(), new LinkedHashMap<>());
  }

  private HashSlot(
      long epoch,
      State state,
      NavigableMap<String, String> entries,
      SequencedMap<String, ShardRequest.AppliedWrite> lastWrites) {
    this.epoch = epoch;
    this.state = state;
    this.entries = entries;
    this.lastWrites = lastWrites;
  }

  static HashSlot of(Image image) {
    HashSlot slot = new HashSlot(image.epoch(), image.state());
    slot.add(image.content());
    return slot;
  }

  Image image() {
    return new Image(
        epoch, state, new ShardRequest.Page(entries, List.copyOf(lastWrites.values())));
  }

  HashSlot withState(long nextEpoch, State next) {
    return new HashSlot(nextEpoch, next, entries, lastWrites);
  }

  String get(String key) {
    return entries.getOrDefault(key, "");
  }

  /// Applies a write once. A retry gets the cached reply, even after the slot has moved to another
  /// shard.
  String write(ShardRequest request) {
    ShardRequest.AppliedWrite before = lastWrites.get(request.caller());
    if (before != null && before.number() >= request.number()) {
      return before.reply();
    }
    String value =
        request.op() == ShardRequest.Op.ADD
            ? String.valueOf(number(get(request.key())) + number(request.value()))
            : request.value();
    if (request.op() == ShardRequest.Op.REMOVE) {
      entries.remove(request.key());
    } else {
      entries.put(request.key(), value);
    }
    String reply = request.op() == ShardRequest.Op.ADD ? value : "";
    rememberWrite(new ShardRequest.AppliedWrite(request.caller(), request.number(), reply));
    return reply;
  }

  private static long number(String text) {
    return text.matches("-?[0-9]{1,18}") ? Long.parseLong(text) : 0;
  }

  private void rememberWrite(ShardRequest.AppliedWrite write) {
    lastWrites.remove(write.caller());
    lastWrites.put(write.caller(), write);
    if (lastWrites.size() > MAX_CALLERS) {
      lastWrites.pollFirstEntry();
    }
  }

  /// Returns a page of the entries after the given key. Pass the empty string for the first page.
  ShardRequest.Page page(String after) {
    Map<String, String> page = new TreeMap<>();
    int chars = 0;
    for (Map.Entry<String, String> entry : entries.tailMap(after, false).entrySet()) {
      page.put(entry.getKey(), entry.getValue());
      chars += entry.getKey().length() + entry.getValue().length();
      if (chars >= PAGE_CHARS) {
        break;
      }
    }
    return new ShardRequest.Page(
        page, page.isEmpty() ? List.copyOf(lastWrites.values()) : List.of());
  }

  void add(ShardRequest.Page page) {
    entries.putAll(page.entries());
    page.done().forEach(this::rememberWrite);
  }
}
