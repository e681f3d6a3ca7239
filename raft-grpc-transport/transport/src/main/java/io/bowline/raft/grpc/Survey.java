package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster-wide status report: the responses of the queried nodes and of the other members that
/// they list. Immutable.
public record Survey(List<Answer> answers) {
  /// The search behind an address ends after this many connections in a row find no new node.
  private static final int MAX_FRUITLESS_CONNECTIONS = 12;

  /// How often an address is tried if no node responds, because a balancer may pick a dead one.
  private static final int MAX_FIRST_CONNECTIONS = 3;

  /// The result of querying one node.
  ///
  /// @param host the node's status, or null if the query failed
  /// @param failure the error message, or an empty string on success
  /// @param clockAheadMillis how far the node's clock is ahead of the local clock, or negative if
  ///   it is behind. Network delay makes the offset uncertain, so this is the possible value
  ///   closest to zero
  public record Answer(
      String address, @Nullable HostView host, String failure, long clockAheadMillis) {}

  /// The status of one group as reported by one node.
  public record Seen(String address, HostView host, GroupView group) {}

  /// Copies the list.
  public Survey {
    answers = List.copyOf(answers);
  }

  /// Queries the given nodes in parallel, then any other members that they list. Blocks for at most
  /// three times the timeout. A discovered node counts as failed unless its cluster is that of a
  /// given node.
  ///
  /// If no member responds at its own address, a given address may be a load balancer. This method
  /// then connects to it repeatedly to find the other members. Their answers have addresses such as
  /// `host:port#2`, which name the connections and are valid for the same `admin`.
  ///
  /// @param group the group to report on, or an empty string for all groups
  public static Survey of(
      GrpcAdmin admin, Collection<String> addresses, String group, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Survey named = only(admin, addresses, group, timeout);
    for (int i = 1; i < MAX_FIRST_CONNECTIONS && named.hosts().isEmpty(); i++) {
      Duration left = Duration.ofNanos(deadline - System.nanoTime());
      if (left.compareTo(timeout.dividedBy(2)) > 0) {
        Survey again = only(admin, addresses, group, left);
        named = again.hosts().isEmpty() ? named : again;
      }
    }
    Set<String> ids = named.nodes();
    List<String> others =
        named
            .members()
            .filter(
                member -> !ids.contains(member.getId()) && !addresses.contains(member.getAddress()))
            .map(MemberView::getAddress)
            .distinct()
            .toList();
    Survey survey =
        named.plus(
            only(admin, others, group, timeout).answers.stream()
                .map(named::rejectOtherCluster)
                .toList());
    return survey.reachesAMemberDirectly()
        ? survey
        : survey.searchBehind(admin, named.answers, group, timeout);
  }

  /// A member's address may have passed to another cluster, which may have the same groups.
  private Answer rejectOtherCluster(Answer found) {
    HostView host = found.host();
    if (host == null
        || hosts().stream().anyMatch(own -> own.getCluster().equals(host.getCluster()))) {
      return found;
    }
    String cluster = NetworkInputChecks.sanitize(host.getCluster());
    return new Answer(
        found.address(),
        null,
        "the node there belongs to cluster " + cluster + ": correct the address",
        0);
  }

  private Survey plus(List<Answer> more) {
    return new Survey(Stream.concat(answers.stream(), more.stream()).toList());
  }

  private Stream<MemberView> members() {
    return hosts().stream()
        .flatMap(host -> host.getGroupsList().stream())
        .flatMap(view -> view.getMembersList().stream());
  }

  private Set<String> nodes() {
    return hosts().stream().map(HostView::getNode).collect(Collectors.toSet());
  }

  private boolean reachesAMemberDirectly() {
    Set<String> stored = members().map(MemberView::getAddress).collect(Collectors.toSet());
    return answers.stream().anyMatch(one -> one.host() != null && stored.contains(one.address()));
  }

  private boolean lacksAMember() {
    return !nodes().containsAll(members().map(MemberView::getId).toList());
  }

