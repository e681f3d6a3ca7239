package io.bowline.raft.testkit.cluster;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.process.TypedQueryWorkload;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A machine that runs the production client and makes calls at random intervals.
public final class SimulatedClient<C, R> {
  private final Cluster cluster;
  private final ServiceRunContext<C, R> service;
  private final Simulation simulation;
  private final int slot;
  private final ClientSettings settings;
  private final CheckedCallHistory<C, R> history;
  private final Prng random;
  private final SimulatedClock clock;
  private @Nullable ProcessLifetime life;
  private @Nullable RaftClient<C, R> client;
  private int startCount;
  private int inFlight;
  private int preferredReadSlot = -1;

  /// Whether the last completed call was refused as overloaded.
  private boolean overloaded;

  SimulatedClient(
      Cluster cluster, ServiceRunContext<C, R> service, int slot, ClientSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.slot = slot;
    this.settings = settings;
    this.service = service;
    this.history = service.history();
    this.random = simulation.random("client " + slot);
    this.clock =
        new SimulatedClock(
            cluster.age().clockStart(random.nextLong(1L << 40)), random.nextLong(-200, 201));
  }

  public int slot() {
    return slot;
  }

  /// Returns the client, or null before the first start.
  public @Nullable RaftClient<C, R> client() {
    return client;
  }

  /// Returns the current or most recent process, or null before the first start.
  public @Nullable ProcessLifetime life() {
    return life;
  }

  /// Returns the slot of the preferred node for follower reads, or a negative value if there is
  /// none.
  public int preferredReadSlot() {
    return preferredReadSlot;
  }

  /// Returns the number of processes started so far. Each opens its own session.
  public int startCount() {
    return startCount;
  }

  /// Starts a new client process unless one is running.
  public void start() {
    if (life != null && !life.isDead()) {
      return;
    }
    ProcessLifetime fresh = new ProcessLifetime(slot, ++startCount);
    Prng own = random.split("life " + startCount);
    SimulatedDisk none = new SimulatedDisk(own, SimulatedDisk.IMMEDIATE_FSYNC);
    SimulatedEnvironment environment =
        new SimulatedEnvironment(simulation, fresh, clock, none.mount(), own, 0, 0);
    List<String> addresses = new ArrayList<>();
    for (int node = 0; node < cluster.size(); node++) {
      addresses.add(Names.address(node));
    }
    life = fresh;
    inFlight = 0;
    Prng place = own.split("nearest");
    preferredReadSlot =
        place.nextInt(4) == 0
            ? -1
            : place.nextInt(cluster.protocol().bootstrap().initialMemberCount());
    RaftClientBuilder<C, R> builder =
        RaftClient.builder()
            .group(service.group())
            .commands(service.commands())
            .replies(service.application().replies())
            .addresses(addresses)
            .transport(cluster.network().clientTransport(fresh))
            .environment(environment.forClient())
            .timeout(Duration.ofNanos(settings.timeoutNanos()))
            .attemptTimeout(Duration.ofNanos(settings.attemptNanos()))
            .standby(own.split("standby").nextInt(2) == 0)
            .maxInFlight(settings.maxInFlight())
            .maxInFlightBytes(settings.maxInFlightBytes());
    client =
        (preferredReadSlot < 0 ? builder : builder.readFrom(Names.address(preferredReadSlot)))
            .open();
    scheduleCalls(fresh);
    if (service == cluster.service()) {
      new TypedQueryWorkload(service, fresh, client).begin(own.split("typed queries"));
    }
  }

  /// Kills the process. Its outstanding calls may or may not take effect.
  public void crash() {
    if (life != null) {
      life.end();
      cluster.network().crashed(life);
      history.abandoned(slot);
    }
  }

  /// Pauses the process for `nanos`.
  public void pause(long nanos) {
    if (life != null) {
      life.pauseUntil(simulation.now() + nanos);
      history.pauses().frozen(slot, nanos);
    }
  }

  private void scheduleCalls(ProcessLifetime process) {
    simulation.at(
        simulation.now() + random.exponential(settings.thinkNanos()),
        new Event(Event.Kind.CLIENT, process) {
          @Override
          public void happen() {
            if (!history.isEnded()) {
              simulation.run(() -> submitBurst(process));
            }
          }
        });
  }

  private void submitBurst(ProcessLifetime process) {
    int count = inFlight < settings.pipeline() ? 1 + random.nextInt(settings.pipeline()) : 0;
    count = overloaded ? Math.min(count, 1) : count;
    for (int i = 0; i < count && inFlight < settings.pipeline(); i++) {
      submit(process);
    }
    scheduleCalls(process);
  }

  private void submit(ProcessLifetime process) {
    RaftClient<C, R> current = client;
    if (current == null || history.isEnded()) {
      return;
    }
    inFlight++;
    boolean query = random.chance(settings.queries());
    RecordedCall<C> call = history.invokedInAnyMode(slot, query, random);
    call.setTimeout(settings.timeoutNanos());
    CompletableFuture<Outcome<R>> future = call.send(current::submit, current::query);
    history.sent(call);
    CompletableFuture<?> _ =
        future.whenComplete((outcome, thrown) -> {
          if (!process.isDead()) {
            inFlight--;
            overloaded =
                outcome instanceof Outcome.NotCommitted<R> not
                    && not.refusal() instanceof Refusal.Overloaded;
            history.returned(call, outcome, thrown);
            // An overload refusal can complete synchronously, so calling again here would
            // recurse.
            if (!overloaded && random.chance(settings.inCallbacks())) {
              submitFromCallback(process);
            }
          }
        });
  }

  /// Makes a call from a callback. An exception from the workload generator is rethrown in a
  /// separate event, because the future would swallow it.
  private void submitFromCallback(ProcessLifetime process) {
    try {
      submit(process);
    } catch (RuntimeException thrown) {
      simulation.world(
          simulation.now(),
          slot,
          "rethrow workload exception",
          () -> {
            throw thrown;
          });
    }
  }
}
