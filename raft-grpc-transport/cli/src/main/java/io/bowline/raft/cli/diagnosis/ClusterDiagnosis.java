package io.bowline.raft.cli.diagnosis;

import com.google.errorprone.annotations.FormatMethod;
import io.bowline.raft.cli.diagnosis.Finding.Kind;
import io.bowline.raft.cli.output.Table;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.FailureView;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import io.bowline.raft.grpc.proto.ReplicationView;
import io.bowline.raft.grpc.proto.ScrubView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Finds problems in the status that the nodes report, and describes each with its remedy.
public final class ClusterDiagnosis {
  private static final long MAX_CLOCK_SKEW_MILLIS = 500;
  private static final int MIN_CERTIFICATE_DAYS = 14;
  private static final long MAX_LAG_BYTES = 16 << 20;
  private static final long MAX_APPLY_LAG_ENTRIES = 100_000;
  private static final long RECENT_LOSS_MILLIS = 3_600_000;
  private static final long MIN_FREE_DISK_BYTES = 1 << 30;

  // What a group needs to compact its log without copying its database.
  private static final int METADATA_SNAPSHOT_LEVEL = 3;
  private static final int METADATA_SNAPSHOT_VOTERS = 3;

  private final List<Finding> findings = new ArrayList<>();
  private final Set<String> drainedHosts = new TreeSet<>();

  private ClusterDiagnosis() {}

  public static ClusterDiagnosis of(Survey survey) {
    ClusterDiagnosis diagnosis = new ClusterDiagnosis();
    List<GroupCondition> groups = GroupCondition.all(survey);
    survey.answers().stream()
        .filter(answer -> answer.host() == null)
        .forEach(answer -> diagnosis.reportUnreachable(answer, groups));
    diagnosis.findings.addAll(new PlacementDiagnosis(survey, groups).findings);
    diagnosis.checkHosts(survey);
    groups.forEach(diagnosis::checkGroup);
    if (StatusNotes.isPaused(survey)) {
      diagnosis.report(
          Kind.AUTOPILOT_PAUSED, "autopilot is paused and repairs nothing: run admin resume");
    }
    return diagnosis;
  }

  /// Returns the problems, causes first.
  public List<Finding> findings() {
    return findings.stream()
        .filter(finding -> !finding.isNote())
        .sorted(Comparator.comparing(Finding::rank))
        .distinct()
        .toList();
  }

  /// Returns the remarks that are no problem.
  public List<Finding> notes() {
    return findings.stream().filter(Finding::isNote).toList();
  }

  private void report(Kind kind, String text) {
    findings.add(new Finding(kind, text));
  }

  @FormatMethod
  private void reportIf(Kind kind, boolean isWrong, String format, Object... values) {
    if (isWrong) {
      report(kind, String.format(Locale.ROOT, format, values));
    }
  }

  private void checkFiles(String node, ScrubView scrub) {
    for (String problem : scrub.getProblemsList()) {
      report(
          Kind.CORRUPT_FILE,
          node
              + ": "
              + problem
              + ". Before you restart this node, read docs/operations/damaged-log.md");
    }
    reportIf(
        Kind.FILES_REPAIRED,
        scrub.getRepairedFiles() > 0,
        "%s has repaired corrupt files since it started (%d files, %d scrub passes): check its disk",
        node,
        scrub.getRepairedFiles(),
        scrub.getPasses());
  }

  /// Reports each error once, because all groups of a host share its log and its certificate.
  private void checkFailingWork(HostView host) {
    record Cause(String work, String error) {}
    Map<Cause, List<Map.Entry<String, FailureView>>> byCause = new LinkedHashMap<>();
    for (GroupView group : host.getGroupsList()) {
      for (FailureView failure : group.getFailuresList()) {
        String error = failure.getLastError();
        if (!StatusCodes.isHalted(group)
            && !host.getTlsProblemsList().contains(error)
            && !host.getScrub().getProblemsList().contains(error)) {
          byCause
              .computeIfAbsent(new Cause(failure.getWork(), error), _ -> new ArrayList<>())
              .add(Map.entry(group.getGroup(), failure));
        }
      }
    }
    for (List<Map.Entry<String, FailureView>> same : byCause.values()) {
      boolean isTableMismatch = StatusCodes.isTableMismatch(same.getFirst().getValue());
      report(
          isTableMismatch ? Kind.TABLE_MISMATCH : Kind.WORK_FAILING,
          host.getNode()
              + " of group "
              + same.getFirst().getKey()
              + (same.size() == 1 ? "" : " and " + (same.size() - 1) + " more")
              + ": "
              + StatusNotes.formatFailure(same.getFirst().getValue())
              + (isTableMismatch
                  ? ". See docs/guide/releases.md#table-checks"
                  : ". See docs/operations/health.md#failing-work"));
    }
  }

