package io.bowline.raft.spring;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/// Opens a client for typed commands if `bowline.client.addresses` is set. A member already has a
/// client, so this configuration then does nothing.
@AutoConfiguration(after = BowlineAutoConfiguration.class)
@Conditional(ClientAutoConfiguration.AddressesSet.class)
@ConditionalOnMissingBean(RaftClient.class)
@Import({Boot3HealthConfiguration.class, Boot4HealthConfiguration.class})
final class ClientAutoConfiguration {
  /// Unlike `ConditionalOnProperty`, also matches a YAML list.
  static final class AddressesSet extends SpringBootCondition {
    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata type) {
      String key = "bowline.client.addresses";
      return Binder.get(context.getEnvironment()).bind(key, String[].class).isBound()
          ? ConditionOutcome.match()
          : ConditionOutcome.noMatch(key + " is not set");
    }
  }

  @Bean
  ClientProperties bowlineClientProperties(Environment environment) {
    return Binder.get(environment)
        .bindOrCreate(
            "bowline",
            Bindable.of(ClientProperties.class),
            new LenientBindHandler(BindHandler.DEFAULT));
  }

  @Bean
  @ConditionalOnMissingBean
  ClientTransport raftClientTransport(
      ClientProperties properties, ObjectProvider<SslBundles> bundles) throws IOException {
    return properties.plaintext() || TrainingRun.isActive()
        ? GrpcClientTransport.plaintext()
        : GrpcClientTransport.builder()
            .tls(TlsLoader.load(properties.tls(), bundles::getObject))
            .build();
  }

  @Bean
  RaftClient<Command, Reply> raftClient(
      ClientProperties properties, ClientTransport transport, Environment environment) {
    RaftClient<Command, Reply> client =
        RaftClient.builder()
            .typed()
            .cluster(ClusterId.of(properties.cluster()))
            .group(GroupId.of(properties.group()))
            .addresses(properties.client().addresses().stream().map(String::strip).toList())
            .configuredAddressesOnly(properties.client().configuredAddressesOnly())
            .timeout(properties.timeout())
            .maxCommandBytes(SettingsBinder.maxCommandBytes(environment))
            .transport(transport)
            .open();
    if (TrainingRun.isActive()) {
      client.close(); // It must not reach the real group.
    }
    return client;
  }

  @Bean
  HealthSource bowlineClientHealth(RaftClient<Command, Reply> raftClient) {
    return new ClientHealth(raftClient);
  }
}
