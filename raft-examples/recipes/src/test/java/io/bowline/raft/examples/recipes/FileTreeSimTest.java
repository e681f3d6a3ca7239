package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Simulates clients that create, move and remove a few nested paths. */
class FileTreeSimTest {
  private static String path(RandomGenerator random) {
    return Recipes.any(random, "/a", "/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/b");
  }

  private static ServiceUnderTest<String, String, FileTree> service(Supplier<FileTree> files) {
    return Recipes.service(files)
        .asking(
            random ->
                Recipes.any(
                    random,
                    "mkdir " + path(random),
                    "mkdir " + path(random),
                    "link " + path(random) + " blob",
                    "move " + path(random) + " " + path(random),
                    "remove " + path(random)))
        .querying(random -> "list /")
        .holding(
            tree ->
                assertThat(tree.state.blobs.keySet()).allMatch(tree::hasParent, "in a directory"));
  }

  @SimTest(seeds = Recipes.SEEDS, seconds = Recipes.SECONDS)
  void eachNameLiesInADirectory(SimCluster cluster) {
    cluster.run(service(FileTree::new));
  }

  @Test
  void theRemovalOfADirectoryThatIsNotEmptyIsFound() {
    class Broken extends FileTree {
      @Override
      String remove(String path) {
        return state.blobs.remove(path) == null ? "absent" : "ok";
      }
    }

    assertThat(Recipes.finding(service(Broken::new))).startsWith("INVARIANT");
  }
}
