package io.bowline.raft.spring;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftSettings;
import io.bowline.raft.model.ConfigException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.Order;

/// Replaces the stack trace of a refused start with its message and the properties to check. An
/// exception from the application's own code keeps its stack trace.
@Order(0) // Spring's own analyzer would report invalid properties as a failure to bind.
final class StartupFailureAnalyzer extends AbstractFailureAnalyzer<Throwable> {
  private static final Pattern FIELD = Pattern.compile("(?<![\\w.-])(\\w+)=");

  /// The properties that each of the starter's bean methods reads.
  private static final Map<String, String> PROPERTIES =
      Map.of(
          "bowlineVolumeCheck", "bowline.directory",
          "bowlineServiceCheck", "bowline.start",
          "bowlineOwnHostCheck", "bowline.start",
          "bowlineDevelopmentMode", "bowline.start",
          "bowlineTrust", "bowline.tls",
          "raftClientTransport", "bowline.tls",
          "raftHost",
              "bowline.cluster, bowline.node, bowline.listen, bowline.advertise, bowline.members and bowline.tls",
          "raftNode", "bowline.directory, bowline.start, bowline.group and bowline.members",
          "raftClient", "bowline.cluster, bowline.group and the members' addresses");

  @Override
  protected @Nullable FailureAnalysis analyze(Throwable failure, Throwable unused) {
    // Only the innermost bean has failed by itself.
    BeanInstantiationException bean = findCause(failure, BeanInstantiationException.class);
    Throwable cause = bean == null ? null : bean.getCause();
    if (bean == null || cause == null) {
      return null;
    } else if (findCause(cause, BeanInstantiationException.class) != null) {
      return analyze(cause);
    }
    Method method = bean.getConstructingMethod();
    Class<?> owner = method == null ? bean.getBeanClass() : method.getDeclaringClass();
    String name = method == null ? "" : method.getName();
    if (!owner.getPackageName().equals(getClass().getPackageName())) {
      return null;
    }
    String properties = PROPERTIES.getOrDefault(name, "the properties named above");
    if (cause instanceof ConfigException invalid) {
      String problems =
          String.join("\n", invalid.problems())
              .replace(
                  "open() needs RaftHost.Builder.autopilot",
                  "bowline.start=auto needs bowline.autopilot.hosts-file or bowline.members");
      if (problems.contains("CallPerformer bean")) {
        return analysis(problems, "Declare one CallPerformer bean for each call table", cause);
      }
      String named = propertiesFor(problems);
      return analysis(problems, "Check " + (named.isEmpty() ? properties : named), cause);
    } else if (cause instanceof RaftException refusal) {
      return analysis(describe(cause), actionFor(refusal, properties), cause);
    }
    // Opening the node also runs the application's customizers and listeners.
    return PROPERTIES.containsKey(name) && !name.equals("raftNode") && cause instanceof Exception
        ? analysis(describe(cause), "Check " + properties, cause)
        : null;
  }

  private static String actionFor(RaftException refusal, String properties) {
    return switch (refusal.reason()) {
      case NO_DIRECTORY ->
          "Check bowline.directory. If this node is new, set bowline.start=auto, bootstrap or join";
      case MADE_BY_BOOTSTRAP, MADE_BY_JOIN ->
          "Set bowline.start=resume, or check bowline.directory";
      case REBUILD_NOT_AGREED ->
          "Start again once the group has a leader, or raise bowline.rebuild-wait";
      case OTHER -> "If the description gives no remedy, check " + properties;
    };
  }

  /// Translates the builders' field names, as in `maxWaitingReads=0`, to properties.
  private static String propertiesFor(String problems) {
    List<String> suffixes =
        FIELD
            .matcher(problems)
            .results()
            .map(field -> "." + DataObjectPropertyName.toDashedForm(field.group(1)))
            .toList();
    return Stream.concat(RaftSettings.keys().stream(), SettingsBinder.starterKeys().stream())
        .distinct()
        .filter(key -> suffixes.stream().anyMatch(key::endsWith))
        .collect(Collectors.joining(", "));
  }

  private static String describe(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    Throwable root = NestedExceptionUtils.getMostSpecificCause(cause);
    return message.contains(String.valueOf(root.getMessage()))
        ? message
        : message + "\nCaused by " + root;
  }

  private static FailureAnalysis analysis(String description, String action, Throwable cause) {
    return new FailureAnalysis(
        "Bowline cannot start: " + description,
        action + ". Start with --debug for the stack trace.",
        cause);
  }
}
