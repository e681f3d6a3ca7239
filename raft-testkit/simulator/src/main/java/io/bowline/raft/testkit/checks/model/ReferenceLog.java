package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.values.ValueText;
import io.bowline.raft.testkit.workload.Oracle;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Checks State Machine Safety (Raft paper, section 5.4.3). Records each command when a node first
/// applies it; every later application of that index must have the same command, reply and state
/// hash. Also checks that acknowledged commands take effect exactly once and rejected commands
/// never do.
public final class ReferenceLog<C, R> implements SessionModel.Replies {
  /// A command that a node has applied.
  ///
  /// @param index of its entry
  /// @param timeNanos the replicated time
  /// @param serial of the request
  /// @param checksum of the command's bytes
  /// @param state a hash of the node's whole state afterwards
  public record Applied(long index, long timeNanos, long serial, long checksum, long state) {
    long entry() {
      return Prng.mix(Prng.mix(serial * 31 + checksum) + timeNanos) | 1;
    }
  }

  /// Number of recent reply objects kept for failure messages.
  private static final int MAX_REPLIES = 4096;

  private final Simulation simulation;
  private final Served<C, R> application;
  private final ModelClock clock;
  private @Nullable Oracle<?, C, R> oracle;
  private @Nullable QueryModel<?, C, R> queryModel;

  /// The model of [#oracle] and [#queryModel], if it depends on the time.
  private @Nullable TimedModel<?, C, R> timedModel;

  private long[] times = new long[1024];
  private long[] entries = new long[1024];
  private long[] states = new long[1024];
  private long[] replies = new long[1024];
  private long[] replySummaries = new long[1024]; // length and hash of each reply
  private long[] indexBySerial = new long[1024];

  /// Like [#indexBySerial], for the negative serials of ticks and leader tasks.
  private final Map<Long, Long> indexByLeaderSerial = new LinkedHashMap<>();

  private long[] refused = new long[1024];
  private long[] firstSlots = new long[1024];
  private final SequencedMap<Long, R> newestReplies = new LinkedHashMap<>();

  /// The replies that reject a command, by its serial.
  private final Map<Long, R> rejections = new LinkedHashMap<>();

  /// The index at position 0 of the arrays that are indexed by log index.
  private long baseIndex;

  private long lastIndex;
  private int longestReply;
  private long lastTime;
  private long appliedCount;
  private long appliedHash;

  public ReferenceLog(Simulation simulation, Served<C, R> application) {
    this.simulation = simulation;
    this.application = application;
    QueryModel.requireSupported(application);
    Model<?, Request<C>, R> model = application.model();
    this.clock = new ModelClock(application);
    if (model != null && application.timeTransition() != null) {
      timedModel = new TimedModel<>(simulation, model, clock);
      model = timedModel;
    }
    this.oracle = Oracle.of(model);
    this.queryModel = QueryModel.of(simulation, application, model);
  }

  /// Declares that no command was applied up to `index`, where the run begins.
  public void startAfter(long index) {
    baseIndex = index;
  }

  /// Checks no reply against the application's model. Call it before any command is applied.
  public void ignoreModel() {
    oracle = null;
    queryModel = null;
    timedModel = null;
  }

  /// Returns the clock, which stands at the command at [#lastIndex] once that is checked.
  public ModelClock clock() {
    return clock;
  }

  /// Returns null if no model of this run knows the time.
  public @Nullable TimedModel<?, C, R> timedModel() {
    return timedModel;
  }

  /// Returns null if no model checks the typed queries of this run.
  public @Nullable QueryModel<?, C, R> queryModel() {
    return queryModel;
  }

  private int at(long index) {
    return Math.toIntExact(index - baseIndex);
  }

  /// Returns the highest command index applied by any node.
  public long lastIndex() {
    return lastIndex;
  }

  /// Returns the replicated time of the command at [#lastIndex].
  public long lastTime() {
    return lastTime;
  }

  /// Returns the replicated time of an applied command, or 0 for an index before all commands.
  public long timeAt(long index) {
    return index > baseIndex ? times[at(index)] : 0;
  }

  @Override
  public int hash(long index) {
    return (int) replySummaries[at(index)];
  }

  @Override
  public int length(long index) {
    return (int) (replySummaries[at(index)] >>> Integer.SIZE);
  }

  /// The bytes of the longest reply.
  public int longestReply() {
    return longestReply;
  }

