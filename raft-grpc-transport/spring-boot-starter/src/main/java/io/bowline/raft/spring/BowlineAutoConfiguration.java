package io.bowline.raft.spring;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftMetrics;
import io.bowline.raft.RaftNode;
import io.bowline.raft.RaftSettings;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/// Opens a host, a node and a client for the application's service: a [StateMachineFactory] bean
/// with typed commands, such as a `RocksService`, or a [Replicated] bean. A host or client bean
/// that the application declares replaces the default.
///
/// Spring closes these beans after the web server's graceful shutdown, starting with the client.
/// In-flight requests therefore complete before a leader transfers its leadership.
@AutoConfiguration
@Conditional(BowlineAutoConfiguration.ServiceDeclared.class)
@EnableConfigurationProperties(BowlineProperties.class)
@Import({
  Boot3HealthConfiguration.class,
  Boot4HealthConfiguration.class,
  MetricsConfiguration.class
})
public final class BowlineAutoConfiguration {
  BowlineAutoConfiguration() {}

  static final class ServiceDeclared extends AnyNestedCondition {
    ServiceDeclared() {
      super(ConfigurationPhase.REGISTER_BEAN);
    }

    @ConditionalOnBean(Replicated.class)
    static final class Plain {}

    @ConditionalOnBean(StateMachineFactory.class)
    static final class Typed {}
  }

  /// A member must vote and replicate even if no bean or request ever asks for it.
  @Bean
  static LazyInitializationExcludeFilter bowlineEagerNode() {
    return (name, _, _) -> name.equals("raftNode") || name.equals("bowlineKeepAlive");
  }

  /// A post-processor precedes all other beans, one of which might create the missing parent.
  @Bean
  static BeanPostProcessor bowlineVolumeCheck(Environment environment) {
    String start = environment.getProperty("bowline.start", "").strip();
    boolean mayStartEmpty = start.matches("(?i)auto|bootstrap.?or.?resume");
    Path parent =
        mayStartEmpty
            ? Path.of(environment.getProperty("bowline.directory", "").strip()).getParent()
            : null;
    if (parent != null && !Files.exists(parent) && !TrainingRun.isActive()) {
      throw new IllegalStateException(
          parent + ", the parent of bowline.directory, does not exist: mount or create it");
    }
    return new BeanPostProcessor() {};
  }

  /// Runs before the application's own host can open. This method must precede [#raftHost], so that
  /// its condition does not see that bean.
  @Bean
  @ConditionalOnBean(RaftHost.class)
  static BeanPostProcessor bowlineOwnHostCheck(Environment environment) {
    if (DevelopmentMode.isSelected(environment)) {
      throw new IllegalStateException(
          "bowline.start=dev cannot redirect the application's own RaftHost bean, which may reach"
              + " the real cluster: leave that bean out in this mode, for example with @Profile");
    }
    return new BeanPostProcessor() {};
  }

  @Bean
  static ConfigurationPropertiesBindHandlerAdvisor bowlineLenientBinding() {
    return LenientBindHandler::new;
  }

  @Bean
  @ConditionalOnMissingBean
  RaftSettings bowlineSettings(Environment environment, BowlineProperties properties) {
    return SettingsBinder.bind(environment, properties);
  }

  @Bean
  DevelopmentMode bowlineDevelopmentMode(BowlineProperties properties, Environment environment) {
    return new DevelopmentMode(properties, environment);
  }

  @Bean
  GroupHealth bowlineGroupHealth(ConfigurableListableBeanFactory beans) {
    return new GroupHealth(() -> LivenessAutoConfiguration.clientFailure(beans));
  }

  @Bean
  ListenerBeans bowlineListeners(ConfigurableListableBeanFactory beans) {
    return new ListenerBeans(beans);
  }

  @Bean
  @ConditionalOnProperty(name = "spring.main.keep-alive", matchIfMissing = true)
  KeepAlive bowlineKeepAlive() {
    return new KeepAlive();
  }

  @Bean
  SharedTls bowlineTrust(BowlineProperties properties, ObjectProvider<SslBundles> bundles)
      throws IOException {
    if (properties.plaintext() || TrainingRun.isActive()) {
      return new SharedTls(Optional.empty());
    }
    return new SharedTls(Optional.of(TlsLoader.load(properties.tls(), bundles::getObject)));
  }

  @Bean
  @ConditionalOnMissingBean
  RaftHost raftHost(
      BowlineProperties properties,
      RaftSettings settings,
      SharedTls sharedTls,
      Environment environment,
      ObjectProvider<RaftMetrics> metrics)
      throws RaftException {
    GrpcTransport.Builder transport = transportAt(properties, environment);
    sharedTls.tls().ifPresentOrElse(transport::tls, transport::plaintext);
    GrpcTransport grpc = transport.build();
    RaftHost.Builder host =
        settings
            .applyTo(RaftHost.builder())
            .cluster(ClusterId.of(properties.cluster()))
            .node(NodeId.of(properties.node()))
            .transport(grpc);
    metrics.ifAvailable(host::metrics);
    RaftHost open = host.open();
    if (properties.admin() && !TrainingRun.isActive()) {
      grpc.serveAdmin(open);
    }
    return open;
  }