  /// Looks for the missing members behind the given addresses that have answered.
  private Survey searchBehind(GrpcAdmin admin, List<Answer> given, String group, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Survey survey = this;
    for (Answer gateway : given) {
      int fruitless = gateway.host() == null ? MAX_FRUITLESS_CONNECTIONS : 0;
      int number = 2;
      while (fruitless < MAX_FRUITLESS_CONNECTIONS
          && deadline - System.nanoTime() > 0
          && survey.lacksAMember()) {
        String connection = GrpcAdmin.withConnectionNumber(gateway.address(), number);
        // One unresponsive node must not use up the time for the others.
        long nanos = Math.min(deadline - System.nanoTime(), timeout.toNanos() / 2);
        Answer answer =
            rejectOtherCluster(queryNode(admin, connection, group, Duration.ofNanos(nanos)));
        HostView host = answer.host();
        if (host == null || survey.nodes().contains(host.getNode())) {
          admin.disconnect(connection);
          fruitless++;
        } else {
          survey = survey.withoutFailureOf(host.getNode()).plus(List.of(answer));
          number++;
          fruitless = 0;
        }
      }
    }
    return survey;
  }

  private Survey withoutFailureOf(String node) {
    Set<String> stored =
        members()
            .filter(member -> member.getId().equals(node))
            .map(MemberView::getAddress)
            .collect(Collectors.toSet());
    return new Survey(
        answers.stream()
            .filter(one -> one.host() != null || !stored.contains(one.address()))
            .toList());
  }

  /// Like [#of], but queries only the given addresses.
  public static Survey only(
      GrpcAdmin admin, Collection<String> addresses, String group, Duration timeout) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<Answer>> asked =
          addresses.stream()
              .map(address ->
                  CompletableFuture.supplyAsync(
                      () -> queryNode(admin, address, group, timeout), threads))
              .toList();
      return new Survey(asked.stream().map(CompletableFuture::join).toList());
    }
  }

  private static Answer queryNode(GrpcAdmin admin, String address, String group, Duration timeout) {
    long before = System.currentTimeMillis();
    try {
      HostView host = admin.status(address, group, timeout);
      long remoteMillis = host.getClockMillis();
      return new Answer(
          address,
          host,
          "",
          remoteMillis - Math.max(before, Math.min(remoteMillis, System.currentTimeMillis())));
    } catch (IOException | IllegalArgumentException e) {
      return new Answer(address, null, NetworkInputChecks.sanitize(e), 0);
    }
  }

  /// Returns the status of each node that responded.
  public List<HostView> hosts() {
    return answers.stream().map(Answer::host).filter(Objects::nonNull).toList();
  }

  /// Returns the nodes' reports by group ID. Each list starts with the leader's report, if any, and
  /// is otherwise ordered by descending term and commit index. If the bootstrap IDs differ, as with
  /// a replica that is left over from a destroyed group, the most common ID precedes the others.
  public Map<String, List<Seen>> groups() {
    Map<String, List<Seen>> groups = new TreeMap<>();
    for (Answer answer : answers) {
      HostView host = answer.host();
      if (host != null) {
        host.getGroupsList()
            .forEach(view ->
                groups
                    .computeIfAbsent(view.getGroup(), _ -> new ArrayList<>())
                    .add(new Seen(answer.address(), host, view)));
      }
    }
    groups.values().forEach(Survey::sortByAuthority);
    return groups;
  }

  private static void sortByAuthority(List<Seen> reports) {
    Map<String, Long> replicasById =
        reports.stream()
            .map(seen -> seen.group().getFounding())
            .filter(id -> !id.isEmpty())
            .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    Comparator<GroupView> byAuthority =
        Comparator.comparing(GroupView::hasMayFail)
            .thenComparing(view -> replicasById.getOrDefault(view.getFounding(), 0L))
            .thenComparingLong(GroupView::getTerm)
            .thenComparingLong(GroupView::getCommitIndex);
    reports.sort(Comparator.comparing(Seen::group, byAuthority.reversed()));
  }
}
