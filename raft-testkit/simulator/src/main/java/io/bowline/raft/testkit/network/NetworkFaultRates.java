package io.bowline.raft.testkit.network;

import java.util.Arrays;

/// Per-message fault probabilities, from 0 to 1. All are 0 until a fault sets them.
public final class NetworkFaultRates {
  /// Probability that a message is lost. Ignored in runs that simulate ordered, TCP-like
  /// connections.
  public double loss;

  /// Probability that a duplicate of a message arrives up to 30 s later. Ignored in runs that
  /// simulate ordered, TCP-like connections.
  public double duplicates;

  /// Probability that a message is replayed up to 60 s later, even if its sender has crashed.
  /// Ignored in runs that simulate ordered, TCP-like connections.
  public double stale;

  /// Probability that a send breaks the connection.
  public double resets;

  /// Probability that bits of a message are flipped.
  public double corruption;

  /// Probability that a send fails on an open connection, indexed by the sending and then the
  /// receiving machine.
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
