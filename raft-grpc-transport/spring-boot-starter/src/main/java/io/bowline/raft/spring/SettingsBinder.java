package io.bowline.raft.spring;

import io.bowline.raft.RaftSettings;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// Reads [RaftSettings] from Spring's environment. Spring resolves precedence, placeholders and
/// relaxed names; `RaftSettings` parses the values and refuses unknown keys.
final class SettingsBinder {
  static final String UNIT_NEUTRAL_NAMES = "bowline.metrics.unit-neutral-names";
  static final String ADVERTISE = "bowline.advertise";
  static final String DEFER_EVENTS = "bowline.defer-events";
  static final String PERFORM_CALLS = "bowline.perform-calls";

  private static final ConfigurationPropertyName ROOT = ConfigurationPropertyName.of("bowline");
  private static final ConfigurationPropertyName MEMBERS = ROOT.append("members");

  private static final String HOSTS = "bowline.autopilot.hosts";

  /// Spring would ignore a list for any other key.
  private static final Set<String> LIST_KEYS =
      Set.of(HOSTS, "bowline.tls.map-names", "bowline.client.addresses");

  private SettingsBinder() {}

  static RaftSettings bind(Environment environment, BowlineProperties bound) {
    Properties values = read(environment);
    if (bound.start() == BowlineProperties.Start.DEV) {
      RaftSettings.keys().stream()
          .filter(key -> key.startsWith("bowline.autopilot."))
          .forEach(values::remove);
    } else if (bound.start() == BowlineProperties.Start.AUTO
        && !values.containsKey("bowline.autopilot.hosts-file")) {
      // With one host on each line, a comment after an address hides no other host.
      values.putIfAbsent(
          HOSTS,
          bound.members().entrySet().stream()
              .map(Object::toString)
              .collect(Collectors.joining("\n")));
    }
    // Spring has already converted these three, for which a bare number means milliseconds.
    values.setProperty("bowline.heartbeat-interval", String.valueOf(bound.heartbeatInterval()));
    values.setProperty("bowline.election-timeout", String.valueOf(bound.electionTimeout()));
    values.setProperty("bowline.timeout", String.valueOf(bound.timeout()));
    return RaftSettings.from(values, starterKeys());
  }

  /// Reads the one setting that a client shares with the nodes, and refuses unknown keys.
  static int maxCommandBytes(Environment environment) {
    Properties values = read(environment);
    RaftSettings.keys().stream()
        .filter(key -> !key.equals("bowline.max-command-bytes"))
        .forEach(values::remove);
    return RaftSettings.from(values, starterKeys()).config().maxCommandBytes();
  }

  private static Properties read(Environment environment) {
    Properties values = new Properties();
    unknownKeys(environment).forEach(key -> values.setProperty(key, ""));
    Binder binder = Binder.get(environment);
    for (String key : RaftSettings.keys()) {
      binder.bind(key, String.class).ifBound(value -> values.setProperty(key, value));
    }
    if (hasListOfHosts(environment)) {
      values.setProperty(HOSTS, String.join("\n", binder.bind(HOSTS, String[].class).get()));
    }
    return values;
  }

  /// Returns whether the first source that has hosts gives a list, and not one text.
  private static boolean hasListOfHosts(Environment environment) {
    ConfigurationPropertyName hosts = ConfigurationPropertyName.of(HOSTS);
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source.getConfigurationProperty(hosts) != null) {
        return false;
      } else if (source instanceof IterableConfigurationPropertySource names
          && names.stream()
              .anyMatch(name ->
                  hosts.isParentOf(name) && name.isNumericIndex(hosts.getNumberOfElements()))) {
        return true;
      }
    }
    return false;
  }

  /// Lists the keys that the starter reads itself.
  static List<String> starterKeys() {
    return Stream.of(
            keysOf("bowline", BowlineProperties.class),
            keysOf("bowline.client", ClientProperties.Routes.class),
            Stream.of(UNIT_NEUTRAL_NAMES, ADVERTISE, DEFER_EVENTS, PERFORM_CALLS))
        .flatMap(keys -> keys)
        .toList();
  }

  private static Stream<String> keysOf(String key, Class<?> type) {
    RecordComponent[] components = type.getRecordComponents();
    if (components == null) {
      return Stream.of(key);
    }
    return Stream.of(components)
        .flatMap(part ->
            keysOf(
                key + "." + DataObjectPropertyName.toDashedForm(part.getName()), part.getType()));
  }

  private static List<String> unknownKeys(Environment environment) {
    List<String> known =
        Stream.concat(RaftSettings.keys().stream(), starterKeys().stream()).toList();
    List<String> unknown = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource names) {
        names.stream()
            .filter(name -> ROOT.isAncestorOf(name) && !MEMBERS.isAncestorOf(name))
            .filter(name -> known.stream().noneMatch(key -> bindsTo(name, key, source)))
            .filter(name -> !isEmptySection(name, known, source))
            .forEach(name -> unknown.add(spellingIn(source, name)));
      }
    }
    return unknown;
  }

  /// YAML lists a section whose entries are all commented out as a key with an empty value.
  private static boolean isEmptySection(
      ConfigurationPropertyName name, List<String> known, ConfigurationPropertySource source) {
    return isEmpty(source.getConfigurationProperty(name))
        && known.stream().map(ConfigurationPropertyName::of).anyMatch(name::isAncestorOf);
  }

  static boolean isEmpty(@Nullable ConfigurationProperty property) {
    return property == null || property.getValue().toString().isEmpty();
  }

  /// Returns whether a listed name supplies the key. Spring lists the variable BOWLINE_PRE_VOTE as
  /// bowline.pre.vote and binds it to bowline.pre-vote, but ignores that spelling in a file.
  private static boolean bindsTo(
      ConfigurationPropertyName name, String key, ConfigurationPropertySource source) {
    int last = name.getNumberOfElements() - 1;
    String listIndex =
        LIST_KEYS.contains(key) && name.isNumericIndex(last) ? name.subName(last).toString() : "";
    ConfigurationPropertyName canonical = ConfigurationPropertyName.of(key + listIndex);
    return name.equals(canonical)
        || (name.toString().equals(key.replace('-', '.') + listIndex)
            && source.getConfigurationProperty(canonical) != null);
  }

  /// `RaftSettings` only warns of an unknown key that is spelled as an environment variable.
  private static String spellingIn(
      ConfigurationPropertySource source, ConfigurationPropertyName name) {
    return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource
        ? name.toString().toUpperCase(Locale.ROOT).replace('.', '_')
        : name.toString();
  }
}
