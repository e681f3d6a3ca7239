package io.bowline.raft.spring;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

/// Makes Spring's liveness state `BROKEN` while a host needs a restart or a client bean has failed.
/// The probe asks the beans, because a thread that has run out of memory may be unable to publish
/// an event.
@AutoConfiguration(before = ApplicationAvailabilityAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE) // Another starter may replace Spring's bean too.
class LivenessAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean(ApplicationAvailability.class)
  ApplicationAvailabilityBean applicationAvailability(ConfigurableListableBeanFactory beans) {
    return new ApplicationAvailabilityBean() {
      @Override
      public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(
          Class<S> type) {
        return type.equals(LivenessState.class) && needsRestart(beans)
            ? new AvailabilityChangeEvent<>(this, type.cast(LivenessState.BROKEN))
            : super.getLastChangeEvent(type);
      }
    };
  }

  private static boolean needsRestart(ConfigurableListableBeanFactory beans) {
    return existing(beans, RaftHost.class).anyMatch(RaftHost::needsRestart)
        || clientFailure(beans).isPresent();
  }

  static Optional<Throwable> clientFailure(ConfigurableListableBeanFactory beans) {
    return existing(beans, RaftClient.class)
        .flatMap(client -> ((RaftClient<?, ?>) client).failure().stream())
        .findFirst();
  }

  /// A probe must not create a lazy bean, or wait for one that is being created.
  private static <T> Stream<T> existing(ConfigurableListableBeanFactory beans, Class<T> type) {
    return Stream.of(beans.getBeanNamesForType(type, false, false))
        .filter(beans::containsSingleton)
        .map(beans::getSingleton)
        .filter(type::isInstance)
        .map(type::cast);
  }
}
