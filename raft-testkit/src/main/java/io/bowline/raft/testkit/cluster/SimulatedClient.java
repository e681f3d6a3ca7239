package io.bowline.raft.testkit.cluster;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.CheckedCallHistory;
import io.bowline.raft.testkit.checks.RecordedCall;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Event;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.SimulatedClock;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A machine that runs the production client and makes calls at random intervals. */
public final class SimulatedClient<C, R> {
  private final Cluster cluster;
  private final ServiceRunContext<C, R> service;
  private final Simulation simulation;
  private final int slot;
  private final ClientSettings settings;
  private final CheckedCallHistory<C, R> history;
  private final Prng random;
  private final SimulatedClock clock;
  private @Nullable Life life;
  private @Nullable RaftClient<C, R> client;
  private int lives;
  private int inFlight;
  private int nearest = -1;

  /** Whether the last completed call was refused as overloaded. */
  private boolean isFull;

  SimulatedClient(
      Cluster cluster, ServiceRunContext<C, R> service, int slot, ClientSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.slot = slot;
    this.settings = settings;
    this.service = service;
    this.history = service.history();
    this.random = simulation.random("client " + slot);
    this.clock = new SimulatedClock(random.nextLong(1L << 40), random.nextLong(-200, 201));
  }

  public int slot() {
    return slot;
  }

  /** Returns the client, or null before the first start. */
  public @Nullable RaftClient<C, R> client() {
    return client;
  }

  /** Returns the current or most recent process, or null before the first start. */
  public @Nullable Life life() {
    return life;
  }

  /**
   * Returns the slot of the preferred node for follower reads, or a negative value if there is
   * none.
   */
  int nearest() {
    return nearest;
  }

  /** Returns the number of processes started so far. Each opens its own session. */
  int lives() {
    return lives;
  }

  /** Starts a new client process unless one is running. */
  public void start() {
    if (life != null && !life.isDead()) {
      return;
    }
    Life fresh = new Life(slot, ++lives);
    Prng own = random.split("life " + lives);
    SimulatedDisk none = new SimulatedDisk(own, SimulatedDisk.FORCE_AT_ONCE);
    SimulatedEnvironment environment =
        new SimulatedEnvironment(simulation, fresh, clock, none.mount(), own, 0, 0);
    List<String> addresses = new ArrayList<>();
    for (int node = 0; node < cluster.size(); node++) {
      addresses.add(Names.address(node));
    }
    life = fresh;
    inFlight = 0;
    Prng place = own.split("nearest");
    nearest = place.nextInt(4) == 0 ? -1 : place.nextInt(cluster.protocol().foundings().founders());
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
    client = (nearest < 0 ? builder : builder.readFrom(Names.address(nearest))).open();
    askLater(fresh);
  }

  /** Kills the process. Its outstanding calls may or may not take effect. */
  public void crash() {
    if (life != null) {
      life.end();
      cluster.network().crashed(life);
      history.abandoned(slot);
    }
  }

  /** Pauses the process for {@code nanos}. */
  public void pause(long nanos) {
    if (life != null) {
      life.pauseUntil(simulation.now() + nanos);
      history.still().frozen(slot, nanos);
    }
  }

  private void askLater(Life mine) {
    simulation.at(
        simulation.now() + random.exponential(settings.thinkNanos()),
        new Event(Event.Kind.CLIENT, mine) {
          @Override
          public void happen() {
            if (!history.isEnded()) {
              simulation.run(() -> askSome(mine));
            }
          }
        });
  }

  private void askSome(Life mine) {
    int some = inFlight < settings.pipeline() ? 1 + random.nextInt(settings.pipeline()) : 0;
    some = isFull ? Math.min(some, 1) : some;
    for (int i = 0; i < some && inFlight < settings.pipeline(); i++) {
      ask(mine);
    }
    askLater(mine);
  }

  private void ask(Life mine) {
    RaftClient<C, R> asked = client;
    if (asked == null || history.isEnded()) {
      return;
    }
    inFlight++;
    boolean query = random.chance(settings.queries());
    RecordedCall<C> call = history.invokedInAnyMode(slot, query, random);
    call.endsWithin(settings.timeoutNanos());
    CompletableFuture<Outcome<R>> future =
        call.isQuery() ? asked.query(call.value(), call.mode()) : asked.submit(call.value());
    history.sent(call);
    CompletableFuture<?> unused =
        future.whenComplete(
            (outcome, thrown) -> {
              if (!mine.isDead()) {
                inFlight--;
                isFull =
                    outcome instanceof Outcome.NotCommitted<R> not
                        && not.refusal() instanceof Refusal.Overloaded;
                history.returned(call, outcome, thrown);
                // An overload refusal can complete synchronously, so calling again here would
                // recurse.
                if (!isFull && random.chance(settings.inCallbacks())) {
                  askInCallback(mine);
                }
              }
            });
  }

  /**
   * Makes a call from a callback. An exception from the workload generator is rethrown in a
   * separate event, because the future would swallow it.
   */
  private void askInCallback(Life mine) {
    try {
      ask(mine);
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
