package io.bowline.raft.testkit.cluster;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.FakeSystem;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The fakes of the systems that a service calls in one run, and the faults between them and the
/// service's functions. All nodes and both versions of an upgrade share the fakes, but each process
/// has its own functions.
///
/// With faults, an attempt may start late, even after its timeout, so that its result follows that
/// of a later attempt. It may also fail before it reaches the fake, lose its result, or be repeated
/// at once by the function of another process, as after a change of leader.
public final class ExternalCalls {
  private static final long SECOND = 1_000_000_000L;

  private final Simulation simulation;
  private final Prng random;
  private final Map<String, Supplier<CallPerformer<?, ?>>> performers = new TreeMap<>();
  private final List<Consumer<Replica<?, ?>>> checks = new ArrayList<>();
  private boolean injectsFaults;

  /// By call table, the last failure of the service's own function.
  private final Map<String, Exception> lastFailures = new TreeMap<>();

  ExternalCalls(Simulation simulation, Served<?, ?> service) {
    this.simulation = simulation;
    this.random = simulation.random("external calls");
    service.fakeSystems().forEach(this::connect);
    requirePerformers(service);
    Served<?, ?> previous = service.previousVersion();
    if (previous != null) {
      previous.fakeSystems().forEach(this::connect); // only for the tables that were retired
      requirePerformers(previous);
    }
  }

  private <F> void connect(FakeSystem<F> system) {
    F fake = system.factory().get();
    checks.add(replica -> system.check().accept(fake, replica));
    for (var connector : system.performers()) {
      CallPerformer<?, ?> other = connector.apply(fake);
      performers.putIfAbsent(other.type().name(), () -> withFaults(connector.apply(fake), other));
    }
  }

  private void requirePerformers(Served<?, ?> version) {
    for (String table : version.callTables()) {
      if (!performers.containsKey(table)) {
        throw new IllegalArgumentException(
            "call table '" + table + "' has no function: call ServiceUnderTest.performing");
      }
    }
  }

  /// Returns the names of a state machine's call tables.
  private static Set<String> tablesOf(Object stateMachine) {
    return stateMachine instanceof CallStore store ? store.callTables() : Set.of();
  }

  /// Creates the functions that a starting node with this state machine needs.
  List<CallPerformer<?, ?>> performersFor(Object stateMachine) {
    return tablesOf(stateMachine).stream()
        .<CallPerformer<?, ?>>map(table -> requireNonNull(performers.get(table)).get())
        .toList();
  }

  public boolean isUsed() {
    return !performers.isEmpty();
  }

  public void setInjectsFaults(boolean injects) {
    injectsFaults = injects;
  }

  /// Draws the time until an attempt reaches its function.
  long nextDelayNanos() {
    return injectsFaults && random.chance(0.1)
        ? random.logUniform(SECOND / 10, 60 * SECOND)
        : random.exponential(SECOND / 100);
  }

  @SuppressWarnings("unchecked") // One factory has created both performers.
  private <Q, R> CallPerformer<Q, R> withFaults(
      CallPerformer<Q, R> performer, CallPerformer<?, ?> ofOtherProcess) {
    var other = (CallPerformer<Q, R>) ofOtherProcess;
    CallPerformer.Body<Q, R> faulty =
        (key, request) -> {
          if (injectsFaults && random.chance(0.1)) {
            throw new IOException("the simulator has dropped the request");
          }
          R result = perform(performer, key, request);
          if (injectsFaults && random.chance(0.15)) {
            throw new IOException("the simulator has dropped the result");
          }
          return injectsFaults && random.chance(0.15) ? perform(other, key, request) : result;
        };
    return new CallPerformer<>(
        performer.type(),
        faulty,
        performer.maxConcurrent(),
        performer.timeout(),
        performer.maxAttempts(),
        performer.fallback());
  }

  private <Q, R> R perform(CallPerformer<Q, R> performer, String key, Q request) throws Exception {
    String table = performer.type().name();
    R result;
    try {
      result = performer.body().perform(key, request);
    } catch (AssertionError broken) {
      throw failure("FAKE_SYSTEM", String.valueOf(broken.getMessage()), broken);
    } catch (Exception e) {
      lastFailures.put(table, e);
      throw e;
    }
    if (result == null) {
      // A change of leader could hide this, if the next attempt has a result.
      String problem = "a call stays pending in call table '%s': the function returned null";
      throw failure("CALLS_COMPLETE", problem.formatted(table), null);
    }
    return result;
  }

  /// Runs the fakes' own checks.
  ///
  /// @param replica returns an up-to-date replica
  public void checkFakes(Supplier<Replica<?, ?>> replica) {
    try {
      checks.forEach(check -> check.accept(replica.get()));
    } catch (RuntimeException | AssertionError broken) {
      throw failure("FAKE_SYSTEM", String.valueOf(broken.getMessage()), broken);
    }
  }

  /// Returns the failure of a run in which a call stays pending, with the cause that the leader
  /// reports.
  public SimulationFailure stuck(@Nullable RaftNode<?, ?> leader) {
    String problem = "a call stays pending after the faults have ended";
    for (ServiceStatus.Failure failing : failingWork(leader)) {
      String table = failing.work().replaceFirst("^call ", "");
      if (performers.containsKey(table) && !table.equals(failing.work())) {
        String error = failing.lastError();
        Exception last = lastFailures.get(table);
        if (error.startsWith("the handler")) {
          error = "The result's handler keeps throwing. Make it return, to ignore the result";
        } else if (last != null && !error.startsWith("a result cannot be stored")) {
          error = "The last failure was " + FailureTracker.describe(last);
        }
        return failure(
            "CALLS_COMPLETE", problem + ", in call table '" + table + "'. " + error, last);
      }
    }
    return failure("CALLS_COMPLETE", problem, null);
  }

  private List<ServiceStatus.Failure> failingWork(@Nullable RaftNode<?, ?> node) {
    List<ServiceStatus.Failure> failing = new ArrayList<>();
    if (node != null) {
      simulation.run(() -> {
        var _ = node.status().thenAccept(status -> failing.addAll(status.service().failures()));
      });
      simulation.runUntil(simulation.now() + SECOND);
    }
    return failing;
  }

  private SimulationFailure failure(String check, String problem, @Nullable Throwable cause) {
    SimulationFailure failure = FailureKind.SERVICE.mark(simulation.failure(check, problem));
    if (cause != null) {
      failure.addSuppressed(cause);
    }
    return failure;
  }
}
