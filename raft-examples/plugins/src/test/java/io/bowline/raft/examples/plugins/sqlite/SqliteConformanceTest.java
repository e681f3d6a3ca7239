package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.junit.conformance.StorageConformance;
import io.bowline.raft.testkit.junit.conformance.StorageMedium;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/// Runs the storage kit on real files. SQLite does not write through `Disk`, so the kit skips its
/// tests of power cuts and I/O errors.
@Tag("slow")
class SqliteConformanceTest extends StorageConformance {
  @TempDir private Path root;
  private int directories;

  @Override
  protected StorageMedium medium() {
    return new DirectoryMedium();
  }

  private Path newDirectory() {
    return root.resolve("replica-" + ++directories);
  }

  private final class DirectoryMedium implements StorageMedium {
    private final List<RaftStorage> opened = new ArrayList<>();
    private Path directory = newDirectory();

    /// Returns a provider that records each storage, because the kit leaves many of them open.
    @Override
    public StorageProvider process() {
      StorageProvider provider = new SqliteStorageProvider(directory);
      return (StorageProvider)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {StorageProvider.class},
              (_, method, arguments) -> {
                try {
                  Object result = method.invoke(provider, arguments);
                  if (result instanceof RaftStorage storage) {
                    opened.add(storage);
                  }
                  return result;
                } catch (InvocationTargetException e) {
                  throw e.getCause();
                }
              });
    }

    @Override
    public boolean survivesKill() {
      return true;
    }

    /// Continues with a copy of the open files, which is what a killed process leaves behind.
    @Override
    public void killProcess() {
      Path copy = newDirectory();
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.toList()) {
          Files.copy(file, copy.resolve(directory.relativize(file)));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      close();
      directory = copy;
    }

    @Override
    public void close() {
      opened.forEach(RaftStorage::close);
      opened.clear();
    }
  }
}
