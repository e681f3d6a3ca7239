package io.bowline.raft.testkit.junit.conformance;

import static io.bowline.raft.testkit.junit.conformance.TransportTestCluster.GROUPS;
import static io.bowline.raft.testkit.junit.conformance.TransportTestCluster.HOSTS;
import static io.bowline.raft.testkit.junit.conformance.TransportTestCluster.TRIO;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.RaftException;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

/// Tests recovery from long faults. One test runs real hosts on the transport, to find the mistakes
/// that no other test names.
///
/// In that test, a seed orders the faults and picks their hosts. After each fault, every member of
/// each group must lead in turn while the others catch up, which uses every stream in both
/// directions.
abstract class TransportClusterContract extends TransportHostMessageContract {
  /// Disks and elections need this much time, however fast the transport is.
  private static final Duration MIN_PATIENCE = Duration.ofSeconds(10);

  /// More than the log that a leader retains.
  private static final int BURST_BYTES = 10 << 20;

  private enum Fault {
    STALL_FROM_FIRST_BYTE,
    STALL_IN_MID_STREAM,
    CUTS_DURING_STALLS,
    CUTS_OF_ALL_CABLES,
    RESTART,
    REOPEN_GROUP,
    MOVE,
    CLIENT_FLOOD
  }

  private record Step(Fault fault, NodeId host) {
    @Override
    public String toString() {
      return fault + " at " + host;
    }
  }

  @Test
  @Tag("slow")
  final void clusterRecoversFromRandomFaults(@TempDir Path directory)
      throws IOException, RaftException {
    assumeReal();
    long seed = Long.getLong("bowline.seed", new Random().nextInt(1_000_000));
    Duration patience = clusterPatience();
    try (TransportTestCluster cluster = new TransportTestCluster(this, directory, patience)) {
      cluster.bootstrap();
      try (TransportTestLoad load = new TransportTestLoad(cluster, clients(), new Prng(seed))) {
        new FaultRun(cluster, load, seed, patience).run();
      }
    }
  }

  private Duration clusterPatience() {
    return Collections.max(List.of(patience(), MIN_PATIENCE));
  }

  private @Nullable ClientTransport clients() throws IOException {
    return start("n1").transport instanceof ClientTransportProvider provider
        ? provider.clientTransport()
        : null;
  }

  @Test
  @Tag("slow")
  final void peerIsDialledAgainAfterLongAbsence() throws IOException {
    assumeReal();
    TransportTestHost dialer = start("n1").openGroup();
    TransportTestHost absent = start("n2").openGroup();
    String address = absent.transport.address();
    dialer.setPeers(absent);
    awaitConnected(dialer, absent);

    absent.close();
    await(() -> false, clusterPatience().multipliedBy(2));

    TransportTestHost returned;
    try {
      returned =
          start(address, "n2", TransportTestHost.CLUSTER, TransportTestHost.MAX_MESSAGE_BYTES)
              .openGroup();
    } catch (IOException e) {
      throw new TestAbortedException("another listener has taken " + address + " meanwhile", e);
    }
    assertTrue(
        await(
            () ->
                dialer.send(returned, dialer.heartbeat(1))
                    && dialer.send(returned, append(dialer, EntryBatch.EMPTY)),
            patience()),
        "a peer was not dialled again after a long absence: retry for ever, with a short backoff");
  }

  /// Injects the faults of one seed.
  private final class FaultRun {
    private final TransportTestCluster cluster;
    private final TransportTestLoad load;
    private final long seed;
    private final Duration patience;
    private final Random random;

    FaultRun(TransportTestCluster cluster, TransportTestLoad load, long seed, Duration patience) {
      this.cluster = cluster;
      this.load = load;
      this.seed = seed;
      this.patience = patience;
      this.random = new Random(seed);
    }

    void run() {
      List<Step> steps = new ArrayList<>();
      for (Fault fault : Fault.values()) {
        // Every host restarts and so needs a snapshot. Each other fault strikes one host.
        int count = fault == Fault.RESTART ? HOSTS.size() : 1;
        shuffled(HOSTS).subList(0, count).forEach(host -> steps.add(new Step(fault, host)));
      }
      List<Step> started = new ArrayList<>();
      try {
        commitBurst();
        requireRecovery();
        for (Step step : shuffled(steps)) {
          started.add(step);
          inject(step.fault(), step.host());
          requireRecovery();
        }
      } catch (AssertionError | IOException | RaftException | RuntimeException e) {
        throw new AssertionError(
            "%s, with -Dbowline.seed=%s after the faults %s%s"
                .formatted(e, seed, started, cluster.describe()),
            e);
      }
    }

    private <T> List<T> shuffled(List<T> items) {
      List<T> copy = new ArrayList<>(items);
      Collections.shuffle(copy, random);
      return copy;
    }

    private void inject(Fault fault, NodeId host) throws IOException, RaftException {
      Cable cable = cluster.cable(host);
      // Only the streams that others dial pass a host's cable, so a stall needs another leader.
      NodeId other = shuffled(HOSTS).stream().filter(id -> !id.equals(host)).toList().getFirst();
      switch (fault) {
        case STALL_FROM_FIRST_BYTE -> {
          cable.holdAfter(0);
          cable.cut();
          runLoad(10);
        }
        case STALL_IN_MID_STREAM -> {
          cluster.transferLeadership(TRIO, other);
          cable.holdAfter(1 + random.nextInt(256 << 10));
          load.sendBurst(BURST_BYTES);
          runLoad(20);
        }
        case CUTS_DURING_STALLS -> {
          for (int i = 0; i < 3; i++) {
            cluster.transferLeadership(TRIO, other);
            cable.holdAfter(0);
            load.sendBurst(BURST_BYTES);
            runLoad(3);
            cable.cut();
            cable.holdAfter(Long.MAX_VALUE);
            load.awaitCaughtUp(TRIO);
          }
        }
        case CUTS_OF_ALL_CABLES -> {
          for (int i = 0; i < 3; i++) {
            runLoad(2);
            load.sendBurst(BURST_BYTES / 4);
            for (NodeId id : HOSTS) {
              cluster.cable(id).cut();
            }
          }
        }
        case RESTART -> {
          cluster.stopHost(host);
          runLoad(2);
          commitBurst();
          cluster.startHost(host);
        }
        case REOPEN_GROUP -> {
          cluster.closeReplica(host, TRIO);
          runLoad(2);
          commitBurst();
          cluster.openReplica(host, TRIO);
        }
        case MOVE -> cluster.move(host);
        case CLIENT_FLOOD -> load.floodWithClients(host);
      }
      cluster.cable(host).holdAfter(Long.MAX_VALUE);
      runLoad(2);
    }

    /// Sends calls for this percentage of the suite's time limit.
    private void runLoad(int hundredths) {
      for (int i = 0; i < 2 * hundredths; i++) {
        load.sendMixedCalls();
        await(() -> false, patience.dividedBy(200));
      }
    }

    private void commitBurst() {
      load.awaitCaughtUp(TRIO);
      load.sendBurst(BURST_BYTES);
      load.awaitCaughtUp(TRIO);
    }

    private void requireRecovery() {
      for (GroupId group : GROUPS) {
        load.awaitCaughtUp(group);
        for (NodeId leader : shuffled(TransportTestCluster.members(group))) {
          cluster.transferLeadership(group, leader);
          load.sendMixedCalls();
          load.awaitCaughtUp(group);
        }
      }
      GROUPS.forEach(load::checkStates);
    }
  }
}
