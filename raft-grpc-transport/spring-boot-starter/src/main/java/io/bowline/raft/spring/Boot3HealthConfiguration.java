package io.bowline.raft.spring;

import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Registers the `bowline` health indicator on Spring Boot 3.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnProperty(name = "management.health.bowline.enabled", matchIfMissing = true)
class Boot3HealthConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "bowlineHealthIndicator")
  HealthIndicator bowlineHealthIndicator(HealthSource source) {
    return () ->
        (source.isServing() ? Health.up() : Health.down()).withDetails(source.details()).build();
  }
}