  /// Names only the latest, because the databases of a host usually share a volume.
  private void noteDatabaseLosses(HostView host) {
    List<GroupView> lost =
        host.getGroupsList().stream()
            .filter(group -> group.getDatabaseLosses() > 0)
            .sorted(Comparator.comparingLong(GroupView::getDatabaseLossAgeMillis))
            .toList();
    if (!lost.isEmpty()) {
      report(
          Kind.DATABASE_REPLACED,
          host.getNode()
              + " of group "
              + lost.getFirst().getGroup()
              + (lost.size() == 1 ? "" : " and " + (lost.size() - 1) + " more")
              + ": "
              + StatusNotes.formatDatabaseLosses(lost.getFirst())
              + ". Unless you replaced it, check its disk and its mount");
    }
  }

  private void checkRepeatedLosses(String id, List<Survey.Seen> all) {
    List<String> nodes =
        all.stream()
            .filter(seen -> seen.group().getDatabaseLosses() > 0)
            .filter(seen -> seen.group().getDatabaseLossAgeMillis() < RECENT_LOSS_MILLIS)
            .map(seen -> seen.host().getNode())
            .distinct()
            .toList();
    reportIf(
        Kind.DATABASE_LOSSES_REPEAT,
        nodes.size() > 1,
        "the databases of group %s on %s were lost or healed in the last hour: stop any rollout, and "
            + "check that their volumes are mounted, persistent and healthy. See "
            + "docs/operations/damaged-database.md#lost-databases",
        id,
        String.join(" and ", nodes));
  }

  private void reportUnreachable(Survey.Answer answer, List<GroupCondition> groups) {
    String remedy;
    if (StatusCodes.isUntrusted(answer)) {
      remedy =
          "the node is running, so check its certificate chain and CA, and those of this command";
    } else if (groups.stream().anyMatch(group -> group.isInContactWith(answer.address()))) {
      remedy =
          "another member reports contact with it, so check the route from this machine, or add another address for it to --nodes";
    } else if (groups.stream().allMatch(GroupCondition::hasLeader)) {
      boolean isManaged = groups.stream().anyMatch(group -> group.best().hasAutopilot());
      remedy =
          "start it, or "
              + (isManaged
                  ? "take it off the list of hosts and wait until autopilot drops it"
                  : "replace the member");
    } else {
      // Replacing a member is a membership change, which needs a leader.
      remedy = "start it";
    }
    report(
        StatusCodes.isUntrusted(answer) ? Kind.CERTIFICATE_REJECTED : Kind.UNREACHABLE,
        answer.address() + " does not answer (" + answer.failure() + "): " + remedy);
  }

  private void checkHosts(Survey survey) {
    for (Survey.Answer answer : survey.answers()) {
      HostView host = answer.host();
      if (host != null) {
        host.getTlsProblemsList()
            .forEach(problem -> report(Kind.TLS_PROBLEM, host.getNode() + ": " + problem));
        checkFiles(host.getNode(), host.getScrub());
        checkFailingWork(host);
        noteDatabaseLosses(host);
        if (host.getDrained() && drainedHosts.add(host.getNode())) {
          report(
              Kind.DRAINED,
              StatusNotes.formatDrain(host)
                  + ": after its maintenance, run admin undrain "
                  + host.getNode());
        }
        long ahead = answer.clockAheadMillis();
        reportIf(
            Kind.CLOCK_SKEW,
            Math.abs(ahead) > MAX_CLOCK_SKEW_MILLIS,
            "the clock of %s is %.1f s %s this machine's: synchronize both with "
                + "NTP, because certificate checks and log timestamps depend on the time",
            host.getNode(),
            Math.abs(ahead) / 1e3,
            ahead > 0 ? "ahead of" : "behind");
        boolean isLastDay = Math.abs(host.getCertificateDays()) < 1;
        reportIf(
            host.getCertificateDays() > 0 ? Kind.CERTIFICATE_EXPIRING : Kind.CERTIFICATE_EXPIRED,
            host.hasCertificateDays() && host.getCertificateDays() < minCertificateDays(host),
            "the certificate chain of %s expires in %.1f %s: replace its files",
            host.getNode(),
            host.getCertificateDays() * (isLastDay ? 24 : 1),
            isLastDay ? "hours" : "days");
      }
    }
    List<HostView> hosts = survey.hosts();
    List<String> outdated =
        hosts.stream().filter(StatusCodes::isTooOld).map(HostView::getNode).sorted().toList();
    reportIf(
        Kind.VERSION_TOO_OLD,
        !outdated.isEmpty(),
        "Bowline is older than preview %d on %s, so other findings may be wrong: roll the cluster to"
            + " preview %1$d first, or stop all hosts and then upgrade them; see"
            + " docs/operations/upgrade.md#rolling-upgrade",
        StatusCodes.OLDEST_PREVIEW,
        String.join(", ", outdated));
    reportIfDifferent(
        Kind.CLUSTERS_DIFFER,
        "the cluster IDs",
        hosts,
        HostView::getNode,
        HostView::getCluster,
        "correct --nodes, or the address of a member");
    reportIfDifferent(
        Kind.VERSIONS_DIFFER,
        "the versions",
        hosts,
        HostView::getNode,
        host -> (host.getVersion() + " at feature level " + host.getFeatureLevel()).strip(),
        "resolve any findings, then finish the upgrade or roll it back");
  }

