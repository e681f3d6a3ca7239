package io.bowline.raft.spring;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/// Publishes the node's metrics to the application's registry, or to Micrometer's global registry
/// if there is none.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(MeterRegistry.class)
class MetricsConfiguration {
  @Bean
  @ConditionalOnMissingBean
  RaftMetrics raftMetrics(ObjectProvider<MeterRegistry> registries, Environment environment) {
    MeterRegistry registry = registries.getIfAvailable(() -> Metrics.globalRegistry);
    boolean unitNeutral =
        Binder.get(environment)
            .bind(SettingsBinder.UNIT_NEUTRAL_NAMES, Boolean.class)
            .orElse(false);
    return unitNeutral
        ? MicrometerMetrics.withUnitNeutralNames(registry)
        : new MicrometerMetrics(registry);
  }

  @Bean
  MeterBinder bowlineCertificateDays(SharedTls sharedTls) {
    return registry ->
        sharedTls
            .tls()
            .ifPresent(tls -> {
              Gauge.builder("bowline.certificate.left.days", tls, Tls::daysLeft)
                  .description("Days until the node's certificate expires")
                  .register(registry);
              Gauge.builder("bowline.certificate.lifetime.days", tls, Tls::lifetimeDays)
                  .description("Days for which that certificate was issued")
                  .register(registry);
            });
  }
}