  /// Returns a running hash of all replies and state hashes that nodes have reported.
  public long appliedHash() {
    return appliedHash;
  }

  /// How many commands took effect.
  public long appliedCount() {
    return appliedCount;
  }

  /// Checks and records a command that a node applied, with its reply.
  public void applied(int slot, Applied applied, C command, R reply) {
    long index = applied.index();
    entries = ensureCapacity(entries, at(index));
    times = ensureCapacity(times, at(index));
    states = ensureCapacity(states, at(index));
    replies = ensureCapacity(replies, at(index));
    int at = at(index);
    byte[] encoded = encoded(reply);
    long checksum = simulation.checksum(encoded);
    appliedHash = Prng.mix(Prng.mix(appliedHash * 31 + checksum) + applied.state());
    if (entries[at] == 0) {
      checkFirstApplication(applied, command, reply);
      entries[at] = applied.entry();
      times[at] = applied.timeNanos();
      states[at] = applied.state();
      replies[at] = checksum;
      remember(slot, index, reply);
      replySummaries = ensureCapacity(replySummaries, at(index));
      int hash = Payload.of(encoded).hashCode();
      replySummaries[at] = (long) encoded.length << Integer.SIZE | (hash & 0xffffffffL);
      return;
    }
    if (entries[at] != applied.entry()) {
      throw simulation.failure(
          "STATE_MACHINE_SAFETY",
          name(slot)
              + " applied another command at "
              + index
              + commandSuffix(command)
              + "; it differs from the command first applied at that index");
    }
    if (states[at] != applied.state()) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "STATE_MACHINE_EQUALITY",
              name(slot)
                  + " has another state after "
                  + index
                  + commandSuffix(command)
                  + "; its hash is "
                  + applied.state()
                  + " and it replied "
                  + printable(reply)
                  + ", where "
                  + describeFirstReply(index)
                  + " with the hash "
                  + states[at]));
    }
    if (replies[at] != checksum) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "STATE_MACHINE_EQUALITY",
              name(slot)
                  + " replied "
                  + printable(reply)
                  + " at "
                  + index
                  + commandSuffix(command)
                  + "; "
                  + describeFirstReply(index)
                  + ValueText.difference(reply, newestReplies.get(index))));
    }
  }

  private void remember(int slot, long index, R reply) {
    firstSlots = ensureCapacity(firstSlots, at(index));
    firstSlots[at(index)] = slot;
    newestReplies.put(index, reply);
    if (newestReplies.size() > MAX_REPLIES) {
      newestReplies.pollFirstEntry();
    }
  }

  /// Describes the reply of the first node that applied the entry.
  private String describeFirstReply(long index) {
    R reply = newestReplies.get(index);
    return name((int) firstSlots[at(index)])
        + " had replied "
        + (reply == null ? "(no longer retained)" : printable(reply));
  }

  /// Returns the state's hash after an entry, or `initial` if no command precedes it.
  public long stateAfter(long index, long initial) {
    for (long command = Math.min(index, lastIndex); command > baseIndex; command--) {
      if (entries[at(command)] != 0) {
        return states[at(command)];
      }
    }
    return initial;
  }

  /// Checks that a state restored from a snapshot has the hash recorded for its index.
  public void restored(int slot, long index, long state) {
    if (index > lastIndex || (index > 0 && states[at(index)] != state)) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "SNAPSHOT_IS_STATE",
              name(slot) + " restored a state that differs from the state at index " + index));
    }
  }

  private static String name(int slot) {
    return "n" + (slot + 1);
  }

  private static String commandSuffix(Object command) {
    return ": " + printable(command);
  }

  private byte[] encoded(R reply) {
    byte[] bytes = application.replies().encode(reply);
    longestReply = Math.max(longestReply, bytes.length);
    return bytes;
  }

  private void checkFirstApplication(Applied applied, C command, R reply) {
    long index = applied.index();
    long serial = applied.serial();
    if (indexOf(serial) != 0) {
      throw simulation.failure(
          "EXACTLY_ONCE",
          printable(command) + " took effect at " + indexOf(serial) + " and again at " + index);
    }
    requireNotRefused(serial, index);
    if (applied.timeNanos() < lastTime) {
      throw simulation.failure(
          "REPLICATED_TIME",
          "replicated time fell below " + lastTime + " at index " + index + commandSuffix(command));
    }
    lastTime = applied.timeNanos();
    if (serial < 0) {
      indexByLeaderSerial.put(serial, index);
    } else {
      indexBySerial = ensureCapacity(indexBySerial, serial);
      indexBySerial[(int) serial] = index;
    }
    if (reply instanceof Reply typed && typed.rejection().isPresent()) {
      rejections.put(serial, reply);
    }
    if (timedModel != null) {
      timedModel.setCommand(index, lastTime);
    }
    boolean isModelled = timedModel != null || !ModelClock.hides(command, reply);
    if (isModelled && oracle != null && !fitsModel(oracle, index, command, reply)) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "MODEL",
              printable(command)
                  + " at "
                  + index
                  + " was answered "
                  + printable(reply)
                  + "; before it "
                  + oracle.describe(index - 1, new Request<>(command, false))
                  + (timedModel == null ? "" : " after advancing to " + lastTime + " ns")));
    }
    if (isModelled && queryModel != null) {
      queryModel.onCommand(index, new Request<>(command, false), reply, !clock.lacksDate());
    }
    lastIndex = Math.max(lastIndex, index);
    appliedCount++;
  }

  /// The model runs inside the state machine's reply, so its exception would otherwise halt the
  /// node.
  private boolean fitsModel(Oracle<?, C, R> model, long index, C command, R reply) {
    try {
      return model.applied(index, new Request<>(command, false), reply);
    } catch (SimulationFailure reported) {
      throw reported;
    } catch (RuntimeException | AssertionError thrown) {
      boolean isTick = Command.tick().equals(command);
      SimulationFailure failure =
          simulation.failure(
              "MODEL",
              "the model threw %s for %s at %d%s"
                  .formatted(
                      thrown,
                      printable(command),
                      index,
                      isTick ? ": keep its state for a tick, and answer Reply.tick()" : ""));
      failure.addSuppressed(thrown);
      throw FailureKind.SERVICE.mark(failure);
    }
  }

  private void requireNotRefused(long serial, long index) {
    if (serial >= 0 && serial < refused.length && refused[(int) serial] != 0 && index != 0) {
      throw simulation.failure(
          "DEFINITE_REFUSAL",
          "request " + serial + " was refused but took effect at index " + index);
    }
  }

  /// Checks that an acknowledged command was applied at the given index with the given reply.
  public void acknowledged(long serial, long index, C command, R reply) {
    long known = indexOf(serial);
    if (known != index) {
      throw simulation.failure(
          "ACKNOWLEDGED_IS_COMMITTED",
          printable(command)
              + " was acknowledged at index "
              + index
              + ", but took effect at "
              + known
              + " (0 means never)");
    }
    if (replies[at(index)] != simulation.checksum(encoded(reply))) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "ACKNOWLEDGED_IS_COMMITTED",
              printable(command)
                  + " at "
                  + index
                  + " was answered "
                  + printable(reply)
                  + ", which differs from the reply that the state machine produced"));
    }
  }

  /// Returns the index at which the request took effect, or 0 if it has not.
  public long indexOf(long serial) {
    if (serial < 0) {
      return indexByLeaderSerial.getOrDefault(serial, 0L);
    }
    return serial < indexBySerial.length ? indexBySerial[(int) serial] : 0;
  }

  /// Returns the request's reply if its handler has rejected it with this refusal, or null.
  public @Nullable R rejection(long serial, Refusal refusal) {
    R reply = rejections.get(serial);
    return reply instanceof Reply typed && typed.refusal().orElseThrow().equals(refusal)
        ? reply
        : null;
  }

  /// Records a definite refusal. The command must never take effect.
  public void refused(long serial) {
    refused = ensureCapacity(refused, serial);
    refused[(int) serial] = 1;
    requireNotRefused(serial, indexOf(serial));
  }

  /// Whether the application's sequential model allows this reply to the query, in the state after
  /// the given log index.
  public boolean mayAnswer(long index, C query, R reply) {
    return oracle == null || oracle.mayAnswer(index, new Request<>(query, true), reply);
  }

  /// Describes the model's state and expected reply at the index, for a failure message.
  public String describeExpected(long index, C query) {
    return oracle == null
        ? "there is no model"
        : oracle.describe(index, new Request<>(query, true));
  }

  private static long[] ensureCapacity(long[] array, long index) {
    return index < array.length
        ? array
        : Arrays.copyOf(array, (int) Math.max(array.length * 2L, index + 1));
  }
}
