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

/**
 * A cluster-wide status report: the responses of the queried nodes and of the other members that
 * they list. Immutable.
 */
public record Survey(List<Answer> answers) {
  /**
   * The result of querying one node.
   *
   * @param host the node's status, or null if the query failed
   * @param failure the error message, or an empty string on success
   * @param clockAheadMillis how far the node's clock is ahead of the local clock, or negative if it
   *     is behind. Network delay makes the offset uncertain, so this is the possible value closest
   *     to zero
   */
  public record Answer(
      String address, @Nullable HostView host, String failure, long clockAheadMillis) {}

  /** The status of one group as reported by one node. */
  public record Seen(String address, HostView host, GroupView group) {}

  /** Copies the list. */
  public Survey {
    answers = List.copyOf(answers);
  }

  /**
   * Queries the given nodes in parallel, then any other members that they list. Blocks for at most
   * twice the timeout.
   *
   * @param group the group to report on, or an empty string for all groups
   */
  public static Survey of(
      GrpcAdmin admin, Collection<String> addresses, String group, Duration timeout) {
    Survey named = only(admin, addresses, group, timeout);
    Set<String> ids = named.hosts().stream().map(HostView::getNode).collect(Collectors.toSet());
    List<String> others =
        named.hosts().stream()
            .flatMap(host -> host.getGroupsList().stream())
            .flatMap(view -> view.getMembersList().stream())
            .filter(
                member -> !ids.contains(member.getId()) && !addresses.contains(member.getAddress()))
            .map(MemberView::getAddress)
            .distinct()
            .toList();
    return new Survey(
        Stream.concat(named.answers.stream(), only(admin, others, group, timeout).answers.stream())
            .toList());
  }

  /** Like {@link #of}, but queries only the given addresses. */
  public static Survey only(
      GrpcAdmin admin, Collection<String> addresses, String group, Duration timeout) {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<CompletableFuture<Answer>> asked =
          addresses.stream()
              .map(
                  address ->
                      CompletableFuture.supplyAsync(
                          () -> queryNode(admin, address, group, timeout), threads))
              .toList();
      return new Survey(asked.stream().map(CompletableFuture::join).toList());
    } finally {
      threads.shutdown();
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

  /** Returns the status of each node that responded. */
  public List<HostView> hosts() {
    return answers.stream().map(Answer::host).filter(Objects::nonNull).toList();
  }

  /**
   * Returns the nodes' reports by group ID. Each list starts with the leader's report, if any, and
   * is otherwise ordered by descending term and commit index. If the bootstrap IDs differ, as with
   * a replica that is left over from a destroyed group, the most common ID precedes the others.
   */
  public Map<String, List<Seen>> groups() {
    Map<String, List<Seen>> groups = new TreeMap<>();
    for (Answer answer : answers) {
      HostView host = answer.host();
      if (host != null) {
        host.getGroupsList()
            .forEach(
                view ->
                    groups
                        .computeIfAbsent(view.getGroup(), any -> new ArrayList<>())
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
            .thenComparing(GroupView::getTerm)
            .thenComparing(GroupView::getCommitIndex);
    reports.sort(Comparator.comparing(Seen::group, byAuthority.reversed()));
  }
}
