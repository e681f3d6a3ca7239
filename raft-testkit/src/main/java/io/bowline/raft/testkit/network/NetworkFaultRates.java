package io.bowline.raft.testkit.network;

import java.util.Arrays;

/** How likely each message meets a mishap of its own; all 0 until faults say otherwise. */
public final class NetworkFaultRates {
  /** It never arrives; only where connections keep no order, as the next two. */
  public double loss;

  /** It arrives twice, the second time up to 30 s later. */
  public double duplicates;

  /** It arrives again up to 60 s later, whatever became of its sender. */
  public double stale;

  /** Its connection breaks. */
  public double resets;

  /** Some of its bits flip on the way. */
  public double corruption;

  /** From one node to another: dropped by its sender, on a connection that lives. */
  public final double[][] failures;

  NetworkFaultRates(int machines) {
    failures = new double[machines][machines];
  }

  void clear() {
    for (double[] ofOne : failures) {
      Arrays.fill(ofOne, 0);
    }
    loss = 0;
    duplicates = 0;
    stale = 0;
    resets = 0;
    corruption = 0;
  }
}
