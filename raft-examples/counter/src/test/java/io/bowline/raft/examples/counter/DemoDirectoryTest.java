package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoDirectoryTest {
  @TempDir Path directory;

  @Test
  void refusesFilesThatTheDemoDidNotCreate() throws IOException {
    Path file = Files.createFile(directory.resolve("notes"));

    assertThat(Demo.prepareDirectory(directory)).isFalse();
    assertThat(Demo.prepareDirectory(file)).isFalse();
    assertThat(file).exists();
  }

  @Test
  void emptiesTheDirectoryOfAnEarlierDemo() throws IOException {
    assertThat(Demo.prepareDirectory(directory)).isTrue();
    Path log = Files.createFile(directory.resolve("n1.log"));

    assertThat(Demo.prepareDirectory(directory)).isTrue();
    assertThat(log).doesNotExist();
  }
}
