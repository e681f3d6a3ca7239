package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Codec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * A command or query of a shard.
 *
 * @param caller draws its name once, and has one write under way at a time
 * @param number of a write, the caller's count of its writes; of a step of a move, the slot's epoch
 * @param key of an export, the last one of the page before
 * @param page of an import
 */
record Request(Op op, int slot, String caller, long number, String key, String value, Page page) {
  static final int SLOTS = 256;
  static final Codec<Request> CODEC = Json.codec(Request.class);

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

  /** A write that was done, and its reply. */
  record Done(String caller, long number, String reply) {
    Done {
      Objects.requireNonNull(caller);
      Objects.requireNonNull(reply);
    }
  }

  /**
   * A part of a slot on its way. The last one has no entries, and the newest write of each caller.
   */
  record Page(Map<String, String> entries, List<Done> done) {
    static final Page NONE = new Page(Map.of(), List.of());

    Page {
      entries = new TreeMap<>(Map.copyOf(entries));
      done = List.copyOf(done);
    }
  }

  Request {
    Stream.of(op, caller, key, value, page).forEach(Objects::requireNonNull);
    Objects.checkIndex(slot, SLOTS);
  }

  static int slotOf(String key) {
    CRC32C hash = new CRC32C();
    hash.update(key.getBytes(UTF_8));
    return (int) (hash.getValue() % SLOTS);
  }

  static Request on(String key, Op op, String value, String caller, long number) {
    return new Request(op, slotOf(key), caller, number, key, value, Page.NONE);
  }

  static Request step(Op op, int slot, long epoch, String after, Page page) {
    return new Request(op, slot, "", epoch, after, "", page);
  }
}
