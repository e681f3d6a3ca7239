package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.view.LiveView;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.proto.AdminOutcome;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// Connection and output options shared by the commands that contact running nodes.
public final class ConnectionOptions {
  static final int DONE = 0;
  static final int REFUSED = 1;
  static final int UNKNOWN = 3;
  static final int UNREACHABLE = 4;

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

  /// Output formats. The names are the values of `--output`.
  public enum Format {
    table,
    json
  }

  @Option(
      names = "--nodes",
      split = "\\s*,\\s*",
      splitSynopsisLabel = ",",
      scope = ScopeType.INHERIT,
      paramLabel = "[ID=]HOST:PORT",
      defaultValue = "${env:BOWLINE_NODES}",
      description =
          "Addresses of one or more nodes; the others are discovered. Default: "
              + "$$BOWLINE_NODES.")
  @Nullable List<String> nodes;

  @Option(
      names = "--group",
      paramLabel = "ID",
      scope = ScopeType.INHERIT,
      description = "Group ID. Required to act on a group if the nodes host several.")
  String group = "";

  @Option(
      names = "--only",
      scope = ScopeType.INHERIT,
      description =
          "Contact only the nodes in --nodes, and send requests to the first instead of"
              + " the leader.")
  boolean only;

  @Option(
      names = "--output",
      paramLabel = "FORMAT",
      scope = ScopeType.INHERIT,
      description = "Output format: table, or json (one object per line).")
  Format output = Format.table;

  @Mixin TlsOptions security = new TlsOptions(System.getenv());

  @Spec(Spec.Target.MIXEE)
  CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  CommandLine.ParameterException usageError(String why) {
    return new CommandLine.ParameterException(spec.commandLine(), why);
  }

  List<String> nodes() {
    List<String> addresses =
        Objects.requireNonNullElse(nodes, List.<String>of()).stream()
            .filter(node -> !node.isBlank())
            .map(this::parseAddress)
            .distinct()
            .toList();
    if (addresses.isEmpty()) {
      throw usageError("no nodes specified: pass --nodes HOST:PORT or set BOWLINE_NODES");
    }
    return addresses;
  }

  /// Drops the ID from `ID=HOST:PORT`, so that a member list can be used as it is.
  private String parseAddress(String node) {
    String address = node.substring(node.indexOf('=') + 1).strip();
    try {
      HostPort.parse("--nodes", address);
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
    return address;
  }

  GrpcAdmin connect() {
    try {
      return security.resolve().map(GrpcAdmin::of).orElseGet(GrpcAdmin::plaintext);
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  Survey survey(GrpcAdmin admin) {
    return survey(admin, group);
  }

  Survey survey(GrpcAdmin admin, String ofGroup) {
    return survey(admin, ofGroup, List.of());
  }

  /// Also starts from `known` addresses, which may outlive those in `--nodes`.
  Survey survey(GrpcAdmin admin, String ofGroup, List<String> known) {
    if (only) {
      return Survey.only(admin, nodes(), ofGroup, STATUS_TIMEOUT);
    }
    Set<String> addresses = new LinkedHashSet<>(nodes());
    addresses.addAll(known);
    Survey survey = Survey.of(admin, addresses, ofGroup, STATUS_TIMEOUT);
    if (ofGroup.isEmpty() || survey.hosts().isEmpty() || !survey.groups().isEmpty()) {
      return survey;
    }
    // The given nodes do not run this group, but their other groups may lead to hosts that do.
    Survey.of(admin, addresses, "", STATUS_TIMEOUT).answers().stream()
        .filter(answer -> answer.host() != null)
        .forEach(answer -> addresses.add(answer.address()));
    return Survey.of(admin, addresses, ofGroup, STATUS_TIMEOUT);
  }

  /// Like [#survey(GrpcAdmin)], for a request that must not reach the wrong cluster.
  Survey surveyOneCluster(GrpcAdmin admin) {
    Survey survey = survey(admin);
    List<String> clusters =
        survey.groups().values().stream()
            .flatMap(List::stream)
            .map(seen -> seen.host().getCluster())
            .distinct()
            .toList();
    if (clusters.size() > 1) {
      throw usageError("--nodes leads to the clusters " + clusters + ": name nodes of only one");
    }
    return survey;
  }

  boolean isJson() {
    return output == Format.json;
  }

  /// Prints to standard error, so that standard output contains only results.
  void printProgress(String line) {
    EscapingPrinter.printError(spec, line);
  }

  /// Prints the outcome and returns its exit code.
  int printOutcome(AdminOutcome outcome) {
    String reason = outcome.getReason().isEmpty() ? "" : " " + outcome.getReason();
    EscapingPrinter.println(
        isJson()
            ? LiveView.json(outcome)
            : outcome.getKind().name().toLowerCase(Locale.ROOT)
                + reason
                + ": "
                + outcome.getMessage());
    return switch (outcome.getKind()) {
      case DONE -> DONE;
      case REFUSED ->
          outcome.getReason().equals(AdminRequestRunner.NO_ANSWER) ? UNREACHABLE : REFUSED;
      default -> UNKNOWN;
    };
  }
}
