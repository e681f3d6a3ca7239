package io.bowline.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // any other test that opens a file replaces the cached store
class DirectIoChannelTest {
  @Test
  void readsTheMountTableOnlyWhenTheDirectoryChanges(@TempDir Path first, @TempDir Path second)
      throws IOException {
    FileStore store = DirectIoChannel.storeOf(first);

    assertThat(DirectIoChannel.storeOf(first)).isSameAs(store);
    assertThat(DirectIoChannel.storeOf(second)).isNotSameAs(store);
  }
}
