package io.bowline.raft.examples.counter;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/// An immutable map with string keys. [#with] returns a new map that shares most of its structure
/// with this one, so a snapshot needs no copy.
///
/// Implemented as a treap: a binary search tree by name and a max-heap by rank.
///
/// @param <V> the value type
final class PersistentMap<V> {
  /// A subtree. Invariant: no descendant has a higher rank than its root.
  private record Tree<V>(String name, V value, @Nullable Tree<V> left, @Nullable Tree<V> right) {
    /// The heap priority. The hash is scrambled so that sequential names do not unbalance the tree.
    int rank() {
      return name.hashCode() * 0x9E3779B9;
    }

    Tree<V> with(@Nullable Tree<V> newLeft, @Nullable Tree<V> newRight) {
      return new Tree<>(name, value, newLeft, newRight);
    }
  }

  private final @Nullable Tree<V> root;

  private PersistentMap(@Nullable Tree<V> root) {
    this.root = root;
  }

  static <V> PersistentMap<V> empty() {
    return new PersistentMap<>(null);
  }

  /// Builds a map of the values, using `name` to derive each key.
  static <V> PersistentMap<V> of(Iterable<V> values, Function<V, String> name) {
    PersistentMap<V> map = empty();
    for (V value : values) {
      map = map.with(name.apply(value), value);
    }
    return map;
  }

  /// Returns a map in which `name` maps to `value`. This map is unchanged.
  PersistentMap<V> with(String name, V value) {
    return new PersistentMap<>(put(root, name, value));
  }

  private static <V> Tree<V> put(@Nullable Tree<V> tree, String name, V value) {
    if (tree == null) {
      return new Tree<>(name, value, null, null);
    }
    int side = name.compareTo(tree.name);
    if (side == 0) {
      return new Tree<>(name, value, tree.left, tree.right);
    }
    if (side < 0) {
      Tree<V> left = put(tree.left, name, value);
      return left.rank() > tree.rank()
          ? left.with(left.left, tree.with(left.right, tree.right))
          : tree.with(left, tree.right);
    }
    Tree<V> right = put(tree.right, name, value);
    return right.rank() > tree.rank()
        ? right.with(tree.with(tree.left, right.left), right.right)
        : tree.with(tree.left, right);
  }

  V getOrDefault(String name, V defaultValue) {
    Tree<V> at = root;
    while (at != null && !at.name.equals(name)) {
      at = at.name.compareTo(name) > 0 ? at.left : at.right;
    }
    return at == null ? defaultValue : at.value;
  }

  /// Returns the values, sorted by name.
  Stream<V> values() {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(new InOrderIterator<>(root), Spliterator.ORDERED),
        false);
  }

  private static final class InOrderIterator<V> implements Iterator<V> {
    /// Nodes whose value and right subtree are still to be visited; the next node is on top.
    private final Deque<Tree<V>> stack = new ArrayDeque<>();

    InOrderIterator(@Nullable Tree<V> root) {
      descend(root);
    }

    private void descend(@Nullable Tree<V> from) {
      for (Tree<V> at = from; at != null; at = at.left) {
        stack.push(at);
      }
    }

    @Override
    public boolean hasNext() {
      return !stack.isEmpty();
    }

    @Override
    public V next() {
      Tree<V> next = stack.pop();
      descend(next.right);
      return next.value;
    }
  }
}
