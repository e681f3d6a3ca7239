package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

/// Checks that the loopback transport conforms without the defects that [FaultyTransports] adds to
/// it.
class LoopbackTransportConformanceTest extends TransportConformance {
  private final LoopbackNet net = new LoopbackNet();

  @BeforeEach
  void skipLongTests(TestInfo test) {
    assumeFalse(FaultyTransportsTest.isLong(test), "gRPC and the example run it");
  }

  @Override
  protected Transport create(@Nullable String address) {
    return new HostMessageLoopbackTransport(net, address) {
      @Override
      void deliver(GroupId group, Peer from, Message message) {
        // The kit must accept a transport that was written before these fields existed.
        super.deliver(group, from, TransportSamples.withoutOptionalFields(message));
      }
    };
  }

  @Override
  protected List<String> refusals() {
    return net.refusals;
  }

  @Override
  protected Duration aWhile() {
    // Long enough for about a dozen iterations of the transport's connect loop.
    return Duration.ofMillis(40);
  }

  @Override
  protected Cable cable(String address) {
    return net.createProxy(address);
  }
}
