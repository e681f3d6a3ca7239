package io.bowline.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/// A state machine whose state is the concatenation of its commands. It replies with that state.
class ConcatenatingStateMachine implements StateMachine<String, String>, Snapshottable {
  volatile String journal = "";

  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      String next = journal + batch.command();
      journal = next;
      batch.reply(next);
    }
  }

  @Override
  public String query(String query) {
    return journal;
  }

  @Override
  public StateSnapshot snapshot() {
    byte[] state = journal.getBytes(UTF_8);
    return out -> out.write(state);
  }

  @Override
  public void restore(InputStream state) throws IOException {
    journal = new String(state.readAllBytes(), UTF_8);
  }

  /// A variant that can save its state to a text file. The first line holds the concatenated
  /// commands. Each further line holds one of the library's bookkeeping records as `key=value` in
  /// hex.
  static final class Durable extends ConcatenatingStateMachine implements DurableState {
    private static final HexFormat HEX = HexFormat.of();
    private final Map<String, String> records = new ConcurrentSkipListMap<>();

    static Durable load(Path file) throws IOException {
      List<String> lines = Files.readAllLines(file);
      Durable machine = new Durable();
      machine.journal = lines.getFirst();
      lines.stream()
          .skip(1)
          .map(line -> line.split("=", 2))
          .forEach(pair -> machine.records.put(pair[0], pair[1]));
      return machine;
    }

    void save(Path file) throws IOException {
      List<String> lines = new ArrayList<>(List.of(journal));
      records.forEach((key, value) -> lines.add(key + "=" + value));
      Files.write(file, lines);
    }

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      super.apply(batch);
      store(batch.records());
    }

    @Override
    public void restore(InputStream state) {
      throw new IllegalStateException("the stored records were ignored in favor of a snapshot");
    }

    @Override
    public List<StateRecord> stored() {
      return records.entrySet().stream()
          .map(e -> StateRecord.put(HEX.parseHex(e.getKey()), HEX.parseHex(e.getValue())))
          .toList();
    }

    @Override
    public void store(List<StateRecord> changes) {
      for (StateRecord change : changes) {
        byte[] value = change.value();
        records.compute(
            HEX.formatHex(change.key()), (_, _) -> value == null ? null : HEX.formatHex(value));
      }
    }
  }
}
