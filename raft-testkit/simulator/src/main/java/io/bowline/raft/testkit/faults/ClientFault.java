package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.simulation.FaultArea;

/// Faults that affect a client process.
public sealed interface ClientFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.CLIENT;
  }

  /// Returns the zero-based index of the target client.
  int client();

  /// Kills a client. It restarts as a new client with a new session.
  record ClientCrash(int client) implements ClientFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.clients().get(client).crash();
      cluster.crashCoverage().clientDied();
      return () -> cluster.clients().get(client).start();
    }
  }

  /// Pauses a client for the given nanoseconds. Replies are queued until it resumes.
  record ClientPause(int client, long nanos) implements ClientFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.clients().get(client).pause(nanos);
      return () -> {};
    }
  }
}
