package io.bowline.raft.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Registers the `bowline` health indicator on Spring Boot 4.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.bowline.enabled", matchIfMissing = true)
class Boot4HealthConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "bowlineHealthIndicator")
  HealthIndicator bowlineHealthIndicator(HealthSource source) {
    return () ->
        (source.isServing() ? Health.up() : Health.down()).withDetails(source.details()).build();
  }
}
