package io.bowline.raft;

import io.bowline.raft.host.config.PropertiesFile;
import io.bowline.raft.host.config.PropertyReader;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The node, snapshot, storage and host settings given by `bowline.*` properties, such as
/// `bowline.election-timeout=2s`. The Spring Boot starter reads the same keys, which are listed in
/// docs/operations/configuration.md.
///
/// Keys ignore case, dashes and underscores. A duration is written like `500ms` or `1m30s`, and a
/// size like `64MiB`. A blank value means the default. An unknown `bowline.*` key is refused, so
/// remove the keys of a newer release before a rollback.
///
/// Immutable.
public final class RaftSettings {
  /// Matches a host that follows other text in a comment, as it does once continued lines have been
  /// joined. A comment that begins with its only host hides just what its author meant.
  private static final Pattern HIDDEN_HOST =
      Pattern.compile("#[\\h#]*+\\S.*[\\h,]" + PropertiesFile.HOST_ENTRY);

  private static final GuardedLogger LOG = GuardedLogger.of(RaftSettings.class);
  private static final Pattern DEFLATE = Pattern.compile("(?i)deflate(?:[- ]([1-9]))?");

  private final RaftConfig config;
  private final SnapshotConfig snapshots;
  private final StorageOptions storageOptions;
  private final List<Consumer<RaftHost.Builder>> hostSetters = new ArrayList<>();
  private final List<String> keys;
  private final List<String> warnings;

  private RaftSettings(PropertyReader reader, Collection<String> otherKeys) {
    config = reader.validate(() -> readConfig(reader), RaftConfig.defaults());
    snapshots = reader.validate(() -> readSnapshots(reader), SnapshotConfig.defaults());
    storageOptions = reader.validate(() -> readStorage(reader), StorageOptions.defaults());
    readHost(reader);
    keys = reader.knownKeys();
    warnings = reader.checkUnknownKeys(otherKeys);
    warnings.forEach(warning -> LOG.warn(null, warning));
    reader.throwIfInvalid();
  }

  /// Parses the `bowline.*` properties and ignores all others.
  ///
  /// @param properties the properties, which are not retained
  /// @return the settings
  /// @throws io.bowline.raft.model.ConfigException if values are invalid; it lists every problem
  public static RaftSettings from(Properties properties) {
    return from(properties, List.of());
  }

  /// Like [#from(Properties)], for a caller that reads further `bowline.*` keys itself.
  ///
  /// @param properties the properties, which are not retained
  /// @param otherKeys the caller's own keys, which are not refused
  /// @return the settings
  public static RaftSettings from(Properties properties, Collection<String> otherKeys) {
    return new RaftSettings(new PropertyReader(properties, "Bowline properties"), otherKeys);
  }

  /// Reads and parses a properties file.
  ///
  /// @param file at most 1 MiB of UTF-8, with or without a byte order mark
  /// @return the settings
  /// @throws IOException if the file cannot be read or is not a properties file
  /// @throws io.bowline.raft.model.ConfigException if values are invalid; it lists every problem
  public static RaftSettings load(Path file) throws IOException {
    return new RaftSettings(
        new PropertyReader(PropertiesFile.read(file), file.toString()), List.of());
  }

  /// Lists the supported keys.
  ///
  /// @return keys such as `bowline.snapshot.every-log-bytes`
  public static List<String> keys() {
    return from(new Properties()).keys;
  }

  private static RaftConfig readConfig(PropertyReader reader) {
    RaftConfig.Builder config = RaftConfig.builder();
    reader.duration("heartbeat-interval").ifPresent(config::heartbeatInterval);
    reader.duration("election-timeout").ifPresent(config::electionTimeout);
    // The starter also applies "timeout" to its client. The more specific key takes precedence.
    reader.duration("timeout").ifPresent(config::proposalTimeout);
    reader.duration("proposal-timeout").ifPresent(config::proposalTimeout);
    reader.intBytes("max-command-bytes").ifPresent(config::maxCommandBytes);
    reader.bytes("max-uncommitted-bytes").ifPresent(config::maxUncommittedBytes);
    reader.count("max-pending-proposals").ifPresent(config::maxPendingProposals);
    reader.count("max-waiting-reads").ifPresent(config::maxWaitingReads);
    reader.count("max-mailbox-items").ifPresent(config::maxMailboxItems);
    reader.bytes("max-batch-bytes").ifPresent(config::maxBatchBytes);
    reader.bytes("max-inflight-bytes").ifPresent(config::maxInflightBytes);
    reader.count("max-inflight-messages").ifPresent(config::maxInflightMessages);
    reader.bytes("tail-cache-bytes").ifPresent(config::tailCacheBytes);
    reader.flag("pre-vote").ifPresent(config::preVote);
    reader.flag("check-quorum").ifPresent(config::checkQuorum);
    return config.build();
  }

  private static SnapshotConfig readSnapshots(PropertyReader reader) {
    SnapshotConfig defaults = SnapshotConfig.defaults();
    long everyLogBytes = reader.bytes("snapshot.every-log-bytes").orElse(defaults.everyLogBytes());
    return new SnapshotConfig(
        everyLogBytes,
        reader.bytes("snapshot.bytes-per-second").orElse(defaults.bytesPerSecond()),
        reader
            .bytes("snapshot.max-pinned-log-bytes")
            .orElse(Math.max(everyLogBytes, defaults.maxPinnedLogBytes())),
        reader
            .read("snapshot.compression", RaftSettings::parseCompression)
            .orElse(defaults.compression()),
        reader.count("snapshot.absent-log-percent").orElse(defaults.absentLogPercent()));
  }

