package io.bowline.raft.fuzz;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.RaftSettings;
import io.bowline.raft.model.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Loads the input as a settings file.
final class SettingsTarget implements FuzzTarget {
  private final Path file;

  SettingsTarget() throws IOException {
    file = Files.createTempFile("bowline", ".properties");
    file.toFile().deleteOnExit();
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    for (String key : RaftSettings.keys()) {
      for (String value : List.of("1m30.5s", "PT5S", "1.5MiB", "'65,536'", "on # x", "deflate-3")) {
        seeds.add((key + "=" + value + "\n").getBytes(UTF_8));
      }
    }
    seeds.add("bowline.pre-vote=\\u0031\n".getBytes(UTF_16));
    return seeds;
  }

  @Override
  public void run(byte[] input) throws IOException {
    Files.write(file, input);
    try {
      RaftSettings.load(file);
    } catch (IOException | ConfigException _) {
      // The settings are refused.
    }
  }
}
