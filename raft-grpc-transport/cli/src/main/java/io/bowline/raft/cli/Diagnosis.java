package io.bowline.raft.cli;

import com.google.errorprone.annotations.FormatMethod;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.ReplicationView;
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
final class Diagnosis {
  private static final long CLOCK_MILLIS = 500;
  private static final int CERTIFICATE_DAYS = 14;
  private static final long LAG_BYTES = 16 << 20;
  private static final long APPLY_LAG = 100_000;
  private static final long LEAST_DISK_BYTES = 1 << 30;
  private static final Pattern CERTIFICATE_REJECTED =
      Pattern.compile("the certificate of .* is refused");

  private final List<String> findings = new ArrayList<>();

  private Diagnosis() {}

  static List<String> of(Survey survey) {
    Diagnosis diagnosis = new Diagnosis();
    diagnosis.hosts(survey);
    survey.groups().forEach(diagnosis::group);
    return diagnosis.findings;
  }

  @FormatMethod
  private void when(boolean isWrong, String format, Object... values) {
    if (isWrong) {
      findings.add(String.format(Locale.ROOT, format, values));
    }
  }

  private void hosts(Survey survey) {
    for (Survey.Answer answer : survey.answers()) {
      HostView host = answer.host();
      when(
          host == null,
          "%s does not answer (%s): %s",
          answer.address(),
          answer.failure(),
          CERTIFICATE_REJECTED.matcher(answer.failure()).find()
              ? "the node is running, so check its certificate chain and the CA file in --tls"
              : "start it, or replace the member");
      if (host != null) {
        host.getTlsProblemsList().forEach(problem -> findings.add(host.getNode() + ": " + problem));
        long ahead = answer.clockAheadMillis();
        when(
            Math.abs(ahead) > CLOCK_MILLIS,
            "the clock of %s is %.1f s %s this machine's: synchronize both with "
                + "NTP, because certificate checks and log timestamps depend on the time",
            host.getNode(),
            Math.abs(ahead) / 1e3,
            ahead > 0 ? "ahead of" : "behind");
        when(
            host.hasCertificateDays() && host.getCertificateDays() < CERTIFICATE_DAYS,
            "the certificate chain of %s expires in %.1f days: replace its files",
            host.getNode(),
            host.getCertificateDays());
      }
    }
    List<HostView> hosts = survey.hosts();
    differ(
        "the cluster IDs",
        hosts,
        HostView::getNode,
        HostView::getCluster,
        "correct --nodes, or the address of a member");
    differ(
        "the versions",
        hosts,
        HostView::getNode,
        host -> (host.getVersion() + " at feature level " + host.getFeatureLevel()).strip(),
        "finish the upgrade");
  }

  /** Reports which nodes have which value, unless all values are equal. */
  private <T> void differ(
      String what,
      List<T> all,
      Function<T, String> node,
      Function<T, Object> value,
      String wayOut) {
    Map<String, Set<String>> holders = new TreeMap<>();
    all.forEach(
        one ->
            holders
                .computeIfAbsent(String.valueOf(value.apply(one)), any -> new TreeSet<>())
                .add(node.apply(one)));
    when(
        holders.size() > 1,
        "%s differ, %s: %s",
        what,
        holders.entrySet().stream()
            .map(held -> held.getKey() + " on " + String.join(" and ", held.getValue()))
            .collect(Collectors.joining(", ")),
        wayOut);
  }

  private void group(String id, List<Survey.Seen> all) {
    GroupView best = all.get(0).group();
    Function<Survey.Seen, String> node = seen -> seen.host().getNode();
    when(
        !best.hasMayFail(),
        "group %s has no leader among the reachable nodes: see " + "docs/operations/no-leader.md",
        id);
    long voters =
        best.getMembersList().stream().filter(member -> member.getRole().equals("VOTER")).count();
    when(
        best.hasMayFail() && best.getMayFail() < 1,
        "group %s loses its quorum if one more of its %d voters fails: bring back "
            + "any unreachable voters, or add a voter",
        id,
        voters);
    best.getMembersList().stream()
        .filter(MemberView::hasReplication)
        .forEach(member -> member(id, member));
    all.forEach(seen -> node(id, seen.host().getNode(), seen.group(), best));
    differ(
        "the bootstrap IDs of group " + id,
        all.stream().filter(seen -> !seen.group().getFounding().isEmpty()).toList(),
        node,
        seen -> seen.group().getFounding(),
        "these are two groups that can never merge, so stop one of them");
    differ(
        "the application levels of group " + id,
        all,
        node,
        seen -> seen.group().getApplicationLevel(),
        "finish the upgrade");
    for (String setting : new TreeSet<>(best.getConfigMap().keySet())) {
      differ(
          "the values of " + setting + " in group " + id,
          all,
          node,
          seen -> seen.group().getConfigOrDefault(setting, "none"),
          "use one value on all nodes unless the difference is intended");
    }
  }

  private void member(String group, MemberView member) {
    ReplicationView seen = member.getReplication();
    String who = member.getId() + " of group " + group;
    when(
        !seen.getAlive(),
        "%s is not responding to its leader: %s",
        who,
        seen.getTrouble().isEmpty()
            ? "check its log output and the network between the two nodes"
            : seen.getTrouble());
    when(seen.getAlive() && !seen.getTrouble().isEmpty(), "%s: %s", who, seen.getTrouble());
    when(
        seen.getAlive() && seen.getLagBytes() > LAG_BYTES,
        "%s lags by %d entries (%s): if the lag does not shrink, check its disk and" + " network",
        who,
        seen.getLagEntries(),
        Table.bytes(seen.getLagBytes()));
  }

  private void node(String group, String id, GroupView own, GroupView best) {
    String who = id + " of group " + group;
    boolean counts =
        best.getMembersList().stream()
            .anyMatch(
                member ->
                    member.getId().equals(id)
                        && (member.getIncarnation().isEmpty()
                            || member.getIncarnation().equals(own.getIncarnation())));
    when(
        !counts,
        "%s is running but is not a member: its incarnation is not in the "
            + "membership. Add it, use it to replace the member with the same ID, or stop"
            + " it",
        who);
    when(
        counts && !own.getTrouble().isEmpty(),
        "%s is not serving (%s): see docs/operations/health.md",
        who,
        own.getTrouble());
    when(
        own.getCommitIndex() - own.getApplied() > APPLY_LAG,
        "%s has not applied %d committed entries: see docs/operations/stalled.md",
        who,
        own.getCommitIndex() - own.getApplied());
    long needed = Math.max(LEAST_DISK_BYTES, 2 * own.getSnapshotBytes());
    when(
        own.hasUsableBytes() && own.getUsableBytes() < needed,
        "%s has %s free on its disk: provide at least %s",
        who,
        Table.bytes(own.getUsableBytes()),
        Table.bytes(needed));
  }
}
