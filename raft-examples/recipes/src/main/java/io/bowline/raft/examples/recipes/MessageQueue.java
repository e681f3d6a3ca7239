package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;

/// A partitioned message queue with consumer groups (docs/cookbook/README.md).
class MessageQueue {
  static final int PARTITIONS = 4;
  static final int MAX_MESSAGES = 10_000;

  record Send(String key, String text) {
    Send {
      Recipes.requireNames(key);
      Objects.requireNonNull(text, "text");
    }
  }

  record Member(String group, String consumer) {
    Member {
      Recipes.requireNames(group, consumer);
    }
  }

  record Commit(String group, String consumer, int partition, long offset) {
    Commit {
      Recipes.requireNames(group, consumer);
    }
  }

  /// A consumer group, with the offset from which it has processed nothing in each partition.
  record Group(TreeSet<String> consumers, ArrayList<Long> offsets) {
    boolean owns(String consumer, int partition) {
      return consumers.contains(consumer)
          && partition >= 0
          && partition < PARTITIONS
          && partition % consumers.size() == consumers.headSet(consumer).size();
    }
  }

  static final CommandType<Send, String> SEND = Recipes.command("send", Send.class, String.class);
  static final CommandType<Member, Boolean> JOIN =
      Recipes.command("join", Member.class, Boolean.class);
  static final CommandType<Member, Boolean> LEAVE =
      Recipes.command("leave", Member.class, Boolean.class);
  static final CommandType<Commit, String> COMMIT =
      Recipes.command("commit", Commit.class, String.class);

  /// Returns the next message of each partition that the consumer owns, without consuming it.
  static final QueryType<Member, String> POLL = Recipes.query("poll", Member.class, String.class);

  static final Table<String, Group> GROUPS = Recipes.table("groups", Group.class);

  /// The messages of each partition, by offset.
  static final List<Table<Long, String>> MESSAGES =
      IntStream.range(0, PARTITIONS)
          .mapToObj(number -> Table.of("messages-" + number, KeyCodec.int64(), Codec.utf8()))
          .toList();

  RocksService service() {
    return RocksService.of(GROUPS, Recipes.COUNTERS)
        .applicationLevel(Recipes.SKIP_LEVEL)
        .tables(MESSAGES.toArray(Table<?, ?>[]::new))
        .command(SEND, MessageQueue::send)
        .command(JOIN, MessageQueue::join)
        .command(LEAVE, MessageQueue::leave)
        .command(COMMIT, this::commit)
        .lookup(POLL, MessageQueue::poll);
  }

  /// A String's hash code is the same in every JVM. That of an enum or an array is not.
  private static String send(Send in, RocksTransaction tx) {
    int partition = Math.floorMod(in.key().hashCode(), PARTITIONS);
    long end = Recipes.current(tx, "sent " + partition);
    long sent = end - Recipes.current(tx, "skipped " + partition);
    if (sent - Recipes.current(tx, "deleted " + partition) >= MAX_MESSAGES) {
      return "full";
    }
    // A restore leaves a gap, because consumers may have processed the offsets that it lost.
    long offset = Recipes.after(end - 1, tx);
    if (offset > end) {
      tx.put(Recipes.COUNTERS, "skipped " + partition, offset - sent);
    }
    tx.put(MESSAGES.get(partition), offset, in.text());
    tx.put(Recipes.COUNTERS, "sent " + partition, offset + 1);
    return "sent " + partition + " " + offset;
  }

  /// Returns the consumer group. A new one starts at or before the oldest stored message.
  private static Group group(RocksView view, String name) {
    Group empty = new Group(new TreeSet<>(), new ArrayList<>());
    for (int partition = 0; partition < PARTITIONS; partition++) {
      empty.offsets().add(Recipes.current(view, "deleted " + partition));
    }
    return view.get(GROUPS, name).orElse(empty);
  }

  private static boolean join(Member in, RocksTransaction tx) {
    Group group = group(tx, in.group());
    boolean added = group.consumers().add(in.consumer());
    tx.put(GROUPS, in.group(), group);
    return added;
  }

  private static boolean leave(Member in, RocksTransaction tx) {
    Group group = group(tx, in.group());
    boolean removed = group.consumers().remove(in.consumer());
    if (removed) {
      tx.put(GROUPS, in.group(), group);
    }
    return removed;
  }

  private String commit(Commit in, RocksTransaction tx) {
    Group group = group(tx, in.group());
    if (!group.owns(in.consumer(), in.partition())) {
      return "not yours";
    }
    if (next(tx, group, in.partition()).filter(row -> row.getKey() == in.offset()).isEmpty()) {
      return "not next";
    }
    group.offsets().set(in.partition(), in.offset() + 1);
    tx.put(GROUPS, in.group(), group);
    if (isCommittedByAllGroups(in, tx)) {
      tx.delete(MESSAGES.get(in.partition()), in.offset());
      Recipes.next(tx, "deleted " + in.partition());
    }
    return "committed";
  }

  boolean isCommittedByAllGroups(Commit in, RocksView view) {
    return view.scan(GROUPS)
        .allMatch(row -> row.getValue().offsets().get(in.partition()) > in.offset());
  }

  /// Returns the consumer group's first unprocessed message in the partition.
  private static Optional<Map.Entry<Long, String>> next(
      RocksView view, Group group, int partition) {
    long from = group.offsets().get(partition);
    return view.scan(MESSAGES.get(partition).range().from(from)).findFirst();
  }

  private static String poll(RocksView view, Member in) {
    Group group = group(view, in.group());
    List<String> next = new ArrayList<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      Optional<Map.Entry<Long, String>> row = next(view, group, partition);
      if (row.isPresent() && group.owns(in.consumer(), partition)) {
        next.add(partition + " " + row.get().getKey() + " " + row.get().getValue());
      }
    }
    return next.toString();
  }

  public static void main(String[] args) {
    try (RecipeDemo queue = new RecipeDemo(new MessageQueue().service())) {
      queue.write(JOIN, new Member("billing", "ann"));
      queue.write(JOIN, new Member("audit", "eve"));
      queue.write(SEND, new Send("a", "ordered"));
      queue.write(SEND, new Send("b", "paid"));
      queue.read(POLL, new Member("billing", "ann"));
      queue.write(JOIN, new Member("billing", "bob")); // Bob takes partitions 1 and 3 from Ann.
      queue.write(COMMIT, new Commit("billing", "ann", 1, 0));
      queue.write(COMMIT, new Commit("billing", "bob", 1, 0));
      queue.read(POLL, new Member("audit", "eve"));
    }
  }
}
