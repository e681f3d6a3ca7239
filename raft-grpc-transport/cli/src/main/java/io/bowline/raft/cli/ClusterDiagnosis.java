package io.bowline.raft.cli;

import com.google.errorprone.annotations.FormatMethod;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.ReplicationView;
import io.bowline.raft.grpc.proto.ScrubView;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds problems in the status that the nodes report, and describes each with its remedy. */
final class ClusterDiagnosis {
  private static final long MAX_CLOCK_SKEW_MILLIS = 500;
  private static final int MIN_CERTIFICATE_DAYS = 14;
  private static final long MAX_LAG_BYTES = 16 << 20;
  private static final long MAX_APPLY_LAG_ENTRIES = 100_000;
  private static final long MIN_FREE_DISK_BYTES = 1 << 30;
  private static final Pattern CERTIFICATE_REJECTED =
      Pattern.compile("the certificate of .* is refused");

  private final List<String> findings = new ArrayList<>();
  private final Set<String> drainedHosts = new TreeSet<>();

  private ClusterDiagnosis() {}

  static List<String> of(Survey survey) {
    ClusterDiagnosis diagnosis = new ClusterDiagnosis();
    diagnosis.checkHosts(survey);
    survey.groups().forEach(diagnosis::checkGroup);
    return diagnosis.findings;
  }

  @FormatMethod
  private void reportIf(boolean isWrong, String format, Object... values) {
    if (isWrong) {
      findings.add(String.format(Locale.ROOT, format, values));
    }
  }

  private void checkFiles(String node, ScrubView scrub) {
    for (String problem : scrub.getProblemsList()) {
      findings.add(
          node
              + ": "
              + problem
              + ". Before you restart this node, read docs/operations/damaged-log.md");
    }
    reportIf(
        scrub.getRepairedFiles() > 0,
        "%s has repaired corrupt files since it started (%d files, %d scrub passes): check its disk",
        node,
        scrub.getRepairedFiles(),
        scrub.getPasses());
  }

  private void checkHosts(Survey survey) {
    for (Survey.Answer answer : survey.answers()) {
      HostView host = answer.host();
      reportIf(
          host == null,
          "%s does not answer (%s): %s",
          answer.address(),
          answer.failure(),
          CERTIFICATE_REJECTED.matcher(answer.failure()).find()
              ? "the node is running, so check its certificate chain and the CA file in --tls"
              : "start it, or replace the member");
      if (host != null) {
        host.getTlsProblemsList().forEach(problem -> findings.add(host.getNode() + ": " + problem));
        checkFiles(host.getNode(), host.getScrub());
        if (host.getDrained() && drainedHosts.add(host.getNode())) {
          findings.add(
              StatusTables.formatDrain(host)
                  + ": after its maintenance, run admin undrain "
                  + host.getNode());
        }
        long ahead = answer.clockAheadMillis();
        reportIf(
            Math.abs(ahead) > MAX_CLOCK_SKEW_MILLIS,
            "the clock of %s is %.1f s %s this machine's: synchronize both with "
                + "NTP, because certificate checks and log timestamps depend on the time",
            host.getNode(),
            Math.abs(ahead) / 1e3,
            ahead > 0 ? "ahead of" : "behind");
        reportIf(
            host.hasCertificateDays() && host.getCertificateDays() < MIN_CERTIFICATE_DAYS,
            "the certificate chain of %s expires in %.1f days: replace its files",
            host.getNode(),
            host.getCertificateDays());
      }
    }
    List<HostView> hosts = survey.hosts();
    reportIfDifferent(
        "the cluster IDs",
        hosts,
        HostView::getNode,
        HostView::getCluster,
        "correct --nodes, or the address of a member");
    reportIfDifferent(
        "the versions",
        hosts,
        HostView::getNode,
        host -> (host.getVersion() + " at feature level " + host.getFeatureLevel()).strip(),
        "finish the upgrade");
  }

  /**
   * Compares one value, such as the version, across nodes. If the nodes disagree, reports a problem
   * that lists which nodes have which value.
   */
  private <T> void reportIfDifferent(
      String what,
      List<T> all,
      Function<T, String> node,
      Function<T, Object> value,
      String remedy) {
    Map<String, Set<String>> nodesByValue = new TreeMap<>();
    all.forEach(
        one ->
            nodesByValue
                .computeIfAbsent(String.valueOf(value.apply(one)), any -> new TreeSet<>())
                .add(node.apply(one)));
    reportIf(
        nodesByValue.size() > 1,
        "%s differ, %s: %s",
        what,
        nodesByValue.entrySet().stream()
            .map(held -> held.getKey() + " on " + String.join(" and ", held.getValue()))
            .collect(Collectors.joining(", ")),
        remedy);
  }

