package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.FileTree.Link;
import io.bowline.raft.examples.recipes.FileTree.Move;
import io.bowline.raft.examples.recipes.FileTree.Target;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates clients that create, move and remove a few nested paths.
@Tag("slow")
class FileTreeSimTest {
  private static String path(RandomGenerator random) {
    return RecipeSimulations.any(random, "/a", "/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/b");
  }

  private static List<String> orphans(RocksView view) {
    return view.keys(FileTree.BLOBS.range())
        .filter(path -> !FileTree.hasParent(view, path))
        .toList();
  }

  private static ServiceUnderTest<Command, Reply, ?> service(FileTree files) {
    return ServiceUnderTest.of(files.service())
        .asking(random ->
            RecipeSimulations.any(
                random,
                FileTree.MKDIR.command(new Target(path(random))),
                FileTree.MKDIR.command(new Target(path(random))),
                FileTree.LINK.command(new Link(path(random), "blob")),
                FileTree.MOVE.command(new Move(path(random), path(random))),
                FileTree.REMOVE.command(new Target(path(random)))))
        .reading(FileTree.LIST, _ -> "/")
        .holding(
            tree -> assertThat(tree.<List<String>>inspect(FileTreeSimTest::orphans)).isEmpty());
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  @Tag("long")
  void everyPathHasParentDirectory(SimCluster cluster) {
    cluster.run(service(new FileTree()));
  }

  @Test
  void detectsRemovalOfNonEmptyDirectory() {
    class Broken extends FileTree {
      @Override
      String remove(Target in, RocksTransaction tx) {
        return tx.remove(BLOBS, in.path()).isEmpty() ? "absent" : "ok";
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken()))).startsWith("INVARIANT");
  }
}
