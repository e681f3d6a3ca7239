package io.bowline.raft.systemtests;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds idle TCP connections in a network namespace by parsing the output of `ss`.
final class IdleTcpConnections {
  record Flow(int localPort, int remotePort) {}

  private static final Pattern ENDPOINTS =
      Pattern.compile("ESTAB\\s+\\d+\\s+\\d+\\s+(\\S+)\\s+(\\S+)");
  private static final Pattern RECEIVED = Pattern.compile("\\blastrcv:(\\d+)");

  private IdleTcpConnections() {}

  /// Lists the connections to the subnet that have received nothing for at least the given time.
  static List<Flow> find(String namespace, String subnetPrefix, Duration minIdleTime)
      throws IOException {
    Process ss =
        new ProcessBuilder("ip", "netns", "exec", namespace, "ss", "-tniOH", "state", "all")
            .redirectErrorStream(true)
            .start();
    List<Flow> idle = new ArrayList<>();
    try (var lines = ss.inputReader(StandardCharsets.UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Matcher ends = ENDPOINTS.matcher(line);
        Matcher received = RECEIVED.matcher(line);
        if (ends.find()
            && received.find()
            && ends.group(2).contains(subnetPrefix)
            && Long.parseLong(received.group(1)) >= minIdleTime.toMillis()) {
          idle.add(new Flow(port(ends.group(1)), port(ends.group(2))));
        }
      }
    }
    return idle;
  }

  private static int port(String end) {
    return Integer.parseInt(end.substring(end.lastIndexOf(':') + 1));
  }
}
