package io.bowline.raft.host;

import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Finds a host that serves a group which has no member on this host, so that a client needs the
/// address of only one live host.
///
/// 1. It asks the hosts that should vote in the group. They lack it if the list has just changed.
/// 2. It asks the other hosts, once the voters have all denied or have had their head start.
/// 3. It gives up once all hosts have denied, or at the timeout.
///
/// Only a replica that knows a leader counts, so no client is sent to the leftover of a destroyed
/// group. Concurrent callers share a lookup. No result is cached, because a failed lookup is often
/// followed by the creation of the group.
///
/// Thread-safe, and never blocks.
final class GroupLocator {
  private static final long HEAD_START_NANOS = 100_000_000L;
  private static final long TIMEOUT_NANOS = 500_000_000L;
  private static final int MAX_LOOKUPS = 1024;
  private static final int MAX_WAITING_REQUESTS = 16_384;

  /// Ends the retries of a question.
  private static final HostMessage.Reply NO_LONGER_NEEDED =
      new HostMessage.Reply(0, HostResult.failed("the lookup has ended"));

  private final NodeEnvironment environment;
  private final ReplicaRequestSender requests;

  // Guarded by this object.
  private final Map<GroupId, Lookup> lookups = new HashMap<>();
  private int waitingRequests;

  GroupLocator(NodeEnvironment environment, ReplicaRequestSender requests) {
    this.environment = environment;
    this.requests = requests;
  }

  /// Looks for the group on behalf of some client requests.
  ///
  /// @return completes on any thread with an address, or with none if the group was not found or
  ///   too many requests are waiting
  CompletableFuture<Optional<String>> locate(GroupId group, int requestCount, Autopilot autopilot) {
    Map<NodeId, String> hosts = autopilot.reportingHosts();
    Lookup lookup;
    boolean isNew;
    synchronized (this) {
      isNew = !lookups.containsKey(group);
      if (hosts.isEmpty()
          || waitingRequests + requestCount > MAX_WAITING_REQUESTS
          || (isNew && lookups.size() == MAX_LOOKUPS)) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      lookup = lookups.computeIfAbsent(group, _ -> new Lookup(group, hosts));
      lookup.requestCount += requestCount;
      waitingRequests += requestCount;
    }
    if (isNew) {
      lookup.start(autopilot.list().votersOf(group));
    }
    return lookup.result;
  }

  private final class Lookup {
    final CompletableFuture<Optional<String>> result = new CompletableFuture<>();

    /// Guarded by the locator.
    int requestCount;

    private final GroupId group;
    private final Map<NodeId, String> hosts;

    Lookup(GroupId group, Map<NodeId, String> hosts) {
      this.group = group;
      this.hosts = hosts;
    }

    void start(Set<NodeId> voters) {
      List<NodeId> first = hosts.keySet().stream().filter(voters::contains).toList();
      List<NodeId> others = hosts.keySet().stream().filter(id -> !voters.contains(id)).toList();
      CompletableFuture<Void> votersDenied = ask(first);
      CompletableFuture<Void> othersDue = votersDenied.copy();
      after(HEAD_START_NANOS, () -> othersDue.complete(null));
      after(TIMEOUT_NANOS, () -> finish(Optional.empty()));
      var _ =
          othersDue
              .thenCompose(_ -> result.isDone() ? votersDenied : ask(others))
              .runAfterBoth(votersDenied, () -> finish(Optional.empty()));
    }

    /// Returns a future that completes when all these hosts have answered.
    private CompletableFuture<Void> ask(List<NodeId> ids) {
      List<CompletableFuture<?>> answers = new ArrayList<>();
      for (NodeId id : ids) {
        CompletableFuture<HostMessage.Reply> reply =
            requests.send(
                id, number -> new HostMessage.CheckReplica(number, group, true), TIMEOUT_NANOS);
        var _ = result.thenRun(() -> reply.complete(NO_LONGER_NEEDED));
        answers.add(reply.thenAccept(answer -> onAnswer(id, answer)));
      }
      return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
    }

    private void onAnswer(NodeId host, HostMessage.Reply answer) {
      if (answer.result().isDone()) {
        finish(Optional.ofNullable(hosts.get(host)));
      }
    }

    private void after(long nanos, Runnable task) {
      var _ = result.thenRun(environment.schedule(environment.nanoTime() + nanos, task));
    }

    private void finish(Optional<String> address) {
      synchronized (GroupLocator.this) {
        if (!lookups.remove(group, this)) {
          return;
        }
        waitingRequests -= requestCount;
      }
      result.complete(address);
    }
  }
}
