package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;

/// Checks [PersistentMap] against a [TreeMap] as the reference model.
class PersistentMapProperties {
  @Property(tries = 200)
  void matchesTreeMapAndPreservesOldVersions(@ForAll @Size(max = 200) List<Byte> names) {
    PersistentMap<Integer> map = PersistentMap.empty();
    TreeMap<String, Integer> expected = new TreeMap<>();
    PersistentMap<Integer> oldVersion = map;
    List<Integer> oldValues = List.of();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i).toString();
      map = map.with(name, i);
      expected.put(name, i);
      assertThat(map.getOrDefault(name, -1)).isEqualTo(i);
      if (i == names.size() / 2) {
        oldVersion = map;
        oldValues = List.copyOf(expected.values());
      }
    }

    assertThat(map.values()).containsExactlyElementsOf(expected.values());
    assertThat(oldVersion.values()).containsExactlyElementsOf(oldValues);
    assertThat(map.getOrDefault("no such name", -1)).isEqualTo(-1);
  }
}
