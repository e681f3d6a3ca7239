package io.bowline.raft.storage.common;

import java.util.List;

/// Names the children of a data directory that belong to its replicas, in either layout.
public final class DirectoryFiles {
  public static final String IDENTITY = "identity";

  /// The journal of a rebuild, with the old files.
  public static final String SET_ASIDE = "set-aside";

  /// The journal of the groups whose data the application must still delete.
  public static final String DESTROYED = "destroyed";

  /// The files besides the identity.
  public static final List<String> METADATA = List.of("ballot", "ballot.copy", "peers", "boots");

  public static final List<String> SUBDIRECTORIES = List.of("log", "snapshots", "replicas");

  private DirectoryFiles() {}
}
