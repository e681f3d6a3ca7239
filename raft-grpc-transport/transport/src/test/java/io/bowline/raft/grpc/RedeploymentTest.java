package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftHost;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs hosts in class loaders of their own, as a servlet container does.
@Tag("slow")
class RedeploymentTest {
  /// Keeps the loaders from being collected. When the JVM unloads a copy of Netty's native library,
  /// that copy unregisters the native methods of the one on the class path, which later tests use.
  private static final List<URLClassLoader> LOADERS = new ArrayList<>();

  private final Logger shared = Logger.getLogger("io.grpc.internal.ServerImpl");

  public static final class Application implements Callable<AutoCloseable> {
    @Override
    public AutoCloseable call() throws Exception {
      return RaftHost.builder()
          .cluster(ClusterId.of("test"))
          .node(NodeId.of("n1"))
          .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
          .open();
    }
  }

  @Test
  void overlappingDeploymentsLeaveNoFilterInTheLoggersOfTheJvm() throws Exception {
    try (URLClassLoader older = newLoader();
        URLClassLoader newer = newLoader()) {
      AutoCloseable olderHost = deploy(older);
      AutoCloseable newerHost = deploy(newer);

      olderHost.close();
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() -> assertThat(filterLoaders()).contains(newer).doesNotContain(older));
      newerHost.close();
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() -> assertThat(filterLoaders()).doesNotContain(older, newer));
    }
  }

  private List<ClassLoader> filterLoaders() {
    List<ClassLoader> loaders = new ArrayList<>();
    for (Object filter = shared.getFilter();
        filter != null;
        filter = filter instanceof AtomicReference<?> link ? link.get() : null) {
      loaders.add(filter.getClass().getClassLoader());
    }
    return loaders;
  }

  private static AutoCloseable deploy(ClassLoader loader) throws Exception {
    Object application =
        loader.loadClass(Application.class.getName()).getConstructor().newInstance();
    return (AutoCloseable) ((Callable<?>) application).call();
  }

  private static URLClassLoader newLoader() throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    LOADERS.add(new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()));
    return LOADERS.getLast();
  }
}
