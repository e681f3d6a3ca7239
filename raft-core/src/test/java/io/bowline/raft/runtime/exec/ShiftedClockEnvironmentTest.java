package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Modifier;
import org.junit.jupiter.api.Test;

/** The simulator's aged runs test the shifted clock itself. */
class ShiftedClockEnvironmentTest {
  @Test
  void forwardsEveryDefaultMethod() {
    assertThat(ShiftedClockEnvironment.class.getMethods())
        .filteredOn(method -> !Modifier.isStatic(method.getModifiers()))
        .noneMatch(method -> method.getDeclaringClass() == NodeEnvironment.class);
  }
}
