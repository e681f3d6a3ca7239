package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.FaultSchedule.Strike;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.arbitraries.ArbitraryDecorator;

/// Generates fault schedules. By default a schedule has up to six faults, which start within ten
/// seconds and last 0.1 to 5 seconds each.
///
/// Immutable. Times are whole milliseconds, so that a shrunk schedule is easy to read.
public final class FaultScheduleArbitrary extends ArbitraryDecorator<FaultSchedule> {
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Arbitrary<Fault> fault;
  private final Duration within;
  private final Duration shortest;
  private final Duration longest;
  private final int minFaults;
  private final int maxFaults;

  FaultScheduleArbitrary(Arbitrary<Fault> fault) {
    this(fault, Duration.ofSeconds(10), Duration.ofMillis(100), Duration.ofSeconds(5), 0, 6);
  }

  private FaultScheduleArbitrary(
      Arbitrary<Fault> fault,
      Duration within,
      Duration shortest,
      Duration longest,
      int minFaults,
      int maxFaults) {
    if (shortest.isNegative() || longest.compareTo(shortest) < 0 || within.isNegative()) {
      throw new IllegalArgumentException(
          "durations must be non-negative with minimum <= maximum, got faults lasting "
              + shortest
              + " to "
              + longest
              + " and starting within "
              + within);
    }
    if (minFaults < 0 || maxFaults < minFaults) {
      throw new IllegalArgumentException(
          "the fault count must be non-negative with minimum <= maximum, got "
              + minFaults
              + " to "
              + maxFaults);
    }
    this.fault = fault;
    this.within = within;
    this.shortest = shortest;
    this.longest = longest;
    this.minFaults = minFaults;
    this.maxFaults = maxFaults;
  }

  /// Returns a copy whose faults start at most `time` after the run begins.
  ///
  /// @throws IllegalArgumentException if the time is negative
  public FaultScheduleArbitrary within(Duration time) {
    return new FaultScheduleArbitrary(fault, time, shortest, longest, minFaults, maxFaults);
  }

  /// Returns a copy whose fault durations lie in the given range, truncated to milliseconds. A
  /// fault that has its own duration, such as a pause, keeps it.
  ///
  /// @throws IllegalArgumentException if the minimum is negative or exceeds the maximum
  public FaultScheduleArbitrary lasting(Duration min, Duration max) {
    return new FaultScheduleArbitrary(fault, within, min, max, minFaults, maxFaults);
  }

  /// Returns a copy that generates at least `count` faults, raising the maximum if needed.
  public FaultScheduleArbitrary atLeast(int count) {
    return new FaultScheduleArbitrary(
        fault, within, shortest, longest, count, Math.max(count, maxFaults));
  }

  /// Returns a copy that generates at most `count` faults, lowering the minimum if needed.
  public FaultScheduleArbitrary atMost(int count) {
    return new FaultScheduleArbitrary(
        fault, within, shortest, longest, Math.min(minFaults, count), count);
  }

  @Override
  protected Arbitrary<FaultSchedule> arbitrary() {
    Arbitrary<Strike> strike =
        Combinators.combine(
                FaultArbitraries.millis(0, within.toMillis()),
                fault,
                FaultArbitraries.millis(shortest.toMillis(), longest.toMillis()))
            .as((at, one, length) ->
                new Strike(at * NANOS_PER_MILLI, one, length * NANOS_PER_MILLI));
    return strike
        .list()
        .ofMinSize(minFaults)
        .ofMaxSize(maxFaults)
        .map(FaultScheduleArbitrary::sortedByStartTime);
  }

  private static FaultSchedule sortedByStartTime(List<Strike> strikes) {
    return new FaultSchedule(
        strikes.stream().sorted(Comparator.comparingLong(Strike::atNanos)).toList());
  }
}
