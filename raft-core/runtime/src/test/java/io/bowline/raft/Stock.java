package io.bowline.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// The second version of a service with a binary codec.
final class Stock implements StateMachine<Stock.Add, Long> {
  static final int LEVEL = 2;

  record Add(String item, int count) {}

  static final Codec<Add> CODEC = Codec.of(Stock::encode, Stock::decode);

  private final Map<String, Long> counts = new TreeMap<>();

  static byte[] encode(Add add) {
    byte[] item = add.item().getBytes(UTF_8);
    return add.count() == 1 // Level 1 commands keep their encoding.
        ? ByteBuffer.allocate(1 + item.length).put((byte) 1).put(item).array()
        : ByteBuffer.allocate(5 + item.length).put((byte) 2).putInt(add.count()).put(item).array();
  }

  static Add decode(ByteBuffer bytes) {
    byte kind = bytes.get();
    int count =
        switch (kind) {
          case 1 -> 1;
          case 2 -> bytes.getInt();
          default -> throw new IllegalArgumentException("unknown command kind " + kind);
        };
    return new Add(UTF_8.decode(bytes).toString(), count);
  }

  static List<Add> commandsFor(RaftNode<Add, Long> node, String item, int count) {
    return node.applicationLevel() >= 2
        ? List.of(new Add(item, count))
        : Collections.nCopies(count, new Add(item, 1));
  }

  @Override
  public void apply(CommittedBatch<Add, Long> batch) {
    while (batch.next()) {
      Add add = batch.command();
      String key = batch.applicationLevel() >= 2 ? add.item().toLowerCase(Locale.ROOT) : add.item();
      batch.reply(counts.merge(key, (long) add.count(), Long::sum));
    }
  }

  @Override
  public Long query(Add query) {
    return counts.getOrDefault(query.item(), 0L);
  }
}
