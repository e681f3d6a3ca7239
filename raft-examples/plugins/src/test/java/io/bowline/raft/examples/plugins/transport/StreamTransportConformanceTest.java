package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.testkit.junit.conformance.TransportConformance;
import io.bowline.raft.transport.Transport;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs the transport conformance tests over TCP. Those for host messages are skipped.
class StreamTransportConformanceTest extends TransportConformance {
  @RegisterExtension final CapturedWarnings warnings = new CapturedWarnings();

  @Override
  protected Transport create(@Nullable String address) {
    return new StreamTransport(new TcpNetwork(), address == null ? "127.0.0.1:0" : address);
  }

  @Override
  protected List<String> refusals() {
    return warnings.messages();
  }
}
