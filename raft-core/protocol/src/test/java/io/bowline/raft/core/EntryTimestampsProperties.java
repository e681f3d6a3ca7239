package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// Compares [EntryTimestamps] with a plain list, for all entries from the commit index onward.
class EntryTimestampsProperties {
  @Property(tries = 50)
  void timesOfUncommittedEntriesAreRetained(@ForAll long seed) {
    Random random = new Random(seed);
    EntryTimestamps runs = new EntryTimestamps();
    List<Long> times = new ArrayList<>(List.of(0L));
    int commitIndex = 0;
    for (int step = 0; step < 200; step++) {
      if (random.nextInt(20) == 0) {
        commitIndex = random.nextInt(commitIndex, times.size());
      } else if (random.nextInt(30) == 0) {
        int first = random.nextInt(commitIndex, times.size()) + 1;
        runs.truncate(first);
        times.subList(first, times.size()).clear();
      } else {
        append(runs, times, commitIndex, random);
      }
      long[] known = LongStream.range(commitIndex, times.size()).map(runs::timeAt).toArray();
      assertThat(known)
          .isEqualTo(times.stream().skip(commitIndex).mapToLong(time -> time).toArray());
    }
  }

  /// Appends a random batch that overlaps the log by up to two entries.
  private static void append(
      EntryTimestamps runs, List<Long> times, int commitIndex, Random random) {
    int first = times.size();
    for (int more = random.nextInt(3); more >= 0; more--) {
      times.add(times.getLast() + random.nextInt(2));
    }
    List<EntryBatch> entries = new ArrayList<>();
    for (int index = Math.max(1, first - random.nextInt(3)); index < times.size(); index++) {
      entries.add(TestNode.command(new EntryId(index, 1), 0, times.get(index)));
    }
    runs.append(EntryBatch.join(entries), first, commitIndex);
  }
}
