package io.bowline.raft.cli.remote;

import com.google.gson.GsonBuilder;
import io.bowline.raft.cli.diagnosis.ClusterDiagnosis;
import io.bowline.raft.cli.diagnosis.Finding;
import io.bowline.raft.cli.diagnosis.Finding.Kind;
import io.bowline.raft.cli.diagnosis.GroupCondition;
import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The `doctor` command, which checks the running nodes and prints each problem with its remedy.
@Command(
    name = "doctor",
    mixinStandardHelpOptions = true,
    description = "Checks all members and reports problems.",
    footer = "Exit code: 0 no problems, 1 problems found, 2 wrong usage, 4 no node responded.")
public final class DoctorCommand implements Callable<Integer> {
  @Mixin ConnectionOptions remote = new ConnectionOptions();
  @Mixin WatchOption watch = new WatchOption();

  @Option(
      names = "--compare-state",
      description =
          "Also compare the replicas' whole states, one group at a time. Every replica scans its"
              + " state, which must implement ComparableState.")
  boolean comparesState;

  private final List<Finding> stateFindings = new ArrayList<>();
  private final List<Finding> stateNotes = new ArrayList<>();

  /// The nodes that each group's comparison covered, with a result or with a finding.
  private final Map<String, List<String>> coveredNodes = new HashMap<>();

  @Override
  public Integer call() throws InterruptedException {
    if (comparesState) {
      if (!watch.limit.isZero()) {
        throw remote.usageError("--compare-state scans all data, so it runs once: omit --watch");
      }
      compareStates();
    }
    return watch.run(remote, this::print);
  }

  private void compareStates() throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      for (String id : remote.survey(admin).groups().keySet()) {
        // The leader and its last index may have changed while earlier groups were compared.
        Survey survey = remote.survey(admin, id);
        for (List<Survey.Seen> reports : survey.groups().values()) {
          GroupCondition group = new GroupCondition(survey, reports);
          StateComparison.Result result =
              new StateComparison(admin, group, remote::printProgress).run();
          coveredNodes.put(id, answeringMembers(group));
          stateFindings.addAll(result.findings());
          stateNotes.addAll(result.notes());
        }
      }
    }
  }

  /// Returns a finding for each check that could not be made. The comparisons used earlier surveys,
  /// which may have missed nodes or whole groups of the one that is printed.
  List<Finding> missedChecks(Survey survey) {
    List<Finding> missed = new ArrayList<>();
    if (survey.groups().isEmpty() && (comparesState || !remote.group.isEmpty())) {
      missed.add(
          new Finding(
              Kind.NOT_CHECKED,
              "no group was checked, because the nodes report none: check --nodes and --group"));
    } else if (survey.groups().isEmpty()
        && survey.hosts().stream().anyMatch(DoctorCommand::needsRootGroup)) {
      missed.add(
          new Finding(
              Kind.ROOT_MISSING,
              "no host that answers has opened its root group: if this lasts, read the hosts' logs"));
    }
    survey
        .groups()
        .forEach((id, reports) -> {
          GroupCondition group = new GroupCondition(survey, reports);
          List<String> late = new ArrayList<>(answeringMembers(group));
          late.removeAll(coveredNodes.getOrDefault(id, List.of()));
          if (comparesState && !late.isEmpty()) {
            String why = String.join(", ", late) + " answered too late. Run the command again";
            missed.add(StateComparison.notCompared(id, why));
          }
          if (!remote.only) {
            missed.addAll(describeUnqueriedMembers(group));
          }
        });
    return missed;
  }

  /// Only autopilot has a list of hosts. A limited certificate may not see the root group.
  private static boolean needsRootGroup(HostView host) {
    return host.getInventory().getZonesCount() > 0 && !host.getInventory().getHidesGroups();
  }

  private static List<String> answeringMembers(GroupCondition group) {
    return group.reports().stream()
        .filter(group::isMember)
        .map(seen -> seen.host().getNode())
        .sorted()
        .toList();
  }

  /// Describes the members that neither answered nor failed to. A survey misses a member that the
  /// given nodes do not list yet, and one at whose address another node answers.
  private static List<Finding> describeUnqueriedMembers(GroupCondition group) {
    return group.best().getMembersList().stream()
        .filter(member -> group.survey().answers().stream().noneMatch(one -> concerns(one, member)))
        .map(member ->
            new Finding(
                Kind.NOT_CHECKED,
                member.getId()
                    + " was not checked, because this command did not reach it at "
                    + member.getAddress()
                    + ": "
                    + remedyFor(member, group.survey())))
        .toList();
  }

  private static String remedyFor(MemberView member, Survey survey) {
    for (Survey.Answer answer : survey.answers()) {
      if (answer.host() != null && answer.address().equals(member.getAddress())) {
        return "node '" + answer.host().getNode() + "' answers there, so check that node's ID";
      }
    }
    return "add an address for it to --nodes";
  }

  private static boolean concerns(Survey.Answer answer, MemberView member) {
    return answer.host() == null
        ? answer.address().equals(member.getAddress())
        : answer.host().getNode().equals(member.getId());
  }

  private int print(Survey survey) {
    if (survey.hosts().isEmpty()) {
      return remote.printOutcome(AdminRequestRunner.noResponse(survey));
    }
    ClusterDiagnosis diagnosis = ClusterDiagnosis.of(survey);
    List<Finding> notes = Stream.concat(stateNotes.stream(), diagnosis.notes().stream()).toList();
    List<Finding> findings =
        Stream.of(stateFindings, diagnosis.findings(), missedChecks(survey))
            .flatMap(List::stream)
            .distinct()
            .toList();
    if (remote.isJson()) {
      Map<String, List<String>> json = new LinkedHashMap<>();
      json.put("findings", findings.stream().map(Finding::text).toList());
      if (comparesState || !notes.isEmpty()) {
        json.put("notes", notes.stream().map(Finding::text).toList());
      }
      json.put("findingCodes", findings.stream().map(Finding::code).toList());
      json.put("noteCodes", notes.stream().map(Finding::code).toList());
      EscapingPrinter.println(new GsonBuilder().disableHtmlEscaping().create().toJson(json));
    } else {
      notes.forEach(EscapingPrinter::println);
      findings.forEach(finding -> EscapingPrinter.println("- " + finding));
      EscapingPrinter.println(
          "nodes that answer: "
              + survey.hosts().size()
              + ", groups: "
              + survey.groups().size()
              + ", findings: "
              + (findings.isEmpty() ? "none" : findings.size()));
    }
    return findings.isEmpty() ? ConnectionOptions.DONE : ConnectionOptions.REFUSED;
  }
}
