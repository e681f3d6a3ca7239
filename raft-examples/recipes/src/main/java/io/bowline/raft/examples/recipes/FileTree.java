package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.util.Map;
import java.util.Optional;

/// A file system namespace that maps paths to blobs stored elsewhere (docs/cookbook/README.md).
class FileTree {
  /// Stands for a blob if the path is a directory. No blob has this name, because of its space.
  static final String DIRECTORY = "a directory";

  record Target(String path) {
    Target {
      requirePath(path);
    }
  }

  record Link(String path, String blob) {
    Link {
      requirePath(path);
      Recipes.requireNames(blob);
    }
  }

  record Move(String from, String to) {
    Move {
      requirePath(from);
      requirePath(to);
    }
  }

  static final CommandType<Target, String> MKDIR =
      Recipes.command("mkdir", Target.class, String.class);
  static final CommandType<Link, String> LINK = Recipes.command("link", Link.class, String.class);
  static final CommandType<Move, String> MOVE = Recipes.command("move", Move.class, String.class);
  static final CommandType<Target, String> REMOVE =
      Recipes.command("remove", Target.class, String.class);

  /// Lists the entries whose paths have a prefix.
  static final QueryType<String, String> LIST = Recipes.query("list", String.class, String.class);

  /// Blob names by absolute path. The root is the empty path and is not stored.
  static final Table<String, String> BLOBS = Recipes.table("blobs", String.class);

  RocksService service() {
    return RocksService.of(BLOBS)
        .command(MKDIR, (in, tx) -> create(in.path(), DIRECTORY, tx))
        .command(LINK, FileTree::link)
        .command(MOVE, FileTree::move)
        .command(REMOVE, this::remove)
        .scan(LIST, (view, prefix) -> view.scan(BLOBS, prefix).toList().toString());
  }

  private static void requirePath(String path) {
    Recipes.requireNames(path);
    if (!path.startsWith("/") || path.endsWith("/") || path.contains("//")) {
      throw new IllegalArgumentException("'" + path + "' is not an absolute path such as /a/b");
    }
  }

  static boolean hasParent(RocksView view, String path) {
    String parent = path.substring(0, path.lastIndexOf('/'));
    return parent.isEmpty() || view.get(BLOBS, parent).equals(Optional.of(DIRECTORY));
  }

  private static String create(String path, String blob, RocksTransaction tx) {
    if (!hasParent(tx, path)) {
      return "no directory above " + path;
    }
    if (tx.get(BLOBS, path).isPresent()) {
      return "exists";
    }
    tx.put(BLOBS, path, blob);
    return "ok";
  }

  /// The reply names the replaced blob, if any, so that the caller can delete it.
  private static String link(Link in, RocksTransaction tx) {
    String before = tx.get(BLOBS, in.path()).orElse(DIRECTORY);
    if (before.equals(DIRECTORY)) {
      return create(in.path(), in.blob(), tx);
    }
    tx.put(BLOBS, in.path(), in.blob());
    return "ok, was " + before;
  }

  /// Moves a subtree in one command, so readers never see a partial move and concurrent moves
  /// cannot form a cycle. A subtree above the command's read or write limit is rejected, and stays
  /// whole.
  private static String move(Move in, RocksTransaction tx) {
    String blob = tx.get(BLOBS, in.from()).orElse(null);
    if (blob == null || in.to().startsWith(in.from() + "/")) {
      return blob == null ? "absent" : "into itself";
    }
    String created = create(in.to(), blob, tx);
    if (created.equals("ok")) {
      tx.delete(BLOBS, in.from());
      for (Map.Entry<String, String> child : tx.scan(BLOBS, in.from() + "/").toList()) {
        tx.delete(BLOBS, child.getKey());
        tx.put(BLOBS, in.to() + child.getKey().substring(in.from().length()), child.getValue());
      }
    }
    return created;
  }

  String remove(Target in, RocksTransaction tx) {
    return tx.scan(BLOBS, in.path() + "/").findFirst().isPresent()
        ? "not empty"
        : tx.remove(BLOBS, in.path()).map(before -> "ok, was " + before).orElse("absent");
  }

  public static void main(String[] args) {
    try (RecipeDemo files = new RecipeDemo(new FileTree().service())) {
      files.write(MKDIR, new Target("/draft"));
      // A real application would store the blob's content elsewhere before linking a path to it.
      files.write(LINK, new Link("/draft/report", "blob-17"));
      files.write(LINK, new Link("/draft/report", "blob-18"));
      files.write(REMOVE, new Target("/draft"));
      files.write(MOVE, new Move("/draft", "/draft/old"));
      files.write(MOVE, new Move("/draft", "/final"));
      files.read(LIST, "/");
    }
  }
}