  private void checkGroup(String id, List<Survey.Seen> all) {
    GroupView best = all.get(0).group();
    Function<Survey.Seen, String> node = seen -> seen.host().getNode();
    reportIf(
        !best.hasMayFail(),
        "group %s has no leader among the reachable nodes: see " + "docs/operations/no-leader.md",
        id);
    long voters =
        best.getMembersList().stream().filter(member -> member.getRole().equals("VOTER")).count();
    reportIf(
        best.hasMayFail() && best.getMayFail() < 1,
        "group %s loses its quorum if one more of its %d voters fails: bring back "
            + "any unreachable or lagging voters, or add a voter",
        id,
        voters);
    best.getMembersList().stream()
        .filter(MemberView::hasReplication)
        .forEach(member -> checkReplication(id, member));
    all.forEach(seen -> checkReplica(id, seen.host().getNode(), seen.group(), best));
    all.forEach(seen -> checkStoredAddress(id, seen, all));
    reportIfDifferent(
        "the bootstrap IDs of group " + id,
        all.stream().filter(seen -> !seen.group().getFounding().isEmpty()).toList(),
        node,
        seen -> seen.group().getFounding(),
        "the nodes were bootstrapped separately, and these are two groups that can "
            + "never merge, so stop one of them");
    reportIfDifferent(
        "the application levels of group " + id,
        all,
        node,
        seen -> seen.group().getApplicationLevel(),
        "finish the upgrade");
    for (String setting : new TreeSet<>(best.getConfigMap().keySet())) {
      reportIfDifferent(
          "the values of " + setting + " in group " + id,
          all,
          node,
          seen -> seen.group().getConfigOrDefault(setting, "none"),
          "use one value on all nodes unless the difference is intended");
    }
  }

  /**
   * Reports a node that is cut off from its leader and answers at another address than a replica
   * has stored. A node that knows a leader is exempt, because one node can have several names.
   */
  private void checkStoredAddress(String group, Survey.Seen node, List<Survey.Seen> all) {
    String id = node.host().getNode();
    all.stream()
        .flatMap(seen -> seen.group().getMembersList().stream())
        .filter(member -> member.getId().equals(id))
        .map(MemberView::getAddress)
        .distinct()
        .forEach(
            stored ->
                reportIf(
                    node.group().getLeader().isEmpty()
                        && !stored.isEmpty()
                        && !stored.equals(node.address()),
                    "%s of group %s answers at %s but is stored as %s: if its peers cannot "
                        + "reach the stored address, see docs/operations/no-leader.md",
                    id,
                    group,
                    node.address(),
                    stored));
  }

  private void checkReplication(String group, MemberView member) {
    ReplicationView seen = member.getReplication();
    String label = member.getId() + " of group " + group;
    reportIf(
        !seen.getAlive(),
        "%s is not responding to its leader: %s",
        label,
        seen.getTrouble().isEmpty()
            ? "check its log output and the network between the two nodes"
            : seen.getTrouble());
    // A drain is reported once for the host, not for each of its groups.
    boolean isOnlyDrained =
        drainedHosts.contains(member.getId())
            && seen.getTrouble().contains(ServingProblem.DECLINES_LEADERSHIP.description());
    reportIf(
        seen.getAlive() && !seen.getTrouble().isEmpty() && !isOnlyDrained,
        "%s: %s",
        label,
        seen.getTrouble());
    reportIf(
        seen.getAlive() && seen.getLagBytes() > MAX_LAG_BYTES,
        "%s lags by %d entries (%s): if the lag does not shrink, check its disk and" + " network",
        label,
        seen.getLagEntries(),
        Table.formatBytes(seen.getLagBytes()));
  }

  private void checkReplica(String group, String id, GroupView own, GroupView best) {
    String label = id + " of group " + group;
    boolean isMember =
        best.getMembersList().stream()
            .anyMatch(
                member ->
                    member.getId().equals(id)
                        && (member.getIncarnation().isEmpty()
                            || member.getIncarnation().equals(own.getIncarnation())));
    reportIf(
        !isMember,
        "%s is running but is not a member: its incarnation (the ID of its data "
            + "directory) is not in the membership. Add it, use it to replace the member "
            + "with the same ID, or stop it",
        label);
    reportIf(
        isMember && !own.getTrouble().isEmpty(),
        "%s is not serving (%s): see docs/operations/health.md",
        label,
        own.getTrouble());
    reportIf(
        own.getCommitIndex() - own.getApplied() > MAX_APPLY_LAG_ENTRIES,
        "%s has not applied %d committed entries: see docs/operations/stalled.md",
        label,
        own.getCommitIndex() - own.getApplied());
    long needed = Math.max(MIN_FREE_DISK_BYTES, 2 * own.getSnapshotBytes());
    reportIf(
        own.hasUsableBytes() && own.getUsableBytes() < needed,
        "%s has %s free on its disk: provide at least %s",
        label,
        Table.formatBytes(own.getUsableBytes()),
        Table.formatBytes(needed));
  }
}
