package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Command;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Enforces `VERSIONS_AGREE`: until the application level is raised, two versions of a service must
/// give the same reply and reach the same state for every command.
///
/// A canonical form exists only between batches, and the nodes end their batches at different
/// indexes. So one reference replica of each version also applies every committed command, in a
/// batch of its own. That identifies the first command with different results, whichever versions
/// the nodes run at the time. The nodes' states are compared with these after each of their
/// batches.
public final class UpgradeChecks<C, R> {
  /// Canonical forms are comparable after the same command, at the same level and form version.
  private record Position(long index, int level, int canonicalVersion) {}

  private record State(long checksum, String holder) {}

  private final Simulation simulation;
  private final PreviousVersion<C, R, ?, ?> previous;
  private final Replica<C, R> oldReplica;
  private final Replica<C, R> newReplica;
  private final Map<Position, State> states = new HashMap<>();

  UpgradeChecks(Simulation simulation, PreviousVersion<C, R, ?, ?> previous) {
    this.simulation = simulation;
    this.previous = previous;
    this.oldReplica = previous.replica();
    this.newReplica = previous.current().replica();
  }

  /// Generates the command of a client that is not upgraded yet.
  C oldCommand(RandomGenerator random, long serial) {
    return oldCommand(previous.old(), random, serial);
  }

  private <D> C oldCommand(Served<D, ?> old, RandomGenerator random, long serial) {
    D command;
    try {
      command = old.command(random, serial);
    } catch (IllegalStateException e) {
      throw new IllegalStateException("in the version given to upgradedFrom: " + e.getMessage(), e);
    }
    byte[] bytes = old.commands().encode(command);
    try {
      C adopted = previous.bytes().adopt(bytes);
      if (adopted instanceof Command typed) {
        // With a wrong earlier codec, the leader would only refuse, which no other check forbids.
        typed.requireDecodableAt(previous.applicationLevel());
      }
      return adopted;
    } catch (RuntimeException e) {
      throw failure(
          (name(false) + " cannot decode '" + command + "', which a client of " + name(true))
              + (" sends: " + e + ". The log may hold such a command, so keep accepting it"),
          e);
    }
  }

  /// Compares the versions on the current command of a batch, which no node has applied before.
  public void onFirstApplied(CommittedBatch<C, R> batch) {
    int level = batch.applicationLevel();
    String after = "'" + decodeCommand() + "' at index " + batch.index();
    R newReply = apply(false, batch, after);
    if (level <= previous.applicationLevel()) {
      R oldReply = apply(true, batch, after);
      if (!Arrays.equals(
          previous.replies().encode(oldReply), previous.replies().encode(newReply))) {
        throw FailureKind.SERVICE.mark(
            simulation.failure(
                "VERSIONS_AGREE",
                (name(true) + " replied " + oldReply + " to " + after + ", but " + name(false))
                    + (" replied " + newReply + ". Guard the change with applicationLevel()")));
      }
      compareState(name(true), oldReplica, batch.index(), level, after);
    }
    compareState(name(false), newReplica, batch.index(), level, after);
  }

  /// Compares a node's state after a batch whose last command had the given index.
  public void onBatchApplied(
      int slot, boolean isOutdated, Replica<C, R> replica, long index, int level) {
    String node = Names.id(slot) + " with " + name(isOutdated);
    compareState(node, replica, index, level, "index " + index);
  }

  private R apply(boolean isOld, CommittedBatch<C, R> source, String command) {
    SingleCommand batch = new SingleCommand(source);
    try {
      (isOld ? oldReplica : newReplica).apply(batch);
      return Objects.requireNonNull(batch.reply, "apply gave no reply");
    } catch (Exception e) {
      throw failure(
          (name(isOld) + " would halt on " + command + ", which a group with " + name(!isOld))
              + (" committed at application level " + source.applicationLevel() + ": " + e),
          e);
    }
  }

  private void compareState(
      String holder, Replica<C, R> replica, long index, int level, String after) {
    if (!(replica instanceof ComparableState comparable)) {
      return;
    }
    Position position = new Position(index, level, comparable.canonicalVersion());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (StateSnapshot form = comparable.canonicalForm()) {
      form.writeTo(bytes);
    } catch (Exception e) {
      throw failure(holder + " cannot write its canonical form after " + after + ": " + e, e);
    }
    State state = new State(simulation.checksum(bytes.toByteArray()), holder);
    State first = states.putIfAbsent(position, state);
    if (first != null && first.checksum() != state.checksum()) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "VERSIONS_AGREE",
              (first.holder() + " and " + holder + " hold different states after " + after)
                  + ". Until the level is raised, both must store the same bytes, without new null"
                  + " fields"));
    }
  }

  private C decodeCommand() {
    return previous.current().commands().decode(previous.bytes().lastDecoded());
  }

  private String name(boolean isOld) {
    return isOld
        ? "the old version (level " + previous.applicationLevel() + ")"
        : "the new version (level " + previous.current().applicationLevel() + ")";
  }

  private SimulationFailure failure(String problem, Exception cause) {
    SimulationFailure failure =
        FailureKind.SERVICE.mark(simulation.failure("VERSIONS_AGREE", problem));
    failure.addSuppressed(cause);
    return failure;
  }

  /// The current command of a node's batch, as a batch of its own.
  private final class SingleCommand implements CommittedBatch<C, R> {
    private final CommittedBatch<C, R> source;
    private int nextCalls;
    @Nullable R reply;

    SingleCommand(CommittedBatch<C, R> source) {
      this.source = source;
    }

    @Override
    public boolean next() {
      return nextCalls++ == 0;
    }

    @Override
    public long index() {
      return source.index();
    }

    @Override
    public long term() {
      return source.term();
    }

    @Override
    public long timeNanos() {
      return source.timeNanos();
    }

    @Override
    public int featureLevel() {
      return source.featureLevel();
    }

    @Override
    public int applicationLevel() {
      return source.applicationLevel();
    }

    @Override
    public C command() {
      return decodeCommand(); // a copy, because a state machine may modify it
    }

    @Override
    public void reply(R given) {
      reply = given;
    }
  }
}
