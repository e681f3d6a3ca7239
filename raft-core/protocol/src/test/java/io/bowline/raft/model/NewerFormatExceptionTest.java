package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NewerFormatExceptionTest {
  @Test
  void findsNestedCause() {
    Exception failure = new Exception(new Exception(new NewerFormatException("format 9")));

    assertThat(NewerFormatException.caused(failure)).isTrue();
  }

  @Test
  void toleratesCyclicCauses() {
    Exception failure = new Exception();
    failure.initCause(new Exception(failure));

    assertThat(NewerFormatException.caused(failure)).isFalse();
  }
}
