package io.bowline.raft.logging;

import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/// Identifies this build in the log, the status and the CLI.
public final class BuildVersion {
  /// Tells the previews apart, because they all have the same Maven version.
  public static final int NUMBER = 18;

  private static final String RELEASE = "preview " + NUMBER;

  /// The Maven version, if the jar declares one, and the release's name.
  public static final String TEXT = read();

  private BuildVersion() {}

  private static String read() {
    Properties build = new Properties();
    // Unlike the manifest, this file survives in a shaded jar.
    try (InputStream in =
        BuildVersion.class.getResourceAsStream(
            "/META-INF/maven/io.bowline/raft-support/pom.properties")) {
      if (in != null) {
        build.load(in);
      }
    } catch (IOException _) {
      return RELEASE;
    }
    String version = build.getProperty("version");
    return version == null ? RELEASE : version + " (" + RELEASE + ")";
  }
}
