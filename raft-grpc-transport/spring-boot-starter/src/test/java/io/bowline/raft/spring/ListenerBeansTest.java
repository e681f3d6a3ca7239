package io.bowline.raft.spring;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftListener;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class ListenerBeansTest {
  @Test
  void errorInAnEarlyEventDoesNotStopLaterEvents() {
    AtomicLong lostTerm = new AtomicLong();
    RaftListener bean =
        new RaftListener() {
          @Override
          public void leadershipGained(long term) {
            throw new StackOverflowError();
          }

          @Override
          public void leadershipLost(long term) {
            lostTerm.set(term);
          }
        };
    DefaultListableBeanFactory factory = new DefaultListableBeanFactory();
    factory.registerSingleton("bean", bean);
    ListenerBeans listeners = new ListenerBeans(factory);

    listeners.publish(listener -> listener.leadershipGained(1));
    listeners.afterSingletonsInstantiated();
    listeners.publish(listener -> listener.leadershipLost(1));

    await().atMost(Duration.ofMinutes(1)).until(() -> lostTerm.get() == 1);
  }
}