  /// Compares one value, such as the version, across nodes. If the nodes disagree, reports a
  /// problem that lists which nodes have which value.
  private <T> void reportIfDifferent(
      Kind kind,
      String what,
      List<T> all,
      Function<T, String> node,
      Function<T, Object> value,
      String remedy) {
    Map<String, Set<String>> nodesByValue = new TreeMap<>();
    all.forEach(one ->
        nodesByValue
            .computeIfAbsent(String.valueOf(value.apply(one)), _ -> new TreeSet<>())
            .add(node.apply(one)));
    reportIf(
        kind,
        nodesByValue.size() > 1,
        "%s differ, %s: %s",
        what,
        nodesByValue.entrySet().stream()
            .map(held -> held.getKey() + " on " + String.join(" and ", held.getValue()))
            .collect(Collectors.joining(", ")),
        remedy);
  }

  private void checkAvailability(String id, GroupCondition group) {
    Map<String, Set<String>> halted = group.haltedNodes();
    halted.forEach((reason, nodes) ->
        report(
            Kind.HALTED,
            "group "
                + id
                + " has halted on "
                + String.join(", ", nodes)
                + ": "
                + reason
                + adviceAfterHalt(reason)));
    if (group.hasLostMajority()) {
      findings.add(group.describeNoLeader());
    } else if (group.hasLeader()) {
      checkFollowers(id, group);
    } else if (!group.reports().stream().map(Survey.Seen::group).allMatch(StatusCodes::isHalted)) {
      findings.add(group.describeNoLeader());
    }
  }

  /// A fenced node cannot restart, and its reason already gives the remedy.
  private static String adviceAfterHalt(String reason) {
    return reason.contains("docs/operations/copies.md")
        ? ""
        : ". Fix the cause, then restart: see docs/operations/health.md#halted-nodes";
  }

  private void checkFollowers(String id, GroupCondition group) {
    GroupView best = group.best();
    long voters =
        best.getMembersList().stream().filter(member -> member.getRole().equals("VOTER")).count();
    reportIf(
        Kind.FEATURE_LEVEL_LOW,
        best.hasDatabaseBytes()
            && voters >= METADATA_SNAPSHOT_VOTERS
            && best.getSettings().getFeatureLevel() < METADATA_SNAPSHOT_LEVEL,
        "group %s copies its whole database to compact its log: once you need no rollback, run"
            + " admin raise-feature-level %d --group %s (see docs/operations/upgrade.md)",
        id,
        METADATA_SNAPSHOT_LEVEL,
        id);
    reportIf(
        Kind.SINGLE_VOTER,
        voters == 1,
        "group %s has only one voter, so it survives no failure: %s",
        id,
        group.remedy("add two more", "start the other listed hosts"));
    reportIf(
        Kind.NO_SPARE_VOTER,
        voters != 1 && best.getMayFail() < 1,
        "group %s loses its quorum if one more of its %d voters fails: bring back "
            + "any unreachable or lagging voters, or %s",
        id,
        voters,
        group.remedy("add a voter", "list other hosts in their place"));
    List<String> alreadyExplained =
        group.reports().stream()
            .filter(seen -> StatusCodes.isHalted(seen.group()) || !group.isMember(seen))
            .map(seen -> seen.host().getNode())
            .toList();
    best.getMembersList().stream()
        .filter(member -> member.hasReplication() && !alreadyExplained.contains(member.getId()))
        .filter(member -> !group.isClosed(member))
        .forEach(member -> checkReplication(id, member));
    for (MemberView member : best.getMembersList()) {
      reportIf(
          Kind.DIVERGED,
          StatusCodes.needsSnapshot(member.getReplication())
              && (StatusCodes.isOutvoted(best) || group.isOutvoted(member)),
          "%s of group %s waits for a snapshot, but an outvoted replica neither sends nor accepts"
              + " one: start any stopped voter, and see docs/operations/diverged.md#a-member-waits-for-a-snapshot",
          member.getId(),
          id);
    }
  }

