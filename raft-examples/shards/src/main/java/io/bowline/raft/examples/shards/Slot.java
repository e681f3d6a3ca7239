package io.bowline.raft.examples.shards;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The keys of one hash slot in one shard, and with them the newest write of each of its callers.
 */
final class Slot {
  /**
   * A caller whose write is older than those of so many others is forgotten: it must not ask again.
   */
  static final int MOST_CALLERS = 1_024;

  private static final int PAGE_CHARS = 64 << 10;

  enum State {
    ARRIVING,
    SERVED,
    FROZEN,
    GONE
  }

  /** In a snapshot. */
  record Image(long epoch, State state, Request.Page content) {}

  /** Of the newest move that has touched it here: the steps of earlier ones are void. */
  final long epoch;

  final State state;
  private final NavigableMap<String, String> entries;
  private final Map<String, Request.Done> done;

  Slot(long epoch, State state) {
    this(epoch, state, new TreeMap<>(), new LinkedHashMap<>());
  }

  private Slot(
      long epoch,
      State state,
      NavigableMap<String, String> entries,
      Map<String, Request.Done> done) {
    this.epoch = epoch;
    this.state = state;
    this.entries = entries;
    this.done = done;
  }

  static Slot of(Image image) {
    Slot slot = new Slot(image.epoch(), image.state());
    slot.add(image.content());
    return slot;
  }

  Image image() {
    return new Image(epoch, state, new Request.Page(entries, List.copyOf(done.values())));
  }

  Slot as(long nextEpoch, State next) {
    return new Slot(nextEpoch, next, entries, done);
  }

  String get(String key) {
    return entries.getOrDefault(key, "");
  }

  /**
   * Once: a write that comes again, to this group or to the slot's next one, gets the reply that
   * was kept.
   */
  String write(Request request) {
    Request.Done before = done.get(request.caller());
    if (before != null && before.number() >= request.number()) {
      return before.reply();
    }
    String value =
        request.op() == Request.Op.ADD
            ? String.valueOf(number(get(request.key())) + number(request.value()))
            : request.value();
    if (request.op() == Request.Op.REMOVE) {
      entries.remove(request.key());
    } else {
      entries.put(request.key(), value);
    }
    String reply = request.op() == Request.Op.ADD ? value : "";
    keep(new Request.Done(request.caller(), request.number(), reply));
    return reply;
  }

  private static long number(String text) {
    return text.matches("-?[0-9]{1,18}") ? Long.parseLong(text) : 0;
  }

  private void keep(Request.Done write) {
    done.remove(write.caller());
    done.put(write.caller(), write);
    if (done.size() > MOST_CALLERS) {
      done.remove(done.keySet().iterator().next());
    }
  }

  /** The entries behind that key; the first page is behind the empty one, which is no key. */
  Request.Page page(String after) {
    Map<String, String> page = new TreeMap<>();
    int chars = 0;
    for (Map.Entry<String, String> entry : entries.tailMap(after, false).entrySet()) {
      page.put(entry.getKey(), entry.getValue());
      chars += entry.getKey().length() + entry.getValue().length();
      if (chars >= PAGE_CHARS) {
        break;
      }
    }
    return new Request.Page(page, page.isEmpty() ? List.copyOf(done.values()) : List.of());
  }

  void add(Request.Page page) {
    entries.putAll(page.entries());
    page.done().forEach(this::keep);
  }
}
