package io.bowline.raft.host;

import io.bowline.raft.host.config.AddressParser;
import io.bowline.raft.host.rebuild.ReplicaReplacer;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Validates and starts `RaftHost.replaceLostReplicas`, and calls back the application.
public final class HostReplacementCall {
  /// Lets the replacer end the call itself, with an up-to-date result.
  private static final long TIMEOUT_GRACE_NANOS = 500_000_000L;

  private HostReplacementCall() {}

  public static CompletableFuture<HostReplacement> start(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      MultiGroupServices services,
      StoredReplicas local,
      Map<NodeId, String> peers,
      Predicate<GroupId> selection,
      Duration timeout,
      Consumer<HostReplacement> progress) {
    Problems problems = new Problems("replaceLostReplicas");
    problems.unless(
        peers.keySet().stream().anyMatch(peer -> !peer.equals(self)),
        "peers=%s: give the address of at least one other host",
        peers);
    peers.forEach((peer, address) -> {
      String problem = AddressParser.problem(address);
      problems.unless(problem == null, "peers[%s]=%s: %s", peer, address, problem);
    });
    problems.given("selection", selection, "pass a predicate that selects the groups");
    problems.within("timeout", timeout, Duration.ofMillis(1), Duration.ofDays(365));
    problems.given("progress", progress, "pass a listener, which may do nothing");
    problems.unless(
        transport.supportsHostMessages(),
        "the transport must support host messages, as GrpcTransport does");
    problems.throwIfAny();

    HostCallbacks callbacks = services.callbacks("replaceLostReplicas");
    Map<GroupId, Boolean> selected = new TreeMap<>();
    ReplicaReplacer replacer =
        services.replacements.replace(
            null,
            group -> selected.computeIfAbsent(group, selection::test),
            peers,
            local,
            timeout.toNanos(),
            now -> callbacks.run(() -> progress.accept(now)));
    // The replacer checks the timeout between its calls of the selection, which may block.
    Runnable cancelTimer =
        environment.schedule(
            environment.nanoTime() + timeout.toNanos() + TIMEOUT_GRACE_NANOS, replacer::stop);
    return callbacks.deliver(
        replacer.result(),
        () -> {
          cancelTimer.run();
          replacer.stop();
        });
  }
}