  private void checkGroup(GroupCondition group) {
    GroupView best = group.best();
    String id = best.getGroup();
    List<Survey.Seen> all = group.reports();
    Function<Survey.Seen, String> node = seen -> seen.host().getNode();
    checkAvailability(id, group);
    Divergence.reportedIn(group).finding().ifPresent(findings::add);
    checkVersionDifferences(id, all);
    checkRepeatedLosses(id, all);
    checkApplicationLevel(group);
    all.forEach(seen -> checkReplica(group, seen));
    // A halt already explains why a node has no leader.
    if (group.haltedNodes().isEmpty()) {
      all.forEach(seen -> checkStoredAddress(id, seen, all));
    }
    reportIfDifferent(
        Kind.BOOTSTRAP_IDS_DIFFER,
        "the bootstrap IDs of group " + id,
        all.stream().filter(seen -> !seen.group().getFounding().isEmpty()).toList(),
        node,
        seen -> seen.group().getFounding(),
        "the nodes were bootstrapped separately, and these are two groups that can "
            + "never merge. Both may hold writes, so follow "
            + "docs/operations/founding.md#nodes-have-different-bootstrap-ids");
    reportIfDifferent(
        Kind.APPLICATION_LEVELS_DIFFER,
        "the supported application levels of group " + id,
        all,
        node,
        seen -> seen.group().getApplicationLevel(),
        "resolve any findings, then finish the upgrade or roll it back");
    for (String setting : new TreeSet<>(best.getConfigMap().keySet())) {
      reportIfDifferent(
          Kind.SETTINGS_DIFFER,
          "the values of " + setting + " in group " + id,
          all,
          node,
          seen -> seen.group().getConfigOrDefault(setting, "none"),
          "use one value on all nodes unless the difference is intended");
    }
  }

  /// Reports a release that has reached every member, but whose level was not raised.
  private void checkApplicationLevel(GroupCondition group) {
    GroupView best = group.best();
    IntSummaryStatistics supported =
        group.reports().stream()
            .filter(group::isMember)
            .mapToInt(seen -> seen.group().getApplicationLevel())
            .summaryStatistics();
    reportIf(
        Kind.APPLICATION_LEVEL_LOW,
        group.hasLeader()
            && supported.getCount() == best.getMembersCount()
            && supported.getMin() > best.getSettings().getApplicationLevel(),
        "group %s is at application level %d: once you need no rollback, run"
            + " admin raise-application-level %d --group %s (see docs/guide/releases.md)",
        group.id(),
        best.getSettings().getApplicationLevel(),
        supported.getMin(),
        group.id());
  }

  /// Reports one pair of members, because all pairs of the two versions have the same cause.
  private void checkVersionDifferences(String group, List<Survey.Seen> all) {
    for (Survey.Seen seen : all) {
      var first = new TreeMap<>(seen.group().getVersionDifferencesMap()).firstEntry();
      if (first != null) {
        report(
            Kind.REPLIES_DIFFER,
            String.format(
                "%s and %s of group %s run different versions of the service and differ in %s: stop"
                    + " the upgrade, and read docs/operations/diverged.md#during-an-upgrade",
                seen.host().getNode(), first.getKey(), group, first.getValue()));
        return;
      }
    }
  }