  private static GrpcTransport.Builder transportAt(
      BowlineProperties properties, Environment environment) {
    if (TrainingRun.isActive() || properties.start() == BowlineProperties.Start.DEV) {
      return GrpcTransport.builder().listen(BowlineProperties.FREE_LOOPBACK_ADDRESS);
    }
    String listed = properties.members().getOrDefault(properties.node(), properties.listen());
    String address = environment.getProperty(SettingsBinder.ADVERTISE, listed).strip();
    if (address.isEmpty()) {
      throw new IllegalStateException("bowline.advertise is not set: give this node's host:port");
    }
    String listen = properties.listen().isEmpty() ? address : properties.listen();
    return GrpcTransport.builder().listen(listen).advertise(address);
  }

  @Bean
  // Spring cannot match a bean's type arguments with this method's, so the application must.
  @SuppressWarnings("unchecked")
  <C, R> RaftNode<C, R> raftNode(
      BowlineProperties properties,
      RaftSettings settings,
      RaftHost host,
      ObjectProvider<Replicated<?, ?>> plain,
      ObjectProvider<StateMachineFactory<?, ?>> typed,
      GroupHealth health,
      ListenerBeans listeners,
      DevelopmentMode development,
      Environment environment,
      List<LeaderTask<?, ?>> leaderTasks,
      List<CallPerformer<?, ?>> performers,
      ObjectProvider<GroupCustomizer> customizers)
      throws RaftException, IOException {
    GroupId id = GroupId.of(properties.group());
    Replicated<C, R> service = (Replicated<C, R>) plain.getIfAvailable();
    if (TrainingRun.isActive()) {
      return service == null
          ? (RaftNode<C, R>)
              TrainingRun.closedNode(host, id, Command.codec(List.of()), Reply.codec(List.of()))
          : TrainingRun.closedNode(host, id, service.commands(), service.replies());
    }
    GroupBuilder<C, R> group =
        service == null
            ? host.group(id, (StateMachineFactory<C, R>) typed.getObject())
            : host.group(id, service.machine())
                .commands(service.commands())
                .replies(service.replies());
    settings.applyTo(group).directory(properties.path());
    leaderTasks.forEach(task -> group.whileLeader((LeaderTask<C, R>) task));
    performers.forEach(group::performing);
    if (!Binder.get(environment).bind(SettingsBinder.PERFORM_CALLS, Boolean.class).orElse(true)) {
      group.withoutCalls();
    }
    customizers.orderedStream().forEach(customizer -> customizer.customize(group));
    if (!Binder.get(environment).bind(SettingsBinder.DEFER_EVENTS, Boolean.class).orElse(false)) {
      listeners.createEarlyListeners();
    }
    group.listener(health.listenerForwardingTo(listeners));
    return switch (properties.start()) {
      case BOOTSTRAP -> group.bootstrap(properties.membership());
      case RESUME -> group.resume(properties.membership());
      case BOOTSTRAP_OR_RESUME -> group.bootstrapOrResume(properties.membership());
      case RESUME_OR_JOIN -> resumeOrJoin(group, properties.membership());
      case JOIN -> group.join();
      case AUTO -> group.open();
      case DEV -> development.bootstrap(group, host);
    };
  }

  private static <C, R> RaftNode<C, R> resumeOrJoin(GroupBuilder<C, R> group, Membership hints)
      throws RaftException {
    try {
      return group.resume(hints);
    } catch (RaftException e) {
      if (e.reason() != RaftException.Reason.NO_DIRECTORY) {
        throw e;
      }
      return group.join();
    }
  }

  @Bean
  @ConditionalOnMissingBean
  ClientTransport raftClientTransport(SharedTls sharedTls) {
    GrpcClientTransport.Builder transport = GrpcClientTransport.builder();
    sharedTls.tls().ifPresentOrElse(transport::tls, transport::plaintext);
    return transport.build();
  }

  /// Creates the shared client. It finds the leader, and uses the local node for reads that any
  /// member can serve.
  @Bean
  @ConditionalOnMissingBean
  <C, R> RaftClient<C, R> raftClient(
      BowlineProperties properties, ClientTransport transport, RaftHost host, RaftNode<C, R> node) {
    RaftClientBuilder<C, R> client =
        node.clientBuilder().transport(transport).timeout(properties.timeout());
    if (!TrainingRun.isActive()
        && properties.start() != BowlineProperties.Start.AUTO
        && properties.start() != BowlineProperties.Start.DEV) {
      // A joining node knows no members yet, and the stored addresses may be outdated.
      client.addresses(List.copyOf(properties.members().values()));
    }
    return client.readFrom(host.address()).open();
  }
}
