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
import java.util.List;
import java.util.stream.Stream;

/// The replicated state machine: a map of named counters.
public final class Counters
    implements StateMachine<Counters.Command, List<Counters.Count>>, Snapshottable {
  public static final Codec<Command> COMMANDS = Codec.of(Command::encode, Command::decode);
  public static final Codec<List<Count>> COUNTS =
      Codec.of(c -> CountCodec.encode(c.stream()), CountCodec::decode);
  private volatile PersistentMap<Count> counts = PersistentMap.empty(); // also read for status

  /// Adds to a counter. As a query, reads it; an empty name reads the top `number`.
  public record Command(String name, long number) {
    byte[] encode() {
      byte[] utf8 = name.getBytes(UTF_8);
      return ByteBuffer.allocate(Long.BYTES + utf8.length).putLong(number).put(utf8).array();
    }

    static Command decode(ByteBuffer bytes) {
      long number = bytes.getLong();
      return new Command(UTF_8.decode(bytes).toString(), number);
    }
  }

  /// A counter's value.
  public record Count(String name, long value) {}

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
    PersistentMap<Count> now = counts; // immutable, so no copy is needed
    return StateSnapshot.isolated(out -> out.write(CountCodec.encode(now.values())));
  }

  @Override
  public void restore(InputStream state) throws IOException {
    List<Count> all = CountCodec.decode(ByteBuffer.wrap(state.readAllBytes()));
    counts = PersistentMap.of(all, Count::name);
  }
}
