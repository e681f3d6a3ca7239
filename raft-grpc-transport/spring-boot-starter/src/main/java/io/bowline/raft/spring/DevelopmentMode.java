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
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/// Opens the temporary group of `bowline.start=dev`, and deletes its files afterwards. Spring
/// closes this bean after the node, which depends on it.
///
/// The mode is refused where it suggests a mistake:
///
/// - in a deployment that names its node, and has only inherited the mode
/// - beside a real replica, whose data it would hide
/// - beside the application's own host, which would still use the real addresses
/// - in an application without a service, whose client would still call the real group
final class DevelopmentMode implements AutoCloseable {
  private @Nullable Path directory;

  @AutoConfiguration(after = BowlineAutoConfiguration.class)
  @ConditionalOnMissingBean(DevelopmentMode.class)
  static final class WithoutService {
    /// A post-processor precedes all other beans, one of which might call the group.
    @Bean
    static BeanPostProcessor bowlineServiceCheck(Environment environment) {
      if (isSelected(environment)) {
        throw new IllegalStateException(
            "bowline.start=dev needs a service in this application: declare a RocksService or a"
                + " Replicated bean, or remove the property to call a real group");
      }
      return new BeanPostProcessor() {};
    }
  }

  DevelopmentMode(BowlineProperties properties, Environment environment) {
    if (properties.start() != BowlineProperties.Start.DEV) {
      return;
    }
    requireChosenAfterIdentity(environment);
    if (!properties.directory().isBlank() && holdsReplica(properties.path())) {
      throw new IllegalStateException(
          "bowline.start=dev keeps no data, but "
              + properties.path()
              + " holds a replica: choose another mode to serve it, or leave bowline.directory empty");
    }
  }

  static boolean isSelected(Environment environment) {
    return environment.getProperty("bowline.start", "").strip().equalsIgnoreCase("dev");
  }

  /// Accepts the mode only if its source overrides every source that names the cluster or the node,
  /// as a test's property overrides the file of production.
  private static void requireChosenAfterIdentity(Environment environment) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      for (String key : List.of("bowline.cluster", "bowline.node")) {
        var property = source.getConfigurationProperty(ConfigurationPropertyName.of(key));
        if (property != null && !property.getValue().toString().isBlank()) {
          throw new IllegalStateException(
              ("bowline.start=dev keeps no data, but %s is set with the same or a higher precedence"
                      + " (%s). In a deployment, choose another mode. For development, give dev as"
                      + " an argument, in a test or in a profile that names no cluster or node")
                  .formatted(key, property.getOrigin()));
        }
      }
      if (source.getConfigurationProperty(ConfigurationPropertyName.of("bowline.start")) != null) {
        return;
      }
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
