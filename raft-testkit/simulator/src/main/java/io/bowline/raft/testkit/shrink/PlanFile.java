package io.bowline.raft.testkit.shrink;

import io.bowline.raft.model.internal.Units;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Converts a [RunPlan] to and from text. The header has the form `# seed=0x5DEE nodes=3 clients=1
/// operations=40 length=PT15S areas=NETWORK,DISK layout=HOST_DIRECTORY`, where the last three
/// fields are optional. One line per fault follows, in [FaultSchedule] format.
public final class PlanFile {
  private static final Pattern HEADER =
      Pattern.compile("^\\uFEFF?\\h*#\\h*(seed=[^#\\r\\n]*)", Pattern.MULTILINE);

  private PlanFile() {}

  /// Formats a plan, which should have an explicit fault schedule.
  public static String format(RunPlan plan) {
    FaultSchedule schedule = plan.schedule();
    Duration length = plan.length();
    return String.format(
            Locale.ROOT,
            "# seed=0x%X nodes=%d clients=%d operations=%d%s%s%s%s%n",
            plan.seed(),
            plan.nodes(),
            plan.clients(),
            plan.maxOperations(),
            length == null ? "" : " length=" + length,
            formatAreas(plan.areas()),
            plan.layout() == null ? "" : " layout=" + plan.layout(),
            plan.upgrade() ? " upgrade=true" : "")
        + (schedule == null ? "" : schedule.format());
  }

  /// Parses a plan. The header is the first comment that starts with `seed=`. Spaces and other
  /// comments are ignored as in [FaultSchedule#parse].
  ///
  /// @throws IllegalArgumentException if a line is malformed; the message quotes the line
  public static RunPlan parse(String text) {
    Matcher header = HEADER.matcher(text);
    if (!header.find()) {
      throw new IllegalArgumentException(
          "'"
              + text.lines().findFirst().orElse("")
              + "' is not a plan header, such as '# seed=0x5DEE nodes=3'");
    }
    RunPlan plan = RunPlan.of(0).withSchedule(FaultSchedule.parse(text));
    String fields = header.group(1).replaceAll("\\h+", " ").replaceAll(" ?, ?", ",").strip();
    for (String field : fields.split(" ", -1)) {
      plan = withField(plan, field, "# " + fields);
    }
    return plan;
  }

  /// Parses a decimal or hexadecimal seed. Reports print a negative seed as unsigned hexadecimal.
  ///
  /// @throws NumberFormatException if the text is not a 64-bit number
  public static long parseSeed(String text) {
    return text.startsWith("0x")
        ? Long.parseUnsignedLong(text.substring(2), 16)
        : Long.decode(text);
  }

  private static String formatAreas(Set<FaultArea> areas) {
    return areas.size() == FaultArea.values().length
        ? ""
        : " areas=" + areas.stream().map(FaultArea::name).collect(Collectors.joining(","));
  }

  private static Set<FaultArea> parseAreas(String names) {
    Set<FaultArea> areas = EnumSet.noneOf(FaultArea.class);
    if (!names.isEmpty()) {
      for (String name : names.split(",", -1)) {
        areas.add(FaultArea.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_')));
      }
    }
    return areas;
  }

  private static StorageLayout parseLayout(String name) {
    return Arrays.stream(StorageLayout.values())
        .filter(layout -> layout.name().equalsIgnoreCase(name.replace('-', '_')))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("choose from " + Arrays.toString(StorageLayout.values())));
  }

  private static boolean parseBoolean(String value) {
    if (!value.equals("true") && !value.equals("false")) {
      throw new IllegalArgumentException("choose true or false");
    }
    return value.equals("true");
  }

  private static RunPlan withField(RunPlan plan, String field, String line) {
    int at = field.indexOf('=');
    String name = at < 0 ? field : field.substring(0, at);
    try {
      String value = field.substring(at + 1);
      return switch (name) {
        case "seed" -> plan.withSeed(parseSeed(value));
        case "nodes" -> plan.withNodes(Integer.parseInt(value));
        case "clients" -> plan.withClients(Integer.parseInt(value));
        case "operations" -> plan.withMaxOperations(Long.parseLong(value));
        case "length" -> plan.withLength(Units.parseDuration(value));
        case "areas" -> plan.withAreas(parseAreas(value));
        case "layout" -> plan.withLayout(parseLayout(value));
        case "upgrade" -> plan.withUpgrade(parseBoolean(value));
        default ->
            throw new IllegalArgumentException("unknown field " + name + " in the plan header");
      };
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'" + line + "': " + field + ": " + e.getMessage(), e);
    }
  }

  /// Returns a random seed at which to start a batch of runs. The caller should print it so that
  /// the runs can be repeated. Tests should use fixed seeds instead.
  public static long freshSeed() {
    // Use 44-bit seeds: short enough to type, but long enough that two campaigns are unlikely to
    // run the same seeds.
    return new SecureRandom().nextLong(1L << 36) << 8;
  }
}
