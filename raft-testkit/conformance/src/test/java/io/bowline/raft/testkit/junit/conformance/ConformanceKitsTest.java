package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that users can extend the conformance classes from their own packages.
@Tag("slow")
class ConformanceKitsTest {
  @ParameterizedTest
  @ValueSource(classes = {StorageConformance.class, TransportConformance.class})
  void abstractMethodsUseOnlyPublicTypes(Class<?> kit) {
    List<Class<?>> named = new ArrayList<>();
    for (Class<?> part = kit; part != Object.class; part = part.getSuperclass()) {
      for (Method method : part.getDeclaredMethods()) {
        if (Modifier.isAbstract(method.getModifiers())) {
          named.add(method.getReturnType());
          named.addAll(List.of(method.getParameterTypes()));
        }
      }
    }

    assertThat(named).isNotEmpty().allMatch(type -> Modifier.isPublic(type.getModifiers()));
  }
}
