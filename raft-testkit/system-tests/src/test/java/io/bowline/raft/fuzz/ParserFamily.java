package io.bowline.raft.fuzz;

import io.bowline.raft.grpc.internal.tls.CredentialTarget;

/// The families of parsers, and the entry points that Jazzer finds by name in its own process.
public enum ParserFamily {
  PEER_PACKETS,
  CLIENT_MESSAGES,
  HOST_MESSAGES,
  GROUP_LOG,
  SHARED_LOG,
  METADATA,
  SNAPSHOTS,
  DATABASE_SNAPSHOTS,
  BACKUPS,
  ARCHIVES,
  LEGACY_DIRECTORIES,
  SESSIONS,
  CREDENTIALS,
  SETTINGS;

  private static FuzzTarget running;

  FuzzTarget newTarget() throws Exception {
    return switch (this) {
      case PEER_PACKETS -> new MessageTargets.PeerPackets();
      case CLIENT_MESSAGES -> new MessageTargets.ClientMessages();
      case HOST_MESSAGES -> new MessageTargets.HostMessages();
      case GROUP_LOG -> new StoredFileTarget("group/log/.*");
      case SHARED_LOG -> new StoredFileTarget("host/log/.*");
      case METADATA ->
          new StoredFileTarget("(group|host)/[a-z.]+|rebuilding-.*/set-aside/1\\.[a-z]+");
      case SNAPSHOTS -> new StoredFileTarget("(group|synced)/snapshots/.*");
      case DATABASE_SNAPSHOTS -> new DatabaseSnapshotTarget();
      case BACKUPS -> new StoredFileTarget("backup");
      case ARCHIVES -> new StoredFileTarget("archive/.*\\.(entries|open)");
      case LEGACY_DIRECTORIES -> new StoredFileTarget("legacy/.*");
      case SESSIONS -> new SessionTarget();
      case CREDENTIALS -> new CredentialTarget();
      case SETTINGS -> new SettingsTarget();
    };
  }

  public static void fuzzerInitialize(String[] args) throws Exception {
    running = valueOf(args[0]).newTarget();
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    running.run(input);
  }
}
