package io.bowline.raft.cli;

import io.bowline.raft.examples.view.LiveView;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.model.ConfigException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The options of all commands that ask running nodes, and how they print. */
final class Remote {
  static final int DONE = 0;
  static final int REFUSED = 1;
  static final int UNKNOWN = 3;
  static final int SILENT = 4;

  private static final Duration STATUS_PATIENCE = Duration.ofSeconds(5);

  /** The forms of output. */
  enum Format {
    table,
    json
  }

  @Option(
      names = "--nodes",
      split = "\\s*,\\s*",
      splitSynopsisLabel = ",",
      scope = ScopeType.INHERIT,
      paramLabel = "HOST:PORT",
      defaultValue = "${env:BOWLINE_NODES}",
      description = "Some of them; they name the others. Default: $$BOWLINE_NODES.")
  @Nullable List<String> nodes;

  @Option(
      names = "--tls",
      scope = ScopeType.INHERIT,
      paramLabel = "DIR",
      defaultValue = "${env:BOWLINE_TLS}",
      description = "Has tls.crt, tls.key and ca.crt. Default: $$BOWLINE_TLS.")
  @Nullable Path tls;

  @Option(names = "--plaintext", scope = ScopeType.INHERIT, description = "For nodes without TLS.")
  boolean plaintext;

  @Option(
      names = "--group",
      scope = ScopeType.INHERIT,
      description = "Needed where they serve several.")
  String group = "";

  @Option(
      names = "--only",
      scope = ScopeType.INHERIT,
      description = "Asks those nodes and no others, and the first in place of the leader.")
  boolean only;

  @Option(
      names = "--output",
      scope = ScopeType.INHERIT,
      description = "table, or json: an object on each line.")
  Format output = Format.table;

  @Spec(Spec.Target.MIXEE)
  CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  CommandLine.ParameterException misuse(String why) {
    return new CommandLine.ParameterException(spec.commandLine(), why);
  }

  List<String> nodes() {
    if (nodes == null || nodes.isEmpty()) {
      throw misuse("no node is named: give --nodes HOST:PORT, or set BOWLINE_NODES");
    }
    return nodes;
  }

  GrpcAdmin connect() {
    if (plaintext) {
      return GrpcAdmin.plaintext();
    } else if (tls == null) {
      throw misuse("give --tls DIR with an operator's certificate, or --plaintext");
    }
    try {
      return GrpcAdmin.of(
          Tls.of(tls.resolve("tls.crt"), tls.resolve("tls.key"), tls.resolve("ca.crt")));
    } catch (ConfigException e) {
      throw misuse(String.valueOf(e.getMessage()));
    }
  }

  Survey survey(GrpcAdmin admin) {
    return only
        ? Survey.only(admin, nodes(), group, STATUS_PATIENCE)
        : Survey.of(admin, nodes(), group, STATUS_PATIENCE);
  }

  boolean isJson() {
    return output == Format.json;
  }

  /** Beside the results. */
  void progress(String line) {
    Terminal.printError(spec, line);
  }

  /** Prints it; its exit code. */
  int tell(AdminOutcome outcome) {
    String reason = outcome.getReason().isEmpty() ? "" : " " + outcome.getReason();
    Terminal.println(
        isJson()
            ? LiveView.json(outcome)
            : outcome.getKind().name().toLowerCase(Locale.ROOT)
                + reason
                + ": "
                + outcome.getMessage());
    return switch (outcome.getKind()) {
      case DONE -> DONE;
      case REFUSED -> outcome.getReason().equals(Errand.NO_ANSWER) ? SILENT : REFUSED;
      default -> UNKNOWN;
    };
  }
}
