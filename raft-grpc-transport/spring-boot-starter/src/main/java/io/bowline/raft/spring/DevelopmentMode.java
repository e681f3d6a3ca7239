package io.bowline.raft.spring;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/// Opens the temporary group of `bowline.start=dev`, and deletes its files afterwards. Spring
/// closes this bean after the node, which depends on it.
///
/// The mode is refused where it suggests a mistake: beside a real replica, whose data it would
/// hide, and in an application without a service, whose client would still call the real group.
final class DevelopmentMode implements AutoCloseable {
  private @Nullable Path directory;

  @AutoConfiguration(after = BowlineAutoConfiguration.class)
  @ConditionalOnMissingBean(DevelopmentMode.class)
  static final class WithoutService {
    /// A post-processor precedes all other beans, one of which might call the group.
    @Bean
    static BeanPostProcessor bowlineServiceCheck(Environment environment) {
      if (environment.getProperty("bowline.start", "").strip().equalsIgnoreCase("dev")) {
        throw new IllegalStateException(
            "bowline.start=dev needs a service in this application: declare a RocksService or a"
                + " Replicated bean, or remove the property to call a real group");
      }
      return new BeanPostProcessor() {};
    }
  }

  DevelopmentMode(BowlineProperties properties) {
    if (properties.start() == BowlineProperties.Start.DEV
        && !properties.directory().isBlank()
        && holdsReplica(properties.path())) {
      throw new IllegalStateException(
          "bowline.start=dev keeps no data, but "
              + properties.path()
              + " holds a replica: choose another mode to serve it, or leave bowline.directory empty");
    }
  }

  /// A service with a database has its log in a folder, and any other directly in the directory.
  private static boolean holdsReplica(Path configured) {
    return Stream.of("raft/identity", "identity").map(configured::resolve).anyMatch(Files::exists);
  }

  <C, R> RaftNode<C, R> bootstrap(GroupBuilder<C, R> group, RaftHost host)
      throws RaftException, IOException {
    directory = Files.createTempDirectory("bowline-dev");
    LoggerFactory.getLogger(DevelopmentMode.class)
        .warn(
            "bowline.start=dev: this node keeps nothing. It is the only member, at {}, and deletes"
                + " {} when it stops",
            host.address(),
            directory);
    return group
        .directory(directory)
        .bootstrap(Membership.of(Member.voter(host.node(), host.address())));
  }

  /// Returns null unless the temporary group has been opened.
  @Nullable Path directory() {
    return directory;
  }

  @Override
  public void close() throws IOException {
    FileSystemUtils.deleteRecursively(directory);
  }
}
