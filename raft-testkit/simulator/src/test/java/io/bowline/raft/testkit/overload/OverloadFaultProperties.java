package io.bowline.raft.testkit.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.jspecify.annotations.Nullable;

/// Tests that a service whose callers keep arriving recovers by itself when a fault has ended.
class OverloadFaultProperties {
  /// The time that a service may take to recover, beyond three of its clients' timeouts.
  private static final Duration RECOVERY = Duration.ofSeconds(30);

  /// A service has recovered if it serves 99% of the callers that arrive within this time.
  private static final Duration PERIOD = Duration.ofSeconds(5);

  /// Low enough that most faults make blocking callers wait for capacity.
  private static final int BLOCKING_MAX_IN_FLIGHT = 256;

  enum Fault {
    OUTAGE,
    CRASH,
    STALLED_DISKS,
    PARTITION,
    BURST
  }

  record Service(
      long seed,
      int loadPercent,
      int clients,
      int timeoutSeconds,
      int tries,
      int fsyncMillis,
      int replyBytes,
      boolean blocks) {}

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  @AddLifecycleHook(PinnedSeed.class)
  void servesItsCallersAgainAfterOneFault(
      @ForAll("services") Service service, @ForAll Fault fault, @ForAll("lengths") int seconds) {
    List<Callers.Period> periods = run(service, fault, Duration.ofSeconds(seconds));

    Assume.that(hasRecovered(periods) || hasRecovered(run(service, null, Duration.ofMinutes(1))));
    assertThat(periods).as("the periods after the fault").matches(this::hasRecovered);
  }

  @Provide
  Arbitrary<Service> services() {
    return Combinators.combine(
            Arbitraries.randomValue(random -> random.nextLong()),
            Arbitraries.of(20, 30, 40, 50, 60, 70),
            Arbitraries.of(1, 2, 3),
            Arbitraries.of(2, 3, 10),
            Arbitraries.of(1, 3),
            Arbitraries.of(5, 30, 80),
            Arbitraries.of(1, BusyGroup.LARGE_REPLY_BYTES),
            Arbitraries.of(false, true))
        .as(Service::new);
  }

  @Provide
  Arbitrary<Integer> lengths() {
    return Arbitraries.of(2, 5, 13, 20);
  }

  private boolean hasRecovered(List<? extends Callers.Period> periods) {
    return periods.stream().anyMatch(period -> period.served >= 0.99 * period.arrived);
  }

  /// Runs the service through the fault, if any, and returns the periods until it has recovered.
  private List<Callers.Period> run(Service service, @Nullable Fault fault, Duration length) {
    BusyGroup group =
        new BusyGroup(
            service.seed, Duration.ofMillis(service.fsyncMillis), BusyGroup.ADVISED_QUEUE_BYTES);
    double capacity = (double) SlowDisk.ENTRIES_PER_SECOND / service.clients;
    double rate = capacity * service.loadPercent / 100;
    Duration timeout = Duration.ofSeconds(service.timeoutSeconds);
    Callers callers = new Callers(group, "callers", rate, service.tries);
    for (int i = 0; i < service.clients; i++) {
      if (service.blocks) {
        var client = group.clientBuilder(timeout).maxInFlight(BLOCKING_MAX_IN_FLIGHT).open();
        callers.keepBlocking(() -> client.submitAndWait(service.replyBytes));
      } else {
        RaftClient<Integer, Integer> client = group.openClient(timeout);
        callers.keepCalling(() -> client.submit(service.replyBytes));
      }
    }
    group.simulation.run(Duration.ofSeconds(2));

    if (fault != null) {
      switch (fault) {
        case OUTAGE -> group.crashFollowersFor(length);
        case CRASH -> group.crashLeaderFor(length);
        case STALLED_DISKS -> group.stallDisksFor(length);
        case PARTITION -> group.partitionClientsFor(length);
        case BURST -> callers.setRate(2.5 * capacity);
      }
    }
    group.simulation.run(length);
    callers.setRate(rate);

    long deadline = group.simulation.now() + timeout.multipliedBy(3).plus(RECOVERY).toNanos();
    List<Callers.Period> periods = new ArrayList<>();
    while (group.simulation.now() <= deadline && !hasRecovered(periods)) {
      periods.add(callers.runFor(PERIOD));
    }
    periods.forEach(callers::awaitServedShare);
    return periods;
  }

  /// Keeps the build short and repeatable, unless `-Dbowline.properties.seed` is given.
  static final class PinnedSeed implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      String chosen = System.getProperty("bowline.properties.seed");
      context.attributes().setSeed(chosen == null ? "2026" : chosen);
      if (chosen == null) {
        context.attributes().setTries(18);
      }
      return property.execute();
    }
  }
}
