package io.bowline.raft.model;

import java.util.concurrent.TimeUnit;

/// Settings that affect how entries are applied or that limit leases. They are stored in the
/// membership entry, so all replicas use the same values at each index.
///
/// @param sessionLifetimeNanos the idle time, in replicated time, after which a session expires; 1
///   s to 365 days
/// @param maxSessions the session limit, 1 to 1,000,000. At the limit, a new session evicts the
///   least recently used one, or is refused if that one was used in the last minute. If clients are
///   identified by name, the least recently used session of the name with the most sessions is
///   evicted
/// @param maxRepliesPerSession the number of cached replies per session, 1 to 1,048,576
/// @param maxReplyBytes the total size of cached replies, 1 KiB to 1 TiB. One session may hold at
///   most a sixteenth before its next command; from feature level 2, up to a quarter if its
///   commands arrive out of order
/// @param leaseBoundNanos the longest lease that a leader may request, up to 1 minute; 0 disables
///   leases
/// @param featureLevel the library format level that entries may use
/// @param applicationLevel the application-defined level that commands may use, at least 1
public record GroupSettings(
    long sessionLifetimeNanos,
    int maxSessions,
    int maxRepliesPerSession,
    long maxReplyBytes,
    long leaseBoundNanos,
    int featureLevel,
    int applicationLevel) {
  /// The default of `maxReplyBytes`: 64 MiB.
  public static final long DEFAULT_REPLY_BYTES = 64L << 20;

  /// Returns whether the limits are large enough for client sessions to work. A membership entry
  /// whose settings fail this check is rejected.
  boolean areUsable() {
    return sessionLifetimeNanos > 0
        && maxSessions > 0
        && maxRepliesPerSession > 0
        && maxReplyBytes > 0
        && leaseBoundNanos >= 0
        && featureLevel > 0
        && applicationLevel > 0;
  }

  /// Returns the defaults: a session lifetime of one hour, 10,000 sessions, 4,096 replies per
  /// session, 64 MiB of replies in total, no leases, the [highest feature
  /// level][Membership#FEATURE_LEVEL], and application level 1.
  public static GroupSettings defaults() {
    return new GroupSettings(
        TimeUnit.HOURS.toNanos(1),
        10_000,
        4_096,
        DEFAULT_REPLY_BYTES,
        0,
        Membership.FEATURE_LEVEL,
        1);
  }

  /// Returns a copy with the given compatibility versions: the feature level for the library's
  /// formats, and the application level for the application's commands.
  public GroupSettings withLevels(int features, int application) {
    return new GroupSettings(
        sessionLifetimeNanos,
        maxSessions,
        maxRepliesPerSession,
        maxReplyBytes,
        leaseBoundNanos,
        features,
        application);
  }
}