  /// Reports a node that is cut off from its leader and answers at another address than a replica
  /// has stored. A node that knows a leader is exempt, because one node can have several names.
  private void checkStoredAddress(String group, Survey.Seen node, List<Survey.Seen> all) {
    String id = node.host().getNode();
    all.stream()
        .flatMap(seen -> seen.group().getMembersList().stream())
        .filter(member -> member.getId().equals(id))
        .map(MemberView::getAddress)
        .distinct()
        .forEach(stored ->
            reportIf(
                Kind.ADDRESS_DIFFERS,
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
        Kind.MEMBER_SILENT,
        !seen.getAlive(),
        "%s is not responding to its leader: %s",
        label,
        seen.getTrouble().isEmpty()
            ? "check its log output and the network between the two nodes"
            : StatusNotes.formatTrouble(seen));
    // A drain is reported once for the host, not for each of its groups.
    boolean isOnlyDrained =
        drainedHosts.contains(member.getId()) && StatusCodes.declinesLeadership(seen);
    reportIf(
        Kind.MEMBER_TROUBLE,
        seen.getAlive() && !seen.getTrouble().isEmpty() && !isOnlyDrained,
        "%s: %s",
        label,
        StatusNotes.formatTrouble(seen));
    reportIf(
        Kind.LOG_LAG,
        seen.getAlive() && seen.getLagBytes() > MAX_LAG_BYTES,
        "%s lags by %d entries (%s): if the lag does not shrink, check its disk and network",
        label,
        seen.getLagEntries(),
        Table.formatBytes(seen.getLagBytes()));
  }

  private void checkReplica(GroupCondition group, Survey.Seen seen) {
    GroupView own = seen.group();
    String label = seen.host().getNode() + " of group " + own.getGroup();
    boolean isMember = group.isMember(seen);
    boolean isRunning = !StatusCodes.isHalted(own);
    StatusNotes.formatNextStep(own)
        .ifPresent(step -> report(Kind.AUTOPILOT_PENDING, label + ": " + step));
    reportIf(
        Kind.ALWAYS_BOOTSTRAPS,
        own.getAutopilot().getAlwaysBootstraps(),
        "%s forms an empty group if all hosts lose their data: unset bowline.autopilot.bootstrap",
        seen.host().getNode());
    if (isRunning && !isMember) {
      String remedy = remedyForNonMember(group, own);
      Optional<String> lostData = group.describeLostData(seen);
      report(
          lostData.isPresent() ? Kind.REPLICA_LOST : Kind.NOT_A_MEMBER,
          label + " is running but is not a member: " + lostData.orElse(remedy));
    }
    reportIf(
        Kind.DIVERGED,
        isRunning && StatusCodes.isOutvoted(own),
        "%s is outvoted, and serves no client: before you replace it, read docs/operations/diverged.md",
        label);
    reportIf(
        Kind.NOT_SERVING,
        isRunning
            && isMember
            && !own.getTrouble().isEmpty()
            && !StatusCodes.isOutvoted(own)
            && !group.awaitsBootstrap(seen),
        "%s is not serving (%s): see docs/operations/health.md",
        label,
        StatusNotes.formatTrouble(own));
    reportIf(
        Kind.APPLY_LAG,
        isRunning && own.getCommitIndex() - own.getApplied() > MAX_APPLY_LAG_ENTRIES,
        "%s has not applied %d committed entries: see docs/operations/health.md#stalled-node",
        label,
        own.getCommitIndex() - own.getApplied());
    // A peer or a backup may need a full snapshot at any time, and the log grows meanwhile. The
    // sizing table in docs/operations/configuration.md gives the same amount.
    long stateBytes = Math.max(own.getSnapshotBytes(), own.getDatabaseBytes());
    long needed = Math.max(MIN_FREE_DISK_BYTES, 2 * stateBytes);
    reportIf(
        own.getTrouble().isEmpty() ? Kind.DISK_LOW : Kind.DISK_LOW_NOT_SERVING,
        own.hasUsableBytes() && own.getUsableBytes() < needed,
        "%s has %s free on its disk: provide at least %s (%s missing)",
        label,
        Table.formatBytes(own.getUsableBytes()),
        Table.formatBytes(needed),
        Table.formatBytes(needed - own.getUsableBytes()));
  }

  private static String remedyForNonMember(GroupCondition group, GroupView own) {
    if (StatusCodes.isRemoved(own)) {
      return "it was removed, and cannot rejoin. See docs/operations/members.md#destroy-a-replica";
    } else if (own.hasAutopilot() && group.best().hasAutopilot()) {
      return "the leader's autopilot adds or retires it";
    } else if (own.hasAutopilot() && group.hasLeader()) {
      return "the leader runs without autopilot, so restart the leader with autopilot, or use bowline admin add";
    }
    return "add it with bowline admin add, or stop it";
  }

  /// Automatic renewal usually happens with a third or half of the lifetime left.
  private static double minCertificateDays(HostView host) {
    return host.hasCertificateLifetimeDays()
        ? Math.min(MIN_CERTIFICATE_DAYS, host.getCertificateLifetimeDays() / 5)
        : MIN_CERTIFICATE_DAYS;
  }
}
