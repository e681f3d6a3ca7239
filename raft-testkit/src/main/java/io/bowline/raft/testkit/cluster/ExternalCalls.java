package io.bowline.raft.testkit.cluster;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.FakeSystem;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The fakes of the systems that a service calls in one run, and the faults between them and the
/// service's functions. All nodes and both versions of an upgrade share the fakes.
///
/// With faults, an attempt may start late, even after its timeout, so that its result follows that
/// of a later attempt. It may also fail before it reaches the fake, lose its result, or be repeated
/// at once.
public final class ExternalCalls {
  private static final long SECOND = 1_000_000_000L;

  private final Simulation simulation;
  private final Prng random;
  private final Map<String, CallPerformer<?, ?>> performers = new TreeMap<>();
  private final List<Runnable> checks = new ArrayList<>();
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
    checks.add(() -> system.check().accept(fake));
    for (var connector : system.performers()) {
      CallPerformer<?, ?> performer = connector.apply(fake);
      performers.putIfAbsent(performer.type().name(), withFaults(performer));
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

  /// Returns the functions that a node with this state machine needs.
  List<CallPerformer<?, ?>> performersFor(Object stateMachine) {
    return tablesOf(stateMachine).stream().<CallPerformer<?, ?>>map(performers::get).toList();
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

  private <Q, R> CallPerformer<Q, R> withFaults(CallPerformer<Q, R> performer) {
    CallPerformer.Body<Q, R> faulty =
        (key, request) -> {
          if (injectsFaults && random.chance(0.1)) {
            throw new IOException("the simulator has dropped the request");
          }
          R result = perform(performer, key, request);
          if (injectsFaults && random.chance(0.15)) {
            throw new IOException("the simulator has dropped the result");
          }
          return injectsFaults && random.chance(0.15) ? perform(performer, key, request) : result;
        };
    return new CallPerformer<>(
        performer.type(), faulty, performer.maxConcurrent(), performer.timeout());
  }

  private <Q, R> R perform(CallPerformer<Q, R> performer, String key, Q request) throws Exception {
    try {
      return requireNonNull(performer.body().perform(key, request), "the function returned null");
    } catch (AssertionError broken) {
      throw failure("FAKE_SYSTEM", String.valueOf(broken.getMessage()), broken);
    } catch (Exception e) {
      lastFailures.put(performer.type().name(), e);
      throw e;
    }
  }

  /// Runs the fakes' own checks.
  public void checkFakes() {
    try {
      checks.forEach(Runnable::run);
    } catch (RuntimeException | AssertionError broken) {
      throw failure("FAKE_SYSTEM", String.valueOf(broken.getMessage()), broken);
    }
  }

  /// Returns the failure of a run in which a call stays pending in these state machines.
  public SimulationFailure stuck(List<?> replicas) {
    String problem = "a call stays pending after the faults have ended";
    if (!replicas.isEmpty() && replicas.getFirst() instanceof CallStore store) {
      for (String table : store.callTables()) {
        CallStore.Backlog backlog = store.backlog(table, 0, 0);
        String inTable = problem + ", in call table '" + table + "'. ";
        if (backlog.hasHandlerFailed()) {
          return failure(
              "CALLS_COMPLETE",
              inTable + "The result's handler keeps throwing. Make it return, to ignore the result",
              null);
        } else if (backlog.failures() > 0) {
          Exception last = lastFailures.get(table);
          String cause =
              last == null
                  ? "Its result is too large, or fails in its codec"
                  : "The last failure was " + FailureTracker.describe(last);
          return failure("CALLS_COMPLETE", inTable + cause, last);
        }
      }
    }
    return failure("CALLS_COMPLETE", problem, null);
  }

  private SimulationFailure failure(String check, String problem, @Nullable Throwable cause) {
    SimulationFailure failure = FailureKind.SERVICE.mark(simulation.failure(check, problem));
    if (cause != null) {
      failure.addSuppressed(cause);
    }
    return failure;
  }
}
