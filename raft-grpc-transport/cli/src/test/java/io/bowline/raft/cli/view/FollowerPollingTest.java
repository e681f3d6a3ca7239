package io.bowline.raft.cli.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class FollowerPollingTest {
  @Test
  void keepsPollingAfterAnException() {
    Survey survey = new Survey(List.of());
    AtomicInteger polls = new AtomicInteger();
    Supplier<Survey> failingOnce =
        () -> {
          if (polls.getAndIncrement() == 0) {
            throw new IllegalStateException("first poll fails");
          }
          return survey;
        };

    try (GrpcAdmin admin = GrpcAdmin.plaintext();
        Follower follower = new Follower(admin, "", failingOnce, _ -> {})) {
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> assertThat(follower.latestSurvey()).isSameAs(survey));
    }
  }
}
