package io.bowline.raft.examples.counter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The replicated state: counters by name. */
final class Counters
    implements StateMachine<Counters.Command, List<Counters.Count>>, Snapshottable {
  static final Codec<Command> COMMANDS = Codec.of(Command::encode, Command::decode);
  static final Codec<List<Count>> COUNTS = Codec.of(Count::encode, Count::decode);
  private volatile PersistentMap<Count> counts = PersistentMap.empty(); // reports read it too

  /** Adds to a name. As a query: that name's count, or without a name the highest so many. */
  record Command(String name, long number) {
    byte[] encode() {
      byte[] utf8 = name.getBytes(UTF_8);
      return ByteBuffer.allocate(Long.BYTES + utf8.length).putLong(number).put(utf8).array();
    }

    static Command decode(ByteBuffer bytes) {
      long number = bytes.getLong();
      return new Command(text(bytes), number);
    }
  }

  /** A counter; many are a line of text each. */
  record Count(String name, long value) {
    static byte[] encode(List<Count> counts) {
      StringBuilder text = new StringBuilder();
      for (Count count : counts) {
        text.append(text.isEmpty() ? "" : "\n").append(count.value).append(' ').append(count.name);
      }
      return text.toString().getBytes(UTF_8);
    }

    static List<Count> decode(ByteBuffer bytes) {
      List<Count> counts = new ArrayList<>();
      for (String line : text(bytes).split("\n", -1)) {
        int space = line.indexOf(' ');
        if (space > 0) {
          counts.add(new Count(line.substring(space + 1), Long.parseLong(line, 0, space, 10)));
        }
      }
      return counts;
    }
  }

  private static String text(ByteBuffer bytes) {
    byte[] utf8 = new byte[bytes.remaining()];
    bytes.get(utf8);
    return new String(utf8, UTF_8);
  }

  @Override
  public void apply(CommittedBatch<Command, List<Count>> batch) {
    while (batch.next()) {
      Command add = batch.command();
      Count sum = new Count(add.name, count(add.name).value + add.number);
      counts = counts.with(add.name, sum);
      batch.reply(List.of(sum));
    }
  }

  private Count count(String name) {
    return counts.getOrDefault(name, new Count(name, 0));
  }

  @Override
  public List<Count> query(Command query) {
    Stream<Count> all = counts.values().sorted((a, b) -> Long.compare(b.value, a.value));
    return query.name.isEmpty() ? all.limit(query.number).toList() : List.of(count(query.name));
  }

  @Override
  public StateSnapshot snapshot() {
    PersistentMap<Count> now = counts; // which never changes
    return out -> out.write(Count.encode(now.values().toList()));
  }

  @Override
  public void restore(InputStream state) throws IOException {
    List<Count> all = Count.decode(ByteBuffer.wrap(state.readAllBytes()));
    counts = PersistentMap.of(all, Count::name);
  }
}
