package io.bowline.raft.host.config;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.model.internal.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Reads typed values from the `bowline.*` keys of a [Properties] object. A missing, blank or
/// invalid value reads as empty, and [#throwIfInvalid] then reports all invalid ones together. The
/// keys that were asked for are the known keys. Not thread-safe.
public final class PropertyReader {
  private static final String PREFIX = "bowline.";
  private static final int MAX_SUGGESTION_EDITS = 3;

  /// The system properties that Bowline's libraries, test kits and programs read.
  private static final List<String> JVM_PROPERTIES =
      List.of(
          "bowline.allowUndeclaredTables",
          "bowline.rejectingExceptions",
          "bowline.failOnBug",
          "bowline.log",
          "bowline.seed",
          "bowline.seeds",
          "bowline.histories",
          "bowline.pictures");

  private record Property(String key, String value, String rawValue) {}

  private final Map<String, Property> byNormalizedKey = new TreeMap<>();
  private final List<String> knownKeys = new ArrayList<>();
  private final Problems problems;

  public PropertyReader(Properties properties, String sourceName) {
    problems = new Problems(sourceName);
    // stringPropertyNames includes inherited defaults, but omits values such as put(key, 64).
    Map<String, String> all = new TreeMap<>();
    properties.stringPropertyNames().forEach(key -> all.put(key, properties.getProperty(key)));
    properties.forEach((key, value) -> all.put(key.toString(), value.toString()));
    all.forEach(this::add);
  }

  private void add(String key, String rawValue) {
    if (!normalize(key).startsWith("bowline")) {
      return;
    }
    String value = clean(rawValue);
    Property other = byNormalizedKey.put(normalize(key), new Property(key, value, rawValue));
    if (other != null) {
      problems.unless(
          other.value().equals(value),
          "%s and %s are the same setting with different values: remove one",
          other.key(),
          key);
    }
  }

  /// Matches keys as Spring does, ignoring case, dashes and underscores. This also drops a byte
  /// order mark, which [Properties#load] leaves in the first key.
  private static String normalize(String key) {
    // After a byte order mark, load() reads a comment as a key. Keeping # and ! leaves it inactive.
    return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9.#!]", "");
  }

  /// Removes a trailing comment, padding and quotes, which no valid value contains.
  private static String clean(String value) {
    return value
        .replaceAll("\\h", " ")
        .replaceFirst("(^| )#.*", "")
        .strip()
        .replaceFirst("^([\"'])(.*)\\1$", "$2");
  }

  /// Reports a problem if the pattern occurs in the value of `bowline.NAME`, including its
  /// comments.
  public void refuse(String name, Pattern pattern, String problem) {
    Property property = byNormalizedKey.get(normalize(PREFIX + name));
    if (property != null) {
      problems.unless(
          !pattern.matcher(property.rawValue()).find(), "%s: %s", property.key(), problem);
    }
  }

  /// Reads `bowline.NAME` with a parser that throws [IllegalArgumentException].
  public <T> Optional<T> read(String name, Function<String, T> parser) {
    knownKeys.add(PREFIX + name);
    Property property = byNormalizedKey.get(normalize(PREFIX + name));
    if (property == null || property.value().isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(parser.apply(property.value()));
    } catch (IllegalArgumentException e) {
      problems.unless(false, "%s: %s", property.key(), e.getMessage());
      return Optional.empty();
    }
  }

  public Optional<Duration> duration(String name) {
    return read(name, Units::parseDuration);
  }

  public Optional<Long> bytes(String name) {
    return read(name, Units::parseBytes);
  }

  public Optional<Integer> intBytes(String name) {
    return read(name, text -> toInt(Units.parseBytes(text), text));
  }

  public Optional<Integer> count(String name) {
    return read(name, text -> toInt(Units.parseCount(text), text));
  }

  public Optional<Boolean> flag(String name) {
    return read(name, PropertyReader::parseFlag);
  }

  private static boolean parseFlag(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "on", "yes", "1" -> true;
      case "false", "off", "no", "0" -> false;
      default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
    };
  }

  private static int toInt(long value, String text) {
    if (value > Integer.MAX_VALUE) {
      throw new IllegalArgumentException(
          "'" + text + "' is too large: see the ranges in docs/operations/configuration.md");
    }
    return (int) value;
  }

  /// Calls a validating constructor. If it fails, records its problems and returns the fallback.
  public <T> T validate(Supplier<T> constructor, T fallback) {
    try {
      return constructor.get();
    } catch (ConfigException e) {
      e.problems().forEach(problem -> problems.unless(false, "%s", problem));
      return fallback;
    }
  }

  public void throwIfInvalid() {
    problems.throwIfAny();
  }

  public List<String> knownKeys() {
    return List.copyOf(knownKeys);
  }

  /// Records a problem for each `bowline.*` key that is neither known nor listed. Neither the
  /// problems nor the warnings have values, which may be secrets.
  ///
  /// @return a warning for each unknown key that only resembles those, such as `BOWLINE_PORT`. It
  ///   may belong to the CLI, or come from Kubernetes
  public List<String> checkUnknownKeys(Collection<String> otherKeys) {
    List<String> valid = Stream.concat(knownKeys.stream(), otherKeys.stream()).toList();
    Map<String, Property> unknown = new TreeMap<>(byNormalizedKey);
    valid.forEach(key -> unknown.remove(normalize(key)));
    // The CLI's variable, which is often exported in the shell that starts a node.
    unknown.remove(normalize("BOWLINE_NODES"));
    // In a file, such a property would have no effect.
    JVM_PROPERTIES.stream()
        .filter(key -> System.getProperty(key) != null)
        .forEach(key -> unknown.remove(normalize(key)));
    List<String> warnings = new ArrayList<>();
    for (Property property : unknown.values()) {
      String text = "unknown property " + property.key() + ": " + suggestion(property.key(), valid);
      if (normalize(property.key()).startsWith(PREFIX)) {
        problems.unless(false, "%s", text);
      } else {
        warnings.add("ignoring " + text);
      }
    }
    return List.copyOf(warnings);
  }

  private static String suggestion(String key, List<String> valid) {
    Function<String, Integer> distance = other -> editDistance(normalize(key), normalize(other));
    return valid.stream()
        .min(Comparator.comparing(distance))
        .filter(nearest -> distance.apply(nearest) <= MAX_SUGGESTION_EDITS)
        .map(nearest -> "did you mean " + nearest + "?")
        .orElse("see docs/operations/configuration.md");
  }

  /// Returns the Levenshtein distance.
  private static int editDistance(String from, String to) {
    int[] previous = IntStream.rangeClosed(0, to.length()).toArray();
    for (int i = 0; i < from.length(); i++) {
      int[] row = new int[previous.length];
      row[0] = i + 1;
      for (int j = 0; j < to.length(); j++) {
        int substitution = previous[j] + (from.charAt(i) == to.charAt(j) ? 0 : 1);
        row[j + 1] = Math.min(substitution, Math.min(row[j], previous[j + 1]) + 1);
      }
      previous = row;
    }
    return previous[to.length()];
  }
}
