package io.bowline.raft.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.context.annotation.Bean;

/// Stands for a company's own starter. Its name must sort after the liveness configuration's.
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
class PlatformAutoConfiguration {
  static final class Availability extends ApplicationAvailabilityBean {}

  @Bean
  Availability applicationAvailability() {
    return new Availability();
  }
}
