package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.harness.run.DateKeepingService;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Measures what dates cost three simulated hosts, in virtual time and in messages.
class DateCostTest {
  private static final long ROUND_TRIP_NANOS = 40_000_000;

  private static final class Hosts {
    final Simulation simulation = new Simulation(1);
    final SimulatedNetwork network =
        new SimulatedNetwork(
            simulation, new NetworkSettings(true, ROUND_TRIP_NANOS / 2, 1, 16 << 20), 3);
    final List<SimulatedMachine> machines = new ArrayList<>();

    /// The replicas of the first group, by slot.
    final List<RaftNode<Command, Reply>> nodes = new ArrayList<>();

    boolean hasHostMessages = true;
    long clockRequests;

    /// From the latest election to the commit of a write that was proposed at that moment.
    long firstWriteNanos;

    Hosts start(int groups, boolean usesDates) throws RaftException {
      Membership members =
          Membership.of(
              IntStream.range(0, 3)
                  .mapToObj(slot -> Member.voter(Names.id(slot), Names.address(slot)))
                  .toArray(Member[]::new));
      for (int slot = 0; slot < 3; slot++) {
        SimulatedMachine machine = new SimulatedMachine(simulation, network, slot, 100_001);
        machines.add(machine);
        RaftHost host = machine.hostBuilder(machine.start(0), this::observed).open();
        for (int group = 0; group < groups; group++) {
          var builder =
              host.group(GroupId.of("g" + group), service(usesDates))
                  .directory(Path.of("/g" + group));
          if (group == 0) {
            nodes.add(builder.listener(writeWhenElected(slot)).bootstrap(members));
          } else {
            builder.bootstrap(members);
          }
        }
      }
      simulation.run(Duration.ofSeconds(10));
      return this;
    }

    private static DateKeepingService service(boolean usesDates) {
      return new DateKeepingService() {
        @Override
        public ServiceDeclaration serviceDeclaration() {
          return usesDates ? super.serviceDeclaration() : ServiceDeclaration.implying(1);
        }
      };
    }

    private RaftListener writeWhenElected(int slot) {
      return new RaftListener() {
        @Override
        public void leaderChanged(Optional<NodeId> leader, long term) {
          if (leader.equals(Optional.of(Names.id(slot)))) {
            long start = simulation.now();
            var _ =
                nodes
                    .get(slot)
                    .propose(DateKeepingService.PING, true)
                    .thenAccept(outcome ->
                        firstWriteNanos = outcome.hasReply() ? simulation.now() - start : 0);
          }
        }
      };
    }

    private Transport observed(Transport transport) {
      return (Transport)
          Proxy.newProxyInstance(
              Transport.class.getClassLoader(),
              new Class<?>[] {Transport.class},
              (_, method, arguments) -> {
                if (method.getName().equals("supportsHostMessages")) {
                  return hasHostMessages;
                }
                if (method.getName().equals("sendHostMessage")
                    && HostMessageCodec.decode((Payload) arguments[1])
                        instanceof HostMessage.ClockRequest) {
                  clockRequests++;
                }
                return method.invoke(transport, arguments);
              });
    }

    long firstWriteAfterACrashOfTheLeader() {
      firstWriteNanos = 0;
      IntStream.range(0, 3)
          .filter(slot -> nodes.get(slot).isLeader())
          .forEach(slot -> machines.get(slot).crash());
      simulation.run(Duration.ofSeconds(10));
      return firstWriteNanos;
    }

    List<String> failingWorkOfFirstHost() {
      simulation.run(Duration.ofSeconds(3));
      var status = nodes.getFirst().status();
      simulation.run(Duration.ofSeconds(1));
      return status.resultNow().service().failures().stream().map(one -> one.work()).toList();
    }

    long clockRequestsInTenSeconds() {
      clockRequests = 0;
      simulation.run(Duration.ofSeconds(10));
      return clockRequests;
    }
  }

  @Test
  void failoverTakesAtMostOneMoreRoundTrip() throws Exception {
    long plain = new Hosts().start(1, false).firstWriteAfterACrashOfTheLeader();
    long dated = new Hosts().start(1, true).firstWriteAfterACrashOfTheLeader();

    assertThat(plain).isPositive();
    assertThat(dated).isBetween(ROUND_TRIP_NANOS, plain + ROUND_TRIP_NANOS);
  }

  @Test
  void clockMessagesGrowWithHostsAndNotWithGroups() throws Exception {
    assertThat(new Hosts().start(1, true).clockRequestsInTenSeconds()).isBetween(54L, 66L);
    assertThat(new Hosts().start(20, true).clockRequestsInTenSeconds()).isBetween(54L, 66L);
    assertThat(new Hosts().start(1, false).clockRequests).isZero();
  }

  @Test
  void hostReportsItsClockFromOneSecondOff() throws Exception {
    Hosts hosts = new Hosts().start(1, true);

    hosts.machines.getFirst().clock.shiftWallClock(900);
    assertThat(hosts.failingWorkOfFirstHost()).isEmpty();

    hosts.machines.getFirst().clock.shiftWallClock(200);
    assertThat(hosts.failingWorkOfFirstHost()).containsExactly("clock");
  }

  @Test
  void serviceWithDatesRefusesATransportWithoutHostMessages() {
    Hosts hosts = new Hosts();
    hosts.hasHostMessages = false;

    assertThatThrownBy(() -> hosts.start(1, true)).hasMessageContaining("host messages");
  }
}
