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
    return RecipeSimulations.any(random, "/a", "/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/b");
  }

  private static ServiceUnderTest<String, String, FileTree> service(Supplier<FileTree> files) {
    return RecipeSimulations.service(files)
        .asking(
            random ->
                RecipeSimulations.any(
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

  @SimTest(seeds = RecipeSimulations.SEEDS, seconds = RecipeSimulations.SECONDS)
  void everyPathHasParentDirectory(SimCluster cluster) {
    cluster.run(service(FileTree::new));
  }

  @Test
  void detectsRemovalOfNonEmptyDirectory() {
    class Broken extends FileTree {
      @Override
      String remove(String path) {
        return state.blobs.remove(path) == null ? "absent" : "ok";
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(Broken::new))).startsWith("INVARIANT");
  }
}
