package io.bowline.raft.testkit.simulation;

/**
 * A benchmark of the event queue, which gives an upper bound on simulation speed. Its events do
 * nothing but reschedule themselves.
 *
 * <p><b>Not meant for applications.</b> It is an internal helper, and may change.
 */
public final class QueueAlone {
  /**
   * The number of events that the benchmark keeps queued, which is typical of a simulation with the
   * default faults.
   */
  private static final int EVENTS = 256;

  private static final int STEPS_PER_CLOCK_READ = 1 << 16;

  private QueueAlone() {}

  /**
   * Runs the benchmark on the calling thread.
   *
   * @param nanos the wall-clock duration, greater than 0
   * @return events per second
   */
  public static double eventsPerSecond(long nanos) {
    Simulation simulation = new Simulation(1);
    Prng random = simulation.random("queue alone");
    for (int i = 0; i < EVENTS; i++) {
      simulation.at(random.nextLong(1_000_000), new Idle(simulation, random));
    }
    long began = System.nanoTime();
    long took;
    do {
      for (int i = 0; i < STEPS_PER_CLOCK_READ; i++) {
        simulation.stepBefore(Long.MAX_VALUE);
      }
      took = System.nanoTime() - began;
    } while (took < nanos);
    return simulation.trace().events() * 1e9 / took;
  }

  private static final class Idle extends Event {
    private final Simulation simulation;
    private final Prng random;

    Idle(Simulation simulation, Prng random) {
      super(Kind.WORLD, 0);
      this.simulation = simulation;
      this.random = random;
    }

    @Override
    public void happen() {
      simulation.at(simulation.now() + random.nextLong(1_000_000), this);
    }
  }
}
