package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimerMapTest {
  private final TimerMap<String> timers = new TimerMap<>();

  @Test
  void firesByDeadlineThenInTheOrderOfSchedulingAndNeverEarly() {
    timers.put("late", 30L);
    timers.put("z", 20L);
    timers.put("a", 20L);
    timers.put("early", 10L);

    assertThat(timers.removeDue(9)).isEmpty();
    assertThat(timers.removeDue(20)).containsExactly("early", "z", "a");
    assertThat(timers.removeDue(20)).isEmpty();
    assertThat(timers.nextDeadline()).hasValue(30);
  }

  @Test
  void renewedOrCancelledTimerDoesNotFireAtItsOldDeadline() {
    timers.putAll(Map.of("renewed", 10L, "cancelled", 10L, "filtered", 10L));

    assertThat(timers.put("renewed", 50L)).isEqualTo(10);
    assertThat(timers.remove("cancelled")).isEqualTo(10);
    timers.keySet().removeIf("filtered"::equals);

    assertThat(timers.removeDue(49)).isEmpty();
    assertThat(timers).isEqualTo(Map.of("renewed", 50L));
    timers.clear();
    assertThat(timers.nextDeadline()).isEmpty();
  }

  @Test
  void copyFiresInTheSameOrderAsTheOriginal() {
    for (String key : new String[] {"c", "a", "b", "c"}) {
      timers.put(key, 5L);
    }
    TimerMap<String> copy = new TimerMap<>(timers);
    timers.put("d", 5L);
    copy.put("d", 5L);

    assertThat(copy.removeDue(5))
        .containsExactly("a", "b", "c", "d")
        .isEqualTo(timers.removeDue(5));
  }

  @Test
  void extremeDelaysDoNotOverflow() {
    timers.schedule("never", 7, Duration.ofSeconds(Long.MAX_VALUE));
    timers.schedule("now", 7, Duration.ofSeconds(Long.MIN_VALUE));

    assertThat(timers).isEqualTo(Map.of("never", Long.MAX_VALUE, "now", 7L));
  }

  @Test
  @SuppressWarnings("NullAway")
  void nullDeadlineIsRejectedAndKeepsTheTimer() {
    timers.put("a", 1L);

    assertThatNullPointerException().isThrownBy(() -> timers.put("a", null));

    assertThat(timers.get("a")).isEqualTo(1);
  }

  @Test
  void dueKeysCanBeModifiedEvenIfThereAreNone() {
    List<String> due = timers.removeDue(0);

    due.add("other");

    assertThat(due).containsExactly("other");
    assertThat(timers.removeDue(0)).isEmpty();
  }
}
