package io.bowline.raft.testkit;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.StateRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/// A store for testing the testkit. The command `a7` sets key a to 7 and returns the old value.
class SampleStore implements StateMachine<String, String>, Snapshottable {
  enum Bug {
    NONE,
    SNAPSHOT_OMITS_A_KEY,
    SNAPSHOT_SHARES_LIVE_STATE,
    SNAPSHOT_THROWS,
    RESTORE_DISCARDS_STATE,
    RESTORE_KEEPS_OLD_VALUES,
    RESTORE_KEEPS_OLD_KEYS,
    RESTORE_KEEPS_INTERRUPTED_INPUT,
    RECORDS_NOT_STORED,
    DELETES_IGNORED,
    STORE_DOES_NOTHING,
    RECORDS_COMMITTED_LATE
  }

  final Bug bug;
  final Map<String, String> values = new TreeMap<>();

  /// The input of the current restore, like a file that it is first copied to.
  private final ByteArrayOutputStream staged = new ByteArrayOutputStream();

  SampleStore(Bug bug) {
    this.bug = bug;
  }

  /// Returns the store as a service with neither a reply model nor a state hash, so that only the
  /// simulator's built-in checks can find a bug.
  static <M extends SampleStore> ServiceUnderTest<String, String, M> service(
      Supplier<M> machine, int keys) {
    return ServiceUnderTest.<String, String, M>of(machine, Codec.utf8(), Codec.utf8())
        .asking(random -> Character.toString('a' + random.nextInt(keys)) + random.nextInt(10))
        .querying(random -> Character.toString('a' + random.nextInt(keys)));
  }

  /// Returns the store as a service with a state hash and one sequential model for all keys.
  static <M extends SampleStore> ServiceUnderTest<String, String, M> modelled(
      Supplier<M> machine, int keys) {
    return service(machine, keys)
        .hashedBy(store -> store.values.hashCode())
        .explainedBy(
            Map.<String, String>of(),
            (state, command) -> {
              Map<String, String> next = new TreeMap<>(state);
              next.put(key(command), command);
              return next;
            },
            (before, _, request) -> before.getOrDefault(key(request), ""));
  }

  private static String key(String request) {
    return request.substring(0, 1);
  }

  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      String command = batch.command();
      // A state machine may set a command's reply before it updates its state, as this one does.
      batch.reply(query(key(command)));
      values.put(key(command), command);
    }
  }

  @Override
  public String query(String key) {
    return values.getOrDefault(key, "");
  }

  @Override
  public StateSnapshot snapshot() throws IOException {
    if (bug == Bug.SNAPSHOT_THROWS) {
      throw new IOException("cannot serialize the store");
    }
    Map<String, String> captured =
        bug == Bug.SNAPSHOT_SHARES_LIVE_STATE ? values : new TreeMap<>(values);
    if (bug == Bug.SNAPSHOT_OMITS_A_KEY) {
      captured.remove("a");
    }
    return StateSnapshot.isolated(
        out -> out.write(String.join("\n", captured.values()).getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public void restore(InputStream in) throws IOException {
    if (bug != Bug.RESTORE_KEEPS_INTERRUPTED_INPUT) {
      staged.reset();
    }
    in.transferTo(staged);
    List<String> lines = staged.toString(StandardCharsets.UTF_8).lines().toList();
    staged.reset();
    if (bug == Bug.RESTORE_KEEPS_OLD_KEYS) {
      lines.forEach(line -> values.remove(key(line)));
    } else if (bug != Bug.RESTORE_KEEPS_OLD_VALUES) {
      values.clear();
    }
    if (bug != Bug.RESTORE_DISCARDS_STATE) {
      lines.forEach(line -> values.putIfAbsent(key(line), line));
    }
  }

  /// A store that persists its own state, but only after every third batch of commands, so a crash
  /// loses the batches since then.
  static final class Durable extends SampleStore implements DurableState {
    private final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);
    private Map<String, String> committedValues = Map.of();
    private List<StateRecord> committedRecords = List.of();
    private int batches;

    Durable(Bug bug) {
      super(bug);
    }

    Durable reopen() {
      Durable reopened = new Durable(bug);
      reopened.values.putAll(committedValues);
      reopened.put(committedRecords);
      reopened.commit();
      return reopened;
    }

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      super.apply(batch);
      List<StateRecord> changes = batch.records();
      if (bug == Bug.RECORDS_COMMITTED_LATE) {
        commit();
      }
      if (bug != Bug.RECORDS_NOT_STORED) {
        put(changes);
      }
      if (++batches % 3 == 0) {
        commit();
      }
    }

    @Override
    public List<StateRecord> stored() {
      return List.copyOf(records.values());
    }

    @Override
    public void store(List<StateRecord> changes) {
      if (bug != Bug.STORE_DOES_NOTHING) {
        put(changes);
        commit();
      }
    }

    private void put(List<StateRecord> changes) {
      for (StateRecord change : changes) {
        if (change.value() != null) {
          records.put(change.key(), change);
        } else if (bug != Bug.DELETES_IGNORED) {
          records.remove(change.key());
        }
      }
    }

    private void commit() {
      committedValues = new TreeMap<>(values);
      committedRecords = stored();
    }
  }
}