  private static SnapshotCompression parseCompression(String text) {
    if (text.matches("(?i)none")) {
      return SnapshotCompression.NONE;
    }
    Matcher deflate = DEFLATE.matcher(text);
    if (!deflate.matches()) {
      throw new IllegalArgumentException(
          "'"
              + text
              + "' is not a compression method: use none, deflate, or deflate-1 to deflate-9");
    }
    String level = deflate.group(1);
    return SnapshotCompression.deflate(level == null ? 1 : Integer.parseInt(level));
  }

  private static StorageOptions readStorage(PropertyReader reader) {
    StorageOptions defaults = StorageOptions.defaults();
    return new StorageOptions(
        reader.bytes("storage.segment-bytes").orElse(defaults.segmentBytes()),
        reader.intBytes("storage.block-alignment").orElse(defaults.blockAlignment()));
  }

  private void readHost(PropertyReader reader) {
    setOnHost(reader.intBytes("max-message-bytes"), RaftHost.Builder::maxMessageBytes);
    setOnHost(reader.bytes("cache-bytes"), RaftHost.Builder::cacheBytes);
    setOnHost(reader.duration("quiesce-after"), RaftHost.Builder::quiesceAfter);
    setOnHost(reader.bytes("scrub.bytes-per-second"), RaftHost.Builder::scrubBytesPerSecond);
    setOnHost(reader.duration("scrub.pause"), RaftHost.Builder::scrubPause);
    setOnHost(reader.duration("compare-interval"), RaftHost.Builder::compareInterval);
    setOnHost(
        reader.flag("persistent-database-volume"), RaftHost.Builder::persistentDatabaseVolume);
    if (reader.flag("balance-leaders").orElse(false)) {
      hostSetters.add(RaftHost.Builder::balanceLeaders);
    }
    Optional<Duration> rebuildWait = reader.duration("rebuild-wait");
    Optional<Boolean> rebuilds = reader.flag("rebuild-from-peers");
    Optional<AutopilotConfig> autopilot = readAutopilot(reader);
    setOnHost(autopilot, RaftHost.Builder::autopilot);
    if (rebuilds.orElse(autopilot.isPresent())) {
      hostSetters.add(
          host -> rebuildWait.ifPresentOrElse(host::rebuildFromPeers, host::rebuildFromPeers));
    } else if (rebuilds.isPresent()) {
      hostSetters.add(RaftHost.Builder::disableRebuildByDefault);
    }
  }

  /// A comment or a broken line continuation cuts a list short after a comma. The rest can still be
  /// valid, and autopilot would retire the missing hosts.
  private static AutopilotConfig parseHosts(String list) {
    if (list.replaceAll("#.*", "").strip().endsWith(",")) {
      throw new IllegalArgumentException(
          "the list ends with a comma, so hosts may be missing: remove the comma or a # after it,"
              + " or end its line with a backslash and no space");
    }
    return AutopilotConfig.of(list);
  }

  private static Optional<AutopilotConfig> readAutopilot(PropertyReader reader) {
    reader.refuse(
        "autopilot.hosts",
        HIDDEN_HOST,
        "a # comment also hides the hosts after it: delete the comment, or its whole line");
    Optional<AutopilotConfig> fixed = reader.read("autopilot.hosts", RaftSettings::parseHosts);
    Optional<AutopilotConfig> watched =
        reader.read(
            "autopilot.hosts-file",
            path -> {
              if (fixed.isPresent()) {
                throw new IllegalArgumentException(
                    "bowline.autopilot.hosts is set too: remove one");
              }
              return AutopilotConfig.watching(Path.of(path));
            });
    int voters = reader.count("autopilot.voters").orElse(0);
    int level = reader.count("autopilot.feature-level").orElse(0);
    boolean bootstrap = reader.flag("autopilot.bootstrap").orElse(false);
    Optional<Duration> dropAfter = reader.duration("autopilot.drop-after");
    return fixed
        .or(() -> watched)
        .map(config -> config.withVoters(voters).withFeatureLevel(level).withBootstrap(bootstrap))
        .map(config -> dropAfter.map(config::withDropAfter).orElse(config));
  }

  private <T> void setOnHost(Optional<T> value, BiConsumer<RaftHost.Builder, T> setter) {
    value.ifPresent(present -> hostSetters.add(host -> setter.accept(host, present)));
  }

  /// Applies the host settings that were given. Their ranges are checked when the host opens.
  ///
  /// @param host the builder to change
  /// @return the same builder
  public RaftHost.Builder applyTo(RaftHost.Builder host) {
    hostSetters.forEach(setter -> setter.accept(host));
    return host;
  }

  /// Replaces a group's node, snapshot and storage settings with these.
  ///
  /// @param group the builder to change
  /// @param <C> the command and query type
  /// @param <R> the reply type
  /// @return the same builder
  public <C, R> GroupBuilder<C, R> applyTo(GroupBuilder<C, R> group) {
    return group.config(config).snapshots(snapshots).storageOptions(storageOptions);
  }

  /// Returns the node's timeouts and limits.
  ///
  /// @return the given values, and defaults for the rest
  public RaftConfig config() {
    return config;
  }

  /// Returns the `bowline.snapshot.*` settings.
  ///
  /// @return the given values, and defaults for the rest
  public SnapshotConfig snapshots() {
    return snapshots;
  }

  /// Returns the `bowline.storage.*` settings, for example for [RaftHost#directory].
  ///
  /// @return the given values, and defaults for the rest
  public StorageOptions storageOptions() {
    return storageOptions;
  }

  /// Returns the logged warnings, for an application that prefers to treat them as errors.
  ///
  /// @return one message for each unknown key without the dot after the prefix, such as an
  ///   environment variable
  public List<String> warnings() {
    return warnings;
  }
}
